/** Names the outcomes of the store's requests, and tells served requests from the others, for the metrics and the live page. */

import type { ClientAnswer } from '../../../core/operations/command.js';
import { HoldCode } from '../../../core/operations/hold-command.js';
import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { LockCode } from '../../../core/operations/lock-command.js';
import { SequenceCode } from '../../../core/operations/sequence-command.js';
import { ScriptCode } from '../../../core/script/effects.js';
import { SessionCode, type TransactionAnswer } from '../../../core/transactions/calls.js';

export interface CodeInFamily {
  readonly family?: (ClientAnswer | TransactionAnswer)['family'];
  readonly code: number;
  /** Of an operation in a session. */
  readonly outcome?: CodeInFamily;
}

const CODES = {
  key: KeyValueCode,
  hold: { ...KeyValueCode, limitReached: HoldCode.limitReached },
  lock: LockCode,
  sequence: SequenceCode,
  session: SessionCode,
  script: ScriptCode,
};
type CodeName = { [Family in keyof typeof CODES]: keyof (typeof CODES)[Family] }[keyof typeof CODES];

const NAMES = new Map(
  Object.entries(CODES).map(([family, codes]) => [
    family,
    new Map(Object.entries(codes).map(([name, code]) => [code as number, name])),
  ]),
);

/** A request is served also if its answer is no, such as that for a missing key, a false condition or a busy lock. */
const FAILURES: ReadonlySet<string> = new Set<CodeName | 'stopped'>([
  'errored',
  'error',
  'invalidInput',
  'mustRetry',
  'aborted',
  'admissionRefused',
  'prefixLockUnsupported',
  'mutationLimitReached',
  'maxValueExceeded',
  'limitReached',
  'stopped',
]);

/** @param outcome undefined if the node has stopped without an answer. */
export function codeName(outcome: CodeInFamily | undefined): string {
  if (outcome === undefined) return 'stopped';
  const { family = 'key', code } = outcome;
  return (NAMES.get(family) ?? NAMES.get('key'))?.get(code) ?? String(code);
}

/** The code of a request that was not served; undefined for a served one. */
export function failureOf(outcome: CodeInFamily | undefined): string | undefined {
  const name = codeName(outcome?.family === 'session' ? (outcome.outcome ?? outcome) : outcome);
  return FAILURES.has(name) ? name : undefined;
}

/** A client that only lacked a fresh mark asks again at once. That is no failure, and no request of its own. */
export function isRepeatedAtOnce(answer: ClientAnswer | TransactionAnswer): boolean {
  return 'isTooOld' in answer && answer.isUnexecuted === true;
}
