/** What a paged partition can tell about its keys without reading the disk. */

import { forEachLoaded } from '../../collections/paged-map.js';
import type { Contents } from '../contents.js';

/** False only if it is certain that no key has this prefix. */
export function mayHaveKey({ keys }: Contents, prefix: string): boolean {
  let mayHave = false;
  forEachLoaded(
    keys,
    prefix,
    (key) => (mayHave = key.startsWith(prefix)) && false,
    ({ first }) => (mayHave = first < prefix || first.startsWith(prefix)) && false,
  );
  return mayHave;
}
