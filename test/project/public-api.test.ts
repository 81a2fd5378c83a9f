/** The exported names. `public-api.txt` has their types; the test of the reference compares it with the code. */

import { readFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { publicApi } from '../tools/reference/api/public-names.js';
import { namedBySignatures } from '../tools/reference/api/signatures.js';

const released = JSON.parse(readFileSync(new URL('release/names.json', import.meta.url), 'utf8')) as Record<
  string,
  string
>;
/** The changelog has the upgrade step of each. */
const REMOVED = ['Added'];
const { names } = publicApi();

it.each(Object.entries(released))(
  '%s has every value and type that the reference of the last release lists',
  (entry, list) => {
    const present = names
      .filter((name) => name.entry === entry && name.declarations.length > 0)
      .map(({ name }) => name);

    expect(list.split(' ').filter((name) => ![...present, ...REMOVED].includes(name))).toEqual([]);
  },
);

it('has a doc comment for each name', () => {
  expect(names).not.toEqual([]);
  expect(names.filter(({ comment }) => comment === '').map(({ entry, name }) => `${entry} ${name}`)).toEqual(
    [],
  );
});

it('exports each type that a public signature names, unless it is opaque', () => {
  const named = namedBySignatures();

  expect(named.find(({ name }) => name === 'NodeState')?.kind).toBe('opaque');
  expect(named.flatMap(({ kind, name }) => (kind === 'missing' ? name : []))).toEqual([]);
});
