import { describe, expect, it } from 'vitest';
import { judgeFault } from '../../../../sim/tester/comparison/judge-fault.js';
import { judgeJob } from '../../../../sim/tester/comparison/judge-job.js';
import { judgeRace } from '../../../../sim/tester/comparison/judge-race.js';
import { noiseBetween } from '../../../../sim/tester/comparison/repeats.js';
import {
  isBroken,
  NOT_DONE,
  ONCE,
  TWICE,
  type Rules,
  type Verdict,
} from '../../../../sim/tester/comparison/verdict.js';
import type { Changes, Outcome, TableChange } from '../../../../sim/tester/comparison/outcome.js';
import { differingTables, viewOf } from '../../../../sim/tester/comparison/rows.js';
import type { Trial } from '../../../../sim/scenario/comparison.js';
import { inserted, NOW_MS, outcome, statement, updated } from './outcomes.js';

const RULES: Rules = { noise: new Set(), unread: [], bookkeeping: [] };
const levelOf = (verdict: Verdict | undefined): string =>
  isBroken(verdict) ? verdict.property : verdict === undefined ? 'passes' : 'warning';
const n = (value: number, kind?: TableChange['kind']): TableChange => updated({ n: 0 }, { n: value }, kind);
const rows = (count: number, kind?: TableChange['kind']): TableChange =>
  inserted(Array<object>(count).fill({}) as never, kind);
const at = (ms: number): string => new Date(NOW_MS + ms).toISOString();

describe('rows', () => {
  const differ = (a: TableChange, b: TableChange, noise: string[] = [], namesKeys = false): boolean => {
    const [one, other] = [a, b].map((t) => viewOf(outcome([]), { t }, new Set(noise), namesKeys));
    return differingTables(one as never, other as never).length > 0;
  };

  it.each([
    ['new ids, also in a text', { url: '/a/900010001' }, { url: '/a/900010002' }, [], false],
    [
      'the present time in any form',
      { a: at(5), b: NOW_MS / 1_000 },
      { a: at(900), b: NOW_MS / 1_000 + 1 },
      [],
      false,
    ],
    ['other values', { a: 'x' }, { a: 'y' }, [], true],
    ['noise inside a list in JSON', { a: { b: ['x'] } }, { a: { b: ['y'] } }, ['t.a.b[]'], false],
    ['null in a noisy column', { a: 'x' }, { a: null }, ['t.a'], true],
    ['noisy times in one hour', { a: at(86_400_000) }, { a: at(86_405_000) }, ['t.a'], false],
    ['noisy times that are a day apart', { a: at(86_400_000) }, { a: at(2 * 86_400_000) }, ['t.a'], true],
  ])('with %s', (_, a, b, noise, isDifferent) => {
    expect(differ(inserted([a]), inserted([b]), noise)).toBe(isDifferent);
  });

  it('do not differ by being touched again, but by getting their first time', () => {
    expect(differ(updated({ a: at(-1e7) }, { a: at(1) }), updated({ a: at(-1e7) }, {}))).toBe(false);
    expect(differ(updated({ a: null }, { a: at(1) }), updated({ a: null }, {}))).toBe(true);
  });

  it('differ by which new rows refer to each other', () => {
    const family = (second: number) =>
      inserted([{ name: 'a' }, { name: 'b' }, { of: 900_000_001 }, { of: second }]);

    expect([false, true].map((names) => differ(family(900_000_001), family(900_000_002), [], names))).toEqual(
      [false, true],
    );
  });

  it('show their noise in a repeat, also beside a cache', () => {
    const [a, b] = ['x', 'y'].map((token) => outcome([200], { t: inserted([{ token, same: 1 }]) })) as [
      Outcome,
      Outcome,
    ];

    expect(noiseBetween(a, b)).toEqual(['t.token']);
    expect(noiseBetween(a, { ...b, statements: [statement('select t')] })).toEqual(['t.token']);
  });

  it('have no noise in a number that comes from a cache', () => {
    const read = outcome([200], { t: n(1) }, { statements: [statement('select t')] });

    expect(noiseBetween(read, outcome([200], { t: n(2) }))).toEqual([]);
    expect(noiseBetween(read, { ...read, changes: { t: n(2) } })).toEqual(['t.n']);
  });
});

