/** How Lua 5.1 reads and prints numbers: with `strtod` and `printf` of C. */

import { Refusal } from '../protocol.js';
import { toInt64, type Value } from './values.js';

const NUMBER = /^\s*([+-]?)(0x[\da-f]+|(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?|inf(?:inity)?|nan)\s*$/i;
const RADIXES: Readonly<Record<string, number>> = { u: 10, o: 8, x: 16 };
const QUOTED: Readonly<Record<string, string>> = { '\r': 'r', '\0': '000' };

export function parseNumber(text: string): number | undefined {
  const [, sign, digits] = NUMBER.exec(text) ?? [];
  if (digits === undefined) return undefined;
  return (sign === '-' ? -1 : 1) * (/^i/i.test(digits) ? Infinity : Number(digits));
}

export function numberOf(value: Value): number {
  const number = typeof value === 'string' ? parseNumber(value) : value;
  if (typeof number !== 'number') throw new Refusal('bad argument (number expected)');
  return number;
}

export function stringOf(value: Value): string {
  if (typeof value === 'number') return format('%.14g', value);
  if (typeof value !== 'string') throw new Refusal('bad argument (string expected)');
  return value;
}

/** JavaScript rounds an exact half up, and C to the even digit. */
function rounded(value: number, how: 'toFixed' | 'toExponential', digits: number): string {
  const half = new RegExp(`^(\\d+\\.\\d{${digits}})(?<=[02468]\\.?)50*(e.*)?$`).exec(value[how](100));
  return half === null ? value[how](digits) : `${half[1]?.replace(/\.$/, '')}${half[2] ?? ''}`;
}

function floatText(value: number, letter: string, digits = 6): string {
  if (!Number.isFinite(value)) return value > 0 ? 'inf' : 'nan';
  if (letter === 'e') return rounded(value, 'toExponential', digits).replace(/(?<=e.)\d$/, '0$&');
  if (letter === 'f')
    return value < 1e21 ? rounded(value, 'toFixed', digits) : BigInt(value) + (0).toFixed(digits).slice(1);
  if (Number.isSafeInteger(value) && value < 10 ** digits) return String(value);
  const decimals = Math.max(0, Math.min(digits, 96) - 1);
  const scientific = floatText(value, 'e', decimals);
  const power = Number(scientific.split('e')[1]);
  const text = power < -4 || power > decimals ? scientific : floatText(value, 'f', decimals - power);
  return text.includes('.') ? text.replace(/\.?0*(?=e|$)/, '') : text;
}

/** Formats one `%` conversion of `string.format`. Returns the sign and the rest separately. */
function converted(
  letter: string,
  value: Value,
  flags: string,
  digits: number | undefined,
): readonly [string, string] {
  const plus = flags.includes('+') ? '+' : flags.includes(' ') ? ' ' : '';
  if (letter === 's') return ['', stringOf(value).slice(0, digits)];
  if (letter === 'q')
    return ['', `"${stringOf(value).replace(/["\\\n\r\0]/g, (each) => `\\${QUOTED[each] ?? each}`)}"`];
  const number = numberOf(value);
  if (letter === 'c') return ['', String.fromCharCode(number & 255)];
  if ('efg'.includes(letter))
    return [number < 0 || Object.is(number, -0) ? '-' : plus, floatText(Math.abs(number), letter, digits)];
  const [whole, radix] = [toInt64(number), RADIXES[letter]];
  if (radix === undefined)
    return [
      whole < 0 ? '-' : plus,
      String(whole)
        .replace('-', '')
        .padStart(digits ?? 0, '0'),
    ];
  return [
    flags.includes('#') && letter === 'x' ? '0x' : '',
    BigInt.asUintN(64, whole)
      .toString(radix)
      .padStart(digits ?? 0, '0'),
  ];
}

/** `string.format`. */
export function format(pattern: Value, ...values: Value[]): string {
  const field = (
    whole: string,
    flags: string,
    width: string,
    digits: string | undefined,
    letter: string,
  ): string => {
    if (whole === '%%') return '%';
    if (!/[cdiouxXeEfgGqs]/.test(letter)) throw new Refusal(`invalid option '${whole}' to 'format'`);
    const [sign, rest] = converted(
      letter.toLowerCase(),
      values.shift(),
      flags,
      digits === undefined ? digits : Number(digits),
    );
    const isLeft = flags.includes('-');
    const text =
      sign +
      (flags.includes('0') && !isLeft && letter !== 's'
        ? rest.padStart(Number(width) - sign.length, '0')
        : rest);
    return (letter < 'a' ? text.toUpperCase() : text)[isLeft ? 'padEnd' : 'padStart'](Number(width));
  };
  return stringOf(pattern).replace(/%([-+ #0]*)(\d{0,2})(?:\.(\d{0,2}))?(.?)/gs, field);
}
