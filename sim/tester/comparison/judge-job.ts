/** Judges a fault in the background job that a request has caused. The job must be taken up again, and must not double its work. */

import { present } from '../../../core/machine/assert.js';
import type { Trial } from '../../scenario/comparison.js';
import type { Outcome } from './outcome.js';
import { differingTables, surplus, timeless, viewOf, type View } from './rows.js';
import { isLog } from './side-data.js';
import { lasting, verdictOf, type Reference, type Rules, type Verdict } from './verdict.js';

/** @param references outcomes of the request without a fault. Each table must fit one of them. */
export function judgeJob(
  { fault }: Trial,
  outcome: Outcome,
  references: readonly Reference[],
  rules: Rules,
): Verdict | undefined {
  const { polled = [], beforeRetry } = outcome;
  const view = (of: Outcome, changes = of.changes): View =>
    viewOf(timeless(of), lasting(changes), rules.noise);
  const usual = present(references[0], () => 'the fault of a job is judged without a reference').outcome;
  const [own, once, atFault] = [view(outcome), view(usual), view(outcome, beforeRetry)];
  const differing = differingTables(own, once).filter(
    (table) =>
      (once.has(table) || atFault.has(table)) &&
      references.every((each) => differingTables(own, view(each.outcome)).includes(table)) &&
      !isLog(table, [outcome, usual], rules) &&
      !rules.noise.has(table),
  );
  const isTable = (table: string): boolean =>
    (outcome.changes[table] ?? usual.changes[table])?.kind === 'table';
  const isQueue = (table: string): boolean =>
    polled.includes(table) &&
    usual.statements.some(
      ({ when, writes, tables }) => when !== 'background' && writes && tables.includes(table),
    );
  const isKilled = fault === 'kill';
  const moved = differingTables(own, atFault);
  const missing = isKilled ? differing.filter((table) => !moved.includes(table) && once.has(table)) : [];

  // The table of a queue may count tries, and a job that was cut off may call an outside service again.
  const doubled = differing.filter((table) => {
    const rows = once.get(table) ?? [];
    const more = surplus(own.get(table), rows);
    const hasCopy = more.some(({ type, text }) => type === 'new' && rows.some((row) => row.text === text));
    if (!isTable(table)) return hasCopy && fault === 'late answer' && outcome.gaveUp !== true;
    const hasOtherNumber = more.some(({ type, row, cells }) => {
      const right = new Map(rows.find((each) => each.row === row)?.cells);
      return (
        type === 'changed' &&
        cells.some(([path, text]) => /^-?\d/.test(text) && (right.get(path) ?? text) !== text)
      );
    });
    return !missing.includes(table) && (hasCopy || (hasOtherNumber && !isQueue(table)));
  });
  if (doubled.length > 0 && fault === 'stall') {
    const text = 'a background job stands still until another takes it over, and then both do its work';
    return { property: 'overtaken job', tables: doubled, text };
  }
  if (doubled.length > 0)
    return {
      property: 'done twice',
      tables: doubled,
      text: `a background job ${isKilled ? 'is cut off' : 'is slow'}, and its work is done twice`,
    };
  if (missing.length === 0) return undefined;
  // Work that only a timer in memory starts is lost by design. And a queue that has noticed the loss may give the job up.
  const isDurable = usual.statements.some(
    ({ when, tables }) => when === 'background' && tables.some((table) => polled.includes(table)),
  );
  const isGivenUp = differing.some((table) => polled.includes(table) && moved.includes(table));
  if (!isDurable || isGivenUp || !differing.some(isTable))
    return verdictOf(
      'lost job',
      `if the process dies in its background job, the work in ${missing.join(', ')} is lost`,
      missing,
    );
  const text = 'the process dies in a background job, and nothing finishes that job within six hours';
  return { property: 'half done', tables: differing, text };
}
