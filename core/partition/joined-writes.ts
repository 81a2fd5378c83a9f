/**
 * Applies a batch of independent writes that share one log entry (`operations/joined-writes.ts`), each as if it were the only
 * one.
 *
 * An entry changes a key at most once, because watches, leases and moves identify changes by key and log index. A later write of
 * the same key is postponed (`PUT_OFF`), and the gateway sends it again.
 */

import { mapGet } from '../collections/ordered-map.js';
import { assert } from '../machine/assert.js';
import type { LogIndex } from '../machine/units.js';
import type { Named, Operation, RequestId } from '../operations/command.js';
import { PUT_OFF, wasPutOff } from '../operations/joined-writes.js';
import { describeOperation, refusalOf } from '../operations/operation.js';
import { TransactionCode, type JoinedAnswer } from '../operations/transaction-command.js';
import type { Answer, Change, Contents } from './contents.js';
import { executeNamed, type Applying } from './execute.js';
import { withOwnership } from './ranges/changes.js';
import type { NamedWrite, RetryRecord } from './retry-blocks.js';
import { findRetry, type RetryTable } from './retry-table.js';
import { preparedIn } from './transactions/write-intents.js';
import { writtenBy } from './written-keys.js';

export interface JoinedChange extends Change {
  /** The writes of the batch that were executed and have a request id of their own. */
  readonly named: readonly NamedWrite[];
}

type Earlier = Pick<RetryRecord, 'operation' | 'outcome'>;

export function applyJoined(
  before: Contents,
  retries: RetryTable,
  applying: Applying,
  writes: readonly Named[],
): JoinedChange {
  // No value of a batch is stored separately: a separated value is identified by its log index, which all these writes share.
  applying.apart = { ...applying.apart, separateFrom: Number.POSITIVE_INFINITY };
  const { index, entry, apart } = applying;
  const answers: JoinedAnswer[] = [];
  const named: NamedWrite[] = [];
  const ofThisEntry = new Map<RequestId, Earlier>();
  const keys = new Set<string>();
  let contents = before;
  for (const write of writes) {
    const { requestId, operation } = write;
    const earlier =
      requestId === undefined
        ? undefined
        : (ofThisEntry.get(requestId) ??
          findRetry(retries, requestId, apart.retryCodec, entry.basis) ??
          (before.ownership && mapGet(before.ownership.adopted, requestId)));
    if (operation !== undefined && earlier !== undefined) {
      answers.push(repeated(earlier, requestId as RequestId, operation) as JoinedAnswer);
      continue;
    }
    const isTooOld = write.basis !== undefined && index - write.basis > applying.window;
    if (operation === undefined || isTooOld || !claim(keys, contents, index, operation)) {
      answers.push(PUT_OFF);
      continue;
    }
    const { contents: changed, outcome, reason, pages } = executeNamed(contents, applying, write);
    const answer = (reason === undefined ? { outcome } : { outcome, reason }) as JoinedAnswer;
    // A prepare or commit that is too old is put off. The `Finish` that rides on it is then undone, and comes again with it.
    const undoesFinish = wasPutOff(answer) && 'finishes' in operation;
    const after = undoesFinish ? { ...changed, transactions: contents.transactions } : changed;
    const previous = contents;
    contents = after.ownership ? withOwnership({ before: contents, after, index, operation, pages }) : after;
    if (wasPutOff(answer)) {
      checkUnchanged(previous, after, index);
      answers.push(PUT_OFF);
      continue;
    }
    if (requestId !== undefined) {
      const described = describeOperation(operation);
      named.push({ requestId, operation: described, place: answers.length });
      ofThisEntry.set(requestId, { operation: described, outcome });
    }
    answers.push(answer);
  }
  return { contents, outcome: { family: 'transaction', code: TransactionCode.done, joined: answers }, named };
}

/** Asserts that a postponed write changed nothing. The gateway sends it again under another id, so it would take effect twice. */
function checkUnchanged(before: Contents, { keys, locks, transactions }: Contents, index: LogIndex): void {
  assert(
    keys === before.keys && locks === before.locks && transactions === before.transactions,
    () => `a write of entry ${index} is put off, although it has taken effect`,
  );
}

/** The answer to a request whose id is already in the retry table: the earlier outcome, or an error if the operation differs. */
export function repeated(earlier: Earlier, requestId: RequestId, operation: Operation): Answer {
  if (earlier.operation === describeOperation(operation)) return { outcome: earlier.outcome };
  const reason = `request id ${requestId} was already used for another operation (${earlier.operation})`;
  return { outcome: refusalOf(operation, 'invalidInput'), reason };
}

/** Adds the keys that the operation may change to `keys`. Returns false if an earlier write of the log entry has claimed one of them. */
function claim(keys: Set<string>, contents: Contents, index: LogIndex, operation: Operation): boolean {
  if ('key' in operation) return keys.size < keys.add(operation.key).size;
  // A `Settle` cannot share an entry with its `Prepare`: the keys that it writes are looked up in the state before the entry.
  if (operation.type === 'Settle' && preparedIn(contents, operation.transaction)?.index === index)
    return false;
  // For the same reason, two of one shared commit cannot share an entry.
  const isByMember = operation.type === 'Settle' && operation.decision.type === 'ByMember';
  if (isByMember && keys.size === keys.add(operation.transaction).size) return false;
  const writes = writtenBy(contents, operation);
  if (writes.some(({ key }) => keys.has(key))) return false;
  for (const { key } of writes) keys.add(key);
  return true;
}
