/** The stream of a `Blob`, on simulated immediates. */

import { memberOf, sourceText } from './imitation.js';
import { internals } from './internals.js';
import { sharedExports } from './net/node-code.js';

type Call = (...args: unknown[]) => unknown;

/** For `Blob.prototype.stream`, which waits for real immediates in Node 24. */
export function streamOfBlob(real: () => unknown, blob: unknown): unknown {
  if (!sourceText('internal/blob').includes('setImmediate')) return real.call(blob);
  const key = memberOf('internal/blob', internals().requireBuiltin('internal/blob'), 'kHandle') as symbol;
  const handle = Reflect.get(Object(blob), key) as { getReader(): { pull: Call } } | undefined;
  if (handle === undefined) return real.call(blob);
  const reader = handle.getReader();
  // The native reader would keep the stream in memory forever through `setWakeup`. Data in memory needs no wake-up.
  return (memberOf('internal/blob', sharedExports('internal/blob'), 'createBlobReaderStream') as Call)({
    pull: (done: Call) => reader.pull(done),
    setWakeup: () => undefined,
  });
}
