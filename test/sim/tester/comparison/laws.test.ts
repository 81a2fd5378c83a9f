import fc from 'fast-check';
import { expect, it } from 'vitest';
import { NEW_IDS } from '../../../../sim/tester/comparison/new-ids.js';
import type { Outcome, TableChange } from '../../../../sim/tester/comparison/outcome.js';
import { viewOf } from '../../../../sim/tester/comparison/rows.js';
import { runs } from '../../../support/tiers.js';
import { findingsOf, VERBS, type Names, type Route } from './model.js';
import { inserted, outcome, updated } from './outcomes.js';

const PLAIN: Names = { tables: ['a', 'b', 'c'], column: 'n', paths: ['/a', '/b', '/c', '/d'] };
const route: fc.Arbitrary<Route> = fc.record({
  method: fc.constantFrom('POST', 'GET'),
  steps: fc.array(fc.tuple(fc.constantFrom(...VERBS), fc.nat(2)), { minLength: 1, maxLength: 4 }),
});
const routes = fc.array(route, { minLength: 1, maxLength: 2 });
const names: fc.Arbitrary<Names> = fc.record({
  tables: fc.shuffledSubarray(
    ['activities', 'audit_log', 'CreditHistory', 'sessions', 'tokens', 'attempts', 'tours'],
    { minLength: 3, maxLength: 3 },
  ),
  column: fc.constantFrom('last_seen', 'views', 'error', 'updated_by', 'token'),
  paths: fc.shuffledSubarray(['/login', '/token', '/search', '/metrics'], { minLength: 4 }),
});

it('renaming tables, columns or routes keeps the verdict', () => {
  let failing = 0;

  fc.assert(
    fc.property(routes, names, (all, other) => {
      const { failures } = findingsOf(all, PLAIN);
      failing += Number(failures.length > 0);
      expect(findingsOf(all, other).failures).toEqual(failures);
    }),
    { numRuns: 60 },
  );

  expect(failing).toBeGreaterThan(5);
});

it('one more recorded request hides no finding', () => {
  const places = (all: readonly Route[]) => findingsOf(all, PLAIN).failures.map((text) => text.slice(0, -2));
  const twoWrites: Route = {
    method: 'POST',
    steps: [
      ['add', 0],
      ['add', 1],
    ],
  };

  fc.assert(
    fc.property(routes, route, fc.boolean(), (all, more, sharesCode) => {
      const steps = sharesCode ? (all[0]?.steps.slice(0, 1) ?? []) : more.steps;
      expect(places([...all, { ...more, steps }])).toEqual(expect.arrayContaining(places(all)));
    }),
    { numRuns: 60, examples: [[[twoWrites], { method: 'GET', steps: [] }, true]] },
  );
});

it('a second bug never turns `invalid` into `valid`', () => {
  const fails = (one: Route) =>
    findingsOf([one], { ...PLAIN, tables: [...PLAIN.tables, 'd', 'e'] }).failures.length > 0;
  const lostUpdate = [
    ['read', 4],
    ['save', 4],
  ] as const;
  // A late check follows the row of the answer. After any other write, it looks like a rate limiter.
  const bugs: readonly ((one: Route) => Route)[] = [
    (one) => ({ ...one, checksAfter: 1 }),
    (one) => ({ ...one, onError: 400 }),
    (one) => ({ ...one, steps: [...one.steps, ...lostUpdate] }),
    (one) => ({ ...one, steps: [...one.steps, ['try', 4]] }),
  ];

  fc.assert(
    fc.property(route, fc.constantFrom(...bugs), ({ steps }, addBug) => {
      const faulty: Route = { method: 'POST', steps: [['insert', 3], ...steps], checksAfter: 0 };
      fc.pre(fails(faulty));
      expect(fails(addBug(faulty))).toBe(true);
    }),
    {
      numRuns: runs(100, 20),
      examples: bugs.map((bug): [Route, typeof bug] => [{ method: 'POST', steps: [['add', 0]] }, bug]),
    },
  );
});

it("a user's value is never taken for a marked id", () => {
  const newIds = [[NEW_IDS.first + 1, NEW_IDS.first + 20]] as const;
  const shown = (t: TableChange, more: Partial<Outcome> = {}) =>
    JSON.stringify([...viewOf(outcome([200], { t }, { newIds, ...more }), { t }, new Set())]);
  const number = fc.oneof(
    fc.integer({ min: 9e8, max: 1e9 - 1 }),
    fc.integer({ min: NEW_IDS.first - 5, max: NEW_IDS.first + 25 }),
  );

  fc.assert(
    fc.property(number, fc.integer({ min: 1, max: 1e8 }), (value, step) => {
      const isHandedOut = value >= newIds[0][0] && value <= newIds[0][1];
      const requests = [{ method: 'POST', path: '/', body: `{"phone":"${value}"}`, login: '' }];

      expect(shown(updated({ cents: value + step }, { cents: value }))).toContain(String(value));
      expect(shown(inserted([{ id: 1, text: `call ${value}` }]), { requests })).toContain(String(value));
      expect(shown(inserted([{ id: 1, value }])).includes(String(value))).toBe(!isHandedOut);
    }),
  );
});

it('the worst race of an experiment comes first', () => {
  const steps = [
    ['read', 0],
    ['save', 0],
    ['read', 1],
    ['first', 1],
  ] as const;

  expect(findingsOf([{ method: 'POST', steps }], PLAIN).failures.slice(0, 2)).toEqual([
    'race 0 3',
    'race 0 2',
  ]);
});

it('the name of a table excuses nothing', () => {
  const logging: Route[] = [
    {
      method: 'POST',
      steps: [
        ['add', 0],
        ['insert', 1],
      ],
    },
  ];
  const named = { ...PLAIN, tables: ['a', 'audit_log'] };

  expect(findingsOf(logging, named).failures).toContain('half done 0 3');
});

it('as an exception, a table that five routes only append to gives a warning', () => {
  const logging = (count: number) =>
    Array<Route>(count).fill({
      method: 'POST',
      steps: [
        ['add', 0],
        ['insert', 1],
      ],
    });
  const many = { ...PLAIN, paths: [...PLAIN.paths, '/e'] };

  const { failures, warnings } = findingsOf(logging(5), many);

  expect([failures, [...new Set(warnings)]]).toEqual([
    [],
    ['only b is wrong, to which most routes add a row'],
  ]);
  expect(findingsOf(logging(4), many).failures).toContain('half done 0 3');
});
