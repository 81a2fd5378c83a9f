/** Settings of V8 for a process that is a node. A flag on Node's own command line comes first. */

import { setFlagsFromString } from 'node:v8';

const FLAGS: Readonly<Record<string, number>> = {
  // By default the heap may grow to four times its live objects before it is collected.
  'heap-growing-percent': 60,
  // A step reaches most of the core. With the default, each new kind of request makes V8 compile very large functions again.
  'max-inlined-bytecode-size-cumulative': 200,
};

export function tuneEngine(): void {
  const given = process.execArgv.join(' ').replaceAll('_', '-');
  for (const [name, value] of Object.entries(FLAGS))
    if (!given.includes(name)) setFlagsFromString(`--${name}=${value}`);
}
