/**
 * Formats the frames of watches as server-sent events, and history holds as JSON. The fields `index`, `cluster`, `cursors` and
 * `reason` are Wavetank's additions to Kahuna's format.
 */

import { KeyValueCode } from '../../../../core/operations/key-value-command.js';
import type { WatchCursor } from '../../../../core/watches/cursor.js';
import { CHANGE_KINDS, FRAME_NUMBERS, type WatchFrame } from '../../../../core/watches/frames.js';
import type { HistoryHoldAnswer } from '../../../../core/watches/hold-plan.js';
import { bytesJson, reasonJson, timeJson } from './json.js';

export function frameEvent(frame: WatchFrame): string {
  return eventWith(frame, frame.type === 'Change' ? bytesJson(frame.value) : '');
}

/** Values of this size are encoded piece by piece. It is a multiple of three, so that the base64 pieces can be concatenated. */
const PIECE_BYTES = 48 << 10;
/** Marks the place of a large value in an event's text. JSON text never contains this character unescaped. */
const VALUE_MARK = '\0';

export function hasLargeValue(frame: WatchFrame): boolean {
  return frame.type === 'Change' && (frame.value?.length ?? 0) >= PIECE_BYTES;
}

/** Yields the frames' events in pieces, so that a large value is never encoded as one string. No text waits in the heap. */
export function* eventPieces(
  frames: readonly WatchFrame[],
  idLineOf?: (frame: WatchFrame) => string,
): Generator<Buffer, undefined> {
  let text = '';
  const flush = (): Buffer => {
    const piece = Buffer.from(text);
    text = '';
    return piece;
  };
  for (const frame of frames) {
    text += idLineOf?.(frame) ?? '';
    if (frame.type !== 'Change' || frame.value === null || !hasLargeValue(frame)) {
      text += frameEvent(frame);
      continue;
    }
    const [head, tail] = eventWith(frame, `"${VALUE_MARK}"`).split(VALUE_MARK) as [string, string];
    text += head;
    yield flush();
    const value = Buffer.from(frame.value.buffer, frame.value.byteOffset, frame.value.length);
    for (let at = 0; at < value.length; at += PIECE_BYTES)
      yield Buffer.from(value.toString('base64', at, at + PIECE_BYTES), 'latin1');
    text = tail;
  }
  yield flush();
}

function eventWith(frame: WatchFrame, valueJson: string): string {
  const code = frame.type === 'Refused' ? frame.code : KeyValueCode.got;
  return `data: {"frame":${FRAME_NUMBERS[frame.type]},"type":${code},${fieldsOf(frame, valueJson)}}\n\n`;
}

const WHOLE_WATCH = '"partitionId":-1';

function fieldsOf(frame: WatchFrame, valueJson: string): string {
  switch (frame.type) {
    case 'Change':
      return (
        `"partitionId":${frame.partition},"key":${JSON.stringify(frame.key)},"kind":${CHANGE_KINDS.indexOf(frame.kind)},` +
        `"value":${valueJson},"revision":${frame.revision},"expires":${timeJson(frame.expires)},` +
        `"commitTimestamp":${timeJson(frame.commitTimestamp)},"transactionId":${timeJson(frame.transactionId)},` +
        `"origin":${JSON.stringify(frame.origin)},"index":${frame.index}`
      );
    case 'Opened': {
      const partitions = frame.cursors.map(({ partition }) => partition);
      const cursors = frame.cursors.map((cursor) => `{${cursorFields(cursor)}}`);
      return `${WHOLE_WATCH},"partitions":[${partitions.join()}],"cursors":[${cursors.join()}]`;
    }
    case 'Progress':
      return cursorFields(frame.cursor);
    case 'TransactionEnd':
      return `"partitionId":${frame.partition},"transactionId":${timeJson(frame.transactionId)}`;
    case 'Lagged':
      return `${WHOLE_WATCH},"lagReason":${frame.lagReason},"timestamp":${timeJson(frame.watermark)}`;
    case 'HistoryUnavailable':
      return `"partitionId":${frame.partition}`;
    case 'Refused':
      return `${WHOLE_WATCH},"routes":null${reasonJson(frame.reason)}`;
  }
}

function cursorFields({ partition, timestamp, index, cluster }: WatchCursor): string {
  const fields = `"partitionId":${partition},"timestamp":${timeJson(timestamp)},"index":${index}`;
  return cluster === undefined ? fields : `${fields},"cluster":${JSON.stringify(cluster)}`;
}

export function historyHoldsJson({ code, holds, reason }: HistoryHoldAnswer): string {
  const rows = holds.map(
    ({ id, holder, partition, timestamp, expires }) =>
      `{"holdId":${JSON.stringify(id)},"holderId":${JSON.stringify(holder)},"partitionId":${partition},` +
      `"timestamp":${timeJson(timestamp)},"leaseExpiry":${timeJson(expires)}}`,
  );
  return `{"type":${code},"holds":[${rows.join()}]${reasonJson(reason)}}`;
}
