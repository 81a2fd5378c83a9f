import { expect, it } from 'vitest';
import { describeFailing } from '../../../../sim/tester/comparison/finding-text.js';
import type { Changes } from '../../../../sim/tester/comparison/outcome.js';
import { inserted, outcome, updated } from './outcomes.js';

const ORDER = { orders: inserted([{ item: 1 }]) };
const lostUpdate = (table: string, column: string) => (count: number) => ({
  [table]: updated({ [column]: 0 }, { [column]: count }),
});
const lostRow = (table: string, kind?: 'calls' | 'expiring keys') => (count: number) => ({
  [table]: inserted(Array(count).fill({ a: 1 }), kind),
});

it.each<[string, (count: number) => Changes, Changes, string | undefined]>([
  ['the stock', lostUpdate('items', 'stock'), ORDER, undefined],
  ['the rows of an order', lostRow('order_items'), ORDER, undefined],
  ['a charge', lostRow('pay POST /charges', 'calls'), ORDER, undefined],
  ['a stale cache', lostRow('session:* (expiring)', 'expiring keys'), ORDER, undefined],
  ['a counter that is all the work', lostUpdate('items', 'views'), {}, undefined],
  ['a counter beside the work', lostUpdate('items', 'views'), ORDER, "['items.views']"],
  ['a log beside the work', lostRow('audit_log'), ORDER, "['audit_log']"],
  ['what reads write too', lostUpdate('users', 'calls'), ORDER, "['users.calls']"],
])('a finding offers ignore only for incidental data: %s', (_, changesOf, other, offer) => {
  const leaving = (count: number) => outcome([200, 200], { ...changesOf(count), ...other });
  const serial = leaving(2);

  const text = describeFailing(
    {
      trial: { type: 'overlap', start: { step: 0 }, calls: [{ step: 0 }, { step: 0 }] },
      outcome: leaving(1),
      references: [{ name: 'A then B', outcome: serial, answers: serial.answers }],
      verdict: { property: 'race', tables: Object.keys(changesOf(1)) },
    },
    { noise: new Set(), unread: [], bookkeeping: ['users.calls'] },
  );

  expect(/ignore: (.*)/.exec(text)?.[1]).toBe(offer);
});

it.each([
  ['fault', true],
  ['overlap', false],
] as const)(
  'a call that a trial of the type %s doubles gets the offer of idempotent: %s',
  (type, isOffered) => {
    const added = [{ body: 1 }, { body: 1 }];

    const text = describeFailing(
      {
        trial: { type, start: { step: 0 }, calls: [] },
        outcome: outcome([200], { pay: { kind: 'calls', key: [], removed: [], added } }),
        references: [],
        verdict: { property: 'done twice', tables: ['pay'] },
      },
      { noise: new Set(), unread: [], bookkeeping: [] },
    );

    expect(text.includes('idempotent')).toBe(isOffered);
  },
);

it('a table fits 120 columns with its indent, and shows where long values differ', () => {
  const long = (end: number) => `${'the same words '.repeat(5)}and ${end}`;
  const leaving = (end: number) => {
    const row = Object.fromEntries([...'abcde'].map((name) => [name.repeat(20), long(end)]));
    return outcome([200, 200], { t: inserted([row]), u: inserted([row]) });
  };

  const text = describeFailing(
    {
      trial: { type: 'overlap', start: { step: 0 }, calls: [{ step: 0 }, { step: 0 }] },
      outcome: leaving(1),
      references: [{ name: 'A then B', outcome: leaving(2), answers: [] }],
      verdict: { property: 'race', tables: ['t', 'u'] },
    },
    { noise: new Set(), unread: [], bookkeeping: [] },
  );

  expect(Math.max(...text.split('\n').map(({ length }) => length))).toBeLessThanOrEqual(109);
  expect([/and 1"/g, /and 2"/g].map((end) => text.match(end)?.length)).toEqual([10, 10]);
});

it('a table counts all new rows if a line has one more', () => {
  const leaving = (...titles: string[]) =>
    outcome([200, 200], { t: inserted(titles.map((title) => ({ title }))) });

  const text = describeFailing(
    {
      trial: { type: 'overlap', start: { step: 0 }, calls: [{ step: 0 }, { step: 0 }] },
      outcome: leaving('a', 'b'),
      references: [{ name: 'A then B', outcome: leaving('a'), answers: [] }],
      verdict: { property: 'race', tables: ['t'] },
    },
    { noise: new Set(), unread: [], bookkeeping: [] },
  );

  expect(text).toMatch(/A then B +1 new row\nthis run .* 2 new rows in all; 1 new row \(title "b"\)/);
});
