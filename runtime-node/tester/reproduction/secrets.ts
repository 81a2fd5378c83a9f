/**
 * Keeps private values out of a reproduction. One that its data has gets a random stand-in of the same form, with which tokens are
 * signed again. The service gets the stand-in too. Any other stays in its file or in the shell.
 */

import { randomInt } from 'node:crypto';
import {
  hider,
  mapTexts,
  revealed,
  type PrivateValues,
} from '../../adapter/support/private/private-values.js';

/** A shorter value can be an ordinary word. */
const DISTINCT_LENGTH = 12;

export interface Candidates {
  /** The values that the request file has marks for. */
  readonly marked: PrivateValues;
  /** The values of `.env` files, and those of the shell that the service gets. */
  readonly given: PrivateValues;
  /** All variables of the shell, because the system file may have put any of them anywhere. */
  readonly shell: PrivateValues;
  /** A value in this text is not private: the request file, the service's code, and the names in the schema. */
  readonly published: string;
  /** A short value in this text is not private either: the system file and the files of the schema. */
  readonly written: string;
}

function isWrittenWord(value: string, text: string): boolean {
  const word = new RegExp(String.raw`(?<![A-Za-z\d])${value.replace(/\W/g, '\\$&')}(?![A-Za-z\d])`);
  return word.test(text);
}

export function withStandIns<Data>(
  data: Data,
  { marked, given, shell, published, written }: Candidates,
): { readonly data: Data; readonly variables: Readonly<Record<string, string>> } {
  const values = new Map([...marked, ...[...given, ...shell].filter(([name]) => !marked.has(name))]);
  const textOf = (some: Iterable<string>): string => [...some].join('\n').toLowerCase();
  const ofMarks = textOf(marked.values());
  // The parts of a variable such as PATH are no secrets. Those of a URL can be.
  const urls = [...shell.values()].filter((value) => value.includes('://'));
  const withParts = textOf([ofMarks, ...given.values(), ...urls]);
  const whole = new Set(shell.values());
  function isCommon(value: string): boolean {
    const lower = value.toLowerCase();
    if (!whole.has(value) && !withParts.includes(lower)) return true;
    if (value.length >= DISTINCT_LENGTH) return published.includes(value);
    return isWrittenWord(value, published) || (!ofMarks.includes(lower) && isWrittenWord(value, written));
  }
  const byValue = new Map([...values.values()].map((value) => [value, standInFor(value)]));
  const standIns = new Map([...values].map(([name, value]) => [name, byValue.get(value) ?? '']));
  const found = new Set<string>();
  const hide = hider(values, isCommon, found);
  const hidden = mapTexts(data, (text) => revealed(hide(text), standIns));
  const used = new Set([...found].map((name) => standIns.get(name)));
  const variables = [...standIns]
    .filter(([, value]) => used.has(value))
    .map(([name, value]) => [name.replace(/~.*/, ''), value] as const);
  return { data: hidden, variables: Object.fromEntries(variables) };
}

function standInFor(value: string): string {
  return value.replace(/^\w+:\/\/|[\p{L}\d]/gu, (part) =>
    part.endsWith('/') ? part : (/\d/.test(part) ? randomInt(1, 10) : randomInt(10, 16)).toString(16),
  );
}
