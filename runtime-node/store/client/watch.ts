/**
 * A watch that survives the loss of its connection. When the stream from one node ends, the watch continues on the next node from
 * its cursors, which are its positions in the partitions.
 */

import { setTimeout as delay } from 'node:timers/promises';

import type { KeyChange } from '../../../core/watches/change.js';
import type { WatchCursor } from '../../../core/watches/cursor.js';
import {
  isTerminal,
  LagReason,
  WatchCode,
  type TerminalFrame,
  type WatchRequest,
  type WatchScope,
} from '../../../core/watches/frames.js';
import { newResumption, receiveFrame } from '../../../core/watches/resume.js';
import { nameOfScope } from '../../../core/watches/scope.js';
import { codeOfRefusal } from '../../adapter/support/refusal.js';
import { WavetankError, type WavetankErrorCode } from '../../service/client/error.js';
import type { ClientPort } from './port.js';
import { timestampOf, type Moment } from './values.js';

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

interface Ending {
  readonly code: WavetankErrorCode;
  readonly reason: string;
}

/** The pause after each round through all nodes. */
const PAUSE_MS = 100;

/** @throws TypeError for an invalid scope. */
export function startWatch(
  port: ClientPort,
  openWithinMs: number,
  wanted: string | WatchScope,
  options: WatchOptions = {},
): Watch {
  const { watches, breadth } = port;
  if (watches === undefined) throw new TypeError('this client has no watches');
  const request = requestOf(wanted, options);
  const resumption = newResumption();
  const closing = new AbortController();
  const signal = AbortSignal.any([
    closing.signal,
    watches.closed,
    ...(options.signal ? [options.signal] : []),
  ]);
  const wasOpened = (): boolean => resumption.cursors.size > 0;
  const cursors = (): readonly WatchCursor[] =>
    wasOpened() ? [...resumption.cursors.values()] : (request.cursors ?? []);
  const failure = (ending: Ending): WavetankError =>
    new WavetankError({ operation: `Watch ${nameOfScope(request.scope)}`, ...ending });
  /** Whether the present stream has brought a change or progress. */
  let hasWorked = false;
  /**
   * The start time of the watch. It is dropped once a stream has made progress: the cursors then suffice, and the start time
   * would make a partition that joins later repeat old changes.
   */
  let { resumeFrom } = request;

  /** Yields the changes from one node, and returns why the stream ended. It yields undefined once, when the watch first opens. */
  const stream = async function* (node: number): AsyncGenerator<KeyChange | undefined, Ending> {
    try {
      for await (const frames of watches.frames(
        { ...request, resumeFrom, cursors: cursors() },
        node,
        signal,
      )) {
        for (const frame of frames) {
          signal.throwIfAborted();
          if (isTerminal(frame)) return endingOf(frame);
          if (frame.type === 'Opened' && frame.cursors.length === 0)
            return { code: 'unexpected', reason: 'the server gives no cursors: it is no Wavetank node' };
          hasWorked ||= frame.type !== 'Opened';
          if (hasWorked) resumeFrom = undefined;
          const isFirst = !wasOpened();
          const change = receiveFrame(resumption, frame);
          if (isFirst || change !== undefined) yield change;
        }
      }
      return { code: 'unavailable', reason: 'the node closed the connection' };
    } catch (error) {
      if (error instanceof WavetankError) throw error;
      return { code: 'unavailable', reason: error instanceof Error ? error.message : String(error) };
    }
  };

  const follow = async function* (): AsyncGenerator<KeyChange | undefined, undefined> {
    let workedAt = performance.now();
    /** Nodes that no longer have the history. */
    const lacking = new Set<number>();
    for (let node = 0; !signal.aborted; node = (node + 1) % breadth) {
      hasWorked = false;
      const ending = yield* stream(node);
      if (signal.aborted) break;
      const { code } = ending;
      if (FINAL.includes(code)) throw failure(ending);
      if (options.resume === false && wasOpened())
        throw failure(code === 'unavailable' ? { ...ending, code: 'lagged' } : ending);
      if (hasWorked) {
        workedAt = performance.now();
        lacking.clear();
      }
      // Another replica may have more history. When the same node reports this again, all others have been tried.
      if (code === 'historyUnavailable' && (lacking.has(node) || lacking.add(node).size === breadth))
        throw failure(ending);
      const withinMs = options.timeoutMs ?? (wasOpened() ? Infinity : openWithinMs);
      if (performance.now() - workedAt > withinMs) throw failure(ending);
      if (!hasWorked && node === breadth - 1) await delay(PAUSE_MS);
    }
    if (closing.signal.aborted) return;
    throw failure(
      watches.closed.aborted
        ? { code: 'closed', reason: 'the client was closed' }
        : { code: 'cancelled', reason: 'cancelled by the caller' },
    );
  };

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
      return cursors();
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

const FINAL: readonly string[] = ['invalidInput', 'unexpected', 'unauthenticated', 'permissionDenied'];

const LAG_WORDS: Readonly<Record<number, string>> = {
  [LagReason.overflow]: 'changes came faster than they were read: read faster, or raise the capacity',
  [LagReason.stateReplaced]: 'the node has given up its replica, or took a snapshot in place of the changes',
  [LagReason.rangeMapChanged]: 'the watched keys were split, merged or registered: resume from the cursors',
  [LagReason.shutdown]: 'the node is stopping, or is cut off from the others',
};

function endingOf(frame: TerminalFrame): Ending {
  switch (frame.type) {
    case 'Lagged':
      return { code: 'lagged', reason: LAG_WORDS[frame.lagReason] ?? `lag reason ${frame.lagReason}` };
    case 'HistoryUnavailable':
      return {
        code: 'historyUnavailable',
        reason: `the missed changes of partition ${frame.partition} are no longer kept: open a new watch, then read the keys again`,
      };
    case 'Refused': {
      const { code, reason } = frame;
      if (code === WatchCode.watchLimitReached) return { code: 'limitReached', reason };
      return { code: code === WatchCode.mustRetry ? 'mustRetry' : codeOfRefusal(reason), reason };
    }
  }
}
