import { describe, expect, it } from 'vitest';
import type { Question } from '../../../../sim/tester/comparison/asking.js';
import { examine } from '../../../../sim/tester/comparison/experiment.js';
import { knowledgeOf } from '../../../../sim/tester/comparison/knowledge.js';
import { MAX_POINTS } from '../../../../sim/tester/comparison/points.js';
import type { Outcome } from '../../../../sim/tester/comparison/outcome.js';
import { planExperiments, type Plan, type Visit } from '../../../../sim/tester/comparison/plan.js';
import { isBroken } from '../../../../sim/tester/comparison/verdict.js';
import {
  comparisonLines,
  gapsOfComparison,
  type ComparisonSummary,
} from '../../../../sim/sweep/comparison-summary.js';
import type { Trial } from '../../../../sim/scenario/comparison.js';
import { outcome, statement, updated } from './outcomes.js';

/** @param shapes such as `update a`. */
function visit(number: number, route: string, shapes: readonly string[], login = ''): Visit {
  const statements = shapes.map((shape) => statement(shape));
  const written = statements.flatMap(({ writes, tables }) => (writes ? tables : []));
  const changes = Object.fromEntries(written.map((table) => [table, updated({ n: 0 }, { n: 1 })]));
  const [method = '', path = ''] = route.split(' ');
  return {
    step: { number, route, from: 0 },
    outcome: outcome([200], changes, { statements, requests: [{ method, path, body: '', login }] }),
  };
}

const namesIn = ({ batches }: Plan): readonly string[] =>
  batches
    .flat()
    .map(
      ({ experiment: { type, calls }, isFresh }) =>
        `${isFresh ? 'fresh ' : ''}${type} ${calls.map(({ step, loginOf }) => `${step}${loginOf === undefined ? '' : ` as ${loginOf}`}`).join(' ')}`,
    );

describe('the plan', () => {
  const VISITS = [
    visit(0, 'POST /a', ['update a'], 'ann'),
    visit(1, 'POST /b', ['select a', 'update b'], 'bob'),
    visit(2, 'POST /c', ['update c']),
    visit(3, 'GET /a', ['select a']),
  ];

  it('pairs a request with itself, at its limit, under another login, and with those that share a table', () => {
    const names = new Set(namesIn(planExperiments(VISITS, 1_000)));

    expect([...names].filter((name) => / 0\b/.test(name))).toEqual([
      'race 0 0',
      'faults 0',
      'race at the limit 0 0',
      'race 0 1',
      'race 0 0 as 1',
      'race 1 1 as 0',
    ]);
  });

  it('gives each route its own experiments before any pair, and names what is over the budget', () => {
    const plan = planExperiments(VISITS, 25);

    expect(namesIn(plan)).toEqual(['race 0 0', 'faults 0', 'race 1 1', 'faults 1', 'race 2 2', 'faults 2']);
    expect(plan.overBudget).toHaveLength(namesIn(planExperiments(VISITS, 1_000)).length - 6);
  });

  it('adds a read whose statement is gone in a repeat, with fresh runs', () => {
    const cached = VISITS.map((each) => (each.step.number === 3 ? { ...each, again: outcome([200]) } : each));

    expect(namesIn(planExperiments(cached, 1_000))).toEqual(
      expect.arrayContaining(['fresh race 0 3', 'race 2 2']),
    );
  });

  it('races each example of a route that has other fields with itself', () => {
    const bodies = ['{"a":1}', '{"a":2}', '{"a":3}', '{"a":1,"b":1}', '{"b":2,"a":2}', 'a=1&c=1', 'a=2&c=2'];
    const visits = bodies.map((body, number) => {
      const { step, outcome: seen } = visit(number, 'POST /a', ['update a']);
      return { step, outcome: { ...seen, requests: [{ method: 'POST', path: '/a', body, login: '' }] } };
    });

    const names = namesIn(planExperiments(visits, 1_000));

    expect(names.filter((name) => /^race (\d) \1$/.test(name))).toEqual([
      'race 0 0',
      'race 1 1',
      'race 3 3',
      'race 5 5',
    ]);
  });

  it('needs no fresh run for a cached table that nobody writes', () => {
    const first = visit(0, 'POST /a', ['select rates', 'update a']);
    const { outcome: again } = visit(0, 'POST /a', ['update a']);

    expect(namesIn(planExperiments([{ ...first, again }], 1_000))).toEqual([
      'race 0 0',
      'faults 0',
      'race at the limit 0 0',
    ]);
  });

  it('races a refused request with the writer before it, and with itself if it counts', () => {
    const { step, outcome: seen } = visit(3, 'POST /d', ['select b', 'update b']);
    const refused = { step, outcome: { ...seen, answers: outcome([401]).answers } };

    const all = planExperiments([...VISITS.slice(0, 3), refused], 1_000)
      .batches.flat()
      .map(({ experiment }) => experiment);

    expect(all).toContainEqual({
      type: 'race',
      start: { step: 1, ahead: [2] },
      calls: [{ step: 1 }, { step: 3 }],
    });
    expect(all).toContainEqual({
      type: 'race',
      start: { step: 3 },
      calls: Array(2).fill({ step: 3, status: 401 }),
    });
  });

  it('takes what a read writes with the same statement as bookkeeping, and what changes by itself as a heartbeat', () => {
    const visits = [
      visit(0, 'POST /a', ['update a', 'update b', 'update c']),
      visit(1, 'GET /a', ['update b', 'insert c']),
    ];

    expect(knowledgeOf(visits, { polls: [], changing: ['a.n', 'a.seen'] })).toMatchObject({
      bookkeeping: ['b.n'],
      noise: ['a.n'],
      heartbeats: ['a.seen'],
    });
  });
});

