/**
 * The profile `mixed`: most features at once, in a small cluster that answers between its faults. So one short run passes through most of
 * the code. The other profiles go deeper into one feature.
 */

import { changesMembers, type Fault } from '../../scenario/fault.js';
import { drawFaults, sizesOf } from '../../faults/storm.js';
import { drawBelow, streamOf } from '../../world/chance.js';
import { destroys, movedTo } from '../run-length.js';
import type { KeyValueScenario, NodeSettings } from '../settings.js';
import { swapsDisks } from '../storm.js';
import { clusterShapeOf } from './variations.js';

/** The time between two faults, in election timeouts. `CHANGE_GAP` is the time between two membership changes. */
const FAULT_GAP = 2;
const CHANGE_GAP = 4;

export function mixFeatures(storm: KeyValueScenario): KeyValueScenario {
  const { seed, network, disk, host, workload, calm } = storm;
  const node = tuningOf(storm);
  const mixed: KeyValueScenario = {
    ...storm,
    nodes: sizesOf(seed)('mixed nodes', [3, 4]),
    spares: 2,
    settings: {
      partitions: 2,
      keys: 2,
      readPercent: 40,
      specialReadPercent: 60,
      services: 75,
      serviceKind: 'mix and held pasts',
      transactions: { percent: 6, keys: 3, insists: false },
      node,
    },
    network: {
      ...network,
      maxDelayUs: Math.min(network.maxDelayUs, 8_000),
      lossChance: Math.min(network.lossChance, 2_000),
      duplicateChance: 50_000,
      corruptChance: 0,
      inOrder: false,
      bytesPerSecond: 0,
    },
    disk: { ...disk, maxSyncUs: Math.min(disk.maxSyncUs, 5_000), slowChance: 0, failChance: 0 },
    host: { turnUs: Math.min(host.turnUs, 200), restartMs: 20 },
    workload: {
      ...workload,
      clients: 6,
      operationsPerClient: 200,
      thinkMs: 200,
      clientTimeoutMs: node.electionTimeoutMs >>> 1,
    },
    calm: { ...calm, limitMs: 100_000 },
    expect: 'service',
  };
  return { ...mixed, faults: drawInTurn(mixed) };
}

/** Settings with few limits that slow the log down, and with frequent snapshots, value reads, cleanups and quiescence. */
function tuningOf({ seed, settings }: KeyValueScenario): NodeSettings {
  const pick = sizesOf(seed);
  const heartbeatIntervalMs = pick('mixed heartbeat', [100, 150]);
  const electionTimeoutMs = 3 * heartbeatIntervalMs;
  return {
    ...settings.node,
    meta: true,
    heartbeatIntervalMs,
    electionTimeoutMs,
    leaseMs: electionTimeoutMs,
    quiesceAfterMs: pick('mixed quiesce', [1, 50]),
    forwardTimeoutMs: 80,
    maxRequests: 100_000,
    maxAppendBytes: 1_000,
    maxInflightBytes: 1_000,
    maxUncommittedBytes: 10_000,
    snapshotEveryEntries: pick('mixed snapshot', [3, 7]),
    snapshotPercentOfRecords: 0,
    keepEntries: 0,
    maxKeepEntries: 0,
    snapshotChunkBytes: pick('mixed chunk bytes', [400, 2_000]),
    separateValuesFrom: 3,
    maxValueBytesInMemory: 12,
    maxValueReads: 1_000,
    snapshotEveryValueBytes: 40,
    persistentRevisionRetentionCount: 18,
    persistentRevisionRetentionAgeMs: 0,
    persistentRevisionCleanupMs: 300,
  };
}

/** Draws faults that come one after another, and membership changes beside them. */
function drawInTurn(scenario: KeyValueScenario): readonly Fault[] {
  const { seed, settings, calm } = scenario;
  const paceMs = settings.node.electionTimeoutMs;
  const { faults } = drawFaults({ ...clusterShapeOf(scenario), knowsDisks: swapsDisks(scenario) }, calm.atMs);
  const inTurn = (some: readonly Fault[], gap: number): readonly Fault[] => {
    const stream = streamOf(seed, 'fault', `every ${gap} paces`);
    // The first fault comes after the first leaders are elected.
    const startOf = (place: number): number =>
      (2 + place * gap) * paceMs + drawBelow(stream, gap * paceMs, place);
    return some.flatMap((fault, place) => {
      const atMs = startOf(place);
      return atMs < calm.atMs ? [movedTo(fault, atMs, Math.min(calm.atMs, atMs + 3 * paceMs))] : [];
    });
  };
  const others = faults.filter((fault) => !changesMembers(fault) && !destroys(fault));
  return [...inTurn(others, FAULT_GAP), ...inTurn(faults.filter(changesMembers), CHANGE_GAP)].sort(
    (a, b) => a.atMs - b.atMs,
  );
}
