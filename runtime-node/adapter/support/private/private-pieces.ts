/**
 * Hides the pieces of private values. The simulated network cuts a write anywhere, and a report shortens long texts, so a search for
 * whole values would miss them. It works on text that `hider` has seen.
 *
 * - `<private:NAME:hex:0-9>` is the first nine characters of that form of the value;
 * - `<private-piece:80-99:…>` is a piece of a token's signature. It has the whole token with its marks, in base64.
 *
 * Each level of JSON or of another quoting adds backslashes, so the search skips them. They stay between the marks of a piece.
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

/** The first place from `at` on, in the direction of `step`, that has no backslash. */
function skipEscapes(text: string, at: number, step: Step = 1): number {
  let place = at;
  while (text[place] === '\\') place += step;
  return place;
}

/** A number for the first characters from `at` on. Different characters may have the same. */
function keyAt(text: string, at: number): number {
  let key = 0;
  for (let [place, count] = [at, 0]; count < MIN_LENGTH.atCut; count += 1) {
    key = (key << 7) ^ (text.charCodeAt(place) & 0x7f);
    place = skipEscapes(text, place + 1);
  }
  return key;
}

type Step = 1 | -1;
/** The places of one character in a text and in a source. */
type Pair = readonly [at: number, from: number];

/** The characters that the text and the source share from these places on, in the order of the text. Backslashes do not count. */
function shared(text: string, source: Source, start: Pair, step: Step): readonly Pair[] {
  const pairs: Pair[] = [];
  for (let [at, from] = start; ; [at, from] = [at + step, from + step]) {
    [at, from] = [skipEscapes(text, at, step), skipEscapes(source.text, from, step)];
    if (text[at] === undefined || text[at] !== source.text[from]) return step === 1 ? pairs : pairs.reverse();
    pairs.push([at, from]);
  }
}

/** A range of a text that is a piece of a source. */
interface Piece {
  readonly start: number;
  readonly end: number;
  /** The number of its characters without the backslashes. */
  readonly length: number;
  /** Its marks, and between them the backslashes that the source lacks. */
  readonly marks: readonly string[];
}

function pieceOf(text: string, source: Source, pairs: readonly Pair[]): Piece {
  const [start = 0, first = 0] = pairs[0] ?? [];
  const marks: string[] = [];
  let [end, from, to] = [start, first, first];
  for (const [at, place] of pairs) {
    if (at - end !== place - to) {
      marks.push(source.markOf(from, to), text.slice(end, at));
      from = place;
    }
    [end, to] = [at + 1, place + 1];
  }
  return { start, end, length: pairs.length, marks: [...marks, source.markOf(from, to)] };
}

function better(best: Piece | undefined, next: Piece): Piece {
  if (best === undefined) return next;
  return (next.length - best.length || best.marks.length - next.marks.length) > 0 ? next : best;
}

/** @param values those whose marks the text may have. */
export function pieceHider(
  sources: readonly Source[],
  values: PrivateValues,
  isPublic: (piece: string) => boolean,
): (text: string) => string {
  const places = new Map<number, (readonly [Source, from: number])[]>();
  for (const source of sources)
    for (let from = 0; from + MIN_LENGTH.atCut <= source.text.length; from += 1) {
      if (source.text[from] === '\\') continue;
      const key = keyAt(source.text, from);
      if (places.get(key)?.push([source, from]) === undefined) places.set(key, [[source, from]]);
    }

  function longestAt(text: string, at: number): Piece | undefined {
    let longest: Piece | undefined;
    for (const [source, from] of places.get(keyAt(text, at)) ?? []) {
      const pairs = shared(text, source, [at, from], 1);
      if (pairs.length < Math.max(MIN_LENGTH.atCut, longest?.length ?? 0)) continue;
      const [last = at, to = from] = pairs.at(-1) ?? [];
      const isStart = from === skipEscapes(source.text, 0) && CUT.test(text.charAt(last + 1));
      const isEnd = skipEscapes(source.text, to + 1) === source.text.length && CUT.test(text.charAt(at - 1));
      const piece = source.text.slice(from, to + 1);
      if (!isStart && !isEnd && piece.length < MIN_LENGTH.anywhere) continue;
      if (!WORD_OR_NUMBER.test(piece) && !isPublic(piece))
        longest = better(longest, pieceOf(text, source, pairs));
    }
    return longest;
  }

  function hideIn(text: string): string {
    let [result, done] = ['', 0];
    for (let at = 0; at + MIN_LENGTH.atCut <= text.length;) {
      const piece = text[at] === '\\' ? undefined : longestAt(text, at);
      if (piece === undefined) at += 1;
      else {
        result += text.slice(done, at) + piece.marks.join('');
        done = at = piece.end;
      }
    }
    return result + text.slice(done);
  }

  const surroundings = new Map<string, readonly Surrounding[]>();

  /** A mark may stand for a part of a longer value. The rest of that value is then private, however little of it a cut has left. */
  function hideBeside(text: string, mark: string | undefined, step: Step): string {
    if (mark?.startsWith('<private:') !== true) return text;
    if (!surroundings.has(mark)) surroundings.set(mark, surroundingsOf(revealed(mark, values), sources));
    let longest: Piece | undefined;
    for (const { source, before, after } of surroundings.get(mark) ?? []) {
      const pairs = shared(text, source, step === 1 ? [0, after] : [text.length - 1, before], step);
      // A sign alone, such as a quote, matches by chance.
      if (pairs.some(([at]) => !CUT.test(text.charAt(at))))
        longest = better(longest, pieceOf(text, source, pairs));
    }
    return longest === undefined
      ? text
      : text.slice(0, longest.start) + longest.marks.join('') + text.slice(longest.end);
  }

  const steps: readonly ((part: string, place: number, parts: readonly string[]) => string)[] = [
    (part, place, parts) => hideBeside(part, parts[place - 1], 1),
    (part, place, parts) => hideBeside(part, parts[place + 1], -1),
    hideIn,
  ];
  return (text) =>
    steps.reduce(
      (before, step) =>
        before
          .split(ANY_MARK)
          .map((part, place, parts) => (place % 2 === 0 ? step(part, place, parts) : part))
          .join(''),
      text,
    );
}

/** The places in a source on both sides of a shorter text. */
interface Surrounding {
  readonly source: Source;
  readonly before: number;
  readonly after: number;
}

function surroundingsOf(inner: string, sources: readonly Source[]): readonly Surrounding[] {
  const found: Surrounding[] = [];
  for (const source of inner === '' ? [] : sources)
    for (let at = source.text.indexOf(inner); at !== -1; at = source.text.indexOf(inner, at + 1))
      found.push({ source, before: at - 1, after: at + inner.length });
  return found;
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