describe('a race', () => {
  type Case = [statuses: number[], changes: Changes];
  function judge(seen: Case, ab: Case, ba: Case = ab, rules: Partial<Rules> = {}, onlyB?: Changes): string {
    const [first, second] = [outcome(...ab), outcome(...ba)];
    const references = [
      { name: 'A then B', outcome: first, answers: first.answers },
      { name: 'B then A', outcome: second, answers: second.answers.toReversed() },
      ...(onlyB === undefined
        ? []
        : [{ name: 'only B', outcome: outcome([200], onlyB), answers: [undefined, first.answers[0]] }]),
    ];
    return levelOf(judgeRace(outcome(...seen), references, { ...RULES, ...rules }));
  }
  const [OK, ONE] = [
    [200, 200],
    [200, 409],
  ] as [number[], number[]];
  const visits = (count: number) => inserted(Array(count).fill({ from: '10.0.0.3' }));
  const expiring = (value: number) => n(value, 'expiring keys');
  const gone: TableChange = { ...expiring(0), added: [] };

  it.each<[string, string, ...Parameters<typeof judge>]>([
    ['a lost update', 'race', [OK, { t: n(1) }], [OK, { t: n(2) }]],
    ['the last writer', 'passes', [OK, { t: n(1) }], [OK, { t: n(2) }], [OK, { t: n(1) }]],
    ['a duplicate', 'race', [OK, { t: rows(2) }], [ONE, { t: rows(1) }]],
    ['two successes with the right rows', 'warning', [OK, { t: rows(1) }], [ONE, { t: rows(1) }]],
    [
      'a refused request without effect',
      'passes',
      [[409, 200], { t: n(1) }],
      [OK, { t: n(2) }],
      undefined,
      {},
      { t: n(1) },
    ],
    [
      'an error without effect',
      'error in overlap',
      [[500, 200], { t: n(1) }],
      [OK, { t: n(2) }],
      undefined,
      {},
      { t: n(1) },
    ],
    [
      'an error that is reported to an outside service',
      'error in overlap',
      [[500, 200], { t: n(1), alerts: rows(1, 'calls') }],
      [OK, { t: n(2) }],
      undefined,
      {},
      { t: n(1) },
    ],
    ['an error after a duplicate', 'race', [[500, 200], { t: rows(2) }], [ONE, { t: rows(1) }]],
    [
      'a refused request that is logged',
      'passes',
      [[409, 200], { t: n(1), u: rows(2) }],
      [OK, { t: n(2) }],
      undefined,
      { sideData: ['u'] },
      { t: n(1) },
    ],
    [
      'tables of different orders',
      'warning',
      [OK, { t: n(1), u: n(2) }],
      [OK, { t: n(2), u: n(2) }],
      [OK, { t: n(1), u: n(1) }],
    ],
    [
      'whole rows of different orders',
      'torn rows',
      [OK, { t: rows(1), u: rows(1) }],
      [OK, { t: rows(1) }],
      [OK, { u: rows(1) }],
      { decisive: ['t', 'u'] },
    ],
    [
      'such rows, on which nothing decides',
      'warning',
      [OK, { t: rows(1), u: rows(1) }],
      [OK, { t: rows(1) }],
      [OK, { u: rows(1) }],
    ],
    [
      'rows that are chosen by chance',
      'warning',
      [OK, { t: n(1) }],
      [OK, { t: n(2) }],
      undefined,
      { noise: new Set(['t']) },
    ],
    [
      'a second row with the address of the client',
      'warning',
      [OK, { t: n(1), u: visits(2) }],
      [ONE, { t: n(1), u: visits(1) }],
    ],
    [
      'such a row, on which a request decides',
      'race',
      [OK, { t: n(1), u: visits(2) }],
      [ONE, { t: n(1), u: visits(1) }],
      undefined,
      { decisive: ['u'] },
    ],
    ['a new expiring key that is absent', 'passes', [OK, {}], [OK, { k: rows(1, 'expiring keys') }]],
    ['an expiring key that is deleted', 'passes', [OK, { k: gone }], [OK, { k: expiring(1) }]],
    ['an expiring key that keeps its old value', 'warning', [OK, {}], [OK, { k: expiring(1) }]],
    ['an expiring key with a stale value', 'race', [OK, { k: expiring(3) }], [OK, { k: expiring(1) }]],
    ['an expiring key that is back', 'race', [OK, {}], [OK, { k: gone }]],
  ])('with %s: %s', (_, level, ...given) => {
    expect(judge(...given)).toBe(level);
  });
});

