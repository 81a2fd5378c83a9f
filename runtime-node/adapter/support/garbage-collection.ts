/** Triggers garbage collections on this thread. V8 allows that only with the flag `--expose-gc`. */

import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

type Collect = (options?: { readonly type: 'minor' }) => void;

let collect: Collect | undefined;

function collector(): Collect {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as Collect;
  }
  return collect;
}

/**
 * A minor collection takes time in proportion to the surviving objects, and all objects of a copied partition survive. If they
 * filled the large young generation of a server, one collection would pause the thread for over 100 ms.
 */
export function collectYoungGeneration(): void {
  collector()({ type: 'minor' });
}

/** Stops the thread until the heap has only live objects. */
export function collectAll(): void {
  collector()();
}
