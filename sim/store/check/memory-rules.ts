/**
 * Each owner of memory stays within its share (`core/settings/internal-limits.ts`), and counts its bytes correctly. The rule adds up
 * the items themselves, so a counter that drifts is noticed. Only what a turn changed is looked at.
 */

import { LITTLE_PART, type Holdings } from '../../../core/actors/holdings.js';
import { mapForEach } from '../../../core/collections/ordered-map.js';
import { radixForEach, radixGet, type RadixArray } from '../../../core/collections/radix-array.js';
import { bytesOfLease, bytesOfLeases, type Leases } from '../../../core/leases/leases.js';
import { bytesOfSpan, type PagedLeases } from '../../../core/leases/paged-leases.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { MAX_PAGE_BYTES } from '../../../core/partition/scan.js';
import type { InternalLimits } from '../../../core/settings/internal-limits.js';
import { PropertyBroken } from '../../world/world.js';

export interface Shares extends InternalLimits {
  readonly partitions: number;
  /** Without sweeps, a leader keeps all leases that it has begun. */
  readonly sweeps: boolean;
}

function demand(isKept: boolean, what: () => string): void {
  if (!isKept) throw new PropertyBroken('memory stays within its shares', what());
}

export function checkGroupMemory(before: GroupState | undefined, after: GroupState, shares: Shares): void {
  for (const owner of ['keyValues', 'locks'] as const) {
    const leases = after[owner]?.leases;
    if (leases !== undefined && leases !== before?.[owner]?.leases && shares.sweeps)
      checkLeases(leases, shares, `the leases of group ${after.raft.group} on node ${after.raft.self}`);
  }
}

function checkLeases(leases: Leases, shares: Shares, where: string): void {
  const { armed, paged } = leases;
  const bytes = bytesOfLeases(leases);
  const room = shares.leaseBytes / (2 * shares.partitions);
  let all = 0;
  let kept = 0;
  let largest = 0;
  mapForEach(armed, (_, lease) => {
    all += bytesOfLease(lease);
    if (lease.space !== 'hold') kept += bytesOfLease(lease);
    largest = Math.max(largest, bytesOfLease(lease));
    return true;
  });
  demand(all === bytes, () => `${where} take ${all} bytes, but ${bytes} are counted`);
  demand(kept - largest <= (room * 3) / 4, () => `${where} take ${kept} bytes, but their table has ${room}`);
  if (paged !== undefined) checkSpans(paged, room / 4, where);
}

/** The rest of a span that is being read may exceed the room, and so may spans that cannot be joined any further. */
function checkSpans({ spans, bytes, depth }: PagedLeases, room: number, where: string): void {
  let all = 0;
  let largest = 0;
  mapForEach(spans, (_, span) => {
    all += bytesOfSpan(span);
    largest = Math.max(largest, bytesOfSpan(span));
    return true;
  });
  demand(all === bytes, () => `the spans of ${where} take ${all} bytes, but ${bytes} are counted`);
  demand(
    depth === 0 || all - 2 * largest <= room,
    () => `the spans of ${where} take ${all} bytes, but have ${room}`,
  );
}

export function checkNodeMemory(
  node: number,
  before: NodeState | undefined,
  after: NodeState,
  shares: Shares,
): void {
  const { coordination, scripts } = after;
  if (coordination !== undefined && coordination !== before?.coordination)
    checkHoldings(
      coordination.holdings,
      coordination.sessions,
      shares.sessionBytes,
      `the sessions of node ${node}`,
    );
  if (scripts !== undefined && scripts !== before?.scripts) {
    checkHoldings(scripts.holdings, scripts.runs, shares.scriptBytes, `the scripts of node ${node}`);
    let scans = 0;
    radixForEach(
      scripts.runs,
      ({ waits }) => (scans += waits.filter(({ call }) => call?.next.type === 'Scan').length),
    );
    demand(
      (scans - 1) * MAX_PAGE_BYTES < shares.scriptBytes,
      () =>
        `${scans} scans of scripts are under way on node ${node}, but scriptBytes is ${shares.scriptBytes}`,
    );
  }
}

/** One holder may have any size while the others hold little. */
function checkHoldings(
  holdings: Holdings | undefined,
  holders: RadixArray<unknown>,
  share: number,
  who: string,
): void {
  if (holdings === undefined) return;
  let all = 0;
  let largest = 0;
  radixForEach(holdings.byNumber, (bytes, number) => {
    demand(
      radixGet(holders, number) !== undefined,
      () => `${who}: ${bytes} bytes are counted for ${number}, which has ended`,
    );
    all += bytes;
    largest = Math.max(largest, bytes);
  });
  demand(all === holdings.bytes, () => `${who} hold ${all} bytes, but ${holdings.bytes} are counted`);
  demand(
    all - largest <= (1 + LITTLE_PART) * share,
    () => `${who} hold ${all} bytes, but their share is ${share}`,
  );
}

/** A read that has begun may need further records, so only the bytes with which reads begin are limited. */
export function checkReadMemory(
  node: number,
  before: NodeState | undefined,
  { values }: NodeState,
  { readValueBytes }: Shares,
): void {
  if (values === undefined || values.waits === before?.values?.waits) return;
  const { waits, reservedBytes = 0 } = values;
  let all = 0;
  let ofPresent = 0;
  let largest = 0;
  radixForEach(waits, (wait) => {
    if (wait.type !== 'Read') return;
    const { reservedBytes: bytes = 0, operation } = wait;
    all += bytes;
    if (operation.type !== 'Get' || operation.at !== undefined || operation.revision !== undefined) return;
    ofPresent += bytes;
    largest = Math.max(largest, bytes);
  });
  demand(
    all === reservedBytes,
    () => `the reads of node ${node} have reserved ${all} bytes, but ${reservedBytes} are counted`,
  );
  demand(
    ofPresent <= Math.max(largest, readValueBytes),
    () => `the reads of node ${node} load ${ofPresent} bytes, but readValueBytes is ${readValueBytes}`,
  );
}
