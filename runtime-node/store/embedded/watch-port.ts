/** The watches of a node in this process. */

import { isTerminal, type WatchFrame } from '../../../core/watches/frames.js';
import { WavetankError } from '../../service/client/error.js';
import type { WatchPort } from '../client/watch-port.js';
import type { WatchService } from '../watches/service.js';

/** @param fatal returns the reason if the node has failed, and undefined while it runs. */
export function createInProcessWatchPort(
  service: WatchService,
  closed: AbortSignal,
  fatal: () => string | undefined,
): WatchPort {
  return {
    closed,
    holds: service.holds,
    async *frames(request, _node, signal) {
      const why = fatal();
      if (why !== undefined)
        throw new WavetankError({
          operation: 'Watch',
          code: 'errored',
          reason: `the node has stopped: ${why}`,
        });
      let wake = (): void => undefined;
      const watch = service.open(request, { wake: () => wake(), connection: service });
      if (watch.type === 'Refused') return yield [watch];
      const end = (): void => {
        watch.close();
        wake();
      };
      signal.addEventListener('abort', end);
      try {
        while (!signal.aborted) {
          const woken = new Promise<void>((resolve) => (wake = resolve));
          const frames = watch.take();
          yield frames.map(withOwnValue);
          if (isTerminal(frames.at(-1))) return;
          await woken;
        }
      } finally {
        signal.removeEventListener('abort', end);
        watch.close();
      }
    },
  };
}

/** Copies the value of a change, because its bytes belong to the node's state. */
function withOwnValue(frame: WatchFrame): WatchFrame {
  return frame.type === 'Change' ? { ...frame, value: frame.value?.slice() ?? null } : frame;
}
