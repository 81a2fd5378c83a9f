/** Tells a user that a path leads nowhere in a trace. A breakpoint on such a path would never stop, and would not say why. */

import { parsePath, valueAt, type PathStep, type Unfold } from './show.js';
import type { Timeline } from './timeline.js';

/** A path into the state of a node, as the user wrote it. */
export interface NodePath {
  readonly node: number;
  readonly path: string;
}

const SHOWN_NAMES = 20;

/** A warning with the names that exist where the path goes wrong. It is empty if any replayed state has a value at the path. */
export function tellMissingPath(timeline: Timeline, { node, path }: NodePath): readonly string[] {
  const { subject } = timeline;
  const unfold = subject.unfold.bind(subject);
  const steps = parsePath(subject.wholePath(path)) ?? [];
  const states = timeline.moments.filter(({ line }) => line.node === node).map(({ after }) => after);
  const lastWith = (length: number): unknown =>
    states.findLast((state) => valueAt(state, steps.slice(0, length), unfold) !== undefined);
  if (lastWith(steps.length) !== undefined) return [];

  let length = steps.length - 1;
  while (length > 0 && lastWith(length) === undefined) length -= 1;
  const names = namesIn(valueAt(lastWith(length), steps.slice(0, length), unfold), unfold);
  const listed = `${names.slice(0, SHOWN_NAMES).join(', ')}${names.length > SHOWN_NAMES ? ', …' : ''}`;
  const choice = names.length === 0 ? '' : `; in place of "${steps[length]}" there is: ${listed}`;
  return [`  no replayed state of node ${node} has a value at ${path}${choice}`];
}

function namesIn(value: unknown, unfold: Unfold): readonly PathStep[] {
  if (typeof value !== 'object' || value === null || value instanceof Uint8Array) return [];
  const contents = unfold(value);
  if (contents === undefined) return Object.keys(value);
  return contents.type === 'Table' ? contents.entries.map(([key]) => key) : [...contents.items.keys()];
}
