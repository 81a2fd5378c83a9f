/**
 * Takes large values out of a JSON body while it arrives. A value is base64 in a string: to decode, parse and decode again
 * what is whole would stop all other clients for as long as it takes. So each piece of a long base64 string is decoded
 * when it comes, and the text that is left to parse has a short name in its place.
 */

import { randomUUID } from 'node:crypto';

import { createPieces } from './pieces.js';

export interface LargeString {
  /** What the string says in base64. */
  readonly bytes: Uint8Array;
  /** The string as it was sent. */
  text(): string;
}

/** By the names that stand for them in the text. */
export type LargeStrings = ReadonlyMap<string, LargeString>;

export const NO_LARGE_STRINGS: LargeStrings = new Map();

export interface Lifter {
  push(chunk: Buffer): void;
  /** What is left, to be called when all has come. */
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
  /** Of the string so far: its pieces while it may still be a large one, and their length. */
  let run: Buffer[] = [];
  let runLength = 0;
  let mayBeLarge = true;
  let decoding: Decoding | undefined;

  function keepRun(): void {
    for (const piece of run) text(piece);
    run = [];
    runLength = 0;
  }

  /** More of the string that the scan is in, without an escape. */
  function inString(bytes: Buffer): void {
    if (bytes.length === 0) return;
    if (!mayBeLarge) return text(bytes);
    if (decoding !== undefined) return decode(bytes);
    run.push(bytes);
    runLength += bytes.length;
    if (runLength < LARGE_CHARACTERS) return;
    const pieces = run;
    // The first one is most likely all of the body. Were each given room for the rest of it, many would take far too much.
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
    // The last four stay, because they may end with padding.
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

  /** It is another long string: what was decoded is turned into text again. */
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

/** Node passes over what is not base64, and takes the URL alphabet too: the length tells the one, the text the other. */
function isBase64(text: string, written: number, expected: number): boolean {
  return written === expected && !text.includes('-') && !text.includes('_');
}
