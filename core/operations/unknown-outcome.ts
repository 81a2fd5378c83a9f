/**
 * Whether a request that failed may have taken effect. Nodes, the client, the simulator and the nemesis all use these rules.
 *
 * Kahuna's protocol has no code for an unknown outcome, so the reason carries it. That matters for scripts and batches: they have no
 * operation id, so a repetition may take effect twice.
 */

import { NOTHING, UNKNOWN_OUTCOME } from '../machine/refusals.js';
import { KeyValueCode } from './key-value-command.js';

interface Failure {
  readonly code: number;
  readonly reason?: string | undefined;
}

/**
 * The other reasons that leave the outcome unknown. A message that a script throws ends with its line number, so it cannot
 * imitate these words.
 */
const OTHER_WORDS =
  /^whether the transaction was committed (?!.* line \d+$)|is not known: retry it with the same operation id$|^this node is stopping$/s;

/** Ends the reason of an operation with an id, whose repetition is safe and tells the outcome. */
export const UNKNOWN_UNTIL_RETRIED =
  'whether the operation took effect is not known: retry it with the same operation id';

/** How the clauses begin that `withoutOutcome` removes. */
const OUTCOME_CLAUSES = [
  UNKNOWN_OUTCOME,
  ...[UNKNOWN_UNTIL_RETRIED, NOTHING.executed, NOTHING.proposed, NOTHING.handedOn].map(
    (words) => `; ${words}`,
  ),
];

/** The reason that a former leader gives for a write in its log. The next leader may still commit the write. */
export const LEFT_IN_LOG = 'leadership was lost before the write was committed';

/** Marks the reason of a request that may have taken effect. It drops the advice to retry. */
export function withUnknownOutcome(reason: string): string {
  return withoutOutcome(reason) + UNKNOWN_OUTCOME;
}

/** The cause alone, without what the reason says about the outcome of its request. */
export function withoutOutcome(reason: string): string {
  const last = reason.lastIndexOf(';');
  const hasOutcome = OUTCOME_CLAUSES.some((clause) => reason.startsWith(clause, last));
  return hasOutcome ? reason.slice(0, last) : reason;
}

/** Whether the answer to a script or a whole batch leaves its outcome unknown. After any other failure nothing was done. */
export function isUnknownOutcome({ code, reason = '' }: Failure): boolean {
  if (code !== KeyValueCode.errored && code !== KeyValueCode.mustRetry) return false;
  return reason.endsWith(UNKNOWN_OUTCOME) || OTHER_WORDS.test(reason);
}

/** Whether a single write was refused for certain. A failure that does not say so may have taken effect. */
export function wasNotExecuted(failure: Failure): boolean {
  return (
    failure.code >= KeyValueCode.errored &&
    Object.values(NOTHING).some((words) => failure.reason?.includes(words) === true) &&
    !isUnknownOutcome(failure)
  );
}
