/**
 * Judges a trial by comparing the data that it leaves with the data that the same service leaves when it gets the requests one at
 * a time. Only a difference in stored data is a failure. A difference that a correct service may also show is a warning.
 */

import type { Trial } from '../scenario/comparison.js';
import type { Answer, Changes, Outcome, TableChange } from './outcome.js';
import { answersOf, differingTables, surplus, viewOf, without, type View } from './rows.js';

export const FAILURES = {
  race: 'two requests that overlap leave a state that neither order leaves',
  'half done': 'an interrupted request leaves a part of its work, and a retry does not mend that',
  'answered but not done': 'the request is answered with success, but its work is not stored',
  'done twice': 'the client sends the request once, but its work is done twice',
  'retry doubles': 'a retry with the same idempotency key does the work again',
} as const;

export type Verdict =
  | {
      readonly level: 'fails';
      readonly property: keyof typeof FAILURES;
      readonly tables: readonly string[];
      /** True if the result differs from a serial order only in the references between newly inserted rows. */
      readonly isOfKeys?: boolean;
    }
  | {
      readonly level: 'warning';
      readonly text: string;
      /**
       * The tables whose write was lost while the service still answered with success. Later trials treat them as written on a
       * best-effort basis.
       */
      readonly spared?: readonly string[];
    };

/** The result of sending the requests one at a time, in one order. A trial is correct if it leaves the same data as a reference. */
export interface Reference {
  readonly name: string;
  readonly outcome: Outcome;
  /** In a race: the answers to the requests A and B. The entry is undefined for a request that this order does not send. */
  readonly answers: readonly (Answer | undefined)[];
}

export interface Rules {
  readonly noise: ReadonlySet<string>;
  readonly unread: readonly string[];
  readonly bookkeeping: readonly string[];
}

/** Matches the names of log tables. Services commonly write these on a best-effort basis, outside the transaction of their main work. */
const LOGS =
  /(^|_)(audits?|logs?|history|histories|activity|activities|analytics|metrics|telemetry|attempts?)(_|$)/;
/** Matches the names of session and token tables. A lost row there is harmless, because the client logs in again. */
const LOGINS = /(^|_)(sessions?|tokens?|verifications?)$/;

/** Matches the names of columns that only record how a row is used, such as `last_login` or `view_count`. */
const USAGE = /^last_|^(updated|modified)_by$|(^|_)(views?|hits?|visits?)(_count)?$/;

const wordsOf = (table: string): string => table.replace(/(?<=[a-z])(?=[A-Z])|\W/g, '_').toLowerCase();
const isLog = (table: string): boolean => LOGS.test(wordsOf(table));
const warning = (text: string): Verdict => ({ level: 'warning', text });

/** Whether a table or a column seems to hold only side data of a request, such as logs, sessions or usage counts, and not its main work. */
export function isIncidental(table: string, column: string | undefined, rules: Rules): boolean {
  return (
    isLog(table) ||
    LOGINS.test(wordsOf(table)) ||
    rules.bookkeeping.includes(table) ||
    (column !== undefined &&
      (USAGE.test(wordsOf(column)) || rules.bookkeeping.includes(`${table}.${column}`)))
  );
}

