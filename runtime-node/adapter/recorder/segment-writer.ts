/** Encodes one segment: its starting state in slices, and its turns in blocks. */

import { crc32 } from 'node:zlib';

import {
  BlockKind,
  encodeBlock,
  encodeSummary,
  joinBytes,
  MAGIC,
  RECORDING_FORMAT,
  type RecordedTurn,
  type SegmentHeader,
} from '../../../sim/recording/format.js';
import {
  createValueWriter,
  takeBytes,
  valueBytes,
  writePending,
  type ValueWriter,
} from '../../../sim/recording/value-writer.js';

export interface SegmentWriter {
  /** Continues writing the starting state for about `forMs`. */
  writeState(forMs: number): void;
  hasState(): boolean;
  /** @param events how many the turn had; a frame may hold several. */
  add(turn: RecordedTurn, events: number): void;
  flush(): void;
  isFull(): boolean;
  /** @param failure null for a clean stop. */
  end(failure: string | null): void;
}

export interface SegmentPlan {
  readonly header: SegmentHeader;
  /** The machine's state at the segment's start. It is immutable, so it can be written while the node goes on. */
  readonly start: unknown;
  readonly maxBytes: number;
  readonly originMs: () => number;
  readonly append: (bytes: Uint8Array) => void;
}

const BLOCK_BYTES = 512 << 10;
const VALUES_PER_LOOK = 2_000;
/** The length of a segment relative to its starting state. Short segments open quickly, and long ones write the state less often. */
const TURN_BYTES_PER_STATE_BYTE = 16;
const MIN_TURN_BYTES = 16 << 20;
const MAX_FILE_BYTES = 1 << 30;

export function beginSegment({ header, start, maxBytes, originMs, append }: SegmentPlan): SegmentWriter {
  const fileBytes = Math.min(maxBytes, MAX_FILE_BYTES);
  const blockBytes = Math.min(BLOCK_BYTES, fileBytes / 16);
  let state: ValueWriter | undefined = createValueWriter('shared');
  state.pending.push(start);
  let stateBytes = 0;
  let block = createValueWriter('copied');
  let summary = { turns: 0, events: 0, lastUs: 0 };
  let turnBytes = 0;
  append(
    joinBytes([
      MAGIC,
      Uint8Array.of(RECORDING_FORMAT),
      encodeBlock(BlockKind.header, [valueBytes(header)], crc32),
    ]),
  );

  function flush(): void {
    if (summary.turns === 0) return;
    turnBytes += block.length;
    append(
      encodeBlock(
        BlockKind.turns,
        [encodeSummary({ ...summary, originMs: originMs() }), takeBytes(block)],
        crc32,
      ),
    );
    block = createValueWriter('copied', block.buffer.length > 4 * BLOCK_BYTES ? undefined : block.buffer);
    summary = { turns: 0, events: 0, lastUs: 0 };
  }

  return {
    writeState(forMs) {
      const deadline = performance.now() + forMs;
      while (state !== undefined && performance.now() < deadline) {
        const isDone = writePending(state, VALUES_PER_LOOK);
        if (!isDone && state.length < blockBytes) continue;
        stateBytes += state.length;
        if (stateBytes > 0.8 * fileBytes)
          throw new Error(
            'the state of the node takes more than a fifth of the size limit; raise --record-size',
          );
        append(encodeBlock(isDone ? BlockKind.lastState : BlockKind.state, [takeBytes(state)], crc32));
        if (isDone) state = undefined;
      }
    },
    hasState: () => state === undefined,
    add(turn, events) {
      block.pending.push(turn);
      writePending(block);
      summary.turns += 1;
      summary.events += events;
      summary.lastUs = turn[0];
      if (block.length >= blockBytes) flush();
    },
    flush,
    isFull: () =>
      turnBytes >=
      Math.min(
        fileBytes - stateBytes - 2 * blockBytes,
        Math.max(MIN_TURN_BYTES, TURN_BYTES_PER_STATE_BYTE * stateBytes),
      ),
    end: (failure) => append(encodeBlock(BlockKind.end, [valueBytes(failure)], crc32)),
  };
}
