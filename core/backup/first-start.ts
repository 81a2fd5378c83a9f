/** Prepares the partitions of a restored or recovered cluster for its first start, at which their counters jump ahead. */

import { logIndex } from '../machine/units.js';
import { NOTHING_REMOVED, withRemoved } from '../partition/dead/removed.js';
import type { PartitionState } from '../partition/partition.js';

/** What all data partitions of the new cluster begin with. */
export interface FirstStart {
  /** How long no lock is granted (`lock-wait.ts`). */
  readonly lockWaitMs: number;
  /** The longest lease that the old cluster knew, or that the operator gave; 0 for none. The next restore needs it again. */
  readonly longestLeaseMs: number;
  /** Whether sequences skip values for their age (`partition/sequence-skip.ts`). */
  readonly skipsByTime: boolean;
}

/** The meta partition chooses the start time. `applied` becomes at least 1, so that an empty partition is written too. */
export function awaitingStart(state: PartitionState): PartitionState {
  return { ...state, applied: logIndex(Math.max(1, state.applied)), parameters: { awaitsStart: true } };
}

/** A data partition derives its lowest revision and fencing token from the start time (`partition/start-floors.ts`). */
export function awaitingFloors(
  state: PartitionState,
  { longestLeaseMs, skipsByTime }: FirstStart,
): PartitionState {
  const waiting = withRemoved(awaitingStart(state), { ...NOTHING_REMOVED, needsLeastToken: true });
  const parameters = {
    ...waiting.parameters,
    ...(longestLeaseMs > 0 && { longestLeaseMs }),
    ...(skipsByTime && { skipsByTime }),
  };
  return { ...waiting, parameters };
}