describe('a fault', () => {
  const TRIAL: Trial = {
    type: 'fault',
    start: { step: 0 },
    calls: [],
    fault: 'lost statement',
    at: { shape: 'commit', nth: 1 },
  };
  const work = (a: number, b: number, other = 'u', kind?: TableChange['kind']): Changes => ({
    ...(a > 0 && { t: n(a) }),
    ...(b > 0 && { [other]: rows(b, kind) }),
  });
  interface More extends Partial<Rules> {
    readonly other?: string;
    readonly kind?: TableChange['kind'];
    readonly hasKey?: boolean;
  }
  function judge(
    statuses: number[],
    before: [number, number],
    after = before,
    { other, kind, hasKey, ...rules }: More = {},
  ): string {
    const of = ([a, b]: [number, number]) => work(a, b, other, kind);
    const references = [NOT_DONE, ONCE, TWICE].map((name, times) => ({
      name,
      outcome: outcome([], of([times, times])),
      answers: [],
    }));
    const requests = [
      { method: 'POST', path: '/', body: '', login: '', ...(hasKey === true && { idempotencyKey: 'k' }) },
    ];
    const seen = outcome(statuses, of(after), {
      beforeRetry: of(before),
      requests,
      statements: [statement('commit', { writes: false })],
    });
    return levelOf(judgeFault(TRIAL, seen, references, { ...RULES, ...rules }));
  }

  it.each<[string, string, ...Parameters<typeof judge>]>([
    ['nothing, and then once', 'passes', [500, 200], [0, 0], [1, 1]],
    ['once, and then twice', 'passes', [500, 200], [1, 1], [2, 2]],
    ['twice with an idempotency key', 'retry doubles', [500, 200], [1, 1], [2, 2], { hasKey: true }],
    ['a part that stays', 'half done', [0, 200], [1, 0], [2, 1]],
    ['a part that the retry commits', 'half done', [500, 200], [0, 0], [2, 1]],
    ['a part that the retry mends', 'warning', [500, 200], [1, 0], [1, 1]],
    ['success without the work', 'answered but not done', [200], [0, 0]],
    ['success without a second write', 'ignored write', [200], [1, 0]],
    ['202 without the work', 'warning', [202], [0, 0]],
    ['success with the work twice', 'done twice', [200], [2, 2]],
    ['a missing row of a log', 'passes', [0, 200], [1, 0], [2, 1], { sideData: ['u'] }],
    [
      'a missing row of a table that is named like a log',
      'half done',
      [0, 200],
      [1, 0],
      [2, 1],
      { other: 'audit_log' },
    ],
    ['a surplus row that nothing reads', 'warning', [500, 200], [0, 1], [1, 2], { unread: ['u'] }],
    ['a second charge', 'half done', [500, 200], [0, 1], [1, 2], { kind: 'calls' }],
    ['a missing call', 'warning', [500, 200], [1, 0], [2, 1], { kind: 'calls' }],
    ['a second mail after a retry', 'warning', [500, 200], [0, 1], [1, 2], { kind: 'mails' }],
  ])('with %s: %s', (_, level, ...given) => {
    expect(judge(...given)).toBe(level);
  });

  it('that the service reports to an outside service is a warning', () => {
    const references = [NOT_DONE, ONCE, TWICE].map((name, times) => ({
      name,
      outcome: outcome([], work(times, 0)),
      answers: [],
    }));
    const seen = outcome([500, 200], work(1, 1, 'alerts', 'calls'), {
      beforeRetry: work(0, 1, 'alerts', 'calls'),
    });

    expect(levelOf(judgeFault(TRIAL, seen, references, RULES))).toBe('warning');
  });
});

