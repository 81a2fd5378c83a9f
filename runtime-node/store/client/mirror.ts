/**
 * A mirror: the keys of a prefix in the client's memory. It shows one whole copy. When the watch of that copy cannot go on, the
 * mirror fills a new copy, and shows the old one meanwhile. The pages of the new copy are linearizable reads, so it is not older.
 */

import type { Value } from '../../../core/operations/command.js';
import { invalidOption } from '../../service/client/call-options.js';
import { isWavetankError, WavetankError } from '../../service/client/error.js';
import { sleepUnlessAborted } from '../../service/client/sleep.js';
import { differingKeys, sortedKeysOf, type Copy, type MirroredRow } from './mirror-copy.js';
import { feedCopy, type MirrorFeed } from './mirror-feed.js';
import type { ClientPort } from './port.js';
import type { Row } from './ranges.js';
import { jsonOf, textOf } from './values.js';
import { abortOf, isFinal, watchPortOf, type Ending } from './watch-stream.js';

/** The options of `keys.mirror`. */
export interface MirrorOptions {
  /**
   * Called with the keys that were set or removed: for the first snapshot, after each commit, and after a new snapshot that
   * differs. During the call, the mirror shows exactly that state. An exception in it is an uncaught exception of the process.
   */
  readonly onChange?: (keys: readonly string[], mirror: Mirror) => void;
  /** The most bytes of keys and values, with 200 more for each key. Beyond that, the mirror ends with `limitReached`. Default 64 MiB. */
  readonly maxBytes?: number;
  /** How long the first snapshot may take. Default: the client's timeout. After that, the mirror never gives up. */
  readonly timeoutMs?: number;
  /** Ends the mirror with the code `cancelled`. */
  readonly signal?: AbortSignal;
}

/**
 * The keys of a prefix in this process, which follow the store. A key never goes back to an older version, and the writes of a
 * transaction to one partition appear together. Once a mirror has ended, each read throws the `WavetankError` that says why.
 *
 * @example
 * ```ts
 * await client.keys.setJson('config/limit', 10);
 * await using config = await client.keys.mirror('config/');
 * console.log(config.getJson('config/limit'), config.size); //=> 10 1
 * ```
 */
export interface Mirror extends AsyncDisposable {
  /** Undefined when there is no such key. Do not change the bytes. @throws WavetankError `invalidInput` for a key without the prefix. */
  get(key: string): Omit<Row, 'expires'> | undefined;
  /** Null for a key without a value, undefined for no key. @throws TypeError for bytes that are no UTF-8 */
  getText(key: string): string | null | undefined;
  /** Null for JSON's null and for a key without a value, undefined for no key. @throws SyntaxError for what is no JSON */
  getJson(key: string): unknown;
  /** All keys, in order. Later changes do not alter the result. */
  keys(): readonly string[];
  readonly size: number;
  /** False while the mirror knows that it gets no changes. It then shows the last state that it had. */
  readonly isConnected: boolean;
  /** Ends the mirror. Calling it again is safe. */
  close(): Promise<void>;
}

export interface MirrorContext {
  readonly port: ClientPort;
  readonly timeoutMs: number;
  readonly onBackgroundError: (error: unknown) => void;
}

const MAX_BYTES = 64 << 20;
/** The pause before a new copy doubles from the first to the longest, while no copy becomes whole. */
const FIRST_PAUSE_MS = 50;
const LONGEST_PAUSE_MS = 2_000;
/** A timer with a longer delay fires at once. */
const LONGEST_TIMER_MS = 2 ** 31 - 1;

