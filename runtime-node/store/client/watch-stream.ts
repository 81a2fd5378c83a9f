/**
 * The frames of a watch, across lost connections. When the stream from one node ends, it continues on the next node from its
 * cursors, which are its positions in the partitions. Watches and mirrors both read it.
 */

import type { WatchCursor } from '../../../core/watches/cursor.js';
import {
  isTerminal,
  LagReason,
  WatchCode,
  type TerminalFrame,
  type WatchFrame,
  type WatchRequest,
} from '../../../core/watches/frames.js';
import { newResumption, receiveFrame } from '../../../core/watches/resume.js';
import { codeOfRefusal } from '../../adapter/support/refusal.js';
import { WavetankError, type WavetankErrorCode } from '../../service/client/error.js';
import { sleepUnlessAborted } from '../../service/client/sleep.js';
import type { ClientPort } from './port.js';
import type { WatchPort } from './watch-port.js';

/** Why the stream from one node has ended. */
export interface Ending {
  readonly code: WavetankErrorCode;
  readonly reason: string;
}

export type StreamFrame = Exclude<WatchFrame, TerminalFrame> | ({ readonly type: 'Interrupted' } & Ending);

export interface WatchStream {
  /** Gives each change once. It ends without an error when the signal is aborted. @throws WavetankError */
  readonly frames: AsyncGenerator<StreamFrame, undefined>;
  cursors(): readonly WatchCursor[];
}

export interface StreamRules {
  /** Names the stream in errors. */
  readonly operation: string;
  readonly signal: AbortSignal;
  /** With false, the first interruption of an open stream is an error. */
  readonly resumes: boolean;
  /** For how long nodes are tried, before the stream has opened and after that. */
  readonly openWithinMs: number;
  readonly resumeWithinMs: number;
  readonly firstNode?: number;
}

/** The pause after a round through all nodes doubles from the first to the longest, until a stream works. */
const FIRST_PAUSE_MS = 100;
const LONGEST_PAUSE_MS = 500;

/** @throws TypeError for the port of a session. */
export function watchPortOf({ watches }: ClientPort): WatchPort {
  if (watches === undefined) throw new TypeError('this client has no watches');
  return watches;
}

export function watchStream(port: ClientPort, request: WatchRequest, rules: StreamRules): WatchStream {
  const { breadth } = port;
  const { operation, signal, firstNode = 0 } = rules;
  const watches = watchPortOf(port);
  const resumption = newResumption();
  const wasOpened = (): boolean => resumption.cursors.size > 0;
  const cursors = (): readonly WatchCursor[] =>
    wasOpened() ? [...resumption.cursors.values()] : (request.cursors ?? []);
  const failure = (ending: Ending): WavetankError => new WavetankError({ operation, ...ending });
  /** Whether the present stream has brought a change or progress. */
  let hasWorked = false;
  /**
   * The start time of the watch. It is dropped once a stream has made progress: the cursors then suffice, and the start time
   * would make a partition that joins later repeat old changes.
   */
  let { resumeFrom } = request;

  /** Yields the frames from one node, and returns why they have ended. */
  async function* framesOf(node: number): AsyncGenerator<StreamFrame, Ending> {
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
          const change = receiveFrame(resumption, frame);
          if (frame.type !== 'Change' || change !== undefined) yield frame;
        }
      }
      return { code: 'unavailable', reason: 'the node closed the connection' };
    } catch (error) {
      if (error instanceof WavetankError) throw error;
      return { code: 'unavailable', reason: error instanceof Error ? error.message : String(error) };
    }
  }

  async function* follow(): AsyncGenerator<StreamFrame, undefined> {
    let workedAt = performance.now();
    let pauseMs = FIRST_PAUSE_MS;
    /** Nodes that no longer have the history. */
    const lacking = new Set<number>();
    for (let node = firstNode % breadth; !signal.aborted; node = (node + 1) % breadth) {
      hasWorked = false;
      const ending = yield* framesOf(node);
      if (signal.aborted) break;
      const { code } = ending;
      if (isFinal(code)) throw failure(ending);
      if (!rules.resumes && wasOpened())
        throw failure(code === 'unavailable' ? { ...ending, code: 'lagged' } : ending);
      if (hasWorked) {
        workedAt = performance.now();
        pauseMs = FIRST_PAUSE_MS;
        lacking.clear();
      }
      // Another replica may have more history. When the same node reports this again, all others have been tried.
      if (code === 'historyUnavailable' && (lacking.has(node) || lacking.add(node).size === breadth))
        throw failure(ending);
      const withinMs = wasOpened() ? rules.resumeWithinMs : rules.openWithinMs;
      if (performance.now() - workedAt > withinMs) throw failure(ending);
      yield { type: 'Interrupted', ...ending };
      if (hasWorked || node !== breadth - 1) continue;
      await sleepUnlessAborted(pauseMs, signal);
      pauseMs = Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
    }
    return undefined;
  }

  return { frames: follow(), cursors };
}

/** Whether another node, or a later attempt, would give the same error. */
export function isFinal(code: WavetankErrorCode): boolean {
  return FINAL.includes(code);
}

/** Why a stream was aborted that its owner has not closed. */
export function abortOf({ closed }: WatchPort): Ending {
  return closed.aborted
    ? { code: 'closed', reason: 'the client was closed' }
    : { code: 'cancelled', reason: 'cancelled by the caller' };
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
        reason: `the missed changes of partition ${frame.partition} are no longer kept: open a new watch and read the keys again, or use a mirror`,
      };
    case 'Refused': {
      const { code, reason } = frame;
      if (code === WatchCode.watchLimitReached) return { code: 'limitReached', reason };
      return { code: code === WatchCode.mustRetry ? 'mustRetry' : codeOfRefusal(reason), reason };
    }
  }
}
