import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createMachine } from '../../../core/index.js';
import { defineExercise } from '../../../runtime-node/tools/exercises/define.js';
import { limitedSystem } from '../../../runtime-node/tools/exercises/stage.js';
import { HeldMessages, MAX_HELD } from '../../../sim/faults/held-messages.js';
import {
  chooseVariant,
  parseScenario,
  replicatedLog,
  runSystem,
  shrinkRun,
  workloads,
  type AnySystem,
  type Assumptions,
  type Scenario,
} from '../../../sim/index.js';
import { chooseProfile, scenarioOfSeed } from '../../../sim/system/choose-profile.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { hasChain, type Fault, type FaultChain } from '../../../sim/scenario/fault.js';
import { quietSquall } from '../../../sim/scenario/timed-rules.js';
import { defined } from '../../support/defined.js';
import { ECHO, observing, PINGS, quiet, seeds, systemOf, TELLER, type Rest } from './small-systems.js';

const END_MS = 2_000;
const tellers = (assumes: Assumptions, nodes = 3): AnySystem =>
  systemOf(TELLER, { ...PINGS, assumes, nodes: [nodes] });

/** By default each answer cuts another node off. */
function chainOf(change: Partial<FaultChain> = {}, atMs = 0): Fault {
  const chances = {
    answerChance: 1_000_000,
    cutChance: 1_000_000,
    kindChance: 0,
    strikeChance: 0,
    restartChance: 0,
    blockChance: 0,
  };
  return { ...quietSquall(atMs, END_MS), chain: { paceMs: 100, stallsDisks: false, ...chances, ...change } };
}

function scenarioOf(system: AnySystem, ...faults: Fault[]): Scenario {
  const base = chooseProfile(system, 'chains').storm(1);
  return {
    ...base,
    faults,
    network: quiet(system).network,
    workload: { ...base.workload, thinkMs: 50 },
    calm: { ...base.calm, atMs: END_MS },
  };
}

/** The numbers of the notes, by link. */
function notesOf(system: AnySystem, faults: readonly Fault[], change: Partial<Scenario> = {}) {
  const sent: Record<string, number[]> = {};
  const got: Record<string, number[]> = {};
  const options = observing(() => ({
    stepped(node, _before, { events }, { effects }) {
      for (const event of events)
        if (event.type === 'MessageReceived')
          (got[`${event.from}>${node}`] ??= []).push(event.message.number);
      for (const effect of effects)
        if (effect.type === 'Send') (sent[`${node}>${effect.to}`] ??= []).push(effect.messages[0].number);
    },
  }));
  const { felt } = runSystem(
    system,
    { ...scenarioOf(system, ...faults), minimumMs: 2 * END_MS, ...change },
    options,
  );
  return { sent, got, felt };
}

describe('a chain of faults', () => {
  it.each([2, 3, 5])('loses and reorders messages on the links of each of %i nodes', (nodes) => {
    const { sent, got } = notesOf(tellers({}, nodes), [chainOf()]);

    expect(Object.keys(sent).filter((link) => got[link]?.length === sent[link]?.length)).toEqual([]);
    expect(Object.values(got)).not.toEqual(Object.values(got).map((list) => list.toSorted((a, b) => a - b)));
  });

  it('only delays the messages of reliable and ordered links, also if a second chain replaces it', () => {
    const system = tellers({ linksLose: false, linksKeepOrder: true });

    const { sent, got, felt } = notesOf(system, [chainOf({ blockChance: 500_000 }), chainOf({}, END_MS / 2)]);

    expect(felt['message slow']).toBeGreaterThan(20);
    expect(got).toEqual(sent);
  });

  it('restarts nodes only if the system allows that', () => {
    const crashesOf = (assumes: Assumptions) =>
      notesOf(tellers(assumes), [chainOf({ restartChance: 200_000 })]).felt['Crash'];

    expect(crashesOf({})).toBeGreaterThan(0);
    expect(crashesOf({ maxDown: 0 })).toBeUndefined();
  });

  it('gives fewer requests to a node that is cut off', () => {
    const { sent } = notesOf(tellers({}), [chainOf({ answerChance: 0, paceMs: END_MS })]);

    const requests = Object.values(sent).map(({ length }) => length);
    expect(2 * Math.min(...requests)).toBeLessThan(Math.max(...requests));
  });

  it('lets an intervention lose the message that it names', () => {
    const system = tellers({});
    const arrived = defined(notesOf(system, [chainOf()]).got['1>2']);
    const nth = defined(arrived[arrived.length >>> 1]);

    const { got } = notesOf(system, [chainOf()], {
      interventions: [{ type: 'Lose', atUs: 0, from: 1, to: 2, nth }],
    });

    expect(got['1>2']).toEqual(arrived.filter((number) => number !== nth));
  });

  it.each([
    { nodes: [1, 3], size: 3 },
    { nodes: [1], size: 1 },
  ])('has $size of the sizes $nodes', ({ nodes, size }) => {
    const system = chooseProfile(systemOf(ECHO, { ...PINGS, nodes }), 'chains');

    expect(new Set(seeds(12).map((seed) => system.storm(seed).nodes))).toEqual(new Set([size]));
  });

  it('holds a bounded number of messages, and sends the oldest', () => {
    const held = new HeldMessages({ inOrder: true });
    const sent: number[] = [];

    for (const number of seeds(MAX_HELD + 2))
      held.hold({ from: 1, to: 2, type: 'Note', send: () => void sent.push(number) });

    expect(sent).toEqual([1, 2]);
  });

  it('is refused at a step, and for programs', () => {
    const system = tellers({});
    const atStep = { ...chainOf(), atStep: { node: 1, kind: 'answers', nth: 1 } };
    const programs = { name: system.name, rules: { ...defined(system.rules), hosts: ['program'] as const } };

    expect(parseScenario(scenarioOf(system, chainOf()), systemsOf(system)).ok).toBe(true);
    expect(parseScenario(scenarioOf(system, atStep), systemsOf(system))).toMatchObject({
      problems: [{ path: 'faults[0].atStep' }],
    });
    expect(parseScenario(scenarioOf(system, chainOf()), systemsOf(programs))).toMatchObject({
      problems: [{ path: 'faults[0].chain' }],
    });
  });
});

