/** Judges a request that a fault has interrupted. Its work must be stored completely or not at all. */

import type { Trial } from '../../scenario/comparison.js';
import {
  differences,
  hasMoreCalls,
  interruptedOf,
  isSideTable,
  type Interrupted,
} from './fault-differences.js';
import { failedCallOf, judgeFailedCall } from './judge-call.js';
import { succeeds, type Changes, type Outcome } from './outcome.js';
import { differingTables, timeless, viewOf, type View } from './rows.js';
import { isLog, storesOnlyLogs } from './side-data.js';
import {
  isPlainFailure,
  lasting,
  nearest,
  NOT_DONE,
  ONCE,
  TWICE,
  verdictOf,
  type FAILURES,
  type Reference,
  type Rules,
  type Verdict,
} from './verdict.js';

/** The statuses below 500 after which clients usually try again, or log in again. */
const RETRIED = [401, 408, 409, 423, 425, 429];

/** @param references have the names `NOT_DONE`, `ONCE` and `TWICE`. */
export function judgeFault(
  trial: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const request = interruptedOf(outcome, references, rules);
  if (request === undefined) return undefined;
  if (trial.fault === 'failed write') return judgeFailedWrite(trial, request);
  const verdict = judgeData(trial, request) ?? judgeStatus(request);
  const call = failedCallOf(trial, outcome);
  return call === undefined ? verdict : judgeFailedCall(call, request, verdict);
}

/** A broken connection shows all other results of a failed write. */
function judgeFailedWrite(trial: Trial, request: Interrupted): Verdict | undefined {
  const verdict = judgeData({ ...trial, fault: 'lost statement' }, request);
  const text =
    'a write fails inside a transaction, but the request is answered with success, and its work is not stored';
  return verdict?.property === 'answered but not done'
    ? { ...verdict, property: 'swallowed error', text }
    : undefined;
}

function judgeStatus({ first: { status }, once }: Interrupted): Verdict | undefined {
  return succeeds(once) && status >= 400 && status < 500 && !RETRIED.includes(status)
    ? verdictOf('fault as refusal', `a fault gives the status ${status}, so a client does not try again`)
    : undefined;
}

function judgeData(trial: Trial, request: Interrupted): Verdict | undefined {
  const { outcome, references, rules } = request;
  const decide = (excuses: boolean): Verdict | undefined =>
    request.first.isSuccess
      ? judgeSuccess(trial, request, comparing(request, excuses))
      : judgeError(request, comparing(request, excuses));
  const withoutExcuses = decide(false);
  if (withoutExcuses === undefined) return undefined;
  const swallowed = judgeSwallowed(trial, outcome, references, rules);
  const isPlain = isPlainFailure(withoutExcuses.property);
  if (!isPlain && swallowed !== undefined) return swallowed;
  const despiteExcuses = decide(true);
  if (despiteExcuses !== undefined) return isPlain ? despiteExcuses : withoutExcuses;
  if (!isPlain) return losesMainWork(request) ? withoutExcuses : undefined;
  return warningOfExcused(request, withoutExcuses.tables);
}

/** Each function takes the names of references. */
interface Comparing {
  readonly is: (seen: Changes, ...names: string[]) => boolean;
  /** The tables that differ from the nearest one. */
  readonly apartFrom: (...names: string[]) => readonly string[];
  readonly fails: (property: keyof typeof FAILURES, ...names: string[]) => Verdict;
}

/** @param excuses whether to ignore the tables in which a correct service may differ too. */
function comparing(request: Interrupted, excuses: boolean): Comparing {
  const apartFrom: Comparing['apartFrom'] = (...names) =>
    nearest(differences(request, request.outcome.changes, names, excuses));
  return {
    is: (seen, ...names) => differences(request, seen, names, excuses).some(({ length }) => length === 0),
    apartFrom,
    fails: (property, ...names) => ({ property, tables: apartFrom(...names) }),
  };
}

