import { assert, describe, expect, it } from 'vitest';
import { createMachine } from '../../../../core/machine/actor-machine.js';
import type { Actor } from '../../../../core/machine/actor.js';
import { defineExercise } from '../../../../runtime-node/tools/exercises/define.js';
import { hintFor } from '../../../../runtime-node/tools/exercises/hints.js';
import { NoGrade } from '../../../../runtime-node/tools/exercises/no-grade.js';
import type { Scenario } from '../../../../sim/scenario/scenario.js';
import { always, atEnd, eventually } from '../../../../sim/system/properties.js';
import { limitedSystem, runStage } from '../../../../runtime-node/tools/exercises/stage.js';
import { workloads } from '../../../../sim/workload/ready/index.js';

type Request = { readonly value?: number };
type Answer = { readonly values: readonly number[] };
type Peer = Actor<{ values: number[] }, { to: 'peer'; text?: string }, Request, Answer>;
type Context = Parameters<NonNullable<Peer['start']>>[1];

const BASE = {
  name: 'list',
  nodes: [1],
  paceMs: 50,
  seeds: 2,
  assumes: { maxDown: 0, linksLose: false },
  workload: workloads.broadcast<Request, Answer>({
    requests: { broadcast: ({ value }) => ({ value }), read: () => ({}) },
    results: { read: ({ values }) => values },
    workload: { clients: 2, operationsPerClient: 6, thinkMs: 20, clientTimeoutMs: 1_000 },
  }),
  stages: [{ name: 'one', points: 1 }],
};
const CORRECT: Peer = {
  initial: { values: [] },
  request({ values }, { value }, token, { reply }) {
    if (value !== undefined) values.push(value);
    reply(token, { values });
  },
};

function failureOf(changes: Partial<Peer>, conditions: object = {}, from = 1) {
  const exercise = defineExercise({ ...BASE, stages: [{ name: 'one', points: 1, ...conditions }] });
  const machine = ({ node, nodes }: { node: number; nodes: number }) =>
    createMachine({ node, nodes, actors: { peer: { ...CORRECT, ...changes } } });
  return exercise.stages.map((stage) => runStage(limitedSystem(exercise, stage, { machine }), stage, from))[0]
    ?.failure;
}

