/** A watch: the changes of a watch stream, as an iterator. */

import type { KeyChange } from '../../../core/watches/change.js';
import type { WatchCursor } from '../../../core/watches/cursor.js';
import type { WatchRequest, WatchScope } from '../../../core/watches/frames.js';
import { nameOfScope } from '../../../core/watches/scope.js';
import { WavetankError } from '../../service/client/error.js';
import type { ClientPort } from './port.js';
import { timestampOf, type Moment } from './values.js';
import { abortOf, watchPortOf, watchStream } from './watch-stream.js';

/** The options of `keys.watch`. */
export interface WatchOptions {
  /** Changes come without their values. */
  readonly keysOnly?: boolean;
  /** Begins after this moment, or after the `cursors` of an earlier watch. Default: now. */
  readonly from?: Moment | readonly WatchCursor[];
  /** How many undelivered changes the node buffers for this watch. With more, the watch lags and must resume. Default 4,096. */
  readonly capacity?: number;
  /** With false, a watch that lags or loses its node throws `lagged`. Default true. */
  readonly resume?: boolean;
  /** For how long nodes are tried. Default: the client's timeout for opening, and no limit for resuming. */
  readonly timeoutMs?: number;
  /** Ends the watch with the code `cancelled`. */
  readonly signal?: AbortSignal;
}

/**
 * The changes of some keys. Iteration gives each change once, and those of a key in commit order. Leaving the loop closes the
 * watch.
 */
export interface Watch extends AsyncIterableIterator<KeyChange>, AsyncDisposable {
  /**
   * Resolves when the watch is open: every change that is committed afterwards is delivered. It rejects with the same errors as
   * the iteration.
   */
  readonly opened: Promise<void>;
  /**
   * The watch's position in each partition, as plain data; splits and merges add and remove entries. A watch that starts `from`
   * them misses nothing, and may repeat the newest changes.
   */
  readonly cursors: readonly WatchCursor[];
  /** Ends the iteration. Calling it again is safe. */
  close(): Promise<void>;
}

/** @throws TypeError for an invalid scope. */
export function startWatch(
  port: ClientPort,
  openWithinMs: number,
  wanted: string | WatchScope,
  options: WatchOptions = {},
): Watch {
  const watches = watchPortOf(port);
  const request = requestOf(wanted, options);
  const operation = `Watch ${nameOfScope(request.scope)}`;
  const closing = new AbortController();
  const stream = watchStream(port, request, {
    operation,
    signal: AbortSignal.any([closing.signal, watches.closed, ...(options.signal ? [options.signal] : [])]),
    resumes: options.resume !== false,
    openWithinMs: options.timeoutMs ?? openWithinMs,
    resumeWithinMs: options.timeoutMs ?? Infinity,
  });

  /** Yields undefined once, when the watch first opens. */
  async function* follow(): AsyncGenerator<KeyChange | undefined, undefined> {
    let wasOpened = false;
    for await (const frame of stream.frames) {
      if (frame.type === 'Change') yield frame;
      if (frame.type !== 'Opened' || wasOpened) continue;
      wasOpened = true;
      yield undefined;
    }
    if (!closing.signal.aborted) throw new WavetankError({ operation, ...abortOf(watches) });
  }

  const changes = follow();
  const opened = changes.next().then(() => undefined);
  // Avoids an unhandled rejection: a caller that only iterates gets the error there.
  opened.catch(() => undefined);
  const close = async (): Promise<void> => {
    closing.abort();
    await changes.return(undefined);
  };
  const watch: Watch = {
    opened,
    get cursors() {
      return stream.cursors();
    },
    next: () => opened.then(() => changes.next() as Promise<IteratorResult<KeyChange>>),
    return: () => close().then(() => ({ done: true, value: undefined })),
    close,
    [Symbol.asyncIterator]: () => watch,
    [Symbol.asyncDispose]: close,
  };
  return watch;
}

function requestOf(wanted: string | WatchScope, { from, keysOnly, capacity }: WatchOptions): WatchRequest {
  const scope = typeof wanted === 'string' ? { prefix: wanted } : { ...wanted };
  const request = { scope, keysOnly, capacity, expiries: true };
  if (from === undefined) return request;
  const start = Array.isArray(from) ? { cursors: from } : { resumeFrom: timestampOf(from as Moment) };
  return { ...request, ...start };
}
