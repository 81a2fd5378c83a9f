/**
 * The format of a recording. A file is one segment of one run of one node: a starting state, and the turns after it.
 *
 *     "WTRECORD", format (1 byte), blocks
 *     block: length of the body (4), CRC-32 of the body (4), body: kind (1), content
 *
 * The header is the first block. The state is written while the node goes on, so its blocks lie between those of the turns.
 */

import { utf8Bytes } from '../../core/data/utf8.js';
import type { Declined } from '../../core/machine/supervision.js';
import type { Checksum } from '../../core/wal/checksum.js';
import type { AnyEvent } from '../trace/any-machine.js';
import type { SystemSource } from '../trace/record.js';

export const RECORDING_FORMAT: number = 1;
export const MAGIC: Uint8Array = utf8Bytes('WTRECORD');
export const BLOCK_HEAD_BYTES: number = 8;
export const SUMMARY_BYTES: number = 24;

export const BlockKind = {
  header: 1,
  /**
   * The blocks `state` and the final `lastState` together hold a `Step`: the starting state, and the effects of the start if the
   * node's run begins in this file.
   */
  state: 2,
  lastState: 3,
  /** A block of turns: a `BlockSummary`, followed by `RecordedTurn`s. */
  turns: 4,
  /** The last block: the reason why the node failed, or null for a clean stop. */
  end: 5,
} as const;

export interface SegmentHeader {
  /** The version of the program. */
  readonly version: string;
  readonly cluster: string;
  readonly node: number;
  readonly machine: RecordedMachine;
  readonly source?: SystemSource;
  /** The number of starts of the node with this data folder. */
  readonly run: number;
  readonly incarnation: string;
  /** The wall time at which the monotonic clock of the run was 0. */
  readonly originMs: number;
  /** The start of the segment. Like all times that are given in microseconds, it is by the monotonic clock. */
  readonly atUs: number;
  /** The number of turns between the node's start and this segment. */
  readonly firstTurn: number;
}

export type RecordedMachine =
  | {
      readonly type: 'Node';
      /** The options of the store's node, without its entities. */
      readonly options: object;
      readonly entities: readonly string[];
    }
  | { readonly type: 'Redacted' }
  | {
      readonly type: 'System';
      readonly name: string;
      readonly nodes: number;
      /** The node stored long lists whole, for release 0.4.0. @internal */
      readonly hasWholeLists?: true;
    };

/** The summary at the start of a block of turns, which lets a reader choose blocks without decoding them. */
export interface BlockSummary {
  readonly turns: number;
  readonly events: number;
  readonly lastUs: number;
  /** The wall time at which the node's monotonic clock was 0, like `originMs` in the header, but by the cluster's estimate of the time. */
  readonly originMs: number;
}

export type RecordedTurn = readonly [
  atUs: number,
  monotonic: number,
  wall: number,
  entropy: number,
  events: readonly (AnyEvent | RecordedFrame)[],
  /** A hash of the step's result; null if the step threw. */
  hash: number | null,
  /** `Interruptions` for a node with entities; `RedactedOutcome` in a redacted recording. */
  extra: unknown,
];

/** A frame of encoded messages, exactly as it came from the socket of node `from`. */
export type RecordedFrame = readonly [from: number, bytes: Uint8Array];

/** For each batch of entity handlers in a turn: how many of the handlers have run, and why the host has ended it early. */
export type Interruptions = readonly (number | readonly [completed: number, cause: Declined])[];

export function isRecording(bytes: Uint8Array): boolean {
  return MAGIC.every((byte, i) => bytes[i] === byte);
}

export function encodeBlock(kind: number, content: readonly Uint8Array[], checksum: Checksum): Uint8Array {
  const block = joinBytes([new Uint8Array(BLOCK_HEAD_BYTES), Uint8Array.of(kind), ...content]);
  const view = new DataView(block.buffer);
  view.setUint32(0, block.length - BLOCK_HEAD_BYTES, true);
  view.setUint32(4, checksum(block.subarray(BLOCK_HEAD_BYTES)), true);
  return block;
}

export function encodeSummary({ turns, events, lastUs, originMs }: BlockSummary): Uint8Array {
  const view = new DataView(new ArrayBuffer(SUMMARY_BYTES));
  view.setUint32(0, turns, true);
  view.setUint32(4, events, true);
  view.setFloat64(8, lastUs, true);
  view.setFloat64(16, originMs, true);
  return new Uint8Array(view.buffer);
}

export function decodeSummary(content: Uint8Array): BlockSummary {
  const view = new DataView(content.buffer, content.byteOffset, content.length);
  return {
    turns: view.getUint32(0, true),
    events: view.getUint32(4, true),
    lastUs: view.getFloat64(8, true),
    originMs: view.getFloat64(16, true),
  };
}

export function joinBytes(pieces: readonly Uint8Array[]): Uint8Array {
  const whole = new Uint8Array(pieces.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const piece of pieces) {
    whole.set(piece, at);
    at += piece.length;
  }
  return whole;
}
