/** The list beside a story that is not about nodes: the states of entities, or the last actions of programs. */

import { allRowsOf } from '../story/all-rows.js';
import type { Form, Listing } from '../system/forms.js';
import type { Account } from './account.js';
import { stepsTaken } from './clock.js';
import { clip } from './details.js';
import type { Participants, Position } from './protocol.js';

export const MAX_PARTICIPANTS = 12;

export function participantsAt(
  { listAt }: Form,
  { report, steps }: Account,
  at: Required<Position>,
): Participants | undefined {
  const listing = listAt?.({ rows: allRowsOf(report), n: at.n, steps, taken: stepsTaken(steps, at) });
  return listing && participantsIn(listing);
}

/** The rows are in the order of first appearance, so that they stay in place from step to step. */
export function participantsIn({ type, entries }: Listing): Participants {
  const all = [...new Map(entries.map((entry) => [entry.who, entry])).values()];
  const newest = new Set(all.toSorted((a, b) => a.step - b.step).slice(-MAX_PARTICIPANTS));
  const rows = all
    .filter((last) => newest.has(last))
    .map((last) => ({ who: last.who, step: last.step, text: clip(last.text()) }));
  return { type, rows, more: all.length - rows.length };
}
