/**
 * The bytes that entities may still write while a disk or a heap is full (`entityReserveBytes`). The leader counts them in its
 * memory, until nothing is full any more. Each entity has a share, so that one endless run does not use up what the others need.
 * A batch of handlers is admitted before its writes are counted, so it can exceed a limit.
 */

import { emptyOrderedMap, mapGet, mapSet, type OrderedMap } from '../../collections/ordered-map.js';
import { waitsForRoom } from '../../entities/errors.js';
import type { GroupId } from '../../machine/units.js';
import { nodeOfMember } from '../../placement/member-id.js';
import { describeFull, fullNode } from '../full-nodes.js';
import type { Turn } from '../turn.js';
import { groupView } from '../views.js';
import type { Claim } from './admission.js';

export interface Reserve {
  readonly usedBytes: number;
  /** By the key of an entity. The reserve bounds this map, because each write counts at least `BYTES_OF_WRITE`. */
  readonly usedBy: OrderedMap<number>;
}

interface Owner {
  reserve?: Reserve | undefined;
}

/** The log entry and the index of a write, beside its values. */
export const BYTES_OF_WRITE: number = 512;
export const SHARES: number = 32;
const UNUSED: Reserve = { usedBytes: 0, usedBy: emptyOrderedMap() };
const REMEDY = 'Cancel, terminate or erase runs and entities, or make room: `wavetank status` says how';

/** Names the full disk or heap that stops new data in a partition that this node leads; undefined if there is none. */
export function whatIsFull(turn: Turn, group: GroupId): string | undefined {
  if (turn.published.consensus.isDiskLow === true)
    return `the disk of node ${nodeOfMember(turn.options.node)}, which leads the partition, has little free space (minFreeDiskBytes)`;
  if (turn.published.membership.state.fullNodes === undefined) return undefined;
  const node = fullNode(turn, groupView(turn, group).raft.config);
  return node && describeFull(node);
}

/** Why a message must wait; undefined if it need not. @param full the result of `whatIsFull`. */
export function whyNoRoom(
  { options: { entityReserveBytes } }: Turn,
  { reserve = UNUSED }: Owner,
  { key, claim, full }: { readonly key: string; readonly claim: Claim; readonly full: string },
): string | undefined {
  if (claim === 'free') return undefined;
  if (claim === 'new') return `${full}, so entities take no new work. ${REMEDY}`;
  const halves = claim === 'admitted' ? 1 : 2;
  const hasShare =
    claim === 'service' || (mapGet(reserve.usedBy, key) ?? 0) < (halves * entityReserveBytes) / SHARES;
  if (hasShare && reserve.usedBytes < (halves * entityReserveBytes) / 2) return undefined;
  const who = hasShare
    ? 'entities have used up the reserve'
    : 'this entity has used up its share of the reserve';
  return waitsForRoom(`${full}, and ${who} (entityReserveBytes). ${REMEDY}`);
}

export function useReserve(own: Owner, key: string, claim: Claim, valueBytes: number): void {
  if (claim === 'free') return;
  const { usedBytes, usedBy } = own.reserve ?? UNUSED;
  const bytes = BYTES_OF_WRITE + valueBytes;
  own.reserve = {
    usedBytes: usedBytes + bytes,
    usedBy: claim === 'service' ? usedBy : mapSet(usedBy, key, (mapGet(usedBy, key) ?? 0) + bytes),
  };
}

export function renewReserve({ published, now }: Turn, own: Owner): void {
  if (own.reserve === undefined || published.consensus.isDiskLow === true) return;
  const { fullNodes = [] } = published.membership.state;
  if (fullNodes.every(({ until }) => until <= now.monotonic)) own.reserve = undefined;
}