describe('a chain that stalls disks', () => {
  /** Node 1 gives out numbers, and the node that was asked passes them on. */
  const numbering = (when: 'now' | 'durable'): AnySystem =>
    systemOf(
      {
        initial: { last: 0 },
        durable: true,
        request: (_own, _request, token, { sendToNode, incarnation }) =>
          sendToNode(1, { to: 'one', type: 'Next', token, incarnation }),
        receive(own, message, { from, sendToNode, reply, incarnation }) {
          if (message.type === 'Next')
            sendToNode(from, { ...message, type: 'Number', number: (own.last += 1) }, when);
          else if (message.incarnation === incarnation) reply(message.token, message.number);
        },
      },
      {
        workload: workloads.uniqueIds({
          requests: { generate: () => 'next' },
          results: { generate: (id: number) => id },
        }),
      },
    );
  const stalling = chainOf({ stallsDisks: true });

  it('loses a write that was confirmed too early, and the failure shrinks to a schedule', () => {
    const system = numbering('now');

    const shrunk = shrinkRun(system, scenarioOf(system, stalling), { maxRuns: 100 });

    expect(shrunk?.scenario.faults).toEqual([]);
    expect(shrunk?.scenario.schedule?.steps.map(({ type }) => type)).toContain('Crash');
  });

  it('passes a node that waits for its disk', () => {
    const system = numbering('durable');

    expect(runSystem(system, scenarioOf(system, stalling)).verdict).toBe('valid');
  });
});

describe('the default sweep', () => {
  const chainsIn = (system: AnySystem): readonly number[] =>
    seeds(248).filter((seed) => scenarioOfSeed(system, seed).faults.some(hasChain));
  const chainsOf = (rest: Rest): readonly number[] => chainsIn(systemOf(ECHO, { ...PINGS, ...rest }));

  it('has chains in three of five seeds after the first 48', () => {
    const chains = chainsOf({});

    expect(chains[0]).toBeGreaterThan(48);
    expect(Math.round((5 * chains.length) / 200)).toBe(3);
  });

  it.each([2, 5, 10])('gives chains to each of %i shards', (shards) => {
    expect(new Set(chainsOf({}).map((seed) => seed % shards)).size).toBe(shards);
  });

  it('keeps the seeds without faults that cost limits need', () => {
    expect(chainsOf({ atMost: { answerMs: 100 } })).toEqual(chainsOf({}).filter((seed) => seed % 4 !== 1));
  });

  it('keeps the 200 seeds within which a goal must be reached', () => {
    const chains = chainsOf({ properties: ({ sometimes }) => [sometimes('a rare state', () => false)] });

    expect(chains).toEqual(chainsOf({}).filter((seed) => seed > 200));
  });

  it('does not wait for the goals of `replicatedLog`', () => {
    const chains = chainsOf({ properties: () => replicatedLog({ term: () => 1, leads: () => false }) });

    expect(chains).toEqual(chainsOf({}));
  });

  it.each([{ nodes: [1] }, { assumes: { linkMs: 5 } }])('keeps its mix with %j', (rest) => {
    const system = systemOf(ECHO, { ...PINGS, ...rest });

    for (const seed of chainsOf({}).slice(0, 8))
      expect(scenarioOfSeed(system, seed)).toMatchObject(system.storm(seed));
  });

  it('of a variant has the same chains', () => {
    const system = systemOf(ECHO, { ...PINGS, variants: { other: { about: 'Another one.' } } });
    const seed = defined(chainsIn(system)[0]);

    expect(scenarioOfSeed(chooseVariant(system, 'other'), seed)).toEqual({
      ...scenarioOfSeed(system, seed),
      variant: 'other',
    });
  });

  it('of a copy that wraps `storm` has no chains', () => {
    const system = systemOf(ECHO, PINGS);

    expect(chainsIn({ ...system, storm: (seed) => system.storm(seed) })).toEqual([]);
  });

  it('of an exercise has no chains', () => {
    const exercise = defineExercise({
      name: 'echo',
      nodes: [3],
      paceMs: 100,
      workload: workloads.uniqueIds({
        requests: { generate: () => 'next' },
        results: { generate: (id: number) => id },
      }),
      stages: [{ name: 'one', points: 1 }],
    });
    const machine = ({ node, nodes }: { node: number; nodes: number }) =>
      createMachine({ node, nodes, actors: { one: ECHO } });

    expect(chainsIn(limitedSystem(exercise, defined(exercise.stages[0]), { machine }))).toEqual([]);
  });

  it('of a replicated service has no chains, but it passes their profile', () => {
    const system = defineReplicated({
      name: 'sum',
      initial: { sum: 0 },
      apply: (state, more: number) => (state.sum += more),
      commands: fc.nat(5),
    });

    expect(chainsIn(system)).toEqual([]);
    expect(runSystem(system, chooseProfile(system, 'chains').storm(1)).verdict).toBe('valid');
  });
});

it('with a fixed delay, the profile `chains` has the faults of `steps`', () => {
  const system = tellers({ linkMs: 5 });

  expect(chooseProfile(system, 'chains').storm(1)).toEqual(chooseProfile(system, 'steps').storm(1));
});
