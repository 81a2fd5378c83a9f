/**
 * Queues the writes of large values. All partitions of a node share one log and one disk, so a small write waits for every large
 * one that began before it. With the queue it waits for one large value, not for all that arrived together.
 */

import { NOTHING } from '../../../core/machine/refusals.js';
import type { ClientAnswer, ClientCall } from '../../../core/operations/command.js';
import { refusalOf, valueBytesIn } from '../../../core/operations/operation.js';

type Request = (call: ClientCall, isWanted?: () => boolean) => Promise<ClientAnswer>;

export interface LargeWrites {
  readonly request: Request;
  /** The number of queued writes. */
  waiting(): number;
}

const LARGE_BYTES = 1 << 20;
/** The maximum total size of the large values that are written at once, unless a single one is larger. */
const MAX_BYTES = 4 << 20;
/**
 * A large value is written to disk a second time after its write was answered. So if other large writes wait, the next one starts
 * only after a pause as long as this write took, but at most this long.
 */
const LONGEST_PAUSE_MS = 500;
/** After this wait a write begins anyway, so that a partition without a leader does not hold up the others. */
const LONGEST_WAIT_MS = 5_000;

interface Waiting {
  readonly bytes: number;
  readonly begin: () => void;
}

export function takingTurns(request: Request): LargeWrites {
  const line = new Set<Waiting>();
  let underWay = 0;

  function beginMore(): void {
    for (const next of line) {
      if (underWay > 0 && underWay + next.bytes > MAX_BYTES) return;
      next.begin();
    }
  }

  async function write(call: ClientCall, bytes: number): Promise<ClientAnswer> {
    const startedAt = performance.now();
    const end = (): void => {
      underWay -= bytes;
      beginMore();
    };
    underWay += bytes;
    try {
      return await request(call);
    } finally {
      if (line.size === 0 || bytes < MAX_BYTES) end();
      else setTimeout(end, Math.min(LONGEST_PAUSE_MS, performance.now() - startedAt));
    }
  }

  return {
    waiting: () => line.size,
    request(call, isWanted) {
      const bytes = valueBytesIn(call.operation);
      if (bytes < LARGE_BYTES) return request(call);
      return new Promise((resolve) => {
        const waiting: Waiting = {
          bytes,
          begin() {
            clearTimeout(timeout);
            line.delete(waiting);
            if (isWanted?.() !== false) return resolve(write(call, bytes));
            resolve({
              ...refusalOf(call.operation, 'mustRetry'),
              reason: `the client has gone; ${NOTHING.executed}`,
            });
          },
        };
        const timeout = setTimeout(waiting.begin, LONGEST_WAIT_MS);
        line.add(waiting);
        beginMore();
      });
    },
  };
}
