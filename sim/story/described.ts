/** Describes the changes of a step with the text of `describe.state`. Changes that this text does not show are listed field by field. */

import type { PathStep } from '../trace/show.js';
import type { TraceSubject } from '../trace/subject.js';
import { isObject, type StateChange } from './changes.js';

interface Described {
  /** The text of the new state. Undefined if there is none, or if it has not changed. */
  readonly words?: string;
  readonly rest: readonly StateChange[];
}

export function describeChanges(
  subject: TraceSubject,
  node: number,
  before: unknown,
  after: unknown,
  changes: readonly StateChange[],
): Described {
  if (before === undefined || after === undefined) return { rest: changes };
  const words = subject.stateInWords?.(after, node);
  if (words === undefined || words === subject.stateInWords?.(before, node)) return { rest: changes };
  const isInWords = ({ keys, how }: StateChange): boolean => {
    // The text of `describe.state` shows only the new state, so removals, decreases and duplicates are always listed separately.
    if (how === 'loses' || how === 'falls' || how === 'repeats') return false;
    try {
      return subject.stateInWords?.(undone(before, after, keys), node) !== words;
    } catch {
      // The author's function may throw for this mixed state, which no real step produces.
      return false;
    }
  };
  return { words, rest: changes.filter((change) => !isInWords(change)) };
}

/** Returns the state `after`, but with the value of the state `before` at one path. */
function undone(before: unknown, after: unknown, [key, ...rest]: readonly PathStep[]): unknown {
  if (key === undefined || !isRecord(before) || !isRecord(after) || !(key in after)) return before;
  return { ...after, [key]: undone(before[key], after[key], rest) };
}

function isRecord(value: unknown): value is Readonly<Record<PathStep, unknown>> {
  return isObject(value) && Object.prototype.toString.call(value) === '[object Object]';
}