describe('answers and calls of a race', () => {
  const SIGNED = `claims-of-ann.${'s'.repeat(43)}`;
  const UUID = '0b9f4f0e-3c55-4a53-9a0c-7d1f0c1c2f11';
  const answering = (
    tokens: readonly (string | undefined)[],
    changes: Changes,
    more: Partial<Outcome> = {},
  ): Outcome =>
    outcome([], changes, {
      answers: tokens.map((token) => ({
        status: token ? 200 : 400,
        isSuccess: token !== undefined,
        body: { token },
      })),
      requests: [{ method: 'POST', path: '/', body: 'code=123456', login: '' }],
      ...more,
    });
  const judge = (seen: Outcome, ...orders: Outcome[]) =>
    judgeRace(
      seen,
      orders.map((each) => ({ name: 'order', outcome: each, answers: each.answers })),
      {
        ...RULES,
        noise: new Set(['the answers.body.token', 't.key']),
      },
    );

  it.each([
    ['a second signed token', 'race', SIGNED, undefined],
    ['two tokens, as in each order', 'passes', SIGNED, SIGNED],
    ['a second id for tracing', 'warning', UUID, undefined],
  ])('with %s: %s', (_, level, token, second) => {
    expect(
      levelOf(judge(answering([token, token], { t: n(1) }), answering([token, second], { t: n(1) }))),
    ).toBe(level);
  });

  it('with a second token, for which the request presents nothing: warning', () => {
    const leaving = (second?: string) =>
      answering([SIGNED, second], { t: n(1) }, { requests: outcome([]).requests });

    expect(levelOf(judge(leaving(SIGNED), leaving()))).toBe('warning');
  });

  it('with a key that the other request has overwritten: race', () => {
    const stored = { t: updated({ key: null }, { key: UUID }) };

    expect(
      levelOf(judge(answering([UUID.replace('0b', 'ff'), UUID], stored), answering([UUID, UUID], stored))),
    ).toBe('race');
  });

  it.each([
    ['old', 'race'],
    ['other', 'passes'],
  ])('with a question that has the %s value twice: %s', (value, level) => {
    const asking = (times: number) =>
      outcome(
        [200, 200],
        { t: updated({ a: 'old' }, { a: 'new' }) },
        { questions: { q: inserted(Array(times).fill({ value }), 'calls') } },
      );

    expect(levelOf(judge(asking(2), asking(1)))).toBe(level);
  });

  it.each([
    [['{"a":"x","b":1}', '{"a":"y","b":2}'], 'warning'],
    [['{}', '{}'], 'race'],
  ])('with columns from each of %j: %s', (bodies, level) => {
    const requests = bodies.map((body) => ({ method: 'PATCH', path: '/', body, login: '' }));
    const leaving = (a: string, b: number) =>
      outcome([200, 200], { t: updated({ a: '', b: 1 }, { a, b }) }, { requests });

    expect(levelOf(judge(leaving('x', 2), leaving('y', 2), leaving('x', 1)))).toBe(level);
  });
});

