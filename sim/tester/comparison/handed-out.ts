/** Judges what overlapping requests hand out or spend without storing it. The rows can be right although a code was redeemed twice. */

import type { Outcome } from './outcome.js';
import { ANSWERS, cellsOf, columnOf, valuesIn } from './rows.js';
import type { Reference, Rules, Verdict } from './verdict.js';

const TOKEN = /^(?:Bearer )?[\w.%+/=*~-]{16,}$/;
/** A text and its signature. Such a token may be the same each time. */
const SIGNED = /^(?:Bearer )?[\w.-]{8,}\.[\w-]{40,}$/;
/** A random token must be longer than a UUID, which an answer may carry for tracing. */
const MAX_ID_LENGTH = 40;

export function judgeHandedOut(
  outcome: Outcome,
  orders: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const serial = orders.map((each) => each.outcome);
  return judgeTokens(outcome, serial, rules) ?? judgeSpent(outcome, serial);
}

/**
 * Fails if the answers have more tokens that are stored nowhere than those of any serial order: a second signed token for one
 * code, or a key that the other request has overwritten.
 */
function judgeTokens(outcome: Outcome, orders: readonly Outcome[], { noise }: Rules): Verdict | undefined {
  const serial = orders.map(unstoredTokens);
  for (const [field, values] of unstoredTokens(outcome)) {
    const most = Math.max(...serial.map((each) => each.get(field)?.length ?? Infinity));
    if (values.length <= most) continue;
    const isToken = (value: string): boolean =>
      SIGNED.test(value) || (noise.has(field) && (most === 0 || value.length > MAX_ID_LENGTH));
    const path = field.slice(ANSWERS.length + 1);
    if (!values.every(isToken) || (most > 0 && !redeems(outcome, path.startsWith('body')))) continue;
    const name = path.startsWith('body') ? path.replace(/^body\./, '') : 'a cookie or header';
    const text =
      most === 0
        ? `two requests overlap, and the value of ${name} in one answer is not stored, as it is in each order`
        : `two requests that overlap both get a token in ${name}, but in each order only one does`;
    return { property: 'race', tables: [], text };
  }
  return undefined;
}

/**
 * Whether the request presents something that it uses up. Otherwise the token may be one that every answer has. A secret that is
 * stored as a hash is known only by its form.
 */
function redeems({ requests, changes }: Outcome, isInBody: boolean): boolean {
  const { path = '', body = '', login = '' } = requests[0] ?? {};
  const given: readonly string[] = `${path} ${body} ${isInBody ? login : ''}`.match(/[\w.+~@-]+/g) ?? [];
  const isStored = Object.values(changes).some(({ removed }) =>
    removed.some((row) =>
      Object.values(row).some((value) => typeof value === 'string' && given.includes(value)),
    ),
  );
  return (
    isStored || /[\w.%-]{16}|\b\d{6}\b/.test(`${path} ${body}`) || (isInBody && /(^|,)cookie,/.test(login))
  );
}

/** For each field of the answers that holds something like a token: its values that are in no changed row and no request. */
function unstoredTokens({ answers, changes, requests }: Outcome): ReadonlyMap<string, readonly string[]> {
  const known = JSON.stringify([changes, requests]);
  const tokens = new Map<string, string[]>();
  for (const [path, value] of answers.flatMap(({ body, logins }) => [...cellsOf({ body, logins })])) {
    if (typeof value !== 'string' || !TOKEN.test(value)) continue;
    const field = columnOf(ANSWERS, path);
    tokens.set(field, [...(tokens.get(field) ?? []), ...(known.includes(value) ? [] : [value])]);
  }
  return tokens;
}

/** Fails if a stored value goes to an outside service twice, which each order sends once and then replaces, such as a refresh token. */
function judgeSpent(outcome: Outcome, orders: readonly Outcome[]): Verdict | undefined {
  const replaced = Object.values(outcome.changes).flatMap(({ removed, added }) => {
    const kept = new Set(valuesIn(added));
    return added.length === 0
      ? []
      : valuesIn(removed).filter((value) => !kept.has(value) && /[a-z]/i.test(value));
  });
  const times = ({ questions = {} }: Outcome, table: string, value: string): number =>
    questions[table]?.added.filter((row) =>
      valuesIn(row).some((text) => text === value || text.split(/[&=]/).includes(value)),
    ).length ?? 0;
  const call = Object.keys(outcome.questions ?? {}).find((table) =>
    replaced.some(
      (value) => times(outcome, table, value) > 1 && orders.every((each) => times(each, table, value) === 1),
    ),
  );
  if (call === undefined) return undefined;
  const text = `two requests that overlap both send a stored value to ${call}, but each order sends it once and then replaces it`;
  return { property: 'race', tables: [], text };
}
