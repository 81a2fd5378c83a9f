/** Estimates the memory of a JSON text once it is parsed, without parsing it. */

import { ELEMENT_BYTES } from './parsing.js';

const QUOTE = 0x22;
const COMMA = 0x2c;
const BRACKET = 0x5b;
const BACKSLASH = 0x5c;
const BRACE = 0x7b;

/**
 * Estimates the memory of a parsed JSON text. The contents of strings are left out, because the limits on body size cover them.
 *
 * @param objectBytes the estimate for each object and array.
 * @param most counting stops once the total exceeds this.
 */
export function parsedJsonBytes(text: string, objectBytes: number, most: number): number {
  let bytes = 0;
  for (let at = 0; at < text.length && bytes <= most; at += 1) {
    const code = text.charCodeAt(at);
    if (code === QUOTE) at = endOfString(text, at);
    else if (code === COMMA) bytes += ELEMENT_BYTES;
    else if (code === BRACE || code === BRACKET) bytes += objectBytes;
  }
  return bytes;
}

function endOfString(text: string, start: number): number {
  for (let end = text.indexOf('"', start + 1); end >= 0; end = text.indexOf('"', end + 1)) {
    let escapes = 0;
    while (text.charCodeAt(end - escapes - 1) === BACKSLASH) escapes += 1;
    if (escapes % 2 === 0) return end;
  }
  return text.length;
}
