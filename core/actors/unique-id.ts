/** Random ids of clusters and data folders. */

import { sha256 } from '../collections/sha256.js';
import { utf8Bytes } from '../data/utf8.js';

/** An id that nobody else has: `name` is unique among all nodes and runs. */
export function uniqueId(name: string, entropy: number): string {
  return sha256(utf8Bytes(`${name}/${entropy}`)).slice(0, 16);
}
