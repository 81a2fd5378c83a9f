/** Storms, schedules, the shrinker and the explorer keep to reliable links, a fixed delay and a topology. */

import { describe, expect, it } from 'vitest';
import { createMachine, type Actor } from '../../../core/index.js';
import { DEFAULT_SYSTEM_BOUND } from '../../../sim/explore/system-model.js';
import { neighboursOf } from '../../../sim/faults/topology.js';
import {
  defineSystem,
  explore,
  parseScenario,
  runSystem,
  shrinkRun,
  systemModel,
  type AnySystem,
  type Assumptions,
  type Scenario,
} from '../../../sim/index.js';
import { systemsOf } from '../../../sim/system/rules.js';
import type { ScheduledStep } from '../../../sim/scenario/schedule.js';
import { formOf } from '../../../sim/system/form-of.js';
import { defined } from '../../support/defined.js';
import { observing, quiet, seeds } from '../search/small-systems.js';

interface Note {
  readonly to: 'peer';
  readonly number: number;
  readonly sentAt: number;
}
interface Peer {
  sent: number;
  heard: number[];
  tookMs: number[];
}
type Holds = (peer: Peer) => boolean;

/** Node 1 sends the numbers up to `count` to its neighbours, one every `everyMs`. */
function numbers(assumes: Assumptions, holds: Holds = () => true, count = 12, everyMs = 150): AnySystem {
  const peer: Actor<Peer, Note, never, never, 'send'> = {
    initial: { sent: 0, heard: [], tookMs: [] },
    start: (_, { node, setTimer }) => (node === 1 ? setTimer('send', everyMs) : undefined),
    timeout(own, _, { neighbours, sendToNode, setTimer, now }) {
      own.sent += 1;
      for (const to of neighbours) sendToNode(to, { to: 'peer', number: own.sent, sentAt: now.wall });
      if (own.sent < count) setTimer('send', everyMs);
    },
    receive(own, { number, sentAt }, { now }) {
      own.heard.push(number);
      own.tookMs.push(now.wall - sentAt);
    },
  };
  return defineSystem({
    name: 'numbers',
    nodes: [2],
    settings: () => ({}),
    paceMs: () => 100,
    assumes: { maxDown: 0, ...assumes },
    machine: ({ node, nodes, neighbours }) => createMachine({ node, nodes, neighbours, actors: { peer } }),
    properties: ({ always, eventually }) => [
      always('it holds', ({ up }) => up.every(({ state }) => holds(state.actors.peer))),
      ...(assumes.linksLose === false && assumes.maxDown === undefined
        ? [eventually('all arrive', ({ up }) => up[1]?.state.actors.peer.heard.length === count)]
        : []),
    ],
  }) as unknown as AnySystem;
}

const RELIABLE = { linksLose: false } as const;
const FIFO = { linksLose: false, linksKeepOrder: true } as const;
const FIXED = { linkMs: 40, maxClockErrorMs: 0 } as const;
const isOnce: Holds = ({ heard }) => new Set(heard).size === heard.length;
const hasNoGap: Holds = ({ heard }) => heard.every((number, i) => number === i + 1);
const isOnTime: Holds = ({ tookMs }) => tookMs.every((ms) => ms === FIXED.linkMs);

function stormsOf(system: AnySystem): readonly Scenario[] {
  const rough = (system.profiles ?? []).filter(({ name }) => ['partitions', 'lossy-network'].includes(name));
  return [...seeds(13).map((seed) => system.storm(seed)), ...rough.map((each) => each.storm(3))];
}
function firstFailure(system: AnySystem): string | undefined {
  for (const storm of stormsOf(system)) {
    const { failure } = runSystem(system, formOf(system).sweeping.withoutPurityChecks?.(storm) ?? storm);
    if (failure !== undefined) return failure.property;
  }
  return undefined;
}