export function judgeRace(
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const { answers } = outcome;
  const isAccepted = answers.every(({ isSuccess }) => isSuccess);
  const orders = references.filter((each) => each.answers.every((answer) => answer !== undefined));
  // The references in which exactly the same requests succeed. A request that was refused may also be missing from the reference.
  const fitting = references.filter((each) =>
    answers.every(({ isSuccess }, call) => isSuccess === (each.answers[call]?.isSuccess ?? false)),
  );
  const view = (of: Outcome, namesKeys = false, ignored: readonly string[] = []): View =>
    viewOf(of, without(lasting(of.changes), ignored), rules.noise, namesKeys);
  const own = view(outcome);
  const matches = (each: Reference): boolean =>
    differingTables(view(outcome, true), view(each.outcome, true)).length === 0;
  const error = answers.find(
    ({ status }, call) =>
      (status === 500 || status === 0) && orders.every((each) => each.answers[call]?.status !== status),
  );
  const ofError =
    error &&
    warning(
      outcome.exception === undefined
        ? `a request gets ${error.status === 0 ? 'no answer' : 'the status 500'} only when they overlap`
        : `the service throws only when they overlap: ${outcome.exception}`,
    );

  const ofExpiring = isAccepted ? judgeExpiring(outcome, references, rules) : undefined;
  if (fitting.some(matches)) return ofExpiring ?? ofError;
  if (orders.some(matches)) {
    if (!isAccepted) return ofError ?? warning('a request is refused, although its work is stored');
    if (ofExpiring !== undefined) return ofExpiring;
    const isIdempotent = outcome.requests.every(({ method }) => method === 'PUT' || method === 'DELETE');
    return isIdempotent
      ? undefined
      : warning('both succeed, although in each order one is refused. The rows are right');
  }

  const candidates = fitting.length > 0 ? fitting : orders;
  const plain = nearest(candidates.map((each) => differingTables(own, view(each.outcome))));
  const isOfKeys = plain.length === 0;
  const tables = isOfKeys
    ? nearest(candidates.map((each) => differingTables(view(outcome, true), view(each.outcome, true))))
    : plain;
  const fitsSome = (among: readonly Reference[]): boolean =>
    !isOfKeys &&
    tables.every((table) => among.some((each) => !differingTables(own, view(each.outcome)).includes(table)));
  const onlyIn = (
    isDoubtful: (table: string, other: View) => boolean,
    ignored: readonly string[] = [],
  ): boolean =>
    candidates.some((each) => {
      const other = view(each.outcome, isOfKeys, ignored);
      return differingTables(view(outcome, isOfKeys, ignored), other).every((table) =>
        isDoubtful(table, other),
      );
    });
  const named = tables.join(', ');

  if (onlyIn((table) => rules.noise.has(table)))
    return warning(`no order leaves these rows in ${named}, but the requests choose their rows by chance`);
  if (isAccepted) {
    const bodies = ({ answers: given, outcome: of }: Omit<Reference, 'name'>): View =>
      viewOf(of, answersOf({ answers: given.filter((each) => each !== undefined) }), rules.noise);
    const hasSerialAnswers = fitting.some(
      (each) => differingTables(bodies(each), bodies({ answers, outcome })).length === 0,
    );
    if (hasSerialAnswers && fitsSome(fitting))
      return warning(`each table fits some order, but not the same one (${named})`);
    const isRecord = (table: string, other: View): boolean =>
      isLog(table) || (rules.unread.includes(table) && own.get(table)?.length === other.get(table)?.length);
    if (!isOfKeys && onlyIn(isRecord))
      return warning(`no order leaves these rows in ${named}, which only records what happened`);
  } else {
    const isSurplus = (table: string, other: View): boolean =>
      rules.unread.includes(table) && surplus(other.get(table), own.get(table)).length === 0;
    if (
      onlyIn(
        (table, other) => isLog(table) || isAlert(table, outcome, references) || isSurplus(table, other),
        rules.bookkeeping,
      )
    )
      return ofError;
    if (fitsSome([...fitting, ...orders]))
      return warning(`a refused request leaves a part of its work in ${named}`);
  }
  return { level: 'fails', property: 'race', tables, isOfKeys };
}

/**
 * Judges the Valkey keys that have an expiry. Such a key may be absent at any time. But it must not have a value that no serial
 * order gives it, and it must not remain if every serial order deletes it.
 */
function judgeExpiring(
  outcome: Outcome,
  references: readonly Reference[],
  { noise }: Rules,
): Verdict | undefined {
  const view = (of: Outcome): View =>
    viewOf(
      of,
      ofKinds(of.changes, (kind) => kind === 'expiring keys'),
      noise,
    );
  const others = references.map((each) => view(each.outcome));
  const tables = [...view(outcome)]
    .filter(([table, rows]) => {
      const known = new Set(others.flatMap((other) => other.get(table) ?? []).map(({ text }) => text));
      return !noise.has(table) && rows.some(({ type, text }) => type !== 'deleted' && !known.has(text));
    })
    .map(([table]) => table);
  const revived = [...(others[0] ?? [])]
    .filter(([table, rows]) =>
      rows.some(({ type, text }) => {
        const deletes = (of: View): boolean => of.get(table)?.some((row) => row.text === text) === true;
        return type === 'deleted' && !noise.has(table) && others.every(deletes) && !deletes(view(outcome));
      }),
    )
    .map(([table]) => table);
  return tables.length + revived.length === 0
    ? undefined
    : { level: 'fails', property: 'race', tables: [...new Set([...tables, ...revived])] };
}

