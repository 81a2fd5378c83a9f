/**
 * Decides when the gateway sends the small writes that it joins into batches (`operations/joined-writes.ts`).
 *
 * The writes of a turn are sent when no message between actors waits, as one request for each partition. While many earlier
 * writes are unanswered, new writes wait for those answers. Then all partitions share their turns, disk syncs and network frames.
 * A single write never waits. The wait ends after `joinWaitMs`, so a partition without a leader cannot stop the others.
 *
 * A _round_ lasts from when writes are sent until they are answered.
 *
 * Most clients write again when they have their answer. If the waiting writes were sent at that moment, the clients would form
 * two groups that take turns, and each write would take two rounds. So the waiting writes _linger_ until the answered clients
 * have written again, for at most half the time of the round.
 *
 * All this saves processor time. While the host reports spare processor time, no write waits.
 */

import { added, EMPTY_LIST } from '../../collections/list.js';
import { monotonicMs, type MonotonicMs } from '../../machine/units.js';
import type { JoinableOperation } from '../../operations/transaction-command.js';
import { bytesOfWrite } from '../joinable.js';
import type { Turn } from '../turn.js';
import type { ClientRequest, Gateway, Joining, Member } from './state.js';

/**
 * New writes begin to wait at this number of unanswered writes. With fewer, waiting would cost more time than it saves. A small
 * `maxJoinedWrites` lowers this threshold.
 */
const MANY_WRITES = 4;

/** Waiting writes are sent when fewer than this number are unanswered, so a single blocked write holds up no others. */
const FEW_WRITES = 2;

/**
 * After a round, writes wait for the answered clients (linger) only if the node had at least this number of concurrent writes. A
 * small `maxJoinedWrites` lowers this threshold.
 */
const LINGER_FROM_WRITES = 8;

/**
 * After a round of answers, the queued writes wait until this share of the earlier peak has gathered. It is below 1 because some
 * clients do not write again.
 */
const LINGER_SHARE = 0.9;

export function join(own: Gateway, member: Member): void {
  if (member.token >= 0) own.requestCount += 1;
  own.arrived = added(own.arrived, member);
}

/**
 * Takes the writes that are to be sent now, and counts them as unanswered.
 *
 * @param isUrgent true to take all waiting writes, whatever is unanswered.
 */
export function takeWaiting({ now, options }: Turn, own: Gateway, isUrgent: boolean): readonly Member[] {
  const { arrived, joining } = own;
  if (arrived.length === 0 && (joining?.waiting.length ?? 0) === 0) return EMPTY_LIST;
  own.arrived = EMPTY_LIST;
  const earlier = joining?.waiting ?? EMPTY_LIST;
  const waiting = earlier.length === 0 ? arrived : arrived.length === 0 ? earlier : earlier.concat(arrived);
  // Once the wait has timed out, the writes that are still unanswered no longer hold back new writes.
  const recent = joining !== undefined && now.monotonic < joining.until ? joining : undefined;
  const many = Math.min(earlier.length === 0 ? MANY_WRITES : FEW_WRITES, options.maxJoinedWrites / 4);
  const mayWait = !isUrgent && own.hasSpareCpu !== true;
  if (mayWait && recent !== undefined && (recent.unanswered >= many || waiting.length < recent.expected)) {
    if (waiting !== earlier) own.joining = { ...recent, waiting };
    return EMPTY_LIST;
  }
  own.joining = {
    waiting: EMPTY_LIST,
    since: recent?.since ?? now.monotonic,
    unanswered: (recent?.unanswered ?? 0) + waiting.length,
    until: monotonicMs(now.monotonic + options.joinWaitMs),
    sentAt: now.monotonic,
    peak: 0,
    expected: 0,
  };
  return waiting;
}

/** Subtracts the writes of a finished or abandoned request from the unanswered writes, and adjusts how long the queued writes wait. */
export function noteAnswered(turn: Turn, own: Gateway, { countedSince, members }: ClientRequest): void {
  const { joining } = own;
  if (joining === undefined || joining.since !== countedSince) return;
  let unanswered = joining.unanswered - (members?.length ?? 1);
  for (const member of members ?? EMPTY_LIST) if (member?.settles !== undefined) unanswered += 1;
  const { waiting, since, sentAt } = joining;
  const peak = Math.max(joining.peak, joining.unanswered + waiting.length + own.arrived.length);
  const { until, expected } = waitAfterAnswer(turn, joining, unanswered, peak);
  const isIdle = unanswered <= 0 && waiting.length === 0;
  own.joining = isIdle ? undefined : { waiting, since, unanswered, until, sentAt, peak, expected };
}