describe('in storms', () => {
  it.each<[Assumptions, Holds]>([
    [RELIABLE, isOnce],
    [FIFO, hasNoGap],
    [FIXED, isOnTime],
    [{ ...FIXED, ...RELIABLE }, (peer) => hasNoGap(peer) && isOnTime(peer)],
  ])('%j holds, and the runs break it where it is not assumed', (assumes, holds) => {
    expect(firstFailure(numbers(assumes, holds))).toBeUndefined();
    expect(firstFailure(numbers({ maxClockErrorMs: 0 }, holds))).toBe('it holds');
  });

  it('reliable links still reorder, and links with a fixed delay still lose', () => {
    expect(firstFailure(numbers(RELIABLE, hasNoGap))).toBe('it holds');
    expect(firstFailure(numbers(FIXED, hasNoGap))).toBe('it holds');
  });

  it('a cut holds messages back until it ends, or the storm does', () => {
    const system = numbers(FIFO, hasNoGap, 1);
    const arrivalMs = (untilMs: number): number => {
      const base = quiet(system, { faults: [{ type: 'Isolate', atMs: 0, untilMs, target: { node: 2 } }] });
      let atUs = 0;
      const options = observing((nowUs) => ({ stepped: (node) => void (node === 2 && (atUs = nowUs())) }));
      runSystem(system, { ...base, calm: { ...base.calm, atMs: 2_000 } }, options);
      return atUs / 1_000;
    };

    expect([arrivalMs(700), arrivalMs(9_000_000)]).toEqual([705, 2_005]);
  });

  it('the scenarios can be saved and read', () => {
    const system = numbers({ ...FIXED, ...RELIABLE });

    for (const storm of stormsOf(system))
      expect(parseScenario(storm, systemsOf(system))).toMatchObject({ ok: true });
  });
});

describe('in a schedule', () => {
  const timer = (ms: number) => ({ atUs: ms * 1_000, node: 1, type: 'Timer' });
  const deliver = (ms: number, sentBy: number) => ({
    atUs: ms * 1_000,
    node: 2,
    type: 'Deliver',
    from: 1,
    message: 'peer',
    sentBy,
    place: 0,
  });
  /** The messages that node 2 gets, with their times. */
  const heard = (assumes: Assumptions, rows: readonly object[]): readonly string[] => {
    const system = numbers({ maxClockErrorMs: 0, ...assumes }, undefined, 2, 10);
    const base = quiet(system);
    const message = system.messageType?.({ to: 'peer', number: 1, sentAt: 0 });
    const steps = rows.map((row, i) => ({
      id: i + 1,
      entropy: i,
      ...row,
      ...('message' in row && { message }),
    })) as ScheduledStep[];
    const seen: string[] = [];
    const options = observing((nowUs) => ({
      stepped(_node, _before, { events }) {
        for (const event of events)
          if (event.type === 'MessageReceived')
            seen.push(`${(event.message as Note).number} at ${Math.round(nowUs() / 1_000)}`);
      },
    }));
    const host = { turnUs: 0, restartMs: 1 };
    runSystem(system, { ...base, host, calm: { ...base.calm, atMs: 100 }, schedule: { steps } }, options);
    return seen;
  };
  const BOTH = [timer(10), timer(20)];

  it('the calm delivers what no step has, and nothing comes twice', () => {
    const rows = [...BOTH, deliver(30, 2), deliver(31, 2)];

    expect(heard({}, rows)).toEqual(['2 at 30', '2 at 31']);
    expect(heard(RELIABLE, rows.slice(0, 3))).toEqual(['2 at 30', '1 at 105']);
    expect(heard(RELIABLE, rows)).toEqual(['2 at 30', '1 at 31']);
  });

  it('no step skips a message of an ordered link, unless its receiver was down', () => {
    const restart = [
      { atUs: 11_000, node: 2, type: 'Crash', lost: 0 },
      { atUs: 12_000, node: 2, type: 'Start' },
    ];

    expect(heard(FIFO, [...BOTH, deliver(30, 2)])).toEqual(['1 at 30', '2 at 105']);
    expect(heard({ ...FIFO, maxDown: 1 }, [timer(10), ...restart, timer(20), deliver(30, 4)])).toEqual([
      '2 at 30',
    ]);
  });

  it('a fixed delay sets the time of a delivery', () => {
    expect(heard(FIXED, [...BOTH, deliver(21, 2)])).toEqual(['2 at 60']);
    expect(heard({ ...FIXED, ...RELIABLE }, BOTH)).toEqual(['1 at 50', '2 at 60']);
    expect(heard({ ...RELIABLE, linkMs: 85 }, BOTH)).toEqual(['1 at 95', '2 at 105']);
  });
});

