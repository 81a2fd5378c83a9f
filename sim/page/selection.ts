/**
 * Finds the step that a selection means. The steps of a run are the lines of its trace, the calls of the user's code within and
 * between those lines, and at the end the step that has thrown.
 */

import { thrownRow, type Account } from './account.js';
import { stepsTaken } from './clock.js';
import type { PageRow, Position, RowChoice, Selection } from './protocol.js';
import { countWhile, locate, type RunRecord } from './run.js';

/** `taken` is 0 for a line in which none of the user's code is called. */
export interface Selected extends Required<Position>, RowChoice {
  readonly taken: number;
}

export function select(record: RunRecord, account: Account | undefined, selection: Selection): Selected {
  const at = locate(record.timeline.trace.lines, record.endUs, selection);
  if (account === undefined) return { ...at, taken: 0 };
  const { steps, report } = account;
  const thrown = thrownRow(account);
  // A position in time includes everything that has happened by then.
  const isThrown =
    thrown?.line === at.n &&
    (selection.n === undefined ? at.atUs >= (thrown.atUs ?? 0) : selection.taken === thrown.taken);
  const count = stepsTaken(steps, { ...at, taken: selection.taken });
  const taken = isThrown ? steps.length + 1 : steps[count - 1]?.line === at.n ? count : 0;
  const request =
    selection.request ?? report.rows.find(({ step, mark }) => step === at.n && mark !== undefined)?.request;
  const { by = 0 } = selection;
  if (by === 0) return { ...at, taken, request };
  const all = everyStep(record, account);
  const place = countWhile(all, (each) => each.n < at.n || (each.n === at.n && each.taken <= taken)) - 1;
  return all[Math.max(0, Math.min(all.length - 1, place + by))] as Selected;
}

export function thrownAt(
  account: Pick<Account, 'report' | 'steps'>,
  { taken = 0 }: Position & RowChoice,
): PageRow | undefined {
  return taken > account.steps.length ? thrownRow(account) : undefined;
}

/** Whether `Selection.by` counts other steps than lines. */
export function hasStepsWithoutLines(account: Account): boolean {
  return account.steps.length > 0 || thrownRow(account) !== undefined;
}

const known = new WeakMap<Account, readonly Selected[]>();

function everyStep({ timeline }: RunRecord, account: Account): readonly Selected[] {
  const all = known.get(account) ?? merged(timeline.trace.lines, account);
  known.set(account, all);
  return all;
}

/** A call at the very time of its line stands for that line. */
function merged(lines: readonly { readonly at: number }[], account: Account): readonly Selected[] {
  const calls = account.steps.map(({ line, atUs }, i) => ({ n: line, atUs, taken: i + 1 }));
  const replaced = new Set(calls.flatMap(({ n, atUs }) => (atUs === (lines[n - 1]?.at ?? 0) ? n : [])));
  const own = [{ at: 0 }, ...lines].map(({ at }, n) => ({ n, atUs: at, taken: 0 }));
  const thrown = thrownRow(account);
  const last = thrown && { n: lines.length, atUs: thrown.atUs ?? 0, taken: calls.length + 1 };
  return [...own.filter(({ n }) => !replaced.has(n)), ...calls, ...(last ? [last] : [])].sort(
    (a, b) => a.n - b.n || a.taken - b.taken,
  );
}
