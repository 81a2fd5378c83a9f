/** An exploration keeps to what a system assumes. Each protocol here is right only under its assumption. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createMachine, defineEntity, type Actor } from '../../../core/index.js';
import { explore } from '../../../sim/explore/explore.js';
import type { Bounds } from '../../../sim/explore/machine-spec.js';
import { DEFAULT_SYSTEM_BOUND, recordWay, systemModel } from '../../../sim/explore/system-model.js';
import type { Assumptions } from '../../../sim/faults/assumptions.js';
import { parseTrace } from '../../../sim/index.js';
import { buildTimeline } from '../store/trace/store-timeline.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { formatTrace } from '../../../sim/trace/record.js';
import { entitySystem } from '../../../sim/store/entities/system.js';
import { defineSystem } from '../../../sim/system/define.js';
import { formOf } from '../../../sim/system/form-of.js';
import type { AnySystem } from '../../../sim/system/system.js';

type Peer = Actor<{ numbers: number[] }, { to: 'peer'; number: number }, never, never, 'timer'>;

function systemOf(
  actor: Omit<Peer, 'initial'>,
  holds: (numbers: readonly (readonly number[])[]) => boolean,
  assumes: Assumptions,
) {
  const peer: Peer = { initial: { numbers: [] }, ...actor };
  return defineSystem({
    name: 'peers',
    nodes: [2],
    settings: () => ({}),
    paceMs: () => 20,
    assumes,
    machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { peer } }),
    properties: ({ always }) => [
      always('p', ({ up }) => holds(up.map(({ state }) => state.actors.peer.numbers))),
    ],
  });
}

function exploreWith(...[actor, holds, assumes, bounds]: [...Parameters<typeof systemOf>, Bounds]) {
  const model = systemModel(systemOf(actor, holds, assumes), { ...DEFAULT_SYSTEM_BOUND, nodes: 2, bounds });
  return explore(model, { order: 'breadth' });
}

const sending = (orderOf: (timer: number) => readonly number[]): Omit<Peer, 'initial'> => ({
  start: (_, { node, setTimer }) => (node === 1 ? setTimer('timer', 1) : undefined),
  timeout(_, __, { sendToNode, now }) {
    for (const number of orderOf(now.monotonic)) sendToNode(2, { to: 'peer', number });
  },
  receive: ({ numbers }, { number }) => void numbers.push(number),
});
const ORDERED = { linksKeepOrder: true };
const ONE_TIMER = { timers: { timer: 1 }, duplicates: 1 };

it('lets no message overtake another or come twice on links that keep the order, but loses any', () => {
  const seenUnder = (assumes: Assumptions): readonly string[] => {
    const seen = new Set<string>();
    exploreWith(
      sending(() => [1, 2, 3]),
      ([, heard = []]) => Boolean(seen.add(heard.join(''))),
      assumes,
      ONE_TIMER,
    );
    return [...seen].sort();
  };

  expect(seenUnder(ORDERED)).toEqual(['', '1', '12', '123', '13', '2', '23', '3']);
  expect(seenUnder({})).toEqual(expect.arrayContaining(['21', '11']));
});

it('keeps states apart that differ only in the order of a link', () => {
  const seen = new Set<string>();
  // Node 1 passes on what it gets from itself and from node 2, and remembers nothing.
  const relay: Omit<Peer, 'initial'> = {
    start: (_, { node, sendToNode }) => sendToNode(1, { to: 'peer', number: node }),
    receive: ({ numbers }, message, { node, sendToNode }) =>
      node === 1 ? sendToNode(2, message) : void numbers.push(message.number),
  };

  const { states } = exploreWith(relay, ([, heard = []]) => Boolean(seen.add(heard.join(''))), ORDERED, {});

  // Two in flight in either order: 2. None or one of them relayed: 1 + 2. One heard: 2 + 2 + 2. Both heard: 2.
  expect([states, [...seen].sort()]).toEqual([13, ['', '1', '12', '2', '21']]);
});

it('crashes no more nodes than may be down, and says so', () => {
  const counting: Omit<Peer, 'initial'> = {
    start: ({ numbers }, { incarnation }) => void numbers.push(Number(incarnation.split('.')[1])),
  };
  const restarted = (numbers: readonly (readonly number[])[]): number =>
    numbers.filter(([run]) => run !== 1).length;
  const within = (maxDown: number, most: number) =>
    exploreWith(counting, (numbers) => restarted(numbers) <= most, { maxDown }, { crashes: 2 });

  expect([within(0, 0), within(1, 0), within(1, 1), within(2, 1)].map(({ verdict }) => verdict)).toEqual([
    ...['holds', 'broken', 'holds', 'broken'],
  ]);
  expect(within(1, 1).checks?.notChecked).toMatchObject([{ name: 'crashes of more than 1 of the nodes' }]);
});

describe('clocks', () => {
  /** The sender sends its time when its timer fires, and the receiver notes how far that lies in its own future. */
  const reporting = (clock: 'wall' | 'monotonic', sender = 1): Omit<Peer, 'initial'> => ({
    start: (_, { node, setTimer }) => (node === sender ? setTimer('timer', 10) : undefined),
    timeout: (_, __, { sendToNode, now }) => sendToNode(3 - sender, { to: 'peer', number: now[clock] }),
    receive: ({ numbers }, { number }, { now }) => void numbers.push(number - now[clock]),
  });
  const noted = (actor: Omit<Peer, 'initial'>, assumes: Assumptions, bounds: Bounds = ONE_TIMER) => {
    const seen = new Set<number>();
    exploreWith(actor, (numbers) => numbers.flat().every((each) => seen.add(each)), assumes, bounds);
    return [...seen].sort((a, b) => a - b);
  };

  it.each<[Assumptions, readonly number[], readonly number[]]>([
    [{}, [0], [10]],
    [{ clockJumps: 'any' }, [10], [10]],
    [{ clockJumps: 'none' }, [0], [-86_400_000, 0, 86_400_000]],
    [{ maxClockErrorMs: 3 }, [0], [-5, 0, 5]],
    [{ maxClockErrorMs: 0 }, [0], [0]],
  ])('under %o, the monotonic ones differ by %o, and the wall clocks by %o', (assumes, monotonic, wall) => {
    expect(noted(reporting('monotonic'), assumes)).toEqual(monotonic);
    expect(noted(reporting('wall'), assumes)).toEqual(wall);
    expect(noted(reporting('wall', 2), assumes)).toEqual(wall);
  });

  it('a wall clock that has fallen behind moves by the length of its timer, or catches up', () => {
    const waiting: Omit<Peer, 'initial'> = {
      ...reporting('wall'),
      receive: (_, __, { setTimer }) => setTimer('timer', 3),
      timeout: ({ numbers }, _, { node, now, sendToNode }) =>
        node === 1 ? sendToNode(2, { to: 'peer', number: 0 }) : void numbers.push(now.wall),
    };

    expect(noted(waiting, {}, { timers: { timer: 2 } })).toEqual([3, 13]);
  });

  it('a restart sets the monotonic clock back, and the wall clock only if it may jump', () => {
    const atRestart = (clock: 'wall' | 'monotonic', assumes: Assumptions) =>
      noted(
        {
          start({ numbers }, { setTimer, now }) {
            numbers.push(now[clock]);
            setTimer('timer', 10);
          },
          timeout() {},
        },
        assumes,
        { timers: { timer: 1 }, crashes: 1 },
      );

    expect([atRestart('monotonic', {}), atRestart('wall', {})]).toEqual([[0], [0]]);
    expect(atRestart('wall', { maxClockErrorMs: 0 })).toEqual([0, 10]);
  });

  it.each<Assumptions>([{}, { maxClockErrorMs: 3 }])('a path under %o replays', (assumes) => {
    const isOrdered = (numbers: readonly (readonly number[])[]) => numbers.flat().every((each) => each <= 0);
    const system = systemOf(reporting('wall'), isOrdered, assumes) as unknown as AnySystem;
    const bound = { ...DEFAULT_SYSTEM_BOUND, nodes: 2, bounds: ONE_TIMER };

    const { counterexample } = explore(systemModel(system, bound), { order: 'breadth' });
    const { scenario, lines } = recordWay(system, bound, counterexample ?? []);

    const trace = parseTrace(
      formatTrace({ version: 'test', about: 'a way', scenario, failure: null }, lines),
    );
    const { parted, moments } = buildTimeline(trace, subjectOf(system));
    // Two starts, the timer and the message.
    expect([parted, moments.length]).toEqual([undefined, 4]);
    expect(JSON.stringify(moments.at(-1))).toMatch(/"numbers":\[(10|5)]/);
  });
});

it('does not count the properties of other entities as checked', () => {
  const entity = (name: string) =>
    defineEntity({
      name,
      initial: {},
      receive() {},
      messages: fc.constant(1),
      invariants: { [name]: () => true },
    });
  const system = formOf(entitySystem([entity('a'), entity('b')], { always: { all: () => false } })).exploring
    .abstraction as AnySystem;

  const { checks } = explore(systemModel(system, { ...DEFAULT_SYSTEM_BOUND, nodes: 1 }), {
    order: 'breadth',
  });

  const [explored = ''] = checks?.checked.filter((name) => name.length === 1) ?? [];
  expect(checks?.notChecked.map(({ name }) => name)).toEqual([{ a: 'b', b: 'a' }[explored], 'all']);
});