describe('a stage', () => {
  it('passes a correct solution', () => {
    expect(failureOf({})).toBeUndefined();
  });

  it('runs its fixed seeds with any first seed', () => {
    const properties = () => [atEnd('seed 2 is lucky', (_cluster, history) => history.length > 4)];
    const scenario = (drawn: Scenario): Scenario =>
      drawn.seed === 2 ? { ...drawn, workload: { ...drawn.workload, operationsPerClient: 1 } } : drawn;
    const failedSeed = (fixedSeeds: number, from: number) =>
      failureOf({}, { properties, scenario, fixedSeeds }, from)?.seed;

    expect([failedSeed(1, 50), failedSeed(2, 50), failedSeed(2, 0)]).toEqual([undefined, 2, 2]);
  });

  it('fails a solution that answers nothing', () => {
    expect(failureOf({ request: () => undefined })?.property).toBe('clients get answers');
  });

  it("says so before the stage's hint, and only then", () => {
    const wrong: Peer['request'] = (_state, _request, token, { reply }) => reply(token, { values: [] });

    expect(failureOf({ request: () => undefined }, { hint: 'Gossip.' })?.hint).toMatch(
      /^No operation got a final answer.*\nGossip\.$/,
    );
    expect(failureOf({ request: wrong }, { hint: 'Gossip.' })?.hint).toBe('Gossip.');
  });

  it('fails a solution that answers only reads, and so is never wrong', () => {
    const request: Peer['request'] = (_state, { value }, token, { reply }) => {
      if (value === undefined) reply(token, { values: [] });
    };

    expect(failureOf({ request }, { answeredPercent: 0 })?.detail).toMatch(
      /^0 of \d+ "broadcast" operations/,
    );
  });

  it('fails a run with too many events', () => {
    const echo = (_state: unknown, { sendToNode }: Context): void => sendToNode(1, { to: 'peer' });

    const failure = failureOf(
      { start: echo, receive: (state, _message, context) => echo(state, context) },
      { maxEvents: 50 },
    );

    expect(failure?.property).toBe('a run stays within its events');
  });

  it.each([
    ['circle', 1],
    ['multiply', 2],
  ])('ends a run whose messages %s, and gives a hint on that', (_how, copies) => {
    const echo = (_state: unknown, { sendToNode }: Context): void => {
      for (let i = 0; i < copies; i += 1) sendToNode(1, { to: 'peer' });
    };

    const failure = failureOf(
      { start: echo, receive: (state, _message, context) => echo(state, context) },
      { maxEvents: 5_000, hint: 'Of the stage.', profiles: ['calm'] },
    );

    expect(failure?.property).toBe('messages come to an end');
    expect(failure?.detail).toContain('node 1 has caused more than 1000 messages');
    expect(failure?.hint).toContain('what it has seen before');
  });

  it('ends a run whose message grows on every hop', () => {
    const failure = failureOf({
      start: (_state, { sendToNode }) => sendToNode(1, { to: 'peer', text: 'x' }),
      receive: (_state, { text = '' }, { sendToNode }) => sendToNode(1, { to: 'peer', text: text + text }),
    });

    expect(failure?.detail).toMatch(/^Node 1 sends a message of more than 200000 bytes/);
  });

  it('does not add up the messages of different requests', () => {
    const request: Peer['request'] = (state, asked, token, context) => {
      for (let i = 0; i < 300; i += 1) context.sendToNode(1, { to: 'peer' });
      CORRECT.request?.(state, asked, token, context);
    };

    expect(failureOf({ request, receive: () => undefined }, { maxEvents: 50_000, seeds: 1 })).toBeUndefined();
  });

  it('fails if no run reaches a goal', () => {
    const properties = ({ sometimes }: { sometimes: (name: string, holds: () => boolean) => unknown }) => [
      sometimes('a leader is elected', () => false),
    ];

    expect(failureOf({}, { properties })?.detail).toContain('a leader is elected');
  });

  it('begins at the given seed, and chooses the hint by the broken property', () => {
    const request = (): never => {
      throw new Error('not yet');
    };
    const hint = { 'the machine throws nothing': 'Do not throw.', '*': 'Anything else.' };

    expect(failureOf({ request }, { hint }, 700)).toMatchObject({ seed: 700, hint: 'Do not throw.' });
    expect(failureOf({ request }, { hint: 'Of the stage.' })?.hint).toContain('has thrown');
    expect(failureOf({ request: () => undefined }, { hint })?.hint).toMatch(/\nAnything else\.$/);
  });
});