it.each<Assumptions>([FIFO, { ...FIXED, ...RELIABLE }])(
  'the shrinker loses no message under %j',
  (assumes) => {
    // With a loss, a single delivery would break this.
    const system = numbers(assumes, ({ heard }) => !heard.includes(3));
    const { scenario } = defined(shrinkRun(system, system.storm(1), { maxRuns: 60 }));

    expect(runSystem(system, scenario).failure?.detail).toContain('"heard":[1,2,3]');
  },
);

describe('in an exploration', () => {
  const seenUnder = (assumes: Assumptions, show: (peer: Peer) => string, crashes = 0): readonly string[] => {
    const seen = new Set<string>();
    const system = numbers(assumes, (peer) => Boolean(seen.add(show(peer))), 2, 30);
    const bounds = { timers: { timer: 2 }, losses: 1, duplicates: 1, crashes };
    explore(systemModel(system, { ...DEFAULT_SYSTEM_BOUND, nodes: 2, bounds }), { order: 'breadth' });
    return [...seen].sort();
  };
  const order = ({ heard }: Peer): string => heard.join('');

  it('reliable links repeat nothing, and if they keep the order they skip only for a crash', () => {
    expect(seenUnder(RELIABLE, order)).toEqual(['', '1', '12', '2', '21']);
    expect(seenUnder(FIFO, order)).toEqual(['', '1', '12']);
    expect(seenUnder({ ...FIFO, maxDown: 1 }, order, 1)).toContain('2');
  });

  it('a message takes the fixed delay, and may be lost', () => {
    expect(seenUnder(FIXED, ({ tookMs }) => tookMs.join())).toEqual(['', '40', '40,40']);
    expect(seenUnder(FIXED, order)).toEqual(['', '1', '12', '2']);
    expect(seenUnder({ ...FIXED, ...RELIABLE }, order)).toEqual(['', '1', '12']);
  });
});

describe('a topology', () => {
  it.each([
    ['line', '2 13 24 35 4'],
    ['ring', '25 13 24 35 14'],
    ['star', '2345 1 1 1 1'],
    ['tree', '23 145 1 2 2'],
    ['grid', '24 135 2 15 24'],
  ] as const)('%s has the neighbours %s', (topology, expected) => {
    expect(
      seeds(5)
        .map((node) => neighboursOf(topology, node, 5).join(''))
        .join(' '),
    ).toBe(expected);
  });

  const greeting = (whom: 'peers' | 'neighbours'): AnySystem => {
    const peer: Actor<object, { to: 'peer' }, never, never, 'none'> = {
      initial: {},
      start: (_, context) => context[whom].forEach((to) => context.sendToNode(to, { to: 'peer' })),
    };
    return defineSystem({
      name: 'greeting',
      nodes: [3],
      settings: () => ({}),
      paceMs: () => 100,
      assumes: { topology: (node, nodes) => [1 + (node % nodes)] },
      machine: (member) => createMachine({ ...member, actors: { peer } }),
      properties: ({ eventually }) => [eventually('it ends', () => true)],
    }) as unknown as AnySystem;
  };

  it('fails a message to another node, in a run and in an exploration', () => {
    const system = greeting('peers');

    expect(runSystem(system, system.storm(1)).failure).toMatchObject({
      property: 'messages follow the topology',
      detail: expect.stringContaining('to node 3, but its neighbours are [2]') as string,
    });
    expect(
      explore(systemModel(system, { ...DEFAULT_SYSTEM_BOUND, nodes: 3 }), { order: 'breadth' }).verdict,
    ).toBe('broken');
  });

  it('tells a machine its neighbours, and is healed as a whole', () => {
    const system = greeting('neighbours');

    expect(runSystem(system, system.storm(1)).verdict).toBe('valid');
    expect(seeds(64).filter((seed) => system.storm(seed).calm.heal !== 'all')).toEqual([]);
  });
});

it.each<[object, string]>([
  [{ linksLoose: false }, 'linksLose'],
  [{ linksLose: 'no' }, 'assumes.linksLose'],
  [{ linkMs: 0.5 }, 'assumes.linkMs'],
  [{ linkMs: 5, linksKeepOrder: false }, 'so they keep their order'],
  [{ topology: 'rign' }, 'ring'],
  [{ topology: (node: number) => [node + 1] }, 'gives [3] for node 2 of 2'],
  [{ topology: 'ring', majorityAnswers: true }, 'need not be connected'],
])('%j is refused', (assumes, words) => {
  expect(() => numbers(assumes)).toThrow(words);
});
