/**
 * Fault profiles that target the order of messages and operations. Only a user's machine gets them.
 *
 * The profiles of `storm-kinds.ts` take a node away for a timeout or longer. The ones here change faster than the system reacts,
 * so they interrupt an operation, an election or a recovery that is under way.
 */

import type { Fault, FaultChain, LateTypes } from '../scenario/fault.js';
import type { Scenario } from '../scenario/scenario.js';
import { asFault, quietSquall } from '../scenario/timed-rules.js';
import { drawBelow, drawBetween, drawLogarithmic, drawOne, streamOf, type Stream } from '../world/chance.js';
import { asStorm, withLostWrites } from './storm-kinds.js';
import { drawNodes } from './storm.js';

/** A minimum and a maximum duration, in multiples of the system's `paceMs`. */
export type Paces = readonly [number, number];

export interface OrderStorm {
  readonly about: string;
  readonly length: Paces;
  /** The mean pause of a client between two operations. */
  readonly think: Paces;
  /** The number of clients, if it is not drawn. */
  readonly clients?: number;
  /** Whether most runs use the smallest cluster, in which fewer messages must go wrong together. */
  readonly prefersFewNodes: boolean;
  /** Sets the network, the disks and the faults, until `calm.atMs`. */
  readonly draw: <Settings>(base: Scenario<Settings>, paceMs: number) => Scenario<Settings>;
}

export const ORDER_STORMS = {
  contention: {
    about:
      'Operations overlap, while many messages are far slower than the others and one node may keep restarting.',
    length: [8, 20],
    think: [1 / 16, 1 / 2],
    prefersFewNodes: true,
    draw: drawContention,
  },
  'late-types': {
    about: 'Most messages of a few types are late, and all others are on time.',
    length: [12, 24],
    think: [1 / 8, 1],
    prefersFewNodes: true,
    draw: drawLateTypes,
  },
  shifting: {
    about: 'Partitions change faster than the system reacts, and some deliver their messages later.',
    length: [20, 32],
    think: [1 / 4, 1],
    prefersFewNodes: false,
    draw: drawShifting,
  },
  short: {
    about: 'A few timeouts with busy clients, and faults at steps.',
    length: [4, 10],
    think: [1 / 16, 1 / 4],
    prefersFewNodes: true,
    draw: (base, paceMs) => withLostWrites(asStorm('steps', base, paceMs), paceMs),
  },
  chains: {
    about: 'A minority is always cut off, and faults interrupt recoveries. With linkMs, the same as steps.',
    length: [20, 28],
    think: [1 / 10, 1 / 2],
    clients: 3,
    prefersFewNodes: true,
    draw: drawChain,
  },
} as const satisfies Readonly<Record<string, OrderStorm>>;

/** Draws a duration between `least` and `most` times `paceMs`, in whole milliseconds and on a logarithmic scale. */
export function drawPaces(stream: Stream, [least, most]: Paces, paceMs: number, salt: number): number {
  return drawLogarithmic(stream, Math.ceil(least * paceMs), Math.ceil(most * paceMs), 0, salt);
}

/**
 * Draws a scenario of the profile `contention`. A late message takes as long as several whole operations, but is short enough
 * that few timeouts fire.
 */
function drawContention<Settings>(base: Scenario<Settings>, paceMs: number): Scenario<Settings> {
  const stream = streamOf(base.seed, 'storm', 'contention');
  const quiet = asStorm('rounds', base, paceMs);
  const lateMs = drawPaces(stream, [1 / 5, 2 / 3], paceMs, 1);
  const delays = { minMs: Math.ceil(lateMs / 4), maxMs: lateMs };
  const hasPivot = drawBelow(stream, 2, 0, 2) === 0;
  const whole = { atMs: 0, untilMs: base.calm.atMs, stream };
  const late =
    hasPivot || drawBelow(stream, 3, 0, 3) === 0
      ? [lateSquall(whole, { ...delays, byLink: false, typeChance: 1_000_000, lateChance: 500_000 })]
      : drawPeriods(base, drawPaces(stream, [1 / 4, 2], lateMs, 4)).map((period) =>
          lateSquall(period, { ...delays, byLink: true, typeChance: 400_000, lateChance: 950_000 }),
        );
  return {
    ...quiet,
    network: {
      ...quiet.network,
      minDelayUs: lateMs,
      maxDelayUs: 20 * lateMs,
      slowChance: 0,
      duplicateChance: 0,
    },
    disk: { ...quiet.disk, minSyncUs: lateMs, maxSyncUs: 10 * lateMs },
    faults: inOrder([...late, ...(hasPivot ? drawPivot(base, lateMs / 3) : [])]),
  };
}

