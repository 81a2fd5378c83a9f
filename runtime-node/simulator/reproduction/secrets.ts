/**
 * Keeps private values out of a reproduction. One that its data has gets a random stand-in of the same form, with which tokens are
 * signed again. The service gets the stand-in too. Any other stays in its file or in the shell.
 */

import { randomInt } from 'node:crypto';
import { hider, mapTexts, revealed, type PrivateValues } from '../requests/private-values.js';

/** A shorter value of a variable could be in the data by chance, unless the recording has marked it. */
const MIN_LENGTH = 12;

/**
 * @param marked the values that the request file has marks for.
 * @param others further values of variables.
 * @param published the text of the request file.
 */
export function withStandIns<Data>(
  data: Data,
  marked: PrivateValues,
  others: PrivateValues,
  published: string,
): { readonly data: Data; readonly variables: Readonly<Record<string, string>> } {
  const values = new Map([...marked, ...[...others].filter(([name]) => !marked.has(name))]);
  const known = [...marked.values()].join('\n').toLowerCase();
  const isCommon = (value: string): boolean =>
    published.includes(value) || (value.length < MIN_LENGTH && !known.includes(value.toLowerCase()));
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
