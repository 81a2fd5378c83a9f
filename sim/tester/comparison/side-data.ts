/**
 * Recognizes the data that a request writes beside its work: logs, logins and counters of use. A correct service may write them
 * outside its transaction. What the data does decides:
 *
 * - A write is on a best-effort basis if the request still succeeds when that write fails.
 * - A counter of use is written with the same statement by a GET of the same path, or by an invalid copy of the request.
 * - An outside call that a GET of the same path makes too, with the same content, only reads or counts.
 * - A journal is a table to which at least five routes, and half of all that write, only append.
 * - The rules for logs and logins stand at their functions.
 */

import type { Outcome } from './outcome.js';
import { cellsOf, timeless, valuesIn, viewOf } from './rows.js';
import { timeIn } from './times.js';
import { lasting, type Reference, type Rules } from './verdict.js';

const ADDRESS = /^(::ffff:)?\d+(\.\d+){3}(\/\d+)?$/;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i;
const MIN_SECRET_LENGTH = 16;

/** The tables and columns that need not fit the rest of an interrupted or refused request. */
export function sideNames({ sideData = [] }: Rules): readonly string[] {
  return sideData;
}

/** The tables that the requests read or update. An ORM may read a row back right after its insert, which does not count. */
export function decidingTables(outcome: Outcome): readonly string[] {
  const inserted = new Map<number | undefined, string | undefined>();
  return outcome.statements.flatMap(({ tables, insertsInto, writes, when, call }) => {
    const before = inserted.get(call);
    inserted.set(call, insertsInto);
    return when === 'background'
      ? []
      : tables.filter((table) => table !== insertsInto && (writes || table !== before));
  });
}

/** Those of `journals` that these requests only append to. A row with an amount of the request belongs to a ledger. */
export function journalsIn(outcomes: readonly Outcome[], rules: Rules): readonly string[] {
  const decisive = outcomes.flatMap(decidingTables);
  const hasAmount = ({ changes, requests }: Outcome, table: string): boolean => {
    const numbers = requests
      .flatMap(({ body }) => body.match(/(?<=[:=] ?-?)\d+(?:\.\d+)?/g) ?? [])
      .map(Number);
    const values = changes[table]?.added.flatMap((row) => Object.values(row)) ?? [];
    return values.some(
      (value) => typeof value === 'number' && value !== 0 && numbers.includes(Math.abs(value)),
    );
  };
  return (rules.journals ?? []).filter(
    (table) =>
      mayBeLog(table, outcomes, { ...rules, decisive }) && !outcomes.some((each) => hasAmount(each, table)),
  );
}

/** Whether the requests only append to the table, beside other work, and neither a decision nor an answer depends on it. */
function mayBeLog(table: string, outcomes: readonly Outcome[], { decisive = [] }: Rules): boolean {
  const onlyAppends = ({ changes, answers }: Outcome): boolean => {
    const { kind = 'table', key = [], removed = [], added = [] } = changes[table] ?? {};
    const shown = new Set(answers.flatMap(({ body }) => valuesIn(body)));
    const isShown =
      key.length > 0 && added.some((row) => key.every((column) => shown.has(String(row[column]))));
    return kind === 'table' && removed.length === 0 && !isShown;
  };
  return (
    !decisive.includes(table) &&
    outcomes.every(onlyAppends) &&
    outcomes.some(({ changes }) => Object.keys(changes).some((name) => name !== table))
  );
}

/**
 * Whether a request that has lost a write has stored only what looks like a log. Then the lost write was its work, and not one on
 * a best-effort basis.
 */
export function storesOnlyLogs(lost: Outcome, once: Outcome, rules: Rules): boolean {
  const kept = new Set(valuesIn(lost.changes));
  const given = once.requests.flatMap(({ body }) => body.match(/(?<=[:=] ?"?)[^",&{}[\]]{3,}/g) ?? []);
  const losesInput = valuesIn(Object.values(once.changes).map(({ added }) => added)).some(
    (value) => given.includes(value) && !kept.has(value),
  );
  const keepsInput = given.some((value) => kept.has(value));
  return Object.keys(lasting(lost.changes)).every(
    (table) =>
      isLog(table, [once], rules) ||
      journalsIn([once], rules).includes(table) ||
      (losesInput && !keepsInput && mayBeLog(table, [once], rules)),
  );
}

/** A log also needs evidence: the service does without it, or its rows have the client's address or the request's path. */
export function isLog(table: string, outcomes: readonly Outcome[], rules: Rules): boolean {
  const describesRequest = ({ changes, requests }: Outcome): boolean =>
    valuesIn(changes[table]?.added).some((text) =>
      requests.some(
        ({ method, path, body }) =>
          !body.includes(text) && (ADDRESS.test(text) || text === path || text === `${method} ${path}`),
      ),
    );
  return (
    mayBeLog(table, outcomes, rules) && (sideNames(rules).includes(table) || outcomes.some(describesRequest))
  );
}

/**
 * Whether the request only adds logins to the table, and changes no amount for them. Then it can ask for another. A
 * login is a random secret that expires, or that a client without a login gets in its answer.
 *
 * @param once the outcome of the request alone.
 */
export function isLogin(table: string, once: Outcome, { noise }: Rules): boolean {
  const { changes, answers, requests, untilMs } = once;
  const change = changes[table];
  if (change?.kind !== 'table') return false;
  const given = answers.flatMap(({ body, logins }) => valuesIn([body, logins]));
  const rows = change.added.map((row) => {
    const cells = [...cellsOf(row)].map(([path, value]) => ({ path, text: String(value) }));
    const secrets = cells.filter(
      ({ path, text }) =>
        noise.has(`${table}.${path}`) &&
        text.length >= MIN_SECRET_LENGTH &&
        timeIn(text, untilMs) === undefined &&
        // A UUID is usually the id of this row or of another.
        (!UUID.test(text) ||
          answers.some(({ logins = [] }) => logins.length > 0) ||
          !Object.values(changes).some(({ key, added }) =>
            added.some((each) => key.some((name) => each[name] === text)),
          )),
    );
    return {
      hasSecret: secrets.length > 0,
      expires: cells.some(({ text }) => (timeIn(text, untilMs) ?? 0) > untilMs),
      isGiven: secrets.some(({ text }) => given.some((each) => each.includes(text))),
    };
  });
  const view = viewOf(timeless(once), changes, noise);
  const hasOtherWork = Object.keys(changes).length > 1;
  const pays = [...view.values()]
    .flat()
    .some(({ type, cells }) => type === 'changed' && cells.some(([, text]) => /^-?\d/.test(text)));
  const isAnonymous = requests[0]?.login === '';
  return (
    hasOtherWork &&
    change.removed.length === 0 &&
    !pays &&
    rows.every(({ hasSecret, expires, isGiven }) => hasSecret && (expires || (isGiven && isAnonymous)))
  );
}

/** Whether the table holds outside calls or mails that no serial trial sends. The service is then probably reporting an error. */
export function isAlert(table: string, { changes }: Outcome, references: readonly Reference[]): boolean {
  const kind = changes[table]?.kind;
  return (
    (kind === 'calls' || kind === 'mails') && references.every((each) => !(table in each.outcome.changes))
  );
}
