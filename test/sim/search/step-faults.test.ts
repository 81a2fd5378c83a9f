import { describe, expect, it } from 'vitest';
import { createStepKinds } from '../../../sim/faults/step-kinds.js';
import { runSystem, type AnySystem, type Fault, type Scenario } from '../../../sim/index.js';
import { asFault, rulesIn, type TimedRule } from '../../../sim/scenario/timed-rules.js';
import { pinFaults } from '../../../sim/system/pin.js';
import { observing, PINGS, quiet, seeds, systemOf, TELLER, type AnyActor } from './small-systems.js';
import { long } from '../../support/tiers.js';

/** Node 1 sends a note to node 2 at 50, 100 and 150 ms. */
const THREE_NOTES = systemOf({
  initial: {},
  start(_own, { node, incarnation, after }) {
    if (incarnation === `${node}.1` && node === 1)
      for (const number of [1, 2, 3]) after(50 * number, { to: 'one', number });
  },
  receive(_own, { number }, { node, sendToNode }) {
    if (node === 1) sendToNode(2, { to: 'one', type: 'Note', number });
  },
});

function notesWith(fault: Fault): number[] {
  const notes: number[] = [];
  runSystem(
    THREE_NOTES,
    quiet(THREE_NOTES, { faults: [fault] }),
    observing(() => ({
      stepped: (_node, _before, { events }) =>
        events.forEach((event) => event.type === 'MessageReceived' && notes.push(event.message.number)),
    })),
  );
  return notes;
}

describe('a fault that waits for a step', () => {
  const second = {
    atMs: 0,
    untilMs: 10,
    target: { node: 1 },
    atStep: { node: 1, kind: 'sends Note', nth: 2 },
  };

  it('cuts what that step sends, and lasts as long as it would have', () => {
    expect(notesWith({ type: 'Mute', ...second })).toEqual([1, 3]);
  });

  it('crashes the node after that step has sent', () => {
    expect(notesWith({ type: 'Crash', ...second })).toEqual([1, 2]);
  });

  it('counts steps from its own time on', () => {
    expect(notesWith({ type: 'Mute', ...second, atMs: 70, untilMs: 80 })).toEqual([1, 2]);
  });
});

