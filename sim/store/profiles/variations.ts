/**
 * Variations of the store's default scenario that stress one feature, with other faults, settings or clients. `services.ts` names
 * and combines them.
 */

import type { Fault } from '../../scenario/fault.js';
import { drawConditions, drawFaults, type FaultKind, type ClusterShape } from '../../faults/storm.js';
import { drawBetween, drawOne, streamOf } from '../../world/chance.js';
import { FLIPPED_RECORDS, type KeyValueScenario, type ServiceKind } from '../settings.js';

/** The faults that cause a change of leader. */
export const UNSEATING: readonly FaultKind[] = ['Depose', 'Isolate', 'Deafen', 'Pause', 'Crash', 'HandOver'];

/** The scenario with only these kinds of fault, and without membership changes. */
export function ofKinds(storm: KeyValueScenario, kinds: readonly FaultKind[]): KeyValueScenario {
  const settled = { ...storm, spares: 0 };
  return { ...settled, ...drawFaults(clusterShapeOf(settled), storm.calm.atMs, kinds) };
}

export function clusterShapeOf({ seed, nodes, spares = 0, settings }: KeyValueScenario): ClusterShape {
  const { partitions, node } = settings;
  return {
    seed,
    nodes,
    spares,
    takesOrders: true,
    groups: partitions,
    versions: 2,
    paceMs: node.electionTimeoutMs,
  };
}

/** The same scenario, drawn again for this number of nodes. */
export function redraw(storm: KeyValueScenario, nodes: number): KeyValueScenario {
  const shape = { ...clusterShapeOf(storm), nodes };
  const conditions = drawConditions(shape);
  return { ...storm, nodes, ...conditions, ...drawFaults(shape, conditions.calm.atMs) };
}

/**
 * Repeatedly slows a leader's clock to less than half its rate, and isolates that leader. Its lease then lasts long in true time,
 * while the others elect a new leader and clients keep asking both.
 */
export function slowLeaders(storm: KeyValueScenario): KeyValueScenario {
  const { seed, settings, workload, calm } = storm;
  const electionTimeoutMs = 10 * settings.node.heartbeatIntervalMs;
  const stream = streamOf(seed, 'fault', 'slow leaders');
  const faults: Fault[] = [];
  let atMs = 2 * electionTimeoutMs;
  for (let nth = 1; atMs < calm.atMs - 10 * electionTimeoutMs; nth += 1) {
    const target = { leaderOf: drawBetween(stream, 1, settings.partitions, nth, 1) };
    const untilMs = atMs + 8 * electionTimeoutMs;
    const cutMs = atMs + drawBetween(stream, 1, electionTimeoutMs, nth, 2);
    faults.push({ type: 'ClockDrift', atMs, untilMs, target, driftPpm: -600_000 });
    faults.push({ type: 'Isolate', atMs: cutMs, untilMs, target });
    atMs += drawBetween(stream, 10, 16, nth, 3) * electionTimeoutMs;
  }
  return {
    ...storm,
    settings: {
      ...settings,
      keys: 2,
      readPercent: 60,
      specialReadPercent: 90,
      node: { ...settings.node, electionTimeoutMs, leaseMs: electionTimeoutMs },
    },
    workload: { ...workload, thinkMs: Math.min(workload.thinkMs, 120) },
    faults,
    expect: 'service',
  };
}

/** Keeps no log for a lagging follower, so that it needs a snapshot, which is sent in many small chunks. */
export function takeSnapshots(storm: KeyValueScenario): KeyValueScenario {
  const { settings, workload } = storm;
  const often = { snapshotEveryEntries: 1, snapshotPercentOfRecords: 0, keepEntries: 0, maxKeepEntries: 0 };
  const inParts = { snapshotChunkBytes: 40, maxInflightChunks: 1 };
  return {
    ...storm,
    settings: { ...settings, node: { ...settings.node, ...often, ...inParts } },
    workload: { ...workload, thinkMs: Math.max(workload.thinkMs, 120) },
  };
}

/** Keeps no value in memory, and makes the values on the disk obsolete soon. */
export function keepNoValues(storm: KeyValueScenario): KeyValueScenario {
  const { settings } = storm;
  const apart = { separateValuesFrom: 1, maxValueBytesInMemory: 0, maxValueReads: 1_000 };
  const often = { snapshotEveryEntries: 3, snapshotPercentOfRecords: 0, snapshotEveryValueBytes: 40 };
  return { ...storm, settings: { ...settings, node: { ...settings.node, ...apart, ...often } } };
}

/** Gives nodes little or no memory for keys, so that keys are evicted, written back and loaded all the time. */
export function keepFewKeys(scenario: KeyValueScenario): KeyValueScenario {
  const { settings, seed, calm } = scenario;
  const stream = streamOf(seed, 'fault', 'cold keys');
  const few = {
    maxKeyBytesInMemory: drawOne(stream, [0, 0, 3_000, 10_000, 100_000], 0),
    hotRevisions: drawOne(stream, [1, 1, 3], 1),
  };
  // Triple the time limit for recovery: applying one log entry may now take a read and a write of the disk.
  return {
    ...scenario,
    settings: { ...settings, node: { ...settings.node, ...few } },
    calm: { ...calm, limitMs: 3 * calm.limitMs },
  };
}

/**
 * Makes nodes clean up deleted or expired keys and free locks almost at once. Depending on the seed, they drop only the keys'
 * history, or the whole entries.
 */