/**
 * Partitions the cluster into two halves that share only one node, the pivot. All majorities then intersect in that node, and it
 * restarts again and again.
 */
function drawPivot(base: Scenario, everyMs: number): readonly Fault[] {
  const { seed, nodes, calm } = base;
  const stream = streamOf(seed, 'storm', 'pivot');
  const node = drawBetween(stream, 1, nodes, 0);
  const restarts = drawPeriods(base, everyMs)
    .slice(1)
    .map(({ atMs }): Fault => ({ type: 'Crash', atMs, untilMs: atMs + 1, target: { node } }));
  if (nodes < 3) return restarts;
  const side = drawNodes(stream, 1, nodes - 1, (nodes - 1) >>> 1).map((other) =>
    other >= node ? other + 1 : other,
  );
  return [{ type: 'Bridge', atMs: 0, untilMs: calm.atMs, side, bridge: node }, ...restarts];
}

/**
 * Draws a scenario of the profile `late-types`. Half of the runs also have crashes and partitions, because many message types are
 * sent only after those.
 */
function drawLateTypes<Settings>(base: Scenario<Settings>, paceMs: number): Scenario<Settings> {
  const stream = streamOf(base.seed, 'storm', 'late types');
  const storm = asStorm('steps', base, paceMs);
  const late = drawPeriods(base, drawPaces(stream, [1 / 2, 4], paceMs, 1)).map((period) =>
    lateSquall(period, {
      byLink: drawBelow(period.stream, 2, 0, 2) === 0,
      typeChance: 350_000,
      lateChance: drawOne(period.stream, [650_000, 1_000_000], 0, 3),
      minMs: Math.ceil(paceMs / 8),
      maxMs: drawPaces(period.stream, [1 / 2, 4], paceMs, 4),
    }),
  );
  return {
    ...storm,
    network: { ...storm.network, slowChance: 0 },
    faults: inOrder([...late, ...(drawBelow(stream, 2, 0, 2) === 0 ? storm.faults : [])]),
  };
}

/**
 * Draws a scenario of the profile `shifting`. The network is almost always partitioned, which causes many elections. Most runs
 * also restart a node between its answers to two rival messages (`races.ts`).
 */
function drawShifting<Settings>(base: Scenario<Settings>, paceMs: number): Scenario<Settings> {
  const stream = streamOf(base.seed, 'storm', 'shifting');
  const quiet = asStorm('rounds', base, paceMs);
  const hasSides = drawBelow(stream, 2, 0, 1) === 0;
  const cuts = drawPeriods(base, drawPaces(stream, [1 / 3, 1], paceMs, 2)).flatMap((period) =>
    separate(period, drawPairs(period, base.nodes, hasSides), paceMs),
  );
  const atRaces = asFault({
    atMs: 0,
    untilMs: base.calm.atMs,
    paceMs,
    disruptions: ['crash'],
    aim: 'races',
    kindChance: 500_000,
    strikeChance: 1_000_000,
    maxLaterSteps: 0,
    minMs: 1,
    maxMs: Math.ceil(paceMs / 16),
  });
  const maxDelayUs = drawLogarithmic(stream, 16 * paceMs, 125 * paceMs, 0, 3);
  return {
    ...quiet,
    network: { ...quiet.network, minDelayUs: Math.ceil(maxDelayUs / 16), maxDelayUs, slowChance: 0 },
    faults: drawBelow(stream, 4, 0, 4) === 0 ? cuts : [atRaces, ...cuts],
  };
}

