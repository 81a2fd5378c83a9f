/**
 * JSON that holds large values, in parts: text, and bytes that become base64 only while they are sent. So an answer takes
 * the memory of its values once, and not several times over.
 */

import type { Value } from '../../../../core/operations/key-value-command.js';
import { bytesJson } from './json.js';

/** Bytes stand for their base64. */
export type JsonPart = string | Uint8Array;
export type Json = string | readonly JsonPart[];

/** Smaller values are turned into text at once: parts would cost more than they save. */
const LARGE_VALUE_BYTES = 4 << 10;
/** A multiple of three bytes, so that the pieces of base64 can stand side by side. */
const PIECE_BYTES = 3 << 16;

export function valueJson(value: Value): Json {
  return value === null || value.length < LARGE_VALUE_BYTES ? bytesJson(value) : ['"', value, '"'];
}

export function joinJson(...pieces: readonly Json[]): Json {
  if (pieces.every((piece) => typeof piece === 'string')) return pieces.join('');
  const parts: JsonPart[] = [];
  let text = '';
  for (const part of pieces.flat()) {
    if (typeof part === 'string') {
      text += part;
      continue;
    }
    parts.push(text, part);
    text = '';
  }
  return [...parts, text];
}

/** A JSON array of these, without its brackets. */
export function listJson(items: readonly Json[]): Json {
  if (items.every((item) => typeof item === 'string')) return items.join(',');
  return joinJson(...items.flatMap((item, index) => (index === 0 ? [item] : [',', item])));
}

/** In bytes of UTF-8. */
export function lengthOfJson(json: Json): number {
  if (typeof json === 'string') return Buffer.byteLength(json);
  let length = 0;
  for (const part of json)
    length += typeof part === 'string' ? Buffer.byteLength(part) : Math.ceil(part.length / 3) * 4;
  return length;
}

/** What is sent, piece by piece. */
export function* piecesOfJson(json: Json): Generator<Buffer> {
  for (const part of typeof json === 'string' ? [json] : json) {
    const bytes =
      typeof part === 'string' ? Buffer.from(part) : Buffer.from(part.buffer, part.byteOffset, part.length);
    for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
      const piece = bytes.subarray(at, at + PIECE_BYTES);
      yield typeof part === 'string' ? piece : Buffer.from(piece.toString('base64'), 'latin1');
    }
  }
}
