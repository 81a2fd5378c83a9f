/** Joins the small writes of the gateway into batches (`operations/joined-writes.ts`). `gathering.ts` decides when they are sent. */

import { added, EMPTY_LIST } from '../../collections/list.js';
import { weightOf } from '../../operations/members.js';
import type { JoinableOperation } from '../../operations/transaction-command.js';
import { noteAnswered, takeWaiting, type Pace } from '../gathering.js';
import { bytesOfWrite } from '../joinable.js';
import type { Turn } from '../turn.js';
import type { ClientRequest, Gateway, Member } from './state.js';

const PACE: Pace = { patience: 1, alwaysLingers: false };

export function join(own: Gateway, member: Member): void {
  if (member.token >= 0) own.requestCount += 1;
  own.arrived = added(own.arrived, member);
}

/**
 * Takes the writes that are to be sent now.
 *
 * @param isUrgent true to take all waiting writes, whatever is unanswered.
 */
export function takeWrites(turn: Turn, own: Gateway, isUrgent: boolean): readonly Member[] {
  // The members of a shared commit have waited for each other already.
  const mayWait = !isUrgent && own.hasSpareCpu !== true && !own.arrived.some(isSharedPrepare);
  return takeWaiting(turn, own, PACE, mayWait);
}

function isSharedPrepare({ operation }: Member): boolean {
  return operation.type === 'Prepare' && operation.members !== undefined;
}

/** The writes of a finished or abandoned request no longer hold up the queued ones. */
export function noteEnded(turn: Turn, own: Gateway, { countedSince, members }: ClientRequest): void {
  if (countedSince === undefined) return;
  let count = members?.length ?? 1;
  for (const member of members ?? EMPTY_LIST) if (member?.settles !== undefined) count -= 1;
  noteAnswered(turn, own, PACE, countedSince, count);
}

interface Batch {
  readonly members: Member[];
  readonly keys: Set<string>;
  weight: number;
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
      batch.weight + weightOf(member) > most ||
      !hasCapacity(batch, keys, limits.joinedBytes)
    ) {
      batch = { members: [], keys: new Set(), weight: 0, bytes: 0 };
      open.set(batchKey, batch);
      batches.push(batch.members);
    }
    batch.members.push(member);
    batch.weight += weightOf(member);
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
