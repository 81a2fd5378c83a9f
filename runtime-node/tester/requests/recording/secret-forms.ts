/** Recognizes the secrets in a value of a row, and makes stand-ins of the same form, which the column's type and checks accept too. */

import { createHash } from 'node:crypto';

/** A plain password has no form, and a UUID is usually an id. So for these, the end of the column's name decides. */
const SECRET_NAME = String.raw`(?:pass(?:word|wd|phrase)?|pwd|secret|token|(?:api|access|private|secret|signing)_?key|hash|digest|salt)`;
const SECRET_COLUMN = new RegExp(`${SECRET_NAME}$`, 'i');
const NO_SECRET = /^(?:.{0,5}|[\d\s.:+-]*|[[{].*)$/s;
const UUID = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/i;

/** Each alternative has its secret in a group. The first two pass over the start of binary data, and over an escape of JSON. */
const CANDIDATES = new RegExp(
  [
    String.raw`\\u[\da-f]{4}|\\.`,
    String.raw`(?<=${SECRET_NAME}"\s?:\s?")([^"\\]{6,})(?=")`,
    String.raw`(?<=://[^\s/:@"]{0,64}:)([^\s/@"\\]+)(?=@)`,
    String.raw`(?<=\$2[abxy]\$\d\d\$)([\w./]{53})`,
    String.raw`([\w+/-]{16,})`,
  ].join('|'),
  'gi',
);
/** The lengths of keys and hashes. Other hexadecimal data, such as a geometry, has a structure. */
const HEX_LENGTHS = [32, 40, 48, 56, 64, 96, 128];
const MAX_KEY_CHARS = 1_024;
/** How often digits, small letters and capitals take turns. In random text it is above 0.4, and in names below 0.1. */
const MIN_SWITCHES_PER_CHAR = 0.2;

function isRandom(text: string): boolean {
  if (/^[\da-f]+$/i.test(text)) return HEX_LENGTHS.includes(text.length) && /[a-f]/i.test(text);
  if (text.length > MAX_KEY_CHARS || !/\d/.test(text) || UUID.test(text)) return false;
  const switches = (text.replace(/[\W_]/g, '').match(/\d+|[a-z]+|[A-Z]+/g)?.length ?? 0) - 1;
  return switches >= MIN_SWITCHES_PER_CHAR * text.length;
}

/** Replaces each secret in a value by the result of `replace`. */
export function mapSecrets(column: string, value: string, replace: (secret: string) => string): string {
  let hasSecret = false;
  const changed = value.replace(CANDIDATES, (match: string, ...groups: readonly unknown[]) => {
    const isSecret = groups.slice(0, 3).includes(match) || (groups[3] === match && isRandom(match));
    hasSecret ||= isSecret;
    return isSecret ? replace(match) : match;
  });
  if (hasSecret || !SECRET_COLUMN.test(column) || NO_SECRET.test(value)) return changed;
  return value.replace(/(?<=^(?:\\x)?)(?!\\x).+/s, replace);
}

/** The runs of letters and digits. They are the same in a row, a header and a statement, whatever quotes or prefixes surround them. */
export function wordsOf(text: string): readonly string[] {
  return text.replaceAll('\\x', ' ').match(/[\p{L}\d]{4,}/gu) ?? [];
}

/** It depends only on the form of the secret and on `label`, so it tells nothing else about the secret. */
export function standInFor(secret: string, label: string): string {
  const bytes = createHash('shake256', { outputLength: secret.length }).update(label).digest();
  const text = secret.replace(/[\p{L}\d]/gu, (_, place: number) => ((bytes[place] ?? 0) % 16).toString(16));
  return /[A-Z]/.test(secret) && !/[a-z]/.test(secret) ? text.toUpperCase() : text;
}
