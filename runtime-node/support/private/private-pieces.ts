/**
 * Hides the pieces of private values. The simulated network cuts a write anywhere, and a report shortens long texts, so a search for
 * whole values would miss them. It works on text that `hider` has seen.
 *
 * - `<private:NAME:hex:0-9>` is the first nine characters of that form of the value;
 * - `<private-piece:80-99:…>` is a piece of a token's signature. It has the whole token with its marks, in base64.
 */

import { ANY_MARK, FORMS, revealed, withParts, type PrivateValues } from './private-values.js';

/** A text whose pieces are private. */
export interface Source {
  readonly text: string;
  readonly markOf: (from: number, to: number) => string;
}

/** The start or the end of a source is hidden from `atCut` characters on, if a cut is beside it. A shorter piece matches by chance. */
const MIN_LENGTH = { atCut: 4, anywhere: 10 };
/** What stands beside a cut: the end of a text, or a sign such as a quote or a space. */
const CUT = /^[^A-Za-z\d]?$/;
const WORD_OR_NUMBER = /^\W*(?:[A-Za-z][a-z]{0,10}|\d{1,9})\W*$/;
const PIECE_MARK = /<private:([\w~#]+)(:[a-z]+\d?)?:(\d+)-(\d+)>/g;
const TOKEN_MARK = /<private-piece:(\d+)-(\d+):([\w-]+)>/g;

/** Within longer data, base64 may group the bytes of a value in three ways. */
export const PIECE_FORMS: ReadonlyMap<string, (value: string) => string> = new Map([
  ...FORMS,
  ...[0, 1, 2].map((skipped) => [`:base${skipped}`, (value: string) => inBase64(value, skipped)] as const),
]);

function inBase64(value: string, skipped: number): string {
  const bytes = Buffer.from(value).subarray(skipped);
  return bytes.toString('base64', 0, bytes.length - (bytes.length % 3));
}

/** Most of a URL is not private, so only its parts are sources. */
export function sourcesOfValues(
  values: PrivateValues,
  isCommon: (value: string) => boolean,
): readonly Source[] {
  const sources = new Map<string, Source>();
  for (const [name, value] of withParts(values)) {
    if (value.includes('://') || isCommon(value)) continue;
    for (const [form, encode] of PIECE_FORMS) {
      const text = encode(value);
      if (!sources.has(text))
        sources.set(text, { text, markOf: (from, to) => `<private:${name}${form}:${from}-${to}>` });
    }
  }
  return [...sources.values()];
}

/** @param marked the same token, with a mark for its signature. */
export function sourceOfSignature(token: string, marked: string): Source {
  const start = token.lastIndexOf('.') + 1;
  const whole = Buffer.from(marked).toString('base64url');
  return {
    text: token.slice(start),
    markOf: (from, to) => `<private-piece:${start + from}-${start + to}:${whole}>`,
  };
}

/** A number for the first characters from `at` on. Different characters may have the same. */
function keyAt(text: string, at: number): number {
  let key = 0;
  for (let place = at; place < at + MIN_LENGTH.atCut; place += 1)
    key = (key << 7) ^ (text.charCodeAt(place) & 0x7f);
  return key;
}

export function pieceHider(
  sources: readonly Source[],
  isPublic: (piece: string) => boolean,
): (text: string) => string {
  const places = new Map<number, (readonly [Source, from: number])[]>();
  for (const source of sources)
    for (let from = 0; from + MIN_LENGTH.atCut <= source.text.length; from += 1) {
      const key = keyAt(source.text, from);
      if (places.get(key)?.push([source, from]) === undefined) places.set(key, [[source, from]]);
    }

  function longestAt(
    text: string,
    at: number,
  ): { readonly length: number; readonly mark: string } | undefined {
    let longest: ReturnType<typeof longestAt>;
    for (const [source, from] of places.get(keyAt(text, at)) ?? []) {
      let length = 0;
      while (at + length < text.length && text[at + length] === source.text[from + length]) length += 1;
      if (length < MIN_LENGTH.atCut || length <= (longest?.length ?? 0)) continue;
      const isStart = from === 0 && CUT.test(text.charAt(at + length));
      const isEnd = from + length === source.text.length && CUT.test(text.charAt(at - 1));
      if (!isStart && !isEnd && length < MIN_LENGTH.anywhere) continue;
      const piece = text.slice(at, at + length);
      if (!WORD_OR_NUMBER.test(piece) && !isPublic(piece))
        longest = { length, mark: source.markOf(from, from + length) };
    }
    return longest;
  }

  function hideIn(text: string): string {
    let [result, done] = ['', 0];
    for (let at = 0; at + MIN_LENGTH.atCut <= text.length;) {
      const piece = longestAt(text, at);
      if (piece === undefined) at += 1;
      else {
        result += text.slice(done, at) + piece.mark;
        done = at += piece.length;
      }
    }
    return result + text.slice(done);
  }

  return (text) =>
    text
      .split(ANY_MARK)
      .map((part, place) => (place % 2 === 0 ? hideIn(part) : part))
      .join('');
}

/** Replaces the marks of pieces of these values. Others stay. */
export function revealedPieces(text: string, given: PrivateValues): string {
  return text
    .replace(PIECE_MARK, (mark, name: string, form: string | undefined, from: string, to: string) => {
      const value = withParts(given).get(name);
      const whole = value === undefined ? undefined : PIECE_FORMS.get(form ?? '')?.(value);
      return whole?.slice(Number(from), Number(to)) ?? mark;
    })
    .replace(TOKEN_MARK, (_, from: string, to: string, whole: string) => {
      const token = revealed(Buffer.from(whole, 'base64url').toString(), given);
      // The marks that are left tell the reader which variables it lacks.
      return ANY_MARK.test(token) ? token : token.slice(Number(from), Number(to));
    });
}