describe('step rules', () => {
  const rule: TimedRule = {
    atMs: 0,
    untilMs: 100_000,
    disruptions: ['pause'],
    aim: 'rare steps',
    kindChance: 1_000_000,
    strikeChance: 1_000_000,
    maxLaterSteps: 0,
    paceMs: 100,
    minMs: 1,
    maxMs: 2,
  };
  const injected = (system: AnySystem, change: Partial<TimedRule>) =>
    pinFaults(system, quiet(system, { faults: [asFault({ ...rule, ...change })] })).faults.map(
      ({ atStep }) => atStep,
    );

  /** Node 1 pings the others every 5 ms, and they answer. */
  const STAR: AnyActor = {
    initial: {},
    start: (_own, { node, after }) => node === 1 && after(5, { to: 'one', type: 'Tick' }),
    receive(_own, { type }, { from, nodes, after, sendToNode }) {
      if (type === 'Ping') sendToNode(from, { to: 'one', type: 'Pong' });
      if (type !== 'Tick') return;
      after(5, { to: 'one', type: 'Tick' });
      for (const node of nodes.slice(1)) sendToNode(node, { to: 'one', type: 'Ping' });
    },
  };

  long.it('give the same run as the faults that they drew', () => {
    const system = systemOf(TELLER, { ...PINGS, nodes: [3, 5] });
    const drawn = seeds(24)
      .map((seed) => system.storm(seed))
      .filter(({ faults }) => rulesIn(faults).length > 0);

    const pinned = drawn.map(
      (scenario) => JSON.parse(JSON.stringify(pinFaults(system, scenario))) as Scenario,
    );

    expect(
      pinned.filter(({ faults }) => rulesIn(faults).length === 0 && faults.some(({ atStep }) => atStep)),
    ).toSatisfy(({ length }) => length >= 15);
    expect(pinned.map((scenario) => runSystem(system, scenario))).toEqual(
      drawn.map((scenario) => runSystem(system, scenario)),
    );
  });

  it('inject a fault at every rare step, and hardly any of hundreds of frequent ones', () => {
    expect(injected(THREE_NOTES, { atMs: 1 }).filter((step) => step?.kind === 'sends Note')).toHaveLength(3);
    expect(injected(systemOf(STAR), { atMs: 500 }).length).toBeLessThan(15);
  });

  it('find the busiest node', () => {
    const nodes = injected(systemOf(STAR, { nodes: [5] }), { atMs: 100, aim: 'the busiest node' }).map(
      (step) => step?.node,
    );

    expect(nodes.length).toBeGreaterThan(10);
    expect(nodes.filter((node) => node === 1).length).toBeGreaterThan(0.8 * nodes.length);
  });

  it.each([
    ['now', 1],
    ['durable', 0],
  ] as const)('see a message that leaves (%s) before a write is durable: %i', (when, count) => {
    const system = systemOf({
      initial: { sent: 0 },
      durable: true,
      start(own, { node, sendToNode }) {
        if (node !== 1) return;
        own.sent += 1;
        sendToNode(2, { to: 'one', type: 'Note' }, when);
      },
    });

    expect(injected(system, { aim: 'unsynced writes' })).toHaveLength(count);
  });

  it('inject at most 40 faults, although each restart is a rare step', () => {
    expect(
      injected(systemOf({ initial: {} }), { disruptions: ['crash'], paceMs: 1, minMs: 5, maxMs: 5 }),
    ).toHaveLength(40);
  });

  it.each([
    [3, [{ node: 1, kind: 'gets Ask', nth: 1 }]],
    [30, []],
  ])('see a race only while the rival is on its way (%i ms later)', (laterMs, expected) => {
    const system = systemOf({
      initial: {},
      start: (_own, { node, after }) =>
        node > 1 && after(node === 2 ? 10 : 10 + laterMs, { to: 'one', type: 'Go' }),
      receive(_own, { type }, { from, sendToNode }) {
        if (type === 'Go') sendToNode(1, { to: 'one', type: 'Ask' });
        if (type === 'Ask') sendToNode(from, { to: 'one', type: 'Grant' });
      },
    });

    expect(injected(system, { aim: 'races', disruptions: ['crash'] })).toEqual(expected);
  });
});

describe('the kinds of a step', () => {
  const kindsOf = () => createStepKinds((message) => (message as { type: string }).type);

  it('are its messages, keys, answers and changed words', () => {
    const before = { actors: { one: { role: 'follower', term: 1, owner: '', isReady: false } } };
    const state = { actors: { one: { role: 'leader', term: 2, owner: '1:7', isReady: true } } };
    const events = [{ type: 'MessageReceived', from: 2, message: { type: 'Voted' } }];
    const effects = [
      { type: 'Send', to: 2, messages: [{ type: 'Append' }, { type: 'Append' }] },
      { type: 'Persist', write: 1, changes: [{ type: 'Put', key: 'log/17', value: 0 }] },
      { type: 'Reply', token: 1, answer: 0 },
    ];

    const kinds = kindsOf()(before, events as never, { state, effects } as never);

    expect(kinds).toEqual([
      'gets Voted',
      'sends Append',
      'writes log',
      'answers',
      'sets role to leader',
      'sets isReady to true',
    ]);
  });

  it('are few, also where a field holds ever new words', () => {
    const kinds = kindsOf();

    const all = seeds(20).flatMap((length) =>
      kinds({ name: '' }, [], { state: { name: 'a'.repeat(length) }, effects: [] }),
    );

    expect(all).toHaveLength(8);
  });

  it('count as reached, alone, in pairs and under faults', () => {
    const faults: Fault[] = [{ type: 'Isolate', atMs: 0, untilMs: 70, target: { node: 3 } }];

    const { reached } = runSystem(THREE_NOTES, quiet(THREE_NOTES, { faults }));

    expect(reached).toMatchObject({
      'gets Note': 3,
      'gets Note, then gets Note': 2,
      'sends Note · Isolate': 1,
    });
  });
});