describe('an experiment', () => {
  const [start, calls] = [{ step: 0 }, [{ step: 0 }, { step: 0 }]];
  function run(answer: (question: Question) => Outcome, first?: Trial) {
    const asking = examine(
      { type: 'race', start, calls },
      {
        noise: new Set(),
        unread: [],
        bookkeeping: [],
        isFresh: true,
        levelOf: ({ verdict }) => (isBroken(verdict) ? 'fails' : 'warning'),
      },
      first,
    );
    let next = asking.next();
    while (next.done !== true) next = asking.next(answer(next.value));
    return next.value;
  }
  const counter =
    (shapes: readonly string[], count: (trial: Trial) => number) =>
    ({ trial }: Question) =>
      outcome(
        trial.calls.map(() => 200),
        { t: updated({ n: 0 }, { n: count(trial) }) },
        {
          statements: shapes.map((shape) => statement(shape)),
          isReached: trial.at === undefined || shapes.includes(trial.at.shape),
        },
      );

  it('finds the bug again when the statement of its first trial has changed', () => {
    const first: Trial = { type: 'overlap', start, calls, at: { shape: 'select t old', nth: 1 } };

    const {
      failings: [failing],
    } = run(
      counter(['select t new', 'update t'], (trial) => (trial.at === undefined ? trial.calls.length : 1)),
      first,
    );

    expect(failing?.trial.at).toEqual({ shape: 'select t new', nth: 1 });
  });

  it('only warns of what background work mends', () => {
    const {
      failings: [failing],
      warnings,
    } = run(
      counter(['select t', 'update t'], (trial) =>
        trial.at && trial.waitMs === undefined ? 1 : trial.calls.length,
      ),
    );

    expect([failing, warnings.map(({ verdict }) => verdict.text)]).toEqual([
      undefined,
      ['the data in t is wrong for a while, but right within six minutes'],
    ]);
  });

  it.each([
    [200, 'ignored write'],
    [500, 'half done'],
  ])('takes a write as best effort if its loss gets the status 200: with %i, %s', (status, property) => {
    const statements = ['update t', 'update u'].map((shape) => statement(shape));
    const work = (t: number, u: number) => ({
      t: updated({ n: 0 }, { n: t }),
      u: updated({ n: 0 }, { n: u }),
    });
    const asking = examine(
      { type: 'faults', start, calls: calls.slice(1) },
      {
        noise: new Set(),
        unread: [],
        bookkeeping: [],
        isFresh: false,
        levelOf: ({ verdict }) => (isBroken(verdict) ? 'fails' : 'warning'),
      },
    );
    function answer({ fault, at, calls: sent }: Trial): Outcome {
      if (sent[0]?.as !== undefined) return outcome([404]);
      if (fault === undefined)
        return outcome(
          sent.map(() => 200),
          work(sent.length, sent.length),
          { statements },
        );
      if (fault === 'kill') return outcome([0, 200], work(2, 1), { beforeRetry: work(1, 0) });
      return outcome([status], work(1, 0), {
        isReached: status === 200 && fault === 'lost statement' && at?.shape === 'update u',
      });
    }

    let next = asking.next();
    while (next.done !== true) next = asking.next(answer(next.value.trial));

    expect(next.value.failings[0]?.verdict.property).toBe(property);
  });

  it.each<[string, (trial: Trial) => boolean, Partial<Outcome>]>([
    ['it writes nothing the second time', () => true, { changes: {} }],
    ['no overlap', ({ type }) => type === 'overlap', { problem: 'no overlap', isReached: false }],
    [
      'no order',
      ({ type, calls: sent }) => type === 'serial' && sent.length === 2,
      { problem: 'no order', answers: [], changes: {} },
    ],
  ])('judges nothing, and says so, if %s', (untried, applies, more) => {
    const correct = counter(['select t', 'update t'], (trial) => trial.calls.length);

    const conclusion = run((question) => ({ ...correct(question), ...(applies(question.trial) && more) }));

    expect(conclusion).toEqual({ trials: 0, warnings: [], failings: [], untried });
  });

  it('holds a bounded number of statements, and says so', () => {
    const shapes = Array.from({ length: 100 }, (_, place) => `update t ${place}`);

    expect(run(counter(shapes, (trial) => trial.calls.length))).toMatchObject({
      trials: MAX_POINTS + 1,
      isCut: true,
    });
  });

  it('holds a request at its last read, however many come before', () => {
    const shapes = [...Array.from({ length: 40 }, (_, place) => `select t ${place}`), 'update t'];

    const { failings } = run(
      counter(shapes, (trial) => (trial.at?.shape === 'select t 39' ? 1 : trial.calls.length)),
    );

    expect(failings).toHaveLength(1);
  });
});

