/**
 * The rules of history holds, the leases that keep a partition's changes for watches: which conditional writes a request needs,
 * given the state of the meta partition.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import { MAX_HOLDER_LENGTH } from '../operations/hold-command.js';
import { KeyValueCode, MAX_SHORT_LEASE_MS, type SetOperation } from '../operations/key-value-command.js';
import { problemWithName } from '../operations/validate-name.js';
import type { Contents } from '../partition/contents.js';
import { headOf, mapIn, rangesOf, type PartitionMap } from '../placement/partition-map.js';
import { partitionOfKeySpace } from '../keys/partition-of-key.js';
import { isValidTimestamp, laterOf } from './cursor.js';
import { WatchCode } from './frames.js';
import {
  historyHoldsIn,
  holdWrite,
  nextHoldId,
  slotOf,
  type HistoryHold,
  type HoldRecord,
} from './hold-records.js';
import { problemWithPartitions } from './scope.js';

export type HistoryHoldRequest =
  | Acquire
  /** The holds move forward to the timestamp. Zero keeps them where they are. */
  | {
      readonly type: 'Renew';
      readonly ids: readonly string[];
      readonly timestamp: Timestamp;
      readonly leaseMs: number;
    }
  | { readonly type: 'Release'; readonly ids: readonly string[] }
  /** Lists the holds of one holder, or all holds if `holder` is empty. */
  | { readonly type: 'List'; readonly holder: string };

/** A holder has one hold for each partition. If it has one already, that is renewed and moves forward. */
interface Acquire {
  readonly type: 'Acquire';
  readonly holder: string;
  readonly partitions: readonly number[];
  readonly timestamp: Timestamp;
  readonly leaseMs: number;
}

export interface HistoryHoldAnswer {
  readonly code: number;
  readonly holds: readonly HistoryHold[];
  readonly reason?: string;
}

/** The limits on history holds, from the node's settings. Each is 0 for no limit. */
export interface HistoryHoldLimits {
  readonly historyHoldMaxLeaseMs: number;
  readonly historyHoldMaxPerHolder: number;
  readonly historyHoldMaxTotal: number;
}

/**
 * The conditional writes that a request needs, and the answer to give when all have succeeded. The written holds are added to
 * that answer.
 */
export interface HoldPlan extends HistoryHoldAnswer {
  readonly writes: readonly { readonly hold: HoldRecord; readonly operation: SetOperation }[];
}

export function planHolds(
  meta: Contents,
  request: HistoryHoldRequest,
  partitions: number,
  limits: HistoryHoldLimits,
): HoldPlan {
  const map = mapIn(partitions, meta);
  const problem = problemWithRequest(request, headOf(map).nextPartition - 1, limits);
  if (problem !== undefined) return refused(KeyValueCode.invalidInput, problem);
  const live = historyHoldsIn(meta);
  if (request.type === 'Acquire')
    return acquire(meta, live, request, limits, homesIn(map, request.partitions));
  if (request.type === 'List') {
    const holds = live.filter(({ holder }) => request.holder === '' || holder === request.holder);
    return { code: KeyValueCode.got, holds, writes: [] };
  }
  const missing = new Set(request.ids);
  const named = live.filter(({ id }) => missing.delete(id));
  const [gone] = missing;
  const unknown =
    gone === undefined
      ? undefined
      : refused(
          KeyValueCode.doesNotExist,
          `the hold "${gone}" was released or has expired: its history may be gone`,
        );
  if (request.type === 'Release') {
    const released = writing(meta, named, undefined);
    return named.length > 0 ? released : (unknown ?? released);
  }
  const moved = named.map((hold) => ({ ...hold, timestamp: laterOf(hold.timestamp, request.timestamp) }));
  return unknown ?? refusalToMoveBack(named, request.timestamp) ?? writing(meta, moved, request.leaseMs);
}