export const [NOT_DONE, ONCE, TWICE] = ['not done', 'done once', 'done twice'];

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
  const all = [outcome, ...references.map((each) => each.outcome)].flatMap((each) =>
    Object.entries(each.changes),
  );
  const kinds = new Map(all.map(([table, { kind }]) => [table, kind]));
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
    if (kinds.get(table) === 'calls') return !hasMore || isAlert(table, outcome, references);
    if (kinds.get(table) === 'keys') return hasTables;
    if (isLog(table) || LOGINS.test(wordsOf(table))) return true;
    return rules.unread.includes(table) && !hasLess && !hasKey && !first?.isSuccess;
  }
  /** For each reference whose name is in `names`: the tables in which its changes differ from `seen`. */
  function differences(
    seen: Changes,
    names: readonly string[],
    isLenient: boolean,
  ): readonly (readonly string[])[] {
    const view = (of: Outcome, some: Changes): View =>
      viewOf(of, without(lasting(some), isLenient ? rules.bookkeeping : []), rules.noise);
    const own = view(outcome, seen);
    return references
      .filter(({ name }) => names.includes(name))
      .map((each) => {
        const other = view(each.outcome, each.outcome.changes);
        return differingTables(own, other).filter((table) => !isLenient || !isDoubtful(table, own, other));
      });
  }
  function decide(isLenient: boolean): Verdict | undefined {
    const is = (seen: Changes, ...names: string[]): boolean =>
      differences(seen, names, isLenient).some(({ length }) => length === 0);
    const fails = (property: keyof typeof FAILURES, ...names: string[]): Verdict => ({
      level: 'fails',
      property,
      tables: nearest(differences(changes, names, isLenient)),
    });
    if (first?.isSuccess === true) {
      if (is(changes, ONCE)) return undefined;
      if (is(changes, TWICE) || hasMoreCalls()) return fails('done twice', ONCE);
      if (first.status === 202 || first.status >= 300)
        return warning('it is answered with success, although a write is lost');
      // If the service has stored its main work and has ignored the failure of one other write, that is only a warning.
      const spared = nearest(differences(changes, [ONCE], isLenient));
      const hasMainWork = nearest(differences(changes, [NOT_DONE], isLenient)).some(
        (table) => !spared.includes(table),
      );
      if (trial.fault === 'lost statement' && hasMainWork)
        return {
          level: 'warning',
          text: `it is answered with success, although its write to ${spared.join(', ')} is lost`,
          spared,
        };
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
    const once = references.find(({ name }) => name === ONCE)?.outcome.changes ?? {};
    return Object.entries(changes).some(
      ([table, { kind, added }]) =>
        (kind === 'calls' || kind === 'mails') && added.length > (once[table]?.added.length ?? Infinity),
    );
  }

  const strict = decide(false);
  if (strict === undefined) return undefined;
  const lenient = decide(true);
  if (lenient !== undefined) return strict.level === 'fails' ? lenient : strict;
  if (strict.level === 'warning') return undefined;
  const names = [NOT_DONE, ONCE, TWICE];
  const fitting = differences(changes, names, true).findIndex(({ length }) => length === 0);
  const tables = (differences(changes, names, false)[fitting] ?? strict.tables).filter(
    (table) => !isLog(table),
  );
  return tables.length === 0
    ? undefined
    : warning(`after a fault, ${tables.join(', ')} may not fit the rest of its work`);
}

/** Whether the table holds outside calls or mails that no serial trial sends. The service is then probably reporting an error. */
function isAlert(table: string, { changes }: Outcome, references: readonly Reference[]): boolean {
  const kind = changes[table]?.kind;
  return (
    (kind === 'calls' || kind === 'mails') && references.every((each) => !(table in each.outcome.changes))
  );
}

function nearest(differences: readonly (readonly string[])[]): readonly string[] {
  return differences.toSorted((a, b) => a.length - b.length)[0] ?? [];
}

function lasting(changes: Changes): Changes {
  return ofKinds(changes, (kind) => kind !== 'expiring keys');
}

function ofKinds(changes: Changes, isKept: (kind: TableChange['kind']) => boolean): Changes {
  return Object.fromEntries(Object.entries(changes).filter(([, { kind }]) => isKept(kind)));
}
