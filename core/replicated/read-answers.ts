/**
 * Limits the bytes of the answers to reads in one turn. Each caller gets its own copy, so one change that wakes many watchers could
 * otherwise fill the heap, or keep the leader silent until it is replaced. A read without room waits in the leader's `slowReads`, in the
 * order of arrival.
 */

import { limitOf } from './internal-limits.js';
import { respond } from './leading.js';
import type { Asker } from './protocol.js';
import type { Work } from './state.js';

const PART_OF_HEAP = 1 / 32;

/** The last answer may exceed it. */
export function answerBytesOfTurn({ state: { host, tuning } }: Work): number {
  return Math.min(PART_OF_HEAP * host.heap.limitBytes, limitOf(tuning, 'answerBytesPerTurn'));
}

function isShort({ state }: Work, answer: string): boolean {
  return answer.length < limitOf(state.tuning, 'shortAnswerBytes');
}

export function hasRoomFor(work: Work, answer: string): boolean {
  return isShort(work, answer) || work.answeredBytes < answerBytesOfTurn(work);
}

export function answerRead(work: Work, asker: Asker, answer: string): void {
  if (!isShort(work, answer)) work.answeredBytes += answer.length;
  respond(work, asker, answer);
}
