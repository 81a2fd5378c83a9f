/** The list beside a story that is not about nodes: the states of entities, or the last actions of programs. */

import { allRowsOf } from '../story/all-rows.js';
import type { Form } from '../system/forms.js';
import type { Account } from './account.js';
import { stepsTaken } from './clock.js';
import { clip } from './details.js';
import type { PageReport, Participants, Position } from './protocol.js';

export const MAX_PARTICIPANTS = 12;

export function participantsAt(
  { lists }: Form,
  { report, steps }: Account,
  at: Required<Position>,
): Participants | undefined {
  if (lists === 'last actions') return lastActions(report, at.n);
  if (lists === 'nodes' || steps.length === 0) return undefined;
  const taken = steps.slice(0, stepsTaken(steps, at)).filter(({ hasState }) => hasState);
  return latest(
    lists,
    taken,
    (step) =>
      step
        .content()
        .fields.map(({ name, text }) => `${name}: ${text}`)
        .join(', ') || 'has no state',
  );
}

export function lastActions(report: PageReport, n: number): Participants {
  const taken = allRowsOf(report).filter(({ step = Infinity }) => step <= n);
  return latest('last actions', taken, ({ parts }) => parts.join('; '));
}

/** The rows are in the order of first appearance, so that they stay in place from step to step. */
function latest<Step extends { readonly who: string; readonly step?: number }>(
  type: Participants['type'],
  taken: readonly Step[],
  describe: (step: Step) => string,
): Participants {
  const all = [...new Map(taken.map((step) => [step.who, step])).values()];
  const newest = new Set(all.toSorted((a, b) => (a.step ?? 0) - (b.step ?? 0)).slice(-MAX_PARTICIPANTS));
  const rows = all
    .filter((last) => newest.has(last))
    .map((last) => ({ who: last.who, step: last.step ?? 0, text: clip(describe(last)) }));
  return { type, rows, more: all.length - rows.length };
}