describe('the summary', () => {
  const BATCH = { experiments: 2, pairs: 1, overlaps: 3, faults: 0, untried: [], warnings: [], problems: [] };
  const SUMMARY: ComparisonSummary = {
    writing: ['POST /a'],
    neverSucceeded: { 'POST /b': '401' },
    notSent: [],
    planned: 2,
    overBudget: { count: 4, examples: ['POST /a'], trials: 90 },
    untried: [],
    warnings: [],
    problems: [],
    batches: { 0: { ...BATCH, untried: ['POST /c, because it is refused'] } },
  };

  it('names what was not compared', () => {
    expect(comparisonLines(SUMMARY)).toEqual([
      'compared: 1 route that writes, 1 pair in 3 overlaps, 0 faults',
      'not compared, because they never succeeded: POST /b (401)',
      'not compared: POST /c, because it is refused',
      'not compared, because of the budget: 4 experiments, such as POST /a. For all, give httpClients compare: { trials: 90 }',
    ]);
  });

  it('gives each warning one line', () => {
    const warned = (route: string) => ({
      ...BATCH,
      warnings: [`${route}: text`],
      warned: [[route, 'text'] as const],
    });

    const lines = comparisonLines({ ...SUMMARY, batches: { 0: warned('POST /a'), 1: warned('POST /b') } });

    expect(lines.filter((line) => line.startsWith('warning'))).toEqual(['warning: POST /a, POST /b: text']);
  });

  it.each([
    [{}, 0],
    [{ writing: [] }, 1],
    [{ batches: { 0: { ...BATCH, overlaps: 0 } } }, 1],
    [{ batches: { 0: { ...BATCH, problems: ['it has not ended'] } } }, 1],
  ])('with %j has %i reasons for unknown', (more, count) => {
    expect(gapsOfComparison({ ...SUMMARY, ...more })).toHaveLength(count);
  });
});
