/** The libraries `cjson` and `bit` that Redis gives to scripts. */

import { Refusal } from '../protocol.js';
import { numberOf, stringOf } from './numbers.js';
import { fieldTable, listTable, type Native, type Value } from './values.js';

/** `cjson` refuses to encode an array longer than this if more than half of its elements are missing. */
const MAX_SPARSE = 10;

function encode(value: Value): string {
  if (typeof value === 'string')
    return JSON.stringify(value).replaceAll('/', '\\/').replaceAll('\x7f', '\\u007f');
  if (typeof value === 'function') throw new Refusal('Cannot serialise function: type not supported');
  if (typeof value === 'number') {
    if (!Number.isFinite(value)) throw new Refusal('Cannot serialise number: must not be NaN or Inf');
    return stringOf(value);
  }
  if (!(value instanceof Map)) return String(value ?? null);
  const keys = [...value.keys()];
  if (keys.length === 0 || !keys.every((key): key is number => Number.isInteger(key) && Number(key) > 0))
    return `{${keys.map((key) => `${encode(stringOf(key))}:${encode(value.get(key))}`).join()}}`;
  const length = keys.reduce((a, b) => Math.max(a, b));
  if (length > Math.max(MAX_SPARSE, 2 * keys.length))
    throw new Refusal('Cannot serialise table: excessively sparse array');
  return `[${Array.from({ length }, (_, i) => encode(value.get(i + 1))).join()}]`;
}

function decode(text: Value): Value {
  // Turn `\uXXXX` escapes into their UTF-8 bytes, because Lua strings are bytes.
  const asBytes = (escapes: string): string =>
    JSON.stringify(Buffer.from(JSON.parse(`"${escapes}"`) as string).toString('latin1')).slice(1, -1);
  const json = stringOf(text).replace(/\\\\|(?:\\u[\da-fA-F]{4})+/g, asBytes);
  try {
    return JSON.parse(json, (_, value: unknown) => {
      if (typeof value !== 'object' || value === null) return value;
      return Array.isArray(value) ? listTable(value as Value[]) : fieldTable(value as Record<string, Value>);
    }) as Value;
  } catch {
    throw new Refusal('Expected value but found invalid token');
  }
}

export const CJSON = fieldTable({ encode, decode, null: null });

const bits = (value: Value): number => Math.round(numberOf(value)) | 0;
const folding =
  (combine: (a: number, b: number) => number): Native =>
  (first, ...rest) =>
    rest.map(bits).reduce(combine, bits(first)) | 0;

export const BIT = fieldTable({
  tobit: bits,
  bnot: (value) => ~bits(value),
  band: folding((a, b) => a & b),
  bor: folding((a, b) => a | b),
  bxor: folding((a, b) => a ^ b),
  lshift: folding((a, b) => a << b),
  rshift: folding((a, b) => a >>> b),
  arshift: folding((a, b) => a >> b),
  rol: folding((a, b) => (a << b) | (a >>> -b)),
  ror: folding((a, b) => (a >>> b) | (a << -b)),
  tohex(value, digits = 8) {
    const text = (bits(value) >>> 0)
      .toString(16)
      .padStart(8, '0')
      .slice(-Math.abs(bits(digits)));
    return bits(digits) < 0 ? text.toUpperCase() : text;
  },
});