/** Resolves when the first copy is whole. @throws WavetankError */
export function startMirror(
  { port, timeoutMs: clientTimeoutMs, onBackgroundError }: MirrorContext,
  prefix: string,
  options: MirrorOptions = {},
): Promise<Mirror> {
  const { maxBytes = MAX_BYTES, timeoutMs = clientTimeoutMs, onChange } = options;
  if (prefix === '')
    return Promise.reject(invalidOption('mirror', 'the prefix is empty: name one, such as "config/"'));
  if (maxBytes <= 0)
    return Promise.reject(invalidOption('mirror', `maxBytes must be above 0, but is ${maxBytes}`));
  const watches = watchPortOf(port);
  const operation = `Mirror ${prefix}`;
  const failure = (ending: Ending): WavetankError => new WavetankError({ operation, ...ending });
  const closing = new AbortController();
  const signal = AbortSignal.any([
    closing.signal,
    watches.closed,
    ...(options.signal ? [options.signal] : []),
  ]);
  let shown: Copy | undefined;
  let isConnected = false;
  /** Why the mirror has ended, unless its caller or its client has ended it. */
  let fatal: unknown;
  let trouble: Ending = { code: 'unavailable', reason: 'the nodes did not send all keys' };
  let pauseMs = FIRST_PAUSE_MS;
  let opened: (mirror: Mirror) => void;

  const whyEnded = (): unknown =>
    fatal ??
    failure(closing.signal.aborted ? { code: 'closed', reason: 'the mirror was closed' } : abortOf(watches));

  function current(): Copy {
    if (signal.aborted || shown === undefined) throw whyEnded();
    return shown;
  }

  function get(key: string): MirroredRow | undefined {
    if (typeof key === 'string' && key.startsWith(prefix)) return current().rows.get(key);
    throw failure({ code: 'invalidInput', reason: `the key "${key}" lacks the prefix: pass the whole key` });
  }

  function transformed<T>(transform: (value: Value) => T): (key: string) => T | undefined {
    return (key) => {
      const found = get(key);
      return found === undefined ? undefined : transform(found.value);
    };
  }

  function changed(keys: readonly string[]): void {
    try {
      onChange?.(keys, mirror);
    } catch (error) {
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  const feed: MirrorFeed = {
    port,
    prefix,
    operation,
    maxBytes,
    pageTimeoutMs: clientTimeoutMs,
    filled(copy) {
      const [before, keys] = [shown, differingKeys(shown, copy)];
      [shown, isConnected, pauseMs] = [copy, true, FIRST_PAUSE_MS];
      clearTimeout(deadline);
      opened(mirror);
      if (before === undefined || keys.length > 0) changed(keys);
    },
    changed,
    resumed: () => void (isConnected = true),
    interrupted({ code, reason }) {
      [isConnected, trouble] = [false, { code, reason }];
    },
  };

  function end(error: unknown): void {
    fatal ??= error;
    closing.abort();
  }

  async function run(): Promise<void> {
    for (let attempt = 0; !signal.aborted; attempt += 1) {
      await feedCopy(feed, attempt, signal).catch((error: unknown) => {
        if (signal.aborted) return;
        if (isWavetankError(error) && !isFinal(error.code) && error.code !== 'limitReached')
          feed.interrupted(error);
        else end(error);
      });
      // The jitter spreads the snapshots of mirrors that have lost their history together.
      await sleepUnlessAborted(pauseMs * (0.5 + Math.random()), signal);
      pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
    }
    clearTimeout(deadline);
    if (fatal !== undefined && shown !== undefined) onBackgroundError(fatal);
  }

  async function close(): Promise<void> {
    closing.abort();
    await running;
  }

  const mirror: Mirror = {
    get,
    getText: transformed(textOf),
    getJson: transformed(jsonOf),
    keys: () => sortedKeysOf(current()),
    get size() {
      return current().rows.size;
    },
    get isConnected() {
      return isConnected && !signal.aborted;
    },
    close,
    [Symbol.asyncDispose]: close,
  };
  const deadline = setTimeout(
    () => {
      const reason = `no snapshot within ${timeoutMs} ms (${trouble.reason})`;
      end(failure({ code: trouble.code === 'limitReached' ? 'limitReached' : 'unavailable', reason }));
    },
    Math.min(timeoutMs, LONGEST_TIMER_MS),
  );
  const running = run();
  return new Promise((resolve, reject) => {
    opened = resolve;
    running.then(() => reject(whyEnded()), reject);
  });
}
