/**
 * Keeps private values out of a request file. A mark stands in place of each, and the reader puts the value back:
 *
 * - `<private:NAME>` is the value, and `<private:NAME:url>` one of its encoded forms;
 * - `<private:NAME:sha256-base64url>` is the signature of the JWT or the cookie before it, which would be valid wherever the value is in use;
 * - `<private:NAME#2>` is a part of the value, such as one key of a list or the password of a URL;
 * - `<private-base64:…>` is encoded text that has marks itself, such as a Basic login or the payload of a JWT.
 */

import { createHmac } from 'node:crypto';
import { present } from '../../../../core/machine/assert.js';
import { isRecord } from '../../../../core/machine/value-checks.js';
import { withoutLinks } from './without-links.js';

/** The values by their names in the marks. */
export type PrivateValues = ReadonlyMap<string, string>;

const json = (value: string): string => JSON.stringify(value).slice(1, -1);
export const FORMS: ReadonlyMap<string, (value: string) => string> = new Map([
  ['', String],
  [':json', json],
  [':text', withoutLinks],
  [':url', (value) => encodeURIComponent(value.toWellFormed())],
  [':form', (value) => new URLSearchParams({ v: value }).toString().slice('v='.length)],
  [':bytes', (value) => Buffer.from(value).toString('latin1')],
  [':hex', (value) => Buffer.from(value).toString('hex')],
]);
const SIGNATURES = [
  'sha256-base64url',
  'sha384-base64url',
  'sha512-base64url',
  'sha256-base64',
  'sha256-url',
];
/** The signed part of a JWT, or of a cookie after its `s:`. */
const SIGNED = String.raw`(?<![\w-])((?:(?<=%)3A)?)(eyJ[\w-]+\.[\w-]+|[\w-]+)\.`;
export const SIGNATURE: RegExp = new RegExp(String.raw`${SIGNED}((?:[\w+/-]|%2[BF]){43,86})`, 'g');
const SIGNATURE_MARK = new RegExp(String.raw`${SIGNED}<private:([\w~#]+):(${SIGNATURES.join('|')})>`, 'g');
const VALUE_MARK = /<private:([\w~#]+)(:[a-z]+)?>/g;
const ENCODED_MARK = /<private-(base64(?:url)?):([\w-]*)>/g;
export const ANY_MARK: RegExp = /(<private[:-][\w~#:-]*>)/;
const ENCODED = { base64: /[A-Za-z\d+/]{8,}={0,2}/g, base64url: /[\w-]{8,}/g } as const;
/** A value shorter than `word` is not searched for. One shorter than `anywhere` could be a part of another word by chance. */
const MIN_LENGTH = { word: 4, anywhere: 12 };

const PART = /[\w+-]{8,}/g;
const MAX_PARTS = 16;

/** The values with their parts, and in lower case, as an e-mail address is stored. */
export function withParts(values: PrivateValues): PrivateValues {
  const parts = [...values].flatMap(([name, value]) =>
    [value.toLowerCase(), ...(value.match(PART) ?? []).slice(0, MAX_PARTS)].map(
      (part, place) => [`${name}#${place}`, part] as const,
    ),
  );
  return new Map([...values, ...parts]);
}

function signed(data: string, key: string, kind: string): string {
  const [hash = '', encoding] = kind.split('-');
  const text = createHmac(hash, key)
    .update(data)
    .digest(encoding === 'base64url' ? encoding : 'base64')
    .replace(/=+$/, '');
  return encoding === 'url' ? encodeURIComponent(text) : text;
}

/**
 * Returns a function that puts marks into a text. It adds the names of their values to `found`. Of a common value it hides only the signatures.
 *
 * @param hideRest hides more in decoded text that has got a mark, because no later search can see it.
 */
export function hider(
  given: PrivateValues,
  isCommon: (value: string) => boolean,
  found: Set<string> = new Set(),
  hideRest: (decoded: string) => string = String,
): (text: string) => string {
  if (given.size === 0) return String;
  // A part that is a plain word, such as the scheme of a URL, tells nothing.
  const values = new Map(
    [...withParts(given)].filter(([name, value]) => given.has(name) || !/^[a-z]{0,11}$/.test(value)),
  );
  const forms = new Map<string, readonly [name: string, form: string]>();
  for (const [name, value] of values)
    for (const [form, encode] of value.length < MIN_LENGTH.word || isCommon(value) ? [] : FORMS)
      if (!forms.has(encode(value))) forms.set(encode(value), [name, form]);
  const sources = [...forms.keys()].sort((a, b) => b.length - a.length).map(patternOf);
  const literal = new RegExp(sources.join('|') || '(?!)', 'g');
  const mark = (name: string, form: string): string => {
    found.add(name.replace(/#.*/, ''));
    return `<private:${name}${form}>`;
  };
  const hideValues = (text: string): string =>
    text.replace(literal, (match) =>
      mark(...present(forms.get(match), () => 'a private value was found, but has no mark')),
    );
  const hideSignature = (token: string, start: string, data: string, rest: string): string => {
    for (const [name, value] of values)
      for (const kind of SIGNATURES) {
        const signature = signed(data, value, kind);
        if (rest.startsWith(signature))
          return `${start}${data}.${mark(name, `:${kind}`)}${rest.slice(signature.length)}`;
      }
    return token;
  };
  const hideEncoded =
    (encoding: keyof typeof ENCODED) =>
    (text: string): string =>
      text.replace(ENCODED[encoding], (word) => {
        const bytes = Buffer.from(word, encoding);
        const plain = bytes.toString('latin1');
        const hidden = bytes.toString(encoding) === word ? hideValues(plain) : plain;
        return hidden === plain
          ? word
          : `<private-${encoding}:${Buffer.from(hideRest(hidden), 'latin1').toString('base64url')}>`;
      });
  const steps = [hideValues, hideEncoded('base64'), hideEncoded('base64url')];
  // A value that is itself a token keeps its signature, so that it is found as a whole.
  const tokens = [...values.values()].join('\n');
  return (text) =>
    steps.reduce(
      (before, step) =>
        before
          .split(ANY_MARK)
          .map((part, place) => (place % 2 === 0 ? step(part) : part))
          .join(''),
      text.replace(SIGNATURE, (token, ...[start, data, rest]: [string, string, string]) =>
        tokens.includes(token) ? token : hideSignature(token, start, data, rest),
      ),
    );
}

export const escaped = (text: string): string => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&');

export const passwordIn = (url: string): string | undefined =>
  /^[\w+]+:\/\/[^:/\s]*:([^/\s]+)@/.exec(url)?.[1];

function patternOf(text: string): string {
  const source = escaped(text);
  if (text.length >= MIN_LENGTH.anywhere) return source;
  // A short number can also be a part of a time or of a UUID.
  const neighbour = /^\d+$/.test(text) ? String.raw`[\w.:+-]` : String.raw`[A-Za-z\d]`;
  return `(?<!${neighbour})${source}(?!${neighbour})`;
}

export const hasMarks = (text: string): boolean => ANY_MARK.test(text);

/** Replaces the marks of these values. Others stay. @param revealRest undoes the `hideRest` of `hider`. */
export function revealed(
  text: string,
  given: PrivateValues,
  revealRest: (decoded: string) => string = String,
): string {
  if (!hasMarks(text)) return text;
  const values = withParts(given);
  const revealValues = (marked: string): string =>
    marked.replace(VALUE_MARK, (mark, name: string, form: string | undefined) => {
      const value = values.get(name);
      return (value === undefined ? undefined : FORMS.get(form ?? '')?.(value)) ?? mark;
    });
  return revealValues(text)
    .replace(ENCODED_MARK, (_, encoding: BufferEncoding, data: string) =>
      Buffer.from(
        revealValues(revealRest(Buffer.from(data, 'base64url').toString('latin1'))),
        'latin1',
      ).toString(encoding),
    )
    .replace(SIGNATURE_MARK, (mark, start: string, data: string, name: string, kind: string) => {
      const key = values.get(name);
      return key === undefined ? mark : `${start}${data}.${signed(data, key, kind)}`;
    });
}

/** Changes each text in JSON data. A field's name is changed only if it is long enough to be a value. */
export function mapTexts<Data>(data: Data, change: (text: string) => string): Data {
  const within = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(within);
    if (!isRecord(value)) return typeof value === 'string' ? change(value) : value;
    return Object.fromEntries(
      Object.entries(value).map(([name, each]) => [
        name.length >= MIN_LENGTH.anywhere || hasMarks(name) ? change(name) : name,
        within(each),
      ]),
    );
  };
  return within(data) as Data;
}
