/** Finds the input that looks like a part of a client's operation, but is not judged. The rest of a history proves nothing about it. */

import { finding, type Finding } from '../../system/findings/finding.js';
import { excerpt, placeOf } from './unreadable.js';

/** @param places the offsets of that input in the text. */
export function droppedAt(text: string, places: readonly number[], cause: string): readonly Finding[] {
  const [first] = places;
  if (first === undefined) return [];
  const more = places.length === 1 ? 'is' : `and ${places.length - 1} more are`;
  const shown = `Line ${placeOf(text, first).line} (${excerpt(text, first, text.length)})`;
  return [finding('input is dropped', `${shown} ${more} not judged. ${cause}`)];
}
