/** The fields that `describe.hide` names: fields of a state, or of its actors. */

import { actorsOf } from '../system/timers.js';
import type { PathStep } from '../trace/show.js';
import type { TraceSubject } from '../trace/subject.js';
import type { Timeline } from '../trace/timeline.js';
import { isObject } from './changes.js';

/** Whether `describe.hide` hides the value at `path`, which starts at the top of the state. */
export function isHidden({ hide = [] }: TraceSubject, state: unknown, path: readonly PathStep[]): boolean {
  if (hide.length === 0) return false;
  const names = actorsOf(state) === undefined ? path.slice(0, 1) : path.slice(1, 3);
  return names.some((name) => hide.includes(String(name)));
}

/** The line about hidden fields in the `left out` part of a report. It also lists the names that no state has, which may be misspelt. */
export function describeHidden({ subject: { hide = [] }, moments }: Timeline): readonly string[] {
  if (hide.length === 0) return [];
  const unseen = new Set(hide);
  for (const { after } of moments) {
    if (unseen.size === 0) break;
    for (const name of fieldNames(after)) unseen.delete(name);
  }
  const unknown = unseen.size === 0 ? '' : `; no state of this run has ${[...unseen].join(', ')}`;
  return [`changes of ${hide.join(', ')} (describe.hide${unknown})`];
}

function fieldNames(state: unknown): readonly string[] {
  const keysOf = (value: unknown): readonly string[] => (isObject(value) ? Object.keys(value) : []);
  if (actorsOf(state) === undefined) return keysOf(state);
  const { actors } = state as { readonly actors: object };
  return [...keysOf(actors), ...Object.values(actors).flatMap(keysOf)];
}
