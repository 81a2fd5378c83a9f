/**
 * Collects the young generation of this thread early.
 *
 * A minor collection takes as long as its survivors take to move, and everything in a copy survives. If a copy filled the large young
 * generation of a server, the thread would stand still for over 100 ms. V8 has no other way to ask for a collection than this flag.
 */

import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

type Collect = (options: { readonly type: 'minor' }) => void;

let collect: Collect | undefined;

export function collectYoungGeneration(): void {
  if (collect === undefined) {
    setFlagsFromString('--expose-gc');
    collect = runInNewContext('gc') as Collect;
  }
  collect({ type: 'minor' });
}
