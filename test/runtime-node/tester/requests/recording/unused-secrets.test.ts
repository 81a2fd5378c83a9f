import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { expect, it } from 'vitest';
import type { Event } from '../../../../../runtime-node/tester/requests/recording/events.js';
import { recordOf, rowOf } from '../../../../../runtime-node/tester/requests/recording/rows.js';
import {
  mapSecrets,
  standInFor,
} from '../../../../../runtime-node/tester/requests/recording/secret-forms.js';
import {
  notesOnSecrets,
  withoutUnusedSecrets,
} from '../../../../../runtime-node/tester/requests/recording/unused-secrets.js';

const TOKEN = 'Zq7rT2mX9pLw4VbK8sNd';
const UUID = '3f2b8c1e-9a4d-4e7b-8c2f-1d6e5a7b9c0d';
const md5 = (text: string) => createHash('md5').update(text).digest('hex');

it.each([
  ['note', TOKEN, '*'],
  ['note', md5('a'), '*'],
  ['note', `\\x${md5('a')}`, '\\x*'],
  ['note', `$2b$10$${'N9qo8uLOickgx2ZMRZoMye.'.repeat(3).slice(0, 53)}`, '$2b$10$*'],
  ['note', `{"a": "x\\n${TOKEN}", "password": "letmein"}`, '{"a": "x\\n*", "password": "*"}'],
  ['note', 'smtp://ann:letmein@mail/', 'smtp://ann:*@mail/'],
  ['password', 'let me in', '*'],
  ['resetToken', UUID, '*'],
  ['owner', UUID, UUID],
  ['slug', 'my-first-post-2024-edition', 'my-first-post-2024-edition'],
  [
    'place',
    '0101000020E6100000000000000000F03F0000000000000040',
    '0101000020E6100000000000000000F03F0000000000000040',
  ],
  ['has_password', 't', 't'],
  ['last_token', '2026-01-02 03:04:05+00', '2026-01-02 03:04:05+00'],
])('the secrets of %s = %s', (column, value, expected) => {
  expect(mapSecrets(column, value, () => '*')).toBe(expected);
});

it('JSON stays JSON, and a record gives its row again', () => {
  const text = fc
    .array(fc.oneof(fc.string({ unit: 'binary-ascii' }), fc.constant(TOKEN)))
    .map((all) => all.join(''));
  fc.assert(
    fc.property(text, text, (secret, note) => {
      const value = mapSecrets('data', JSON.stringify({ secret, note }), (each) => standInFor(each, 'a'));
      const row = { value, note, none: null };

      expect(Object.keys(JSON.parse(value) as object)).toEqual(['secret', 'note']);
      expect(rowOf(Object.keys(row), recordOf(Object.keys(row), row))).toEqual(row);
    }),
  );
});

const USERS = [`(1,ann@example.com,admin,${md5('ann')})`, `(2,bob@example.com,admin,${md5('bob')})`];
const table = (key: string, columns: string, add: readonly string[]): Event => ({
  type: 'tables',
  ids: [],
  keys: [key],
  deltas: [{ key, columns: columns.split(' '), isNew: true, remove: [], add }],
});

it.each<[string, readonly string[], readonly string[], readonly string[]]>([
  ['no statement', [], [], []],
  ['a result with the secret', [], [md5('bob')], ['bob']],
  ['a parameter whose hash it is', [], ['bob'], ['bob']],
  ['a parameter that only its row has', ['users'], ['ann@example.com'], ['ann']],
  ['the same on another table', ['orders'], ['ann@example.com'], []],
  ['a number, and a word of several rows', ['users'], ['1', 'admin'], []],
])('the secrets that stay after %s', (_, tables, values, kept) => {
  const events: Event[] = [table('users', 'id email role hash', USERS), { type: 'values', tables, values }];

  const text = JSON.stringify(withoutUnusedSecrets([events], []).threads[0]?.[0]);

  expect(['ann', 'bob'].filter((name) => text.includes(md5(name)))).toEqual(kept);
});

it('equal secrets get equal stand-ins, the checksums of migrations stay, and the note names the columns', () => {
  const events = [
    table('a', 'key', [`(${TOKEN})`]),
    table('b', 'copy', [`(${TOKEN})`]),
    table('migrations', 'sum', [`(${md5('a')})`]),
  ];

  const { threads, replaced } = withoutUnusedSecrets([events], []);

  const [a, b, sum] = threads.flat().map((event) => (event.type === 'tables' ? event.deltas[0]?.add[0] : ''));
  expect(a).toMatch(/^\("[\da-f]{20}"\)$/);
  expect([b, sum]).toEqual([a, `(${md5('a')})`]);
  expect(notesOnSecrets(replaced, ['a', 'b'], 'FILE').join()).toMatch(
    /^FILE has stand-ins .*: a\.key, b\.copy$/,
  );
});
