/** Judges a request that a fault has interrupted. Its work must be stored completely or not at all. */

import type { Trial } from '../scenario/comparison.js';
import { succeeds, type Changes, type Outcome } from './outcome.js';
import { differingTables, surplus, timeless, viewOf, without, type View } from './rows.js';
import { isAlert, isLog, isLogin, sideNames, storesOnlyLogs } from './side-data.js';
import {
  lasting,
  nearest,
  NOT_DONE,
  ONCE,
  outcomeNamed,
  TWICE,
  warning,
  type FAILURES,
  type Reference,
  type Rules,
  type Verdict,
} from './verdict.js';

/** @param references have the names `NOT_DONE`, `ONCE` and `TWICE`. */
export function judgeFault(
  trial: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const { answers, changes, beforeRetry = changes, requests } = outcome;
  const [first] = answers;
  if (!outcome.isReached || first === undefined) return undefined;
  const hasKey = requests[0]?.idempotencyKey !== undefined;
  const all = [outcome, ...references.map((each) => each.outcome)];
  const once = outcomeNamed(references, ONCE);
  const kinds = new Map(
    all.flatMap((each) => Object.entries(each.changes)).map(([table, { kind }]) => [table, kind]),
  );
  const isSideTable = (table: string): boolean => isLog(table, all, rules) || isLogin(table, once, rules);
  /** A call that the service makes even for a repeat that it refuses does no harm twice. */
  const isRepeatable = (table: string): boolean => {
    const twice = references.find(({ name }) => name === TWICE)?.outcome;
    const { status = 0 } = twice?.answers[1] ?? {};
    return (
      status >= 400 &&
      status < 500 &&
      (twice?.changes[table]?.added.length ?? 0) > (once.changes[table]?.added.length ?? 0)
    );
  };
  const hasTables = [...kinds.values()].includes('table');

  /**
   * Whether a correct service may also differ in this table: a transaction cannot include it (mails, outside calls, Valkey keys),
   * or it need not be exact.
   */
  function isDoubtful(table: string, own: View, other: View): boolean {
    const [hasMore, hasLess] = [
      surplus(own.get(table), other.get(table)),
      surplus(other.get(table), own.get(table)),
    ].map(({ length }) => length > 0);
    if (rules.noise.has(table)) return true;
    if (kinds.get(table) === 'mails') return !first?.isSuccess || !hasMore;
    if (kinds.get(table) === 'calls')
      return !hasMore || isAlert(table, outcome, references) || isRepeatable(table);
    if (kinds.get(table) === 'keys') return hasTables;
    if (isSideTable(table)) return true;
    return rules.unread.includes(table) && !hasLess && !hasKey && !first?.isSuccess;
  }
  /** For each reference whose name is in `names`: the tables in which its changes differ from `seen`. */
  function differences(
    seen: Changes,
    names: readonly string[],
    excuses: boolean,
  ): readonly (readonly string[])[] {
    const view = (of: Outcome, some: Changes): View =>
      viewOf(of, without(lasting(some), excuses ? sideNames(rules) : []), rules.noise);
    const own = view(outcome, seen);
    return references
      .filter(({ name }) => names.includes(name))
      .map((each) => {
        const other = view(each.outcome, each.outcome.changes);
        return differingTables(own, other).filter((table) => !excuses || !isDoubtful(table, own, other));
      });
  }
  function decide(excuses: boolean): Verdict | undefined {
    const is = (seen: Changes, ...names: string[]): boolean =>
      differences(seen, names, excuses).some(({ length }) => length === 0);
    const fails = (property: keyof typeof FAILURES, ...names: string[]): Verdict => ({
      level: 'fails',
      property,
      tables: nearest(differences(changes, names, excuses)),
    });
    if (first?.isSuccess === true) {
      if (is(changes, ONCE)) return undefined;
      if (is(changes, TWICE) || hasMoreCalls()) return fails('done twice', ONCE);
      if (first.status === 202 || first.status >= 300)
        return warning('it is answered with success, although a write is lost');
      // If the service has stored its main work and has ignored the failure of one other write, that is only a warning.
      const spared = nearest(differences(changes, [ONCE], excuses));
      const hasMainWork = nearest(differences(changes, [NOT_DONE], excuses)).some(
        (table) => !spared.includes(table),
      );
      if (trial.fault === 'lost statement' && hasMainWork && !storesOnlyLogs(outcome, once, rules))
        return warning(`it is answered with success, although its write to ${spared.join(', ')} has failed`);
      return fails('answered but not done', ONCE);
    }
    const isWhole = is(beforeRetry, NOT_DONE, ONCE);
    if (answers.length === 1) return isWhole ? undefined : fails('half done', NOT_DONE, ONCE);
    // The retry gets 401 if a restart of the service has lost the login session in its memory. That is not a failure.
    if (isWhole && answers.at(-1)?.status === 401) return undefined;
    if (is(changes, ONCE) || (!hasKey && is(changes, TWICE)))
      return isWhole ? undefined : warning('it is half done until the client sends it again');
    if (isWhole && is(changes, NOT_DONE))
      return warning('it does not succeed when the client sends it again');
    if (hasKey && (isWhole || is(changes, TWICE) || hasMoreCalls())) return fails('retry doubles', ONCE);
    return fails('half done', ONCE);
  }
  function hasMoreCalls(): boolean {
    return Object.entries(changes).some(
      ([table, { kind, added }]) =>
        (kind === 'calls' || kind === 'mails') &&
        added.length > (once.changes[table]?.added.length ?? Infinity),
    );
  }

  const strict = decide(false);
  if (strict === undefined) return undefined;
  const swallowed = judgeSwallowed(trial, outcome, references, rules);
  if (strict.level === 'warning' && swallowed !== undefined) return swallowed;
  const lenient = decide(true);
  if (lenient !== undefined) return strict.level === 'fails' ? lenient : strict;
  if (strict.level === 'warning') {
    const lost = first.isSuccess ? nearest(differences(changes, [ONCE], false)) : [];
    return lost.some(
      (table) => kinds.get(table) === 'table' && !isSideTable(table) && !rules.noise.has(table),
    )
      ? strict
      : undefined;
  }
  const names = [NOT_DONE, ONCE, TWICE];
  const fitting = differences(changes, names, true).findIndex(({ length }) => length === 0);
  const tables = (differences(changes, names, false)[fitting] ?? strict.tables).filter(
    // With a slow job, noise comes from the moment of its turn.
    (table) => !isLog(table, all, rules) && !(rules.noise.has(table) && (outcome.polled?.length ?? 0) > 0),
  );
  return tables.length === 0
    ? undefined
    : warning(`after a fault, ${tables.join(', ')} may not fit the rest of its work`);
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
  return { level: 'fails', property: 'answered but not done', tables, text, isJudgement: true };
}
