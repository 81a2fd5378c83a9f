/**
 * Hides private values in lists of bytes: `<Buffer 73 68 5f 6d>`, the decimal list of a `Uint8Array`, and the JSON of both.
 * Node cuts such a list and breaks it into rows, so any four bytes of a value count.
 *
 * `<private:NAME:utf8:0-20:16:…>` is the first 20 bytes of the value in base 16. Its last part has the gaps between the numbers.
 */

import { ANY_MARK, type PrivateValues } from './private-values.js';

const MIN_BYTES = 4;
/** A comma with white space, which may be escaped, and with the next key if the list is the JSON of a `Uint8Array`. */
const GAP = String.raw`,(?:\s|\\+n)*(?:\\*"\d+\\*": ?)?`;
const LISTS = [
  { radix: 16, list: /\b[\da-f]{2}(?: [\da-f]{2}){3,4095}\b/g, gap: /( )/ },
  {
    radix: 10,
    list: new RegExp(String.raw`(?<!\d)\d{1,3}(?:${GAP}\d{1,3}){3,4095}(?!\d)`, 'g'),
    gap: new RegExp(`(${GAP})`),
  },
] as const;
const MARK = /<private:([\w~#]+):(utf8|hex|base64):(\d+)-(\d+):(10|16):([\w-]+)>/g;
/** A program may decode a key before it prints it. */
const ENCODINGS = { utf8: /^/, hex: /^(?:[\da-f]{2}){8,}$/i, base64: /^[\w+/-]{16,}={0,2}$/ } as const;

/** What stands before a number, and the width to which spaces pad the number. */
type Cell = readonly [gap: string, width: number];

interface Source {
  readonly label: string;
  /** One character for each byte. */
  readonly bytes: string;
}

const digitsOf = (byte: number, radix: number): string =>
  byte.toString(radix).padStart(radix === 16 ? 2 : 1, '0');

/** A number that is no byte, or that is written in another way, matches no value. */
function bytesOf(numbers: readonly string[], radix: number): string {
  return numbers
    .map((digits) => {
      const byte = Number.parseInt(digits, radix);
      return String.fromCharCode(digitsOf(byte, radix) === digits ? byte : 256);
    })
    .join('');
}

function partsOf(list: string, gap: RegExp): Readonly<Record<'numbers' | 'gaps', readonly string[]>> {
  const parts = list.split(gap);
  return {
    numbers: parts.filter((_, place) => place % 2 === 0),
    gaps: parts.filter((_, place) => place % 2 === 1),
  };
}

/** The bytes of all lists in the text, one character for each. */
export function listedBytes(text: string): string {
  return LISTS.flatMap(({ radix, list, gap }) =>
    (text.match(list) ?? []).map((each) => bytesOf(partsOf(each, gap).numbers, radix)),
  ).join('');
}

/** The gaps before these numbers. Padding would tell how many digits each has, so the more regular description is taken. */
function layoutOf(gaps: readonly string[], numbers: readonly string[]): string {
  const exact = gaps.map((gap): Cell => [gap, 0]);
  const padded = gaps.map((gap, place): Cell => {
    const start = gap.replace(/ +$/, '');
    return [start, gap.length - start.length + (numbers[place]?.length ?? 0)];
  });
  const kinds = (cells: readonly Cell[]): number => new Set(cells.map(String)).size;
  const cells = kinds(padded) < kinds(exact) ? padded : exact;
  const texts = cells.map(String);
  const period =
    texts.findIndex((_, last) => texts.every((text, place) => text === texts[place % (last + 1)])) + 1;
  return Buffer.from(JSON.stringify(cells.slice(0, period))).toString('base64url');
}

export function byteHider(values: PrivateValues): (text: string) => string {
  const places = new Map<string, (readonly [Source, from: number])[]>();
  for (const [name, value] of values)
    for (const [encoding, fits] of Object.entries(ENCODINGS)) {
      const bytes = fits.test(value) ? Buffer.from(value, encoding as BufferEncoding).toString('latin1') : '';
      const source = { label: `${name}:${encoding}`, bytes };
      for (let from = 0; from + MIN_BYTES <= bytes.length; from += 1) {
        const key = bytes.slice(from, from + MIN_BYTES);
        if (places.get(key)?.push([source, from]) === undefined) places.set(key, [[source, from]]);
      }
    }

  function hideList(list: string, radix: number, gap: RegExp): string {
    const { numbers, gaps } = partsOf(list, gap);
    const bytes = bytesOf(numbers, radix);
    let result = '';
    for (let at = 0; at < bytes.length;) {
      let [length, piece] = [1, ''];
      for (const [source, from] of places.get(bytes.slice(at, at + MIN_BYTES)) ?? []) {
        let same = 0;
        while (at + same < bytes.length && bytes[at + same] === source.bytes[from + same]) same += 1;
        if (same > length) [length, piece] = [same, `${source.label}:${from}-${from + same}`];
      }
      const end = at + length;
      result +=
        piece === ''
          ? numbers[at]
          : `<private:${piece}:${radix}:${layoutOf(gaps.slice(at, end - 1), numbers.slice(at + 1, end))}>`;
      result += gaps[end - 1] ?? '';
      at = end;
    }
    return result;
  }

  return (text) =>
    LISTS.reduce(
      (before, { radix, list, gap }) =>
        before
          .split(ANY_MARK)
          .map((part, place) =>
            place % 2 === 0 ? part.replace(list, (each) => hideList(each, radix, gap)) : part,
          )
          .join(''),
      text,
    );
}

/** Replaces the marks of lists with these values. Others stay, and so does a damaged mark. */
export function revealedBytes(text: string, values: PrivateValues): string {
  return text.replace(MARK, (mark, ...parts: [string, BufferEncoding, string, string, string, string]) => {
    const [name, encoding, from, to, radix, layout] = parts;
    const value = values.get(name);
    if (value === undefined) return mark;
    try {
      const cells = JSON.parse(Buffer.from(layout, 'base64url').toString()) as readonly Cell[];
      return Array.from(Buffer.from(value, encoding).subarray(Number(from), Number(to)), (byte, place) => {
        const [gap, width] = cells[(place - 1) % cells.length] ?? ['', 0];
        return (place === 0 ? '' : gap) + digitsOf(byte, Number(radix)).padStart(place === 0 ? 0 : width);
      }).join('');
    } catch {
      return mark;
    }
  });
}
