/**
 * JSON that holds large values, in parts: text, and bytes that become base64 only while they are sent. So an answer takes
 * the memory of its values once, and not several times over.
 */

import type { Value } from '../../../../core/operations/key-value-command.js';
import type { Json, JsonPart } from '../../../service/http/json-pieces.js';
import { bytesJson } from './json.js';

/** Smaller values are turned into text at once: parts would cost more than they save. */
const LARGE_VALUE_BYTES = 4 << 10;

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

/** A longer list leaves the heap piece by piece, because it may wait long for its reader. */
const LONG_TEXT = 64 << 10;

/** Joins the JSON of the items with commas, as the content of an array without its brackets. */
export function listJson<Item>(items: readonly Item[], jsonOf: (item: Item) => Json): Json {
  const parts: JsonPart[] = [];
  let text = '';
  const encode = (): void => {
    parts.push({ text: Buffer.from(text) });
    text = '';
  };
  items.forEach((item, index) => {
    const json = jsonOf(item);
    if (index > 0) text += ',';
    for (const part of typeof json === 'string' ? [json] : json) {
      if (typeof part === 'string') {
        text += part;
        continue;
      }
      encode();
      parts.push(part);
    }
    if (text.length >= LONG_TEXT) encode();
  });
  return parts.length === 0 ? text : [...parts, text];
}
