/** UTF-8, with the same results in Node and in browsers. */

/** The Encoding Standard defines them exactly. The types of the core have no globals of hosts. */
declare const TextDecoder: new (label: string, options: object) => { decode(bytes: Uint8Array): string };
declare const TextEncoder: new () => { encodeInto(text: string, bytes: Uint8Array): { read: number } };

const REPLACEMENT = 0xfffd;
const ENCODER = /* @__PURE__ */ new TextEncoder();
/** From this length on, the engine's encoder is faster than a loop. */
const LONG_TEXT = 256;

/** The UTF-8 bytes of `text`; a lone surrogate becomes U+FFFD, as everywhere else. */
export function utf8Bytes(text: string): Uint8Array {
  const bytes = new Uint8Array(text.length);
  if (text.length >= LONG_TEXT)
    return ENCODER.encodeInto(text, bytes).read === text.length ? bytes : wideBytes(text);
  for (let i = 0; i < text.length; i += 1) {
    const code = text.charCodeAt(i);
    // Nearly all keys are ASCII; others are encoded again from the start.
    if (code >= 0x80) return wideBytes(text);
    bytes[i] = code;
  }
  return bytes;
}

function wideBytes(text: string): Uint8Array {
  const bytes = new Uint8Array(3 * text.length);
  let at = 0;
  for (let i = 0; i < text.length; i += 1) {
    const code = text.codePointAt(i) as number;
    const point = code >= 0xd800 && code <= 0xdfff ? REPLACEMENT : code;
    const following = point < 0x80 ? 0 : point < 0x800 ? 1 : point < 0x10000 ? 2 : 3;
    bytes[at++] = following === 0 ? point : (0xff << (7 - following)) | (point >> (6 * following));
    for (let shift = 6 * (following - 1); shift >= 0; shift -= 6)
      bytes[at++] = 0x80 | ((point >> shift) & 63);
    if (following === 3) i += 1;
  }
  return bytes.slice(0, at);
}

const DECODER = /* @__PURE__ */ new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/** The engine keeps an array of this size on its heap, and would have to move it for the decoder. */
const SHORT_BYTES = 64;

/** The text of UTF-8 bytes; undefined when they are not UTF-8. */
export function utf8Text(bytes: Uint8Array): string | undefined {
  if (bytes.length <= SHORT_BYTES && bytes.every((byte) => byte < 0x80))
    return Reflect.apply(String.fromCharCode, undefined, bytes) as string;
  try {
    return DECODER.decode(bytes);
  } catch {
    return undefined;
  }
}
