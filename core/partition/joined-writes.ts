/**
 * Applies the joined writes of one entry (`operations/joined-writes.ts`), each as if it were the only one.
 *
 * An entry changes a key at most once: watches, leases and moves tell changes apart by key and index. A later write of the same key is
 * put off.
 */

import { mapGet } from '../collections/ordered-map.js';
import type { LogIndex } from '../machine/units.js';
import type { Command, RequestId } from '../operations/command.js';
import { PUT_OFF, wasPutOff, type JoinedOperation } from '../operations/joined-writes.js';
import { describeOperation, refusalOf } from '../operations/operation.js';
import {
  TransactionCode,
  type JoinableOperation,
  type JoinedAnswer,
  type TransactionOutcome,
} from '../operations/transaction-command.js';
import type { Change, Contents } from './contents.js';
import { ownershipAfter } from './ranges/changes.js';
import type { NamedWrite, RetryRecord } from './retry-blocks.js';
import { findRetry, type RetryTable } from './retry-table.js';
import type { Moment } from './transactions/two-phase-commit.js';
import { preparedIn } from './transactions/write-intents.js';

/** A write that an entry has executed: its only one, or one of its joined writes. */
export interface ExecutedWrite extends Pick<Change, 'outcome' | 'pages'> {
  readonly command: Command;
}

export interface JoinedChange extends Change {
  readonly outcome: TransactionOutcome & { readonly joined: readonly JoinedAnswer[] };
  /** Not those that were put off, or were repetitions. */
  readonly executed: readonly ExecutedWrite[];
  readonly named: readonly NamedWrite[];
}

type Earlier = Pick<RetryRecord, 'operation' | 'outcome'>;

export function applyJoined(
  before: Contents,
  retries: RetryTable,
  { index, command: whole, window, apart: given }: Moment,
  { joined }: JoinedOperation,
  execute: (contents: Contents, moment: Moment) => Change,
): JoinedChange {
  // A separated value is named by the index of its entry, so these all stay in the state.
  const apart = { ...given, separateFrom: Number.POSITIVE_INFINITY };
  const answers: JoinedAnswer[] = [];
  const executed: ExecutedWrite[] = [];
  const named: NamedWrite[] = [];
  const ofThisEntry = new Map<RequestId, Earlier>();
  const keys = new Set<string>();
  let contents = before;
  for (const { requestId, operation } of joined) {
    const earlier =
      requestId === undefined
        ? undefined
        : (ofThisEntry.get(requestId) ??
          findRetry(retries, requestId, apart.retryCodec) ??
          (before.ownership && mapGet(before.ownership.adopted, requestId)));
    if (operation !== undefined && earlier !== undefined) {
      answers.push(repeated(earlier, requestId as RequestId, operation));
      continue;
    }
    if (operation === undefined || !claim(keys, contents, index, operation)) {
      answers.push(PUT_OFF);
      continue;
    }
    const command = commandOf(whole, requestId, operation);
    const { contents: after, outcome, reason, pages } = execute(contents, { index, command, window, apart });
    const answer = (reason === undefined ? { outcome } : { outcome, reason }) as JoinedAnswer;
    const { ownership } = after;
    contents =
      ownership === undefined
        ? after
        : {
            ...after,
            ownership: ownershipAfter(ownership, { before: contents, after, index, command, pages }),
          };
    if (wasPutOff(answer)) {
      answers.push(PUT_OFF);
      continue;
    }
    if (requestId !== undefined) {
      const described = describeOperation(operation);
      named.push({ requestId, operation: described, place: answers.length });
      ofThisEntry.set(requestId, { operation: described, outcome });
    }
    answers.push(answer);
    executed.push(pages === undefined ? { command, outcome } : { command, outcome, pages });
  }
  const outcome = { family: 'transaction', code: TransactionCode.done, joined: answers } as const;
  return { contents, outcome, executed, named };
}

function commandOf(whole: Command, own: RequestId | undefined, operation: JoinableOperation): Command {
  const { basis, stampedAt, keepsExpiry } = whole;
  const requestId = own ?? whole.requestId;
  return keepsExpiry === undefined
    ? { requestId, basis, stampedAt, operation }
    : { requestId, basis, stampedAt, operation, keepsExpiry };
}

function repeated(earlier: Earlier, requestId: RequestId, operation: JoinableOperation): JoinedAnswer {
  if (earlier.operation === describeOperation(operation)) return { outcome: earlier.outcome } as JoinedAnswer;
  const reason = `request id ${requestId} was already used for another operation (${earlier.operation})`;
  return { outcome: refusalOf(operation, 'invalidInput'), reason } as JoinedAnswer;
}

/** Notes the keys that a write may change. False if an earlier write of the entry has one of them. */
function claim(
  keys: Set<string>,
  contents: Contents,
  index: LogIndex,
  operation: JoinableOperation,
): boolean {
  if ('key' in operation) return keys.size < keys.add(operation.key).size;
  if (operation.type !== 'CommitAtOnce' && operation.type !== 'Settle') return true;
  const prepared = operation.type === 'Settle' ? preparedIn(contents, operation.transaction) : undefined;
  // The keys of a settlement are looked up in the state before its entry.
  if (prepared?.index === index) return false;
  const writes = operation.type === 'Settle' ? (prepared?.writes ?? []) : operation.writes;
  if (writes.some(({ key }) => keys.has(key))) return false;
  for (const { key } of writes) keys.add(key);
  return true;
}