type Wait = Pick<Joining, 'until' | 'expected'>;

/**
 * The new end of the wait after an answer. The answer that leaves almost no write unanswered starts a short wait for the answered
 * clients to write again (lingering). Other answers change nothing.
 */
function waitAfterAnswer(turn: Turn, joining: Joining, unanswered: number, peak: number): Wait {
  if (joining.expected > 0) return joining;
  const { waiting, sentAt } = joining;
  const { joinWaitMs, maxJoinedWrites } = turn.options;
  const isRoundOver = unanswered < Math.min(FEW_WRITES, maxJoinedWrites / 4);
  const expected = isRoundOver && waiting.length > 0 ? expectedWrites(peak, maxJoinedWrites) : 0;
  if (expected === 0) return joining;
  const lingerMs = Math.min(Math.floor((turn.now.monotonic - sentAt) / 2), joinWaitMs);
  return { until: monotonicMs(turn.now.monotonic + lingerMs), expected };
}

/**
 * The number of queued writes to wait for after a round; 0 for no wait. It is at most half of `maxJoinedWrites`, because larger
 * batches gain little.
 */
function expectedWrites(peak: number, maxJoinedWrites: number): number {
  const enough = Math.ceil(maxJoinedWrites / 2);
  return peak < Math.min(LINGER_FROM_WRITES, enough) ? 0 : Math.min(Math.ceil(LINGER_SHARE * peak), enough);
}

export function joiningAlarm({ joining }: Pick<Gateway, 'joining'>): MonotonicMs | undefined {
  return joining !== undefined && joining.waiting.length > 0 ? joining.until : undefined;
}

interface Batch {
  readonly members: Member[];
  readonly keys: Set<string>;
  bytes: number;
}

/**
 * Divides writes into batches, each of which becomes one log entry. The writes of a partition's keys keep their order, and so do
 * the writes of its locks.
 */
export function batchesOf(
  { now, options, limits }: Turn,
  waiting: readonly Member[],
): readonly (readonly Member[])[] {
  if (waiting.length === 1) return [waiting];
  const batches: Member[][] = [];
  const open = new Map<number, Batch>();
  // Keep a batch well below the retry window. A larger batch would push the basis of the following requests out of the window,
  // and they would be refused as too old.
  const most = Math.min(options.maxJoinedWrites, Math.ceil(options.retryWindow / 4));
  for (const member of waiting) {
    const { group, operation, deadline } = member;
    if (now.monotonic >= deadline) {
      // This write has timed out. It gets a batch of its own, so that its deadline does not end the other writes too.
      batches.push([member]);
      continue;
    }
    const batchKey = 2 * group + ('resource' in operation ? 1 : 0);
    const keys = member.settles ?? keysOf(operation);
    let batch = open.get(batchKey);
    if (
      batch === undefined ||
      batch.members.length >= most ||
      !hasCapacity(batch, keys, limits.joinedBytes)
    ) {
      batch = { members: [], keys: new Set(), bytes: 0 };
      open.set(batchKey, batch);
      batches.push(batch.members);
    }
    batch.members.push(member);
    batch.bytes += bytesOfWrite(operation);
    for (const { key } of keys) batch.keys.add(key);
  }
  return batches;
}

/**
 * Whether a write of these keys fits into the batch: the batch is below its size limit, and writes none of them yet. An entry
 * changes a key at most once.
 */
function hasCapacity(batch: Batch, keys: readonly { readonly key: string }[], maxBytes: number): boolean {
  return batch.bytes < maxBytes && !keys.some(({ key }) => batch.keys.has(key));
}

function keysOf(operation: JoinableOperation): readonly { readonly key: string }[] {
  if ('key' in operation) return [operation];
  return operation.type === 'CommitAtOnce' ? operation.writes : EMPTY_LIST;
}
