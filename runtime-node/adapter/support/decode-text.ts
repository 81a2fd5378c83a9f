/**
 * The one place where a user's bytes become text. They are UTF-8, unless a byte order mark says UTF-16. The mark is left out.
 * The browser page uses this too, so it imports no Node module.
 */

import { getBOMEncoding } from '../libraries/encoding.js';

/** Just below the longest string of V8. */
const MAX_TEXT_BYTES = 500 << 20;

/** For bytes that become stored data or a secret, where none may be lost. @throws Error for a byte that is no text. */
export function decodeText(bytes: Uint8Array): string {
  checkTextSize(bytes.length);
  return decoderFor(bytes)(bytes, true);
}

/** For logs, sources and settings. A byte that is no text becomes U+FFFD, as when Node loads a module. */
export function decodeLeniently(bytes: Uint8Array): string {
  checkTextSize(bytes.length);
  return decoderFor(bytes, false)(bytes, true);
}

/** @throws Error for a file that is too large to be read. */
export function checkTextSize(bytes: number): void {
  if (bytes <= MAX_TEXT_BYTES) return;
  throw new Error(
    `it has ${Math.ceil(bytes / (1 << 20))} MiB, and a text file may have ${MAX_TEXT_BYTES >> 20} MiB. Record a shorter run, or check its parts one by one`,
  );
}

/** Decodes a text piece by piece, in the encoding that its first two bytes show. */
export function decoderFor(first: Uint8Array, fatal = true): (piece: Uint8Array, isLast: boolean) => string {
  const encoding = encodingOf(first);
  const decoder = new TextDecoder(encoding, { fatal });
  return (piece, isLast) => {
    try {
      return decoder.decode(piece, { stream: !isLast });
    } catch (error) {
      throw new Error(whyNoText(first, encoding), { cause: error });
    }
  };
}

const GZIP = [0x1f, 0x8b];
/** Text in an encoding of single bytes has no control characters below the tab. Binary formats have some among their first bytes. */
const [TAB, BYTES_TO_TELL] = [9, 512];

function whyNoText(first: Uint8Array, encoding: string): string {
  if (GZIP.every((byte, i) => first[i] === byte))
    return 'it is compressed with gzip. Unpack it first, with "gunzip FILE"';
  if (encoding === 'utf-8' && first.subarray(0, BYTES_TO_TELL).some((byte) => byte < TAB))
    return 'it is a binary file, and no text. Check that you have named the right file';
  return (
    `it is no text in ${encoding.toUpperCase()}. Save it as UTF-8 ("iconv -f WINDOWS-1252 -t UTF-8" does that for ` +
    'files of older Windows programs)'
  );
}

export function encodingOf(first: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  return getBOMEncoding(first) ?? 'utf-8';
}