describe('the findings of a stage', () => {
  /** A node answers only when it has heard from all three. So one node that stays down silences the rest. */
  const asksAll: Actor<
    { heard: Record<number, number[]> },
    { to: 'peer'; token: number; isEcho: boolean },
    1,
    1
  > = {
    initial: { heard: {} },
    request({ heard }, _request, token, { sendToNode }) {
      heard[token] = [];
      for (const peer of [1, 2, 3]) sendToNode(peer, { to: 'peer', token, isEcho: false });
    },
    receive({ heard }, { token, isEcho }, { from, sendToNode, reply }) {
      if (!isEcho) return sendToNode(from, { to: 'peer', token, isEcho: true });
      const nodes = heard[token];
      if (nodes?.includes(from) === false && nodes.push(from) === 3) reply(token, 1);
    },
  };
  const stageWith = (conditions: object) => {
    const exercise = defineExercise({
      name: 'echo',
      nodes: [3],
      paceMs: 50,
      clients: { ask: () => 1 },
      leads: () => false,
      ...conditions,
      stages: [{ name: 'one', points: 1, seeds: 20, answeredPercent: 0 }],
    });
    const machine = ({ node, nodes }: { node: number; nodes: number }) =>
      createMachine({ node, nodes, actors: { peer: asksAll } });
    const warnings: string[] = [];
    const [failed] = exercise.stages.map((stage) =>
      runStage(limitedSystem(exercise, stage, { machine }), stage, 1, (text) => warnings.push(text)),
    );
    return { property: failed?.failure.property, warnings };
  };

  it('a law counts only in a stage that lists lasting faults', () => {
    expect(stageWith({})).toEqual({ property: undefined, warnings: [] });
    expect(stageWith({ profiles: ['lasting'], assumes: { lastingFaults: ['down'] } }).property).toBe(
      'a healthy majority is ready',
    );
  });

  const undecided = { ...BASE.workload, judge: () => ({ verdict: 'unknown' }) };

  it('a checker that cannot decide gives no grade', () => {
    expect(() => failureOf({}, { workload: undecided })).toThrow(NoGrade);
  });

  it('a counter outside the state holds up no grade, and hides no undecided run', () => {
    let calls = 0;
    const request: Peer['request'] = (...given) => {
      calls += 1;
      CORRECT.request?.(...given);
    };

    expect(failureOf({ request })).toBeUndefined();
    expect(() => failureOf({ request }, { workload: undecided })).toThrow(NoGrade);
    expect(calls).toBeGreaterThan(0);
  });

  it('an undecided run does not hide a broken one', () => {
    const scenario = (drawn: Scenario): Scenario => (drawn.seed === 2 ? { ...drawn, nodes: 2 } : drawn);
    const properties = () => [always('it is alone', ({ up }) => up.length < 2)];

    expect(failureOf({}, { workload: undecided, scenario, properties })?.seed).toBe(2);
  });

  it("a teacher's check that reads a misspelt field gives no grade", () => {
    type Ended = readonly { readonly output?: { readonly valeus: number } | undefined }[];
    const properties = () => [
      atEnd('it is short', (_cluster, history) =>
        (history as Ended).every(({ output }) => !(output && output.valeus > 0)),
      ),
    ];

    expect(() => failureOf({}, { properties })).toThrow(/reads .*valeus, which was never there/);
  });

  it('a scenario that throws gives no grade', () => {
    const scenario = (drawn: Scenario): Scenario => (drawn.seed === 2 ? assert.fail('no such node') : drawn);

    expect(() => failureOf({}, { scenario })).toThrow(NoGrade);
  });
});

describe('defineExercise', () => {
  const stage = { name: 'one', points: 1 };

  it("prefers a property's hint to the general one of a stage", () => {
    const stages = [{ ...stage, hint: { a: 'own a', '*': 'own' } }];

    const [defined] = defineExercise({ ...BASE, hints: { a: 'shared a', b: 'shared b' }, stages }).stages;

    expect(['a', 'b', 'c'].map((name) => defined && hintFor(defined, name))).toEqual([
      'own a',
      'shared b',
      'own',
    ]);
  });

  it.each([
    [{ stages: [] }, '`stages` is [], but must be a list'],
    [{ hints: 'Think.' }, 'must be an object with a text for each property'],
    [{ seed: 3 }, 'there is no field "seed". Did you mean "seeds"?'],
    [{ paceMs: undefined }, 'stage 1: `paceMs` is missing'],
    [{ stages: [{ ...stage, points: -1 }] }, 'stage 1: `points` is -1'],
    [{ stages: [stage, { ...stage, name: 'One!' }] }, 'stage 2: an earlier stage has the name'],
    [{ stages: [{ ...stage, profiles: ['clam'] }] }, 'Did you mean "calm"?'],
    [{ profiles: ['lasting'] }, 'needs the faults that a solution must survive'],
    [{ stages: [{ ...stage, atMost: { spreadMs: 0 } }] }, 'atMost.spreadMs is 0'],
  ])('refuses %j', (changes, message) => {
    expect(() => defineExercise({ ...BASE, ...changes } as typeof BASE)).toThrow(message);
  });

  it.each([
    [{ system: {} }, 'must export `machine`, as the skeleton does, but it exports system'],
    [{ machine: {} }, 'must be a function'],
  ])('refuses the solution %j', (solution, message) => {
    expect(() => defineExercise(BASE).systemOf('one', solution)).toThrow(message);
  });
});

it('the hint for `liveness` serves an `eventually`, but no `atEnd`', () => {
  const stage = { hints: { liveness: 'Retry.', '*': 'Think.' } };
  const properties = [eventually('a', () => false), atEnd('b', () => false)];

  expect(['a', 'b'].map((name) => hintFor(stage, name, properties))).toEqual(['Retry.', 'Think.']);
});
