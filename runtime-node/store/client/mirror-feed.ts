/**
 * Fills one copy of a mirror, and keeps it up to date until its watch cannot go on.
 *
 * The watch of a copy that is not whole never resumes. Keys could move to a partition that was read already, and a move always
 * interrupts the watch. A page that was read after a move has a later time than the move, so the copy is not whole before that.
 */

import { KeyValueCode } from '../../../core/operations/key-value-command.js';
import { WavetankError } from '../../service/client/error.js';
import { addPage, applyFrame, emptyCopy, isWhole, type Copy } from './mirror-copy.js';
import type { ClientPort, MirrorPageRequest } from './port.js';
import { unexpectedAnswer } from './request.js';
import { persist } from './retry-policy.js';
import { watchStream, type Ending } from './watch-stream.js';

export interface MirrorFeed {
  readonly port: ClientPort;
  readonly prefix: string;
  /** Names the mirror in errors. */
  readonly operation: string;
  readonly maxBytes: number;
  /** For how long nodes are tried for one page. */
  readonly pageTimeoutMs: number;
  /** The copy has become whole. */
  filled(copy: Copy): void;
  /** A commit has changed these keys of the whole copy. */
  changed(keys: readonly string[]): void;
  /** The watch of the whole copy has resumed. */
  resumed(): void;
  interrupted(ending: Ending): void;
}

/** How many partitions are read at a time. */
const READERS = 4;

/** Returns when the signal is aborted. @throws WavetankError if the copy cannot be filled, or cannot be kept up to date. */
export async function feedCopy(feed: MirrorFeed, firstNode: number, signal: AbortSignal): Promise<void> {
  const { port, prefix, operation, maxBytes } = feed;
  const ending = new AbortController();
  const end = (): void => ending.abort();
  let failure: unknown;
  let copy: Copy | undefined;

  /** Called after each page and each frame. */
  function advance(own: Copy, keys: readonly string[]): void {
    if (own.bytes > maxBytes) throw tooLarge(feed);
    if (own.filling === undefined) return keys.length === 0 ? undefined : feed.changed(keys);
    if (own.filling.removedBytes > maxBytes)
      throw new WavetankError({ operation, code: 'lagged', reason: 'too many keys were removed meanwhile' });
    if (!isWhole(own)) return;
    own.filling = undefined;
    feed.filled(own);
  }

  async function readPartitions(own: Copy, partitions: number[]): Promise<void> {
    for (let partition = partitions.pop(); partition !== undefined; partition = partitions.pop()) {
      let after: string | undefined;
      do {
        const ask = { type: 'MirrorPage', prefix, partition, ...(after !== undefined && { after }) } as const;
        const page = await readPage(feed, ask, ending.signal);
        if (ending.signal.aborted) return;
        addPage(own, page.items);
        after = page.cursor ?? undefined;
        if (after === undefined) own.filling?.readAt.set(partition, page.at);
        advance(own, []);
      } while (after !== undefined);
    }
  }

  function fail(error: unknown): void {
    if (!ending.signal.aborted) failure = error;
    end();
  }

  const { frames } = watchStream(
    port,
    { scope: { prefix }, expiries: true, earlyProgress: true },
    {
      operation,
      signal: ending.signal,
      resumes: true,
      openWithinMs: Infinity,
      resumeWithinMs: Infinity,
      firstNode,
    },
  );
  signal.addEventListener('abort', end);
  try {
    for await (const frame of frames) {
      if (frame.type === 'Interrupted') {
        if (copy?.filling !== undefined) throw new WavetankError({ operation, ...frame });
        feed.interrupted(frame);
      } else if (copy !== undefined) {
        // A node that lacks the history opens the watch too, and then ends it. So only a later frame shows that it works.
        if (copy.filling === undefined && frame.type !== 'Opened') feed.resumed();
        advance(copy, applyFrame(copy, frame));
      } else if (frame.type === 'Opened') {
        copy = emptyCopy(frame.cursors);
        const partitions = frame.cursors.map(({ partition }) => partition);
        for (let reader = 0; reader < READERS; reader += 1) readPartitions(copy, partitions).catch(fail);
      }
    }
  } finally {
    signal.removeEventListener('abort', end);
    end();
  }
  if (failure !== undefined) throw failure;
}

async function readPage({ port, pageTimeoutMs }: MirrorFeed, ask: MirrorPageRequest, signal: AbortSignal) {
  const settled = await persist(port, ask, { timeoutMs: pageTimeoutMs, signal });
  const { code, items, cursor, at } = settled.answer;
  if (code !== KeyValueCode.got) throw unexpectedAnswer(ask, settled);
  return { items, cursor, at };
}

function tooLarge({ operation, maxBytes }: MirrorFeed): WavetankError {
  const reason = `its keys take more than ${maxBytes} bytes: mirror a longer prefix, or raise maxBytes`;
  return new WavetankError({ operation, code: 'limitReached', reason });
}
