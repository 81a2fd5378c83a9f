/**
 * Each owner of memory stays within its share (`core/settings/internal-limits.ts`), and counts its bytes correctly. The rule adds up
 * the items themselves, so a counter that drifts is noticed. Only what a turn changed is looked at.
 */

import { LITTLE_PART, type Holdings } from '../../../core/actors/holdings.js';
import { bytesOfLocks, bytesOfName, LOCK_BYTES, type LockTable } from '../../../core/actors/lock-table.js';
import { PLAN_BYTES_PER_CHARACTER } from '../../../core/actors/scripts/running-plans.js';
import type { ScriptsState } from '../../../core/actors/scripts/state.js';
import { ephemeralBytes } from '../../../core/actors/table-bytes.js';
import { LOCK_SPACES } from '../../../core/actors/waiters.js';
import { mapForEach, mapGet } from '../../../core/collections/ordered-map.js';
import { radixForEach, radixGet, type RadixArray } from '../../../core/collections/radix-array.js';
import { bytesOfLease, bytesOfLeases, type Leases } from '../../../core/leases/leases.js';
import { bytesOfSpan, type PagedLeases } from '../../../core/leases/paged-leases.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import { MAX_PAGE_BYTES } from '../../../core/partition/scan.js';
import type { InternalLimits } from '../../../core/settings/internal-limits.js';
import { PropertyBroken } from '../../world/state.js';

export interface Shares extends InternalLimits {
  readonly partitions: number;
  readonly ephemeralBytes?: number | undefined;
}

export function demand(isKept: boolean, what: () => string): void {
  if (!isKept) throw new PropertyBroken('memory stays within its shares', what());
}

export function checkGroupMemory(before: GroupState | undefined, after: GroupState, shares: Shares): void {
  for (const owner of ['keyValues', 'locks'] as const) {
    const leases = after[owner]?.leases;
    if (leases !== undefined && leases !== before?.[owner]?.leases)
      checkLeases(leases, shares, `the leases of group ${after.raft.group} on node ${after.raft.self}`);
  }
  for (const owner of ['keyValues', 'locks'] as const)
    for (const space of LOCK_SPACES) {
      const table = after[owner]?.locks?.[space];
      const earlier = before?.[owner]?.locks?.[space];
      if (table !== undefined && table !== earlier)
        checkLocks(
          earlier,
          table,
          shares,
          `the locks and waiters in group ${after.raft.group} on node ${after.raft.self}`,
        );
    }
}

/** If the locks that stay fill the common half of the share, only a transaction that has them all gets further ones. */
function checkLocks(before: LockTable | undefined, table: LockTable, shares: Shares, where: string): void {
  let all = 0;
  let kept = 0;
  let hasGrown = false as boolean;
  const holders = new Set<string>();
  mapForEach(table.places, (name, { claims, requests = [] }) => {
    all += claims.length * LOCK_BYTES + bytesOfName(name);
    for (const { bytes } of requests) all += Math.max(bytes, LOCK_BYTES);
  });
  mapForEach(table.locks, (name, { number, transaction }) => {
    const bytes = LOCK_BYTES + bytesOfName(name);
    all += bytes;
    holders.add(transaction);
    if (before !== undefined && mapGet(before.locks, name)?.number === number) kept += bytes;
    else hasGrown = before !== undefined && table.size > before.size;
  });
  demand(
    all === bytesOfLocks(table),
    () => `${where} take ${all} bytes, but ${bytesOfLocks(table)} are counted`,
  );
  demand(
    !hasGrown || holders.size === 1 || kept < shares.transactionLockBytes / 2,
    () => `${where} grow to ${all} bytes, but their share is ${shares.transactionLockBytes}`,
  );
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
export function checkSpans({ spans, bytes, depth }: PagedLeases, room: number, where: string): void {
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
    checkPlans(scripts, shares.planBytes, `the plans of node ${node}`);
    if (scripts.written !== before?.scripts?.written)
      checkRemembered(scripts, shares.rememberedWriteBytes, node);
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

/** The least memory that a remembered write takes, besides its key and its value. */
const REMEMBERED_WRITE_BYTES = 200;

function checkRemembered({ written }: ScriptsState, share: number, node: number): void {
  let all = 0;
  for (const generation of written === undefined ? [] : [written.newer, written.older])
    mapForEach(
      generation,
      (key, { value }) => void (all += REMEMBERED_WRITE_BYTES + key.length + (value?.length ?? 0)),
    );
  demand(
    all <= share,
    () => `the remembered writes of node ${node} take ${all} bytes, but their share is ${share}`,
  );
}

function checkPlans({ runningPlans, runs }: ScriptsState, share: number, who: string): void {
  if (runningPlans === undefined) return;
  const plans = new Map<object, number>();
  radixForEach(runningPlans.sources, (source, number) => {
    const run = radixGet(runs, number);
    if (run !== undefined) plans.set(run.evaluation.plan, PLAN_BYTES_PER_CHARACTER * source.length);
  });
  const sizes = [...plans.values()];
  const all = sizes.reduce((sum, bytes) => sum + bytes, 0);
  demand(all === runningPlans.bytes, () => `${who} take ${all} bytes, but ${runningPlans.bytes} are counted`);
  demand(all - Math.max(0, ...sizes) < share, () => `${who} take ${all} bytes, but their share is ${share}`);
}

/** A node whose ephemeral entries fill their share takes no further ones, except those of prepared transactions. */
export function checkEphemeralMemory(
  node: number,
  before: NodeState | undefined,
  after: NodeState,
  { ephemeralBytes: share }: Shares,
): void {
  if (share === undefined || before === undefined || before.groups === after.groups) return;
  let bytes = 0;
  let added = 0;
  radixForEach(before.groups, (group, id) => {
    for (const owner of ['keyValues', 'locks'] as const) {
      bytes += ephemeralBytes(group[owner]);
      const earlier = group[owner]?.ephemeral.state;
      const state = radixGet(after.groups, id)?.[owner]?.ephemeral.state;
      if (earlier === undefined || state === undefined || earlier.transactions !== state.transactions)
        continue;
      added += state.keys.size + state.locks.size - earlier.keys.size - earlier.locks.size;
    }
  });
  demand(
    added <= 0 || bytes < share,
    () => `node ${node} takes ephemeral entries beside ${bytes} bytes of them, but their share is ${share}`,
  );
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