export function reclaimSoon(scenario: KeyValueScenario): KeyValueScenario {
  const { settings, seed } = scenario;
  const stream = streamOf(seed, 'fault', 'dead entries');
  const removeDeadEntriesAfterMs = drawOne(stream, [0, 1, 1, 400], 0);
  const soon = {
    removeDeadEntriesAfterMs,
    persistentRevisionRetentionCount:
      removeDeadEntriesAfterMs === 1 ? settings.node.persistentRevisionRetentionCount : 18,
    persistentRevisionRetentionAgeMs: 0,
    persistentRevisionCleanupMs: drawOne(stream, [30, 100], 1),
  };
  return { ...scenario, settings: { ...settings, node: { ...settings.node, ...soon } } };
}

/** In every second scenario, keys are erased and nodes are compacted. */
export function withErasures(scenario: KeyValueScenario): KeyValueScenario {
  const erases = drawOne(streamOf(scenario.seed, 'fault', 'erasures'), [false, true], 0);
  return erases ? { ...scenario, settings: { ...scenario.settings, erases } } : scenario;
}

export function withConditions(scenario: KeyValueScenario): KeyValueScenario {
  return { ...scenario, settings: { ...scenario.settings, conditions: true } };
}

/** Adds an operator who changes retention policies, to half of the scenarios that remove dead entries and have a meta partition. */
export function withPolicies(scenario: KeyValueScenario): KeyValueScenario {
  const { seed, settings } = scenario;
  const policies =
    settings.node.meta &&
    (settings.node.removeDeadEntriesAfterMs ?? 0) > 0 &&
    drawOne(streamOf(seed, 'fault', 'policies'), [false, true], 0);
  return policies ? { ...scenario, settings: { ...settings, policies } } : scenario;
}

/** Many clients use a few objects of one kind, so that they conflict all the time. */
export function crowd(storm: KeyValueScenario, serviceKind: ServiceKind): KeyValueScenario {
  const { settings, workload } = storm;
  return {
    ...storm,
    settings: { ...settings, services: 100, serviceKind },
    workload: { ...workload, clients: 12, operationsPerClient: 100, thinkMs: 120 },
  };
}

/**
 * A workload whose leases last longer than the leaders that granted them. Clients take their read timestamps from true time, so
 * the nodes' clocks are kept close to it.
 */
export function letExpire(storm: KeyValueScenario): KeyValueScenario {
  const { settings, workload } = storm;
  return {
    ...storm,
    settings: {
      ...settings,
      services: 100,
      serviceKind: 'lasting leases',
      node: { ...settings.node, expirySweepMs: 1_000 },
    },
    clocks: { maxDriftPpm: Math.min(storm.clocks.maxDriftPpm, 200), maxWallOffsetMs: 0 },
    workload: { ...workload, clients: 4, operationsPerClient: 150, thinkMs: 250 },
  };
}

/**
 * Clients hold and read old versions for longer than retention would keep them, and those versions are on the disk. The holds
 * need a meta partition.
 */
export function holdHistories(storm: KeyValueScenario): KeyValueScenario {
  const crowded = crowd(storm, 'held pasts');
  const { settings, workload, seed, calm } = crowded;
  const stream = streamOf(seed, 'fault', 'retention');
  const past = {
    separateValuesFrom: drawOne(stream, [1, 4_096], 4),
    maxValueBytesInMemory: drawOne(stream, [0, 0, 2_000, 1_000_000], 0),
    persistentRevisionRetentionCount: drawOne(stream, [0, 18, 40], 1),
    persistentRevisionRetentionAgeMs: drawOne(stream, [0, 2_000, 10_000], 2),
    persistentRevisionCleanupMs: drawOne(stream, [300, 2_000], 3),
  };
  return {
    ...crowded,
    settings: { ...settings, node: { ...settings.node, meta: true, ...past } },
    // Recovery takes longer here. A lagging replica needs the whole history, page by page on slow disks, and a log that takes one
    // entry at a time has a large backlog.
    calm: { ...calm, limitMs: 6 * calm.limitMs },
    workload: { ...workload, clients: 6, operationsPerClient: 250, thinkMs: 60 },
  };
}

/** The kinds of fault that never destroy a node's data. */
const KEEPING_DATA: readonly FaultKind[] = [...UNSEATING, 'Mute', 'Lag', 'SlowLink', 'SlowDisk', 'Squall'];

/** Bits flip on all nodes, often on several at once. */
export function flipBits(base: KeyValueScenario): KeyValueScenario {
  const { seed, settings, calm, disk, nodes } = base;
  const stream = streamOf(seed, 'fault', 'bit flips');
  const bitFlips = Array.from({ length: drawOne(stream, [6, 24, 60], 0) }, (_, i) => ({
    atMs: drawBetween(stream, calm.atMs >>> 3, calm.atMs, Math.floor(i / 3), 1),
    node: 1 + (i % nodes),
    in: drawOne(stream, FLIPPED_RECORDS, Math.floor(i / 3), 2),
    restarts: drawOne(stream, [false, false, true], i, 3),
  })).sort((a, b) => a.atMs - b.atMs);
  return {
    ...ofKinds(base, KEEPING_DATA),
    settings: { ...settings, bitFlips },
    // Turn off the disk's read faults. Such a read would return changed bytes with a good checksum, even to a peer that uses them
    // for a repair.
    disk: { ...disk, readFailChance: 0 },
    calm: { ...calm, heal: 'all' },
  };
}