function judgeSuccess(
  trial: Trial,
  request: Interrupted,
  { is, apartFrom, fails }: Comparing,
): Verdict | undefined {
  const { outcome, first, once, rules } = request;
  const { changes } = outcome;
  if (is(changes, ONCE)) return undefined;
  if (is(changes, TWICE) || hasMoreCalls(request)) return fails('done twice', ONCE);
  if (first.status === 202 || first.status >= 300)
    return verdictOf(
      'unconfirmed write',
      'it is answered with 202 or a redirect, although a write is lost',
      apartFrom(ONCE),
    );
  // A write that fails beside the main work may be meant as best effort. So it has its own name, which `accept` can take.
  const spared = apartFrom(ONCE);
  const hasMainWork = apartFrom(NOT_DONE).some((table) => !spared.includes(table));
  const isLost = trial.fault === 'lost statement' || trial.fault === 'error';
  if (isLost && hasMainWork && !storesOnlyLogs(outcome, once, rules))
    return verdictOf(
      'ignored write',
      `it is answered with success, although its write to ${spared.join(', ')} has failed`,
      spared,
    );
  return fails('answered but not done', ONCE);
}

/** The first attempt has got an error, or no answer. */
function judgeError(request: Interrupted, { is, apartFrom, fails }: Comparing): Verdict | undefined {
  const { outcome, hasKey } = request;
  const { answers, changes, beforeRetry = changes } = outcome;
  const isWhole = is(beforeRetry, NOT_DONE, ONCE);
  if (answers.length === 1) return isWhole ? undefined : fails('half done', NOT_DONE, ONCE);
  // The retry gets 401 if a restart of the service has lost the login session in its memory. That is not a failure.
  if (isWhole && answers.at(-1)?.status === 401) return undefined;
  if (is(changes, ONCE) || (!hasKey && is(changes, TWICE)))
    return isWhole
      ? undefined
      : verdictOf('half done until retry', 'it is half done until the client sends it again', [
          ...request.kinds.keys(),
        ]);
  if (isWhole && is(changes, NOT_DONE))
    return verdictOf('retry fails', 'it does not succeed when the client sends it again', apartFrom(ONCE));
  if (hasKey && (isWhole || is(changes, TWICE) || hasMoreCalls(request))) return fails('retry doubles', ONCE);
  return fails('half done', ONCE);
}

function losesMainWork(request: Interrupted): boolean {
  const { first, kinds, rules } = request;
  const lost = first.isSuccess ? comparing(request, false).apartFrom(ONCE) : [];
  return lost.some(
    (table) => kinds.get(table) === 'table' && !isSideTable(request, table) && !rules.noise.has(table),
  );
}

/** For a request that differs only in tables in which a correct service may differ too. */
function warningOfExcused(request: Interrupted, differing: readonly string[]): Verdict | undefined {
  const { outcome, all, rules } = request;
  const { changes } = outcome;
  const names = [NOT_DONE, ONCE, TWICE];
  const fitting = differences(request, changes, names, true).findIndex(({ length }) => length === 0);
  const tables = (differences(request, changes, names, false)[fitting] ?? differing).filter(
    // With a slow job, noise comes from the moment of its turn.
    (table) => !isLog(table, all, rules) && !(rules.noise.has(table) && (outcome.polled?.length ?? 0) > 0),
  );
  return tables.length === 0
    ? undefined
    : verdictOf('side data', `after a fault, ${tables.join(', ')} may not fit the rest of its work`, tables);
}

/**
 * Fails if the service ignores a failed update, and then stores that the request is done, so that it skips a repeat. A write on a
 * best-effort basis follows the main work, or adds a row to a log.
 */
function judgeSwallowed(
  { fault, at }: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const [once, twice] = [ONCE, TWICE].map((name) => references.find((each) => each.name === name)?.outcome);
  if (fault !== 'lost statement' || once === undefined || twice === undefined) return undefined;
  const view = (of: Outcome): View => viewOf(timeless(of), lasting(of.changes), rules.noise);
  const isSkipped = succeeds(twice) && !twice.statements.some(({ call, writes }) => call === 1 && writes);
  const commits = once.statements.filter((each) => each.commits && each.when === 'in time');
  const lost = commits.filter(({ shape }) => shape === at?.shape)[(at?.nth ?? 1) - 1];
  const tables = differingTables(view(outcome), view(once)).filter((table) =>
    view(once)
      .get(table)
      ?.some(({ type, cells }) => type === 'changed' && cells.some(([, text]) => text !== 'now')),
  );
  const isFirst = lost !== undefined && lost === commits[0] && view(outcome).size > 0;
  if (!succeeds(outcome) || !isSkipped || !isFirst || tables.length === 0) return undefined;
  const text =
    'a write fails, but the request is stored as done and answered with success, so a repeat is skipped';
  return { property: 'answered but not done', tables, text };
}
