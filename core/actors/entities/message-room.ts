/**
 * Keeps the messages that wait for a node's entities within `waitingMessageBytes`. An entity without any still takes one, so that
 * entities which are stuck cannot stop the others.
 */

import { radixForEach } from '../../collections/radix-array.js';
import { NOTHING } from '../../machine/refusals.js';
import type { GroupId } from '../../machine/units.js';
import type { Turn } from '../turn.js';
import { changePartition, ledPartition, type Call, type Entities } from './state.js';

/** The heap of a call with its id and its sender's address. */
const CALL_BYTES = 1_000;

export function bytesOfCall({ message }: Call): number {
  return CALL_BYTES + (typeof message === 'number' ? 0 : message.length);
}

/** Counts a call that has come (1) or gone (-1). */
export function countCall(own: Entities, group: GroupId, call: Call, sign: 1 | -1): void {
  const { waitingBytes = 0 } = ledPartition(own, group);
  changePartition(own, group, { waitingBytes: waitingBytes + sign * bytesOfCall(call) });
}

/** Why an entity with this number of waiting messages takes no further one; undefined if it does. */
export function whyNoRoomToWait({ limits }: Turn, own: Entities, waiting: number): string | undefined {
  if (waiting === 0) return undefined;
  let bytes = 0;
  radixForEach(own.partitions, ({ waitingBytes = 0 }) => (bytes += waitingBytes));
  if (bytes < limits.waitingMessageBytes) return undefined;
  return `the messages that wait for entities on this node have used up their ${limits.waitingMessageBytes} bytes of memory; ${NOTHING.executed}: retry it later`;
}
