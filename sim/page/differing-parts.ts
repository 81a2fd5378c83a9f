/** Finds where the states of the nodes differ inside a field whose text is too long to show that. */

import { pathTo, showBrief, type Unfold } from '../trace/show.js';
import { diffStates } from '../trace/state-diff.js';
import { partsOf } from './details.js';

/** A value with a longer or an abridged text is shown by its parts. */
const SHORT_CHARS = 24;
const MAX_CHARS = 200;
export const MAX_PARTS_OF_FIELD = 4;
const MAX_DEPTH = 8;

/** A path into the states, and the text that each node has there. */
export type Part = readonly [path: string, texts: readonly string[]];

/** The first parts of a field that differ. It is the field itself if its values are short, and nothing if they are equal. */
export function differingParts(name: string, values: readonly unknown[], unfold: Unfold): readonly Part[] {
  const parts: Part[] = [];
  function search(path: string, those: readonly unknown[], depth: number): void {
    const differs = (value: unknown): boolean =>
      diffStates(those[0], value, unfold, { maxChanges: 1 }).changes.length > 0;
    if (parts.length === MAX_PARTS_OF_FIELD || !those.some(differs)) return;
    const texts = those.map((each) => (each === undefined ? 'none' : showBrief(each, unfold, MAX_CHARS)));
    const insides = those.map((each) => new Map(partsOf(each, unfold)));
    const isWhole = depth === MAX_DEPTH || insides.filter(({ size }) => size > 0).length < 2;
    if (isWhole || texts.every((text) => text.length <= SHORT_CHARS && !text.includes('…')))
      return void parts.push([path, texts]);
    for (const key of new Set(insides.flatMap((inside) => [...inside.keys()])))
      search(
        pathTo(path, key),
        insides.map((inside) => inside.get(key)),
        depth + 1,
      );
  }
  search(name, values, 0);
  return parts;
}
