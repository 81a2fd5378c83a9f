/**
 * The `months` profile: rounds of work with idle days between them, and restarts in the first weeks.
 *
 * Heartbeats are hours apart, so the idle time costs few events, and leaders keep their in-memory state through it. The later
 * weeks have no restart, because one would hide a memory leak.
 */

import { DEFAULT_NODE_OPTIONS } from '../../../core/settings/options.js';
import type { Fault } from '../../scenario/fault.js';
import { sizesOf } from '../../faults/storm.js';
import type { KeyValueScenario, NodeSettings } from '../settings.js';

export const HOUR_MS = 3_600_000;
export const DAY_MS = 24 * HOUR_MS;
export const ROUND_MS = 3 * DAY_MS;

/**
 * The rounds of churn. They use new names, and leave data for later rounds to delete. The rounds before and after them use fixed
 * names and leave nothing.
 */
export const CHURN = { first: 3, last: 16 };
export const ROUNDS = 21;
export const LAST_RESTART = 7;

/** The start time of a round, in milliseconds. Round 0 starts late, so that the first election is over. */
export function startOfRound(round: number): number {
  return (round + 1) * ROUND_MS;
}

export function monthsScenario({
  system,
  seed,
  bends,
  budgets,
  workload,
}: KeyValueScenario): KeyValueScenario {
  const pick = sizesOf(seed);
  const nodes = pick('nodes for months', [3, 3, 1]);
  const crash = (round: number, target: Extract<Fault, { type: 'Crash' }>['target']): Fault => {
    const atMs = startOfRound(round) + 6 * HOUR_MS;
    return { type: 'Crash', atMs, untilMs: atMs + 60_000, target };
  };
  const { partitions: _, ...defaults } = DEFAULT_NODE_OPTIONS;
  const node: NodeSettings = {
    ...defaults,
    checksIdentity: true,
    heartbeatIntervalMs: 3 * HOUR_MS,
    electionTimeoutMs: 9 * HOUR_MS,
    placementIntervalMs: 0,
    // Small limits, so that bounded tables are full after the first rounds and their growth is not mistaken for a leak.
    retryWindow: 8,
    snapshotEveryEntries: 1,
    snapshotPercentOfRecords: 0,
    keepEntries: 1,
    separateValuesFrom: pick('values apart for months', [1, 512]),
    maxValueBytesInMemory: pick('memory for values for months', [0, 1 << 20]),
    maxKeyBytesInMemory: pick('memory for keys for months', [0, 1 << 20]),
    persistentRevisionRetentionAgeMs: HOUR_MS,
    persistentRevisionCleanupMs: 12 * HOUR_MS,
    removeDeadEntriesAfterMs: HOUR_MS,
  };
  return {
    system,
    seed,
    nodes,
    settings: { partitions: 2, keys: 1, readPercent: 0, specialReadPercent: 0, months: true, node },
    network: {
      minDelayUs: 200,
      maxDelayUs: 2_000,
      slowChance: 0,
      slowMaxDelayUs: 2_000,
      lossChance: 0,
      duplicateChance: 0,
      corruptChance: 0,
      checksums: true,
      inOrder: true,
      bytesPerSecond: 0,
    },
    disk: {
      minSyncUs: 50,
      maxSyncUs: 5_000,
      slowChance: 0,
      slowMaxSyncUs: 5_000,
      failChance: 0,
      checksums: true,
      atomicWrites: true,
    },
    clocks: { maxDriftPpm: 0, maxWallOffsetMs: 0 },
    host: { turnUs: 0, restartMs: 400 },
    bends: { ...bends, onChance: 0 },
    workload: { ...workload, clients: 0, operationsPerClient: 0 },
    faults: [
      crash(CHURN.first, { leaderOf: pick('first to crash', [1, 2]) }),
      crash(CHURN.first + 2, { node: pick('second to crash', nodes === 1 ? [1] : [1, 2, 3]) }),
      ...Array.from({ length: nodes }, (__, i) => crash(LAST_RESTART, { node: i + 1 })),
    ],
    calm: { atMs: startOfRound(LAST_RESTART + 1), heal: 'all', limitMs: startOfRound(ROUNDS) },
    minimumMs: 0,
    expect: 'service',
    budgets,
  };
}
