/**
 * Formatting and parsing of numbers, the same in every locale and engine.
 *
 * Integers are signed and have 64 bits. The parsers return undefined for text that is not a number, or is too large a one.
 */

import { MAX_INT, MIN_INT } from './value.js';

const WHOLE = /^[+-]?\d+$/;
const HEXADECIMAL = /^-?0x[0-9a-fA-F]+$/;
const DECIMAL = /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?$/;

/** More digits than these, leading zeros aside, are more than 64 bits; longer texts are not even converted. */
const MAX_DIGITS = 19;

/** A literal: decimal digits or `0x` and hexadecimal ones, with or without a minus. */
export function integerOf(text: string): bigint | undefined {
  if (!HEXADECIMAL.test(text)) return WHOLE.test(text) ? decimalOf(text) : undefined;
  const negative = text.startsWith('-');
  const digits = text.slice(negative ? 3 : 2).replace(/^0+/, '');
  if (digits.length > 16) return undefined;
  const value = BigInt(`0x${digits === '' ? '0' : digits}`);
  return within(negative ? -value : value);
}

/** A whole number with blanks around it. */
export function readInteger(text: string): bigint | undefined {
  const bare = trimmed(text);
  return WHOLE.test(bare) ? decimalOf(bare) : undefined;
}

function decimalOf(text: string): bigint | undefined {
  const signed = text.startsWith('-') || text.startsWith('+');
  let from = signed ? 1 : 0;
  while (text.charCodeAt(from) === 0x30 && from < text.length - 1) from += 1;
  if (text.length - from > MAX_DIGITS) return undefined;
  const value = BigInt(text.slice(from));
  return within(text.startsWith('-') ? -value : value);
}

function within(value: bigint): bigint | undefined {
  return value >= MIN_INT && value <= MAX_INT ? value : undefined;
}

/** A finite number with optional blanks around it, an optional point and an optional exponent. */
export function readFloat(text: string): number | undefined {
  const bare = trimmed(text);
  const value = DECIMAL.test(bare) ? Number(bare) : NaN;
  return Number.isFinite(value) ? value : undefined;
}

/** Removes ASCII white space from both ends: space, tab, line feed, vertical tab, form feed and carriage return. */
function trimmed(text: string): string {
  let from = 0;
  let to = text.length;
  while (from < to && isBlank(text.charCodeAt(from))) from += 1;
  while (to > from && isBlank(text.charCodeAt(to - 1))) to -= 1;
  return text.slice(from, to);
}

function isBlank(unit: number): boolean {
  return unit === 0x20 || (unit >= 0x09 && unit <= 0x0d);
}

/**
 * A number is written without an exponent if its decimal exponent is above `MIN_EXPONENT`, and below `USUAL_DIGITS` or its number
 * of digits.
 */
const MIN_EXPONENT = -5;
const USUAL_DIGITS = 15;

/** The shortest text that reads back as the same double: `7.5`, `12`, `1E+15`, `1E-05`, `-0`. */
export function formatFloat(value: number): string {
  const sign = value < 0 || Object.is(value, -0) ? '-' : '';
  // Without an argument, `toExponential` gives the fewest digits that identify the number, as ECMAScript requires.
  const [mantissa = '', power = ''] = Math.abs(value).toExponential().split('e');
  const digits = mantissa.replace('.', '');
  const exponent = Number(power);
  return sign + (isPlain(exponent, digits.length) ? plain(digits, exponent) : scientific(digits, exponent));
}

function isPlain(exponent: number, digits: number): boolean {
  return exponent > MIN_EXPONENT && exponent < Math.max(USUAL_DIGITS, digits);
}

function plain(digits: string, exponent: number): string {
  if (exponent < 0) return `0.${'0'.repeat(-exponent - 1)}${digits}`;
  const whole = digits.slice(0, exponent + 1).padEnd(exponent + 1, '0');
  const fraction = digits.slice(exponent + 1);
  return fraction === '' ? whole : `${whole}.${fraction}`;
}

function scientific(digits: string, exponent: number): string {
  const fraction = digits.length === 1 ? '' : `.${digits.slice(1)}`;
  const power = String(Math.abs(exponent)).padStart(2, '0');
  return `${digits.charAt(0)}${fraction}E${exponent < 0 ? '-' : '+'}${power}`;
}