/** Draws a scenario of the profile `chains`. Messages are fast, so that few timeouts fire between two faults. */
export function drawChain<Settings>(base: Scenario<Settings>, paceMs: number): Scenario<Settings> {
  const stream = streamOf(base.seed, 'storm', 'chain');
  const quiet = asStorm('rounds', base, paceMs);
  // Either all kinds of step get faults, or a few kinds get them again and again.
  const focus = drawOne(stream, [1, 4], 0, 1);
  const chain: FaultChain = {
    paceMs,
    answerChance: drawOne(stream, [500_000, 900_000], 0, 2),
    kindChance: 1_000_000 / focus,
    strikeChance: focus * drawOne(stream, [60_000, 120_000], 0, 3),
    cutChance: drawOne(stream, [500_000, 900_000], 0, 4),
    restartChance: drawOne(stream, [100_000, 400_000, 700_000], 0, 5),
    blockChance: drawOne(stream, [0, 500_000], 0, 6),
    stallsDisks: drawBelow(stream, 4, 0, 7) > 0,
  };
  const maxDelayUs = paceMs * drawOne(stream, [2, 8], 0, 8);
  const maxSyncUs = Math.ceil(maxDelayUs * drawOne(stream, [1 / 5, 4], 0, 9));
  return {
    ...quiet,
    network: {
      ...quiet.network,
      minDelayUs: Math.ceil(maxDelayUs / 16),
      maxDelayUs,
      slowChance: drawOne(stream, [0, 150_000], 0, 10),
      slowMaxDelayUs: 10 * maxDelayUs,
      duplicateChance: 0,
    },
    disk: { ...quiet.disk, minSyncUs: Math.ceil(maxSyncUs / 8), maxSyncUs },
    faults: [{ ...quietSquall(0, base.calm.atMs), chain }],
  };
}

interface Period {
  readonly atMs: number;
  readonly untilMs: number;
  readonly stream: Stream;
}

/** If the fault phase would be divided into many more periods than this, the periods are made longer. */
const MAX_PERIODS = 100;

/** Divides the fault phase into periods of half to twice the typical length. */
function drawPeriods({ seed, calm }: Scenario, typicalMs: number): readonly Period[] {
  const unitMs = Math.max(typicalMs, calm.atMs / MAX_PERIODS);
  const periods: Period[] = [];
  for (let atMs = 0; atMs < calm.atMs;) {
    const stream = streamOf(seed, 'storm period', periods.length);
    const untilMs = Math.min(calm.atMs, atMs + drawPaces(stream, [1 / 2, 2], unitMs, 0));
    periods.push({ atMs, untilMs, stream });
    atMs = untilMs;
  }
  return periods;
}

export function lateSquall({ atMs, untilMs, stream }: Period, late: Omit<LateTypes, 'choice'>): Fault {
  const lateTypes = { ...late, choice: drawBelow(stream, 1_000_000, 1) };
  return { ...quietSquall(atMs, untilMs), lateTypes };
}

type Pair = readonly [number, number];

/** Draws the links to cut: those between two halves of the cluster, or a random half of all links. */
function drawPairs({ stream }: Period, nodes: number, hasSides: boolean): readonly Pair[] {
  const side = drawNodes(stream, 0, nodes, nodes >>> 1);
  const pairs: Pair[] = [];
  for (let a = 1; a < nodes; a += 1)
    for (let b = a + 1; b <= nodes; b += 1)
      if (hasSides ? side.includes(a) !== side.includes(b) : drawBelow(stream, 2, a, b) === 0)
        pairs.push([a, b]);
  return pairs;
}

/**
 * Drops the messages between each pair of nodes during one period. In a third of the periods it delays them by 1 to 4 times
 * `paceMs` instead.
 */
function separate(
  { atMs, untilMs, stream }: Period,
  pairs: readonly Pair[],
  paceMs: number,
): readonly Fault[] {
  if (pairs.length === 0) return [];
  if (drawBelow(stream, 3, 0, 1) > 0) return [{ type: 'Partial', atMs, untilMs, pairs }];
  const held = { type: 'SlowLink', atMs, untilMs, delayMs: drawPaces(stream, [1, 4], paceMs, 2) } as const;
  return pairs.flatMap(([a, b]) => [
    { ...held, from: a, to: b },
    { ...held, from: b, to: a },
  ]);
}

export function inOrder(faults: readonly Fault[]): readonly Fault[] {
  return faults.toSorted((a, b) => a.atMs - b.atMs);
}
