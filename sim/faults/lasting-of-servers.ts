/**
 * The lasting conditions of the store and of replicated services. Their laws are about real time, such as an answer within 50 ms.
 * So these runs have the settings of `serve` and the network of one data centre, and no other fault.
 */

import type { LastingCondition } from '../scenario/lasting.js';
import type { Scenario } from '../scenario/scenario.js';
import { drawOne, streamOf } from '../world/chance.js';
import { LASTING_TURNS, type LastingTurn } from './lasting-storms.js';

/** A default sweep has one such run in this many seeds. */
export const LASTING_ONE_OF = 20;

/** Raft by itself does not get over these, so they come first, and most often. */
const HARDEST: readonly LastingTurn[] = [
  ['slow', 'leader'],
  ['flapping', 'leader'],
  ['cut link', 'leader'],
];
const TURNS = [...HARDEST, ...LASTING_TURNS];

/** The balancer of the store has placed its leaders by then. */
const START_MS = 8_000;
const ADAPT_MS = 15_000;
const MEASURE_MS = 12_000;
/** The node is up for long enough to get leaders back, and the measured time has four of its failures. */
const FLAP = { downMs: 2_000, upMs: [5_000, 8_000], count: 4 };

/** A whole scenario but for the system, its nodes and its settings. */
export function lastingOfServers(
  seed: number,
  turn: number,
): Omit<Scenario, 'system' | 'nodes' | 'settings'> {
  const [type, aim] = TURNS[turn % TURNS.length] as LastingTurn;
  const condition = drawCondition(type, seed);
  const measureMs =
    condition.type === 'flapping' ? FLAP.count * (condition.downMs + condition.upMs) : MEASURE_MS;
  const thinkMs = Math.ceil(measureMs / 25);
  return {
    seed,
    draws: 'by time',
    network: {
      minDelayUs: 100,
      maxDelayUs: 500,
      slowChance: 0,
      slowMaxDelayUs: 0,
      lossChance: 0,
      duplicateChance: 0,
      corruptChance: 0,
      checksums: true,
      inOrder: true,
      bytesPerSecond: 0,
    },
    disk: {
      minSyncUs: 500,
      maxSyncUs: 2_000,
      slowChance: 0,
      slowMaxSyncUs: 2_000,
      failChance: 0,
      checksums: true,
      atomicWrites: true,
    },
    clocks: { maxDriftPpm: 50, maxWallOffsetMs: 5 },
    host: { turnUs: 100, restartMs: 400 },
    workload: {
      clients: 4,
      operationsPerClient: 3,
      thinkMs: 1_000,
      clientTimeoutMs: 1_000,
      giveUpChance: 0,
      skip: [],
      finalRequests: 'answers and reads',
    },
    bends: { onChance: 0, fireChance: 0, off: [] },
    faults: [],
    calm: {
      atMs: START_MS,
      heal: 'all',
      limitMs: 60_000,
      lasting: { condition, aim, afterMs: 2_000, adaptMs: ADAPT_MS, measureMs, thinkMs, slackMs: 50 },
    },
    minimumMs: START_MS,
    expect: 'service',
    budgets: { maxEvents: 2_000_000, maxCheckSteps: 4_000_000 },
  };
}

function drawCondition(type: LastingTurn[0], seed: number): LastingCondition {
  const stream = streamOf(seed, 'storm', 'lasting');
  if (type === 'slow') return { type, delayMs: drawOne(stream, [150, 150, 250, 400, 1_000], 0) };
  if (type === 'slow disk') return { type, delayMs: drawOne(stream, [300, 700, 2_000], 0) };
  if (type === 'lossy link') return { type, lossChance: drawOne(stream, [50_000, 250_000], 0) };
  if (type !== 'flapping') return { type };
  const by = drawOne(stream, ['cut', 'cut', 'crash', 'pause'] as const, 0);
  return { type, by, downMs: FLAP.downMs, upMs: drawOne(stream, FLAP.upMs, 1) };
}
