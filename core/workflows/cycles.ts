/**
 * Finds runs that wait for each other. Only a wait for an existing run can close a cycle. That run then sends a search to its
 * parents, which pass it on to theirs. If it comes back, the run is listed as stuck. A timer repeats the search, and the listing
 * ends when a search does not come back.
 */

import { pathOfEntity } from '../operations/entity-command.js';
import { quickDigest } from './inputs.js';
import { statusOf, type Parent } from './run-state.js';
import type { Handling } from './steps.js';
import type { CycleMessage } from './ties.js';

const CHECK_EVERY_MS = 30_000;
const TIMER = 'cycle';
/** A run remembers so many searches, to pass each on only once. */
export const MAX_SEARCHES = 16;
export const LONGEST_CYCLE = 100;

export function searchCycle(handling: Handling, parents: readonly Parent[]): void {
  const { key, run, context } = handling;
  if (run.children === undefined && run.rules !== undefined) return;
  passOn(handling, parents, { from: key, search: quickDigest([key, context.now, parents]), length: 0 });
}

export function receiveAboutCycle(handling: Handling, message: CycleMessage): void {
  const { key, run } = handling;
  const { parents = [], searches = [] } = run;
  if (statusOf(run) !== 'running') return;
  if (message.type === 'CheckCycle') {
    if (message.error !== undefined) list(handling, message.error, { type: 'CheckCycle' });
    return searchCycle(handling, parents);
  }
  if (message.from === key) {
    const child = pathOfEntity(message.child).slice(0, 200).toWellFormed();
    const error = `${message.length} runs wait for each other in a cycle, and this one waits for ${child}: cancel one of them`;
    return list(handling, error, { type: 'CheckCycle', error });
  }
  if (parents.length === 0 || searches.includes(message.search) || message.length >= LONGEST_CYCLE) return;
  run.searches = [...searches, message.search].slice(-MAX_SEARCHES);
  passOn(handling, parents, message);
}

function list({ context, host }: Handling, error: string, next: CycleMessage): void {
  context.after(CHECK_EVERY_MS, next, TIMER);
  host.markStuck(error);
}

function passOn(
  { key, host }: Handling,
  parents: readonly Parent[],
  { from, search, length }: { readonly from: string; readonly search: string; readonly length: number },
): void {
  for (const to of new Set(parents.map((parent) => parent.key)))
    host.sendTo(to, {
      type: 'FindCycle',
      from,
      search,
      length: length + 1,
      child: key,
    } satisfies CycleMessage);
}
