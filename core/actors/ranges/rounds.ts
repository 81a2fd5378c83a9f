/** The progress of a move's copy, and the next part to export. */

import { logIndex, type LogIndex } from '../../machine/units.js';
import {
  BATCH_BYTES,
  FIRST_CURSOR,
  valueBytesOfBatch,
  type ExportRange,
  type RangeOutcome,
} from '../../operations/range-command.js';
import type { Round } from './state.js';

export const FIRST_ROUND: Round = {
  number: 1,
  parts: ['keys', 'adopted', 'retries'],
  cursor: FIRST_CURSOR,
  keysSince: logIndex(0),
  retriesSince: logIndex(0),
  copied: 0,
  bytes: 0,
};

export function exportOf({
  parts: [part = 'retries'],
  cursor,
  keysSince,
  retriesSince,
}: Round): Pick<ExportRange, 'part' | 'cursor' | 'since'> {
  return { part, cursor, since: part === 'retries' ? retriesSince : keysSince };
}

/** Advances the progress of a copy round by one batch, which the source has read at the log index `index`. */
export function exported(round: Round, { next, batch, isFinal }: RangeOutcome, index: LogIndex): Round {
  const began = round.began ?? { index, isFinal: isFinal === true };
  const copied = round.copied + (batch?.keys.length ?? 0);
  const bytes = round.bytes + (batch === undefined ? 0 : valueBytesOfBatch(batch));
  if (next !== undefined) return { ...round, began, copied, bytes, cursor: next };
  const [part, ...parts] = round.parts;
  const retriesSince = part === 'retries' ? index : round.retriesSince;
  return { ...round, began, copied, bytes, parts, cursor: FIRST_CURSOR, retriesSince };
}

export function nextRound({ number, began, keysSince, retriesSince, bytes }: Round): Round {
  return {
    ...FIRST_ROUND,
    bytesBefore: bytes,
    number: number + 1,
    parts: ['changes', 'retries'],
    keysSince: began?.index ?? keysSince,
    retriesSince,
  };
}

/**
 * Whether to freeze the range (stop its writes for the last round of copying) after this round: little is left to copy, or the
 * writers are about as quick as the copy.
 */
export function isCloseEnough(
  { number, copied, bytes, bytesBefore = Infinity }: Round,
  batchKeys: number,
  maxRounds: number,
): boolean {
  if (number >= maxRounds) return true;
  return bytes <= BATCH_BYTES ? copied <= batchKeys : 4 * bytes >= 3 * bytesBefore;
}
