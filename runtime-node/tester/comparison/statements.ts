/** Turns the logged traffic of a trial into the statements of its outcome. */

import { maskOfIds } from '../../../sim/tester/comparison/new-ids.js';
import { ANY_TABLE, type Outcome, type Statement } from '../../../sim/tester/comparison/outcome.js';
import { timeIn } from '../../../sim/tester/comparison/times.js';
import { MAX_ROW_BYTES } from '../../../sim/tester/protocols/postgres-statements.js';
import { locksRows, termsOf, writesIn } from '../../../sim/tester/protocols/sql-terms.js';
import { fingerprint } from '../../../sim/system/fingerprint.js';
import type { Stores } from './stores.js';
import type { Pending, Seen } from './traffic.js';

const DEFINES = /^(?:create|alter|drop) (?:unique |unlogged )?(?:table|sequence|index|schema|type)\b/i;
const STAMP = /\d{4}-\d\d-\d\d[ T]\d\d:\d\d:\d\d(?:\.\d+)?/g;
/** The length of a row or a value. That of a time depends on its trailing zeros. */
const LENGTH = /\0\0../gs;

/** @param requests in the order of the outcome's answers. */
export function statementsOf(
  log: readonly Seen[],
  requests: readonly Pending[],
  stores: Stores,
  outcome: Outcome,
): readonly Statement[] {
  const { fromMs, untilMs } = outcome;
  const isNow = (ms = 0): boolean => ms >= fromMs && ms <= untilMs;
  /** The present time and new ids differ in any case. */
  function comparable(answer: string): string {
    const timeless = answer.replace(STAMP, (stamp) => (isNow(timeIn(stamp, fromMs)) ? 'now' : stamp));
    return maskOfIds(outcome)(timeless === answer ? answer : timeless.replace(LENGTH, '\0'));
  }
  return log.map(({ sent, shape, server, lines, atUs, request }) => {
    const { kind, isInTransaction, rows, answer } = sent;
    const call = request === undefined ? -1 : requests.indexOf(request);
    const touched = stores.tablesOf(server, sent);
    // A statement that uses an SQL function or a view may write, even if it looks like a read.
    const writes = sent.writes || touched.tables.includes(ANY_TABLE);
    const locks = kind === 'sql' && isInTransaction && (writes || takesLock(sent.subject));
    // The answer to an insert has only what the request has made itself.
    const content = touched.insertsInto === undefined ? answer : '';
    const isKnown = (kind === 'sql' || kind === 'command') && content.length < MAX_ROW_BYTES;
    return {
      kind,
      shape,
      writes,
      commits: sent.commits || (writes && !isInTransaction),
      when: call < 0 ? 'background' : atUs <= (request?.answeredUs ?? Infinity) ? 'in time' : 'late',
      ...touched,
      ...(call >= 0 && { call }),
      ...(locks && { locks }),
      ...(kind === 'sql' && DEFINES.test(shape) && { defines: true }),
      ...(isKnown && { digest: fingerprint(`${rows} ${comparable(content)}`) }),
      ...(lines.length > 0 && { lines }),
    };
  });
}

function takesLock(sql: string): boolean {
  const terms = termsOf(sql);
  const isAdvisory = terms.some(({ value }) => /^pg_\w*advisory\w*_lock/.test(value));
  return terms[0]?.key === 'lock' || isAdvisory || locksRows(terms) || writesIn(terms).length > 0;
}