describe('a lost write', () => {
  const trial: Trial = {
    type: 'fault',
    start: { step: 0 },
    calls: [],
    fault: 'lost statement',
    at: { shape: 'update t', nth: 1 },
  };
  const judge = (seen: Outcome, once: Outcome, twice: Outcome) =>
    levelOf(
      judgeFault(
        trial,
        seen,
        Object.entries({ [NOT_DONE]: outcome([]), [ONCE]: once, [TWICE]: twice }).map(([name, each]) => ({
          name,
          outcome: each,
          answers: [],
        })),
        { ...RULES, noise: new Set(['u.secret']) },
      ),
    );

  it.each([
    [['update t', 'insert u'], 'answered but not done'],
    [['insert u', 'update t'], 'ignored write'],
  ])('that is ignored among %j, and skipped in a repeat: %s', (shapes, level) => {
    const whole = (statuses: number[]) =>
      outcome(statuses, { t: n(1), u: rows(1) }, { statements: shapes.map((shape) => statement(shape)) });

    expect(judge(outcome([200], { u: rows(1) }), whole([200]), whole([200, 200]))).toBe(level);
  });

  it.each([
    [400, 'warning'],
    [429, 'passes'],
  ])('that is answered with %i: %s', (status, level) => {
    const once = outcome([200], { t: n(1) });

    expect(judge(outcome([status]), once, once)).toBe(level);
  });

  it.each([
    [2, 'warning'],
    [1, 'half done'],
  ])('after a call, if a request and its refused repeat make %i of them: %s', (calls, level) => {
    const work = (count: number) => ({ t: n(1), out: rows(count, 'calls') });
    const seen = outcome([500, 200], work(3), { beforeRetry: { out: rows(1, 'calls') } });

    expect(judge(seen, outcome([200], work(1)), outcome([200, 409], work(calls)))).toBe(level);
  });

  it.each([
    ['Ann', 'answered but not done'],
    ['Bob', 'ignored write'],
  ])('of the name Ann beside a row without it, if the request has %s: %s', (name, level) => {
    const requests = [{ method: 'POST', path: '/', body: JSON.stringify({ name }), login: '' }];
    const once = outcome([200], { t: inserted([{ name: 'Ann' }]), u: rows(1) }, { requests });

    expect(judge(outcome([200], { u: rows(1) }, { requests }), once, once)).toBe(level);
  });

  it.each([
    ['a new user', 'warning', rows(1)],
    ['a payment', 'half done', n(1)],
  ])('of a secret that expires, after %s: %s', (_, level, t) => {
    const once = outcome([200], { t, u: inserted([{ secret: 'x'.repeat(32), until: at(86_400_000) }]) });

    expect(judge(outcome([500, 409], { t }), once, once)).toBe(level);
  });
});

describe('a fault in a job', () => {
  const queue = (state: string, tries = 1) => inserted([{ state, tries }]);
  const DONE = { queue: queue('done'), t: n(1), pay: rows(1, 'calls') };

  it.each<[string, string, Trial['fault'], Changes, Partial<Outcome>?]>([
    ['a second try', 'passes', 'kill', { ...DONE, queue: queue('done', 2), pay: rows(2, 'calls') }],
    ['no second try', 'half done', 'kill', { queue: queue('active') }],
    ['no second try of work in memory', 'warning', 'kill', { queue: queue('active') }, { polled: [] }],
    ['a queue that gives up', 'warning', 'kill', { queue: queue('failed') }],
    [
      'a doubled amount beside a heartbeat',
      'done twice',
      'kill',
      { ...DONE, t: n(2) },
      { polled: ['queue', 't'] },
    ],
    ['a doubled amount after a stall', 'overtaken job', 'stall', { ...DONE, t: n(2) }],
    ['a second call after a stall', 'passes', 'stall', { ...DONE, pay: rows(2, 'calls') }],
    ['a doubled amount', 'done twice', 'kill', { ...DONE, t: n(2) }],
    [
      'a second call while the first is slow',
      'done twice',
      'late answer',
      { ...DONE, pay: rows(2, 'calls') },
    ],
    [
      'a second call after a timeout',
      'passes',
      'late answer',
      { ...DONE, pay: rows(2, 'calls') },
      { gaveUp: true },
    ],
  ])('with %s: %s', (_, level, fault, changes, more = {}) => {
    const once = outcome([200], DONE, { statements: [statement('update queue', { when: 'background' })] });
    const seen = outcome([200], changes, {
      beforeRetry: { queue: queue('active') },
      polled: ['queue'],
      ...more,
    });

    expect(
      levelOf(judgeJob({ fault } as Trial, seen, [{ name: ONCE, outcome: once, answers: [] }], RULES)),
    ).toBe(level);
  });
});
