/**
 * Extracts large values from a JSON body while it arrives. A value is a base64 string, and decoding and parsing a whole large
 * body at once would block all other clients. So each piece of a long base64 string is decoded as it arrives, and a short
 * placeholder replaces the string in the text that is parsed.
 */

import { randomUUID } from 'node:crypto';

import { createPieces } from './pieces.js';

export interface LargeString {
  /** The decoded bytes. */
  readonly bytes: Uint8Array;
  /** The string as it was sent. */
  text(): string;
}

/** The strings by their placeholders in the text. */
export type LargeStrings = ReadonlyMap<string, LargeString>;

export const NO_LARGE_STRINGS: LargeStrings = new Map();

export interface Lifter {
  push(chunk: Buffer): void;
  /** Call it after the last chunk. It returns the remaining text and the extracted strings. */
  end(): { readonly chunks: readonly Buffer[]; readonly strings: LargeStrings };
}

/** Shorter strings stay in the text. */
const LARGE_CHARACTERS = 64 << 10;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;

/** A string that is being decoded. */
interface Decoding {
  out: Buffer;
  filled: number;
  /** Up to four characters that are not decoded yet; the last four may have padding. */
  rest: string;
}

/** @param expected how many bytes the body will have; undefined where that is not known. */
export function createLifter(expected: number | undefined): Lifter {
  const { add: text, all: chunks } = createPieces();
  const strings = new Map<string, LargeString>();
  const prefix = `large string of ${randomUUID()} `;
  let taken = 0;
  let isInString = false;
  let isEscaped = false;
  /** The pieces of the current string, while it may still turn out large, and their total length. */
  let run: Buffer[] = [];
  let runLength = 0;
  let mayBeLarge = true;
  let decoding: Decoding | undefined;

  function keepRun(): void {
    for (const piece of run) text(piece);
    run = [];
    runLength = 0;
  }

  /** Consumes more bytes of the current string. They contain no escape sequence. */
  function inString(bytes: Buffer): void {
    if (bytes.length === 0) return;
    if (!mayBeLarge) return text(bytes);
    if (decoding !== undefined) return decode(bytes);
    run.push(bytes);
    runLength += bytes.length;
    if (runLength < LARGE_CHARACTERS) return;
    const pieces = run;
    // The first large string most likely fills the body, so its buffer is sized for the rest of the body. Doing that for every
    // string would take far too much memory.
    const isOnly = expected !== undefined && strings.size === 0;
    const ahead = isOnly ? Math.max(expected - taken, 0) + runLength : 2 * runLength;
    decoding = { out: Buffer.allocUnsafeSlow(bytesIn(ahead)), filled: 0, rest: '' };
    run = [];
    runLength = 0;
    for (const piece of pieces) inString(piece);
  }

  function decode(bytes: Buffer): void {
    const into = decoding as Decoding;
    const characters = into.rest + bytes.toString('latin1');
    // The last group of up to four characters waits for the next call, because it may end with base64 padding.
    const whole = Math.max(0, (characters.length - 1) & ~3);
    const needed = (whole / 4) * 3;
    if (into.filled + needed + 3 > into.out.length) {
      const larger = Buffer.allocUnsafeSlow(2 * (into.filled + needed + 3));
      larger.set(into.out.subarray(0, into.filled));
      into.out = larger;
    }
    const part = characters.slice(0, whole);
    if (!isBase64(part, into.out.write(part, into.filled, 'base64'), needed)) return giveUp(characters);
    into.filled += needed;
    into.rest = characters.slice(whole);
  }

  /** Called if the long string is not base64 after all: turns the decoded bytes back into text. */
  function giveUp(characters: string): void {
    const { out, filled } = decoding as Decoding;
    text(Buffer.from(out.toString('base64', 0, filled), 'latin1'));
    text(Buffer.from(characters, 'latin1'));
    decoding = undefined;
    mayBeLarge = false;
  }

  function endString(): void {
    if (decoding !== undefined) {
      const { out, filled, rest } = decoding;
      const padding = rest.endsWith('==') ? 2 : rest.endsWith('=') ? 1 : 0;
      const left = rest.length % 4 === 0 ? 3 - padding : -1;
      if (!isBase64(rest, out.write(rest, filled, 'base64'), left)) giveUp(rest);
      else {
        const name = prefix + String(strings.size);
        // A plain view: a Buffer's `slice` shares memory where a Uint8Array's copies, and machines may rely on the copy.
        const view = new Uint8Array(out.buffer, out.byteOffset, filled + left);
        const bytes = 2 * view.length < out.length ? view.slice() : view;
        const start = Buffer.from(bytes.buffer, bytes.byteOffset, filled);
        strings.set(name, { bytes, text: () => start.toString('base64') + rest });
        text(Buffer.from(name, 'latin1'));
      }
    }
    decoding = undefined;
    keepRun();
    mayBeLarge = true;
    isInString = false;
  }

  function push(chunk: Buffer): void {
    taken += chunk.length;
    let at = 0;
    let from = 0;
    let backslash = chunk.indexOf(BACKSLASH);
    if (isEscaped && chunk.length > 0) {
      at = 1;
      isEscaped = false;
    }
    while (at < chunk.length) {
      const quote = chunk.indexOf(QUOTE, at);
      if (backslash >= 0 && backslash < at) backslash = chunk.indexOf(BACKSLASH, at);
      if (!isInString) {
        // Most strings are short, and stay in the text around them.
        const closing = quote < 0 ? -1 : chunk.indexOf(QUOTE, quote + 1);
        if (closing >= 0 && closing - quote <= LARGE_CHARACTERS && (backslash < 0 || backslash > closing)) {
          at = closing + 1;
          continue;
        }
        const end = quote < 0 ? chunk.length : quote + 1;
        text(chunk.subarray(from, end));
        isInString = quote >= 0;
        at = end;
        from = end;
        continue;
      }
      if (backslash >= 0 && (quote < 0 || backslash < quote)) {
        inString(chunk.subarray(from, backslash));
        if (decoding !== undefined) giveUp(decoding.rest);
        keepRun();
        mayBeLarge = false;
        from = backslash;
        at = backslash + 2;
        isEscaped = at > chunk.length;
        continue;
      }
      inString(chunk.subarray(from, quote < 0 ? chunk.length : quote));
      if (quote < 0) return;
      endString();
      text(chunk.subarray(quote, quote + 1));
      at = quote + 1;
      from = at;
    }
    if (from < chunk.length) text(chunk.subarray(from));
  }

  return {
    push,
    end() {
      if (decoding !== undefined) giveUp(decoding.rest);
      keepRun();
      return { chunks, strings };
    },
  };
}

function bytesIn(characters: number): number {
  return Math.ceil(characters / 4) * 3 + 3;
}

/**
 * Node skips invalid characters, and also accepts the URL alphabet. The decoded length detects the first, a search of the text
 * the second.
 */
function isBase64(text: string, written: number, expected: number): boolean {
  return written === expected && !text.includes('-') && !text.includes('_');
}
