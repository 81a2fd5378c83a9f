/**
 * Limits the bytes of the answers to reads in one turn. Each caller gets its own copy, so one change that wakes many watchers could
 * otherwise fill the heap, or keep the leader silent until it is replaced. A read without room waits in the leader's `slowReads`, in the
 * order of arrival.
 */

import { hasFeature, respond } from './leading.js';
import type { Asker } from './protocol.js';
import type { Work } from './state.js';

const PART_OF_HEAP = 1 / 32;
const MOST_BYTES = 32 << 20;
/** A shorter answer is always given. The number of open requests bounds their sum. */
const SHORT_ANSWER = 1 << 10;

/** The last answer may exceed it. Before cluster version 8 there is no limit, because traces of release 0.6.0 need that. */
export function answerBytesOfTurn(work: Work): number {
  const { host } = work.state;
  return host !== undefined && hasFeature(work, 'selectiveWatches')
    ? Math.min(PART_OF_HEAP * host.heap.limitBytes, MOST_BYTES)
    : Infinity;
}

export function hasRoomFor(work: Work, answer: string): boolean {
  return answer.length < SHORT_ANSWER || work.answeredBytes < answerBytesOfTurn(work);
}

export function answerRead(work: Work, asker: Asker, answer: string): void {
  if (answer.length >= SHORT_ANSWER) work.answeredBytes += answer.length;
  respond(work, asker, answer);
}
