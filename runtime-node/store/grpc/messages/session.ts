/** From the answers about sessions, their locks and scripts to the messages of gRPC. */

import { COMMIT_REFUSALS } from '../../../../core/machine/commit-refusal.js';
import type { Entry as ScriptEntry } from '../../../../core/script/effects.js';
import type { RunAnswer, SessionAnswer } from '../../../../core/transactions/calls.js';
import { timeFields } from './data.js';
import type { Message } from './reader.js';

export function startMessage({ code, id }: SessionAnswer): Message {
  return { Type: code, ...timeFields('TransactionId', id) };
}

/** The answer to a commit. */
export function endMessage({
  code,
  anchorKey,
  refusal = 'none',
  reason,
  commitTimestamp,
}: SessionAnswer): Message {
  return {
    Type: code,
    ...(anchorKey === undefined ? {} : { RecordAnchorKey: anchorKey }),
    Refusal: COMMIT_REFUSALS.indexOf(refusal),
    ...(reason === undefined ? {} : { Reason: reason }),
    ...timeFields('CommitTimestamp', commitTimestamp),
  };
}

/** The answer to taking a lock in a session. */
export function sessionLockMessage({ code, holder }: SessionAnswer): Message {
  return { Type: code, ...timeFields('HolderTransactionId', holder) };
}

/** The answer to a rollback, or to releasing a lock. */
export function codeMessage({ code }: SessionAnswer): Message {
  return { Type: code };
}

export function runMessage({ code, entries, reason }: RunAnswer, elapsedMs: number): Message {
  return { Type: code, Reason: reason, Values: entries.map(entryFields), TimeElapsedMs: elapsedMs };
}

function entryFields({ key, value, revision, expires, lastModified }: ScriptEntry): Message {
  return {
    Key: key,
    Value: value,
    Revision: revision,
    ExpiresNode: expires?.node,
    ExpiresPhysical: expires?.wall,
    ExpiresCounter: expires?.counter,
    LastModifiedNode: lastModified?.node,
    LastModifiedPhysical: lastModified?.wall,
    LastModifiedCounter: lastModified?.counter,
  };
}