function acquire(
  meta: Contents,
  live: readonly HistoryHold[],
  request: Acquire,
  limits: HistoryHoldLimits,
  homes: ReadonlyMap<number, number>,
): HoldPlan {
  const { holder, timestamp } = request;
  const own = live.filter((hold) => hold.holder === holder);
  const wanted = new Set(request.partitions);
  const renewed = own.filter(({ partition }) => wanted.has(partition));
  const backwards = refusalToMoveBack(renewed, timestamp);
  if (backwards !== undefined) return backwards;
  const taken = new Set(live.map(({ id }) => slotOf(id)));
  let slot = 0;
  const holds = [...wanted].map((partition): HoldRecord => {
    const known = renewed.find((hold) => hold.partition === partition);
    if (known !== undefined) return { ...known, timestamp };
    while (taken.has(slot)) slot += 1;
    taken.add(slot);
    const home = homes.get(partition);
    return { id: nextHoldId(meta, slot), holder, partition, timestamp, ...(home !== undefined && { home }) };
  });
  const counts = [
    ['historyHoldMaxPerHolder', own.length + taken.size - live.length],
    ['historyHoldMaxTotal', taken.size],
  ] as const;
  for (const [name, count] of counts) {
    if (limits[name] === 0 || count <= limits[name]) continue;
    return refused(
      WatchCode.historyHoldLimitReached,
      `there would be ${count} holds, and ${limits[name]} are allowed (${name}): release some`,
    );
  }
  return writing(meta, holds, request.leaseMs);
}

function refusalToMoveBack(holds: readonly HistoryHold[], timestamp: Timestamp): HoldPlan | undefined {
  if (compareTimestamps(timestamp, ZERO_TIMESTAMP) === 0) return undefined;
  const later = holds.find((hold) => compareTimestamps(timestamp, hold.timestamp) < 0);
  if (later === undefined) return undefined;
  return refused(
    KeyValueCode.invalidInput,
    `the hold "${later.id}" on partition ${later.partition} is at a later time, and a hold moves only forward: ` +
      'give a later time, or release it first',
  );
}

/** For each partition that was created by splitting a key space: the original partition, to which that key space hashes. */
function homesIn(map: PartitionMap, partitions: readonly number[]): ReadonlyMap<number, number> {
  const ranges = partitions.some((one) => one > map.pool) ? rangesOf(map) : [];
  const split = ranges.filter(({ partition }) => partition > map.pool);
  return new Map(
    split.map(({ partition, keySpace }) => [partition, partitionOfKeySpace(keySpace, map.pool)]),
  );
}

function writing(meta: Contents, holds: readonly HoldRecord[], leaseMs: number | undefined): HoldPlan {
  const writes = holds.map((hold) => ({ hold, operation: holdWrite(meta, hold, leaseMs) }));
  return { code: leaseMs === undefined ? KeyValueCode.deleted : KeyValueCode.set, holds: [], writes };
}

function refused(code: number, reason: string): HoldPlan {
  return { code, reason, holds: [], writes: [] };
}

function problemWithRequest(
  request: HistoryHoldRequest,
  count: number,
  limits: HistoryHoldLimits,
): string | undefined {
  if ('ids' in request && request.ids.length === 0) return 'holdIds is empty: name at least one hold';
  if (!('leaseMs' in request)) return undefined;
  const { leaseMs, timestamp } = request;
  const most = limits.historyHoldMaxLeaseMs || MAX_SHORT_LEASE_MS;
  if (!Number.isInteger(leaseMs) || leaseMs < 1 || leaseMs > most)
    return `leaseMs must be a whole number from 1 to ${most} (historyHoldMaxLeaseMs), but is ${leaseMs}`;
  if (!isValidTimestamp(timestamp)) return 'a part of the timestamp is negative, too large or not whole';
  if (request.type === 'Renew') return undefined;
  const { holder, partitions } = request;
  if (compareTimestamps(timestamp, ZERO_TIMESTAMP) === 0)
    return 'the timestamp is missing: say from when on changes are kept';
  if (partitions.length === 0) return 'partitions is empty: name those of the watch';
  if (holder.length > MAX_HOLDER_LENGTH)
    return `the holder has ${holder.length} characters; at most ${MAX_HOLDER_LENGTH} are allowed`;
  return problemWithName('holder', holder) ?? problemWithPartitions(partitions, count);
}
