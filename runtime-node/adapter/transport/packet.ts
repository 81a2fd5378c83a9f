/**
 * The packets that the frames of a connection carry after the hello. Each begins with its kind and with its send time by the
 * sender's monotonic clock, so that the receiver can detect delays (`lateness.ts`).
 *
 *     Messages   messages of the machine, whole
 *     Part       a piece of messages that are too large for one frame: id, length of the whole, bytes
 *     Beat       a heartbeat: a number, and the last number that was received from the other side
 *     Taken      how many parts have arrived, from the first one on
 *     Notice     JSON: why this side is about to close the connection, what the other side should log, or news of slow calls
 */

import { crc32 } from 'node:zlib';

import { isNamedCall, isNotedCall } from '../host/noted-calls.js';
import type { CallNews } from '../host/supervisor.js';
import { HEADER_BYTES, putWord, wordAt, writeHeader } from './frame.js';

export const PacketKind = { messages: 1, part: 2, beat: 3, taken: 4, notice: 5 } as const;

/** The size of a packet's kind and time. */
export const PREFIX_BYTES = 5;
/** The size of a part's id and total length. */
export const PART_FIELDS_BYTES = 8;

export type Packet =
  | { readonly type: 'Messages'; readonly sentAt: number; readonly body: Uint8Array }
  | {
      readonly type: 'Part';
      readonly sentAt: number;
      readonly id: number;
      readonly total: number;
      readonly bytes: Uint8Array;
    }
  | { readonly type: 'Beat'; readonly sentAt: number; readonly number: number; readonly heard: number }
  | { readonly type: 'Taken'; readonly sentAt: number; readonly parts: number }
  | { readonly type: 'Notice'; readonly sentAt: number; readonly notice: Notice };

export interface Notice extends CallNews {
  /** Why the connection is about to be closed. */
  readonly closing?: string;
  /** The address of another process with the receiver's node id, which was refused. */
  readonly twin?: string;
}

/** A time as packets carry it: milliseconds in 32 bits, which wrap around every 49 days. */
export function wireTime(nowMs: number): number {
  return Math.floor(nowMs) >>> 0;
}

/**
 * A frame as the buffers to write, in order. The first has everything except the bytes of `pieces`, which are not copied.
 *
 * @param fields the 32-bit numbers between the prefix and the pieces.
 */
export function packetFrame(
  kind: number,
  nowMs: number,
  fields: readonly number[],
  pieces: readonly Uint8Array[],
): readonly Uint8Array[] {
  const head = Buffer.allocUnsafe(HEADER_BYTES + PREFIX_BYTES + 4 * fields.length);
  let length = head.length - HEADER_BYTES;
  for (const piece of pieces) length += piece.length;
  head.writeUInt32BE(length, 0);
  head.writeUInt8(kind, HEADER_BYTES);
  head.writeUInt32BE(wireTime(nowMs), HEADER_BYTES + 1);
  fields.forEach((field, at) => head.writeUInt32BE(field >>> 0, HEADER_BYTES + PREFIX_BYTES + 4 * at));
  let sum = crc32(head.subarray(HEADER_BYTES), crc32(head.subarray(0, 4)));
  // For empty input zlib returns either 0 or the running sum, depending on whether the array has memory, so it is skipped.
  for (const piece of pieces) if (piece.length > 0) sum = crc32(piece, sum);
  head.writeUInt32BE(sum, 4);
  return [head, ...pieces];
}

/** Writes a `Messages` frame for each body, into one buffer of size `bytes`. */
export function messageFrames(nowMs: number, bodies: readonly Uint8Array[], bytes: number): Buffer {
  const frames = Buffer.allocUnsafe(bytes);
  let at = 0;
  for (const body of bodies) {
    const start = at + HEADER_BYTES;
    frames[start] = PacketKind.messages;
    putWord(frames, start + 1, wireTime(nowMs));
    frames.set(body, start + PREFIX_BYTES);
    writeHeader(
      frames,
      at,
      new Uint8Array(frames.buffer, frames.byteOffset + start, PREFIX_BYTES + body.length),
    );
    at = start + PREFIX_BYTES + body.length;
  }
  return frames;
}

/** It does not use the pool of small buffers, so it may interrupt other code (`host/supervisor.ts`). */
export function noticeFrame(nowMs: number, notice: Notice): Buffer {
  const text = JSON.stringify(notice);
  const frame = Buffer.alloc(HEADER_BYTES + PREFIX_BYTES + Buffer.byteLength(text));
  frame[HEADER_BYTES] = PacketKind.notice;
  putWord(frame, HEADER_BYTES + 1, wireTime(nowMs));
  frame.write(text, HEADER_BYTES + PREFIX_BYTES);
  writeHeader(frame, 0, frame.subarray(HEADER_BYTES));
  return frame;
}

/** Parses the packet in the body of a frame, or returns the reason why it is invalid. It never throws. */
export function readPacket(frame: Uint8Array): Packet | string {
  if (frame.length < PREFIX_BYTES) return `it has ${frame.length} bytes, which is too few for any`;

  const sentAt = wordAt(frame, 1);
  const body = frame.subarray(PREFIX_BYTES);
  const kind = frame[0];
  switch (kind) {
    case PacketKind.messages:
      return { type: 'Messages', sentAt, body };
    case PacketKind.part: {
      if (body.length <= PART_FIELDS_BYTES) return 'a part without bytes';
      const id = wordAt(frame, PREFIX_BYTES);
      const total = wordAt(frame, PREFIX_BYTES + 4);
      return { type: 'Part', sentAt, id, total, bytes: body.subarray(PART_FIELDS_BYTES) };
    }
    case PacketKind.beat:
      if (body.length !== 8) return `a beat of ${frame.length} bytes`;
      return {
        type: 'Beat',
        sentAt,
        number: wordAt(frame, PREFIX_BYTES),
        heard: wordAt(frame, PREFIX_BYTES + 4),
      };
    case PacketKind.taken:
      if (body.length !== 4) return `a receipt of ${frame.length} bytes`;
      return { type: 'Taken', sentAt, parts: wordAt(frame, PREFIX_BYTES) };
    case PacketKind.notice: {
      const notice = readNotice(body);
      return notice === undefined ? 'a notice that is not JSON' : { type: 'Notice', sentAt, notice };
    }
    default:
      return `it is of kind ${kind}, which this version does not know`;
  }
}

function readNotice(bytes: Uint8Array): Notice | undefined {
  let parsed: unknown;
  try {
    parsed = JSON.parse(new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  } catch {
    return undefined;
  }
  if (typeof parsed !== 'object' || parsed === null) return undefined;
  const { closing, twin, busyMs, running, ended, slow, hung } = parsed as Record<string, unknown>;
  return {
    ...(typeof closing === 'string' ? { closing } : {}),
    ...(typeof twin === 'string' ? { twin } : {}),
    ...(typeof busyMs === 'number' && Number.isSafeInteger(busyMs) && busyMs >= 0 && { busyMs }),
    ...(isNamedCall(running) && { running }),
    ...(isNamedCall(ended) && { ended }),
    ...(isNotedCall(slow) && { slow }),
    ...(isNotedCall(hung) && { hung }),
  };
}
