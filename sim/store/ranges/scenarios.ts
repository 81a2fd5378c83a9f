/**
 * The scenarios of the profiles for key ranges and replica placement.
 *
 * Each has the sizes, network and disks of its seed's default scenario. It is short, and its moves follow one another closely.
 */

import { drawFaults, sizesOf, type FaultKind } from '../../faults/storm.js';
import { RANGE_STEPS, REPLICA_STEPS } from '../check/range-rules.js';
import type { KeyValueScenario, KeyValueSettings, NodeSettings } from '../settings.js';
import { accountKey, ACCOUNTS, listKey, registerKey } from '../transactions/programs.js';
import { drawBetween, drawOne, streamOf } from '../../world/chance.js';
import { defaultOrOff } from '../features.js';
import { destroys } from '../run-length.js';
import { swapsDisks } from '../storm.js';
import type { Strike } from '../strike-settings.js';
import type { OperatorCommand, StepName } from './settings.js';
import { BUCKET_KEYS, plainKey } from './keys.js';

const CALM_AT_MS = 9_000;

const UNSEATING: readonly FaultKind[] = ['Depose', 'Isolate', 'Pause', 'CrashAtWrite', 'Transfer'];

interface Work {
  readonly settings: Partial<KeyValueSettings>;
  readonly node?: Partial<NodeSettings>;
  /** The keys that clients write, all in registered key spaces. */
  readonly keys: readonly string[];
  readonly clients: number;
  readonly operations: number;
}

const upTo = <T>(count: number, of: (i: number) => T): readonly T[] =>
  Array.from({ length: count }, (_, i) => of(i));

function plainWork(seed: number): Work {
  const pick = sizesOf(seed);
  const plain = upTo(6, plainKey);
  const timed = upTo(BUCKET_KEYS, (i) => `timed/${i}`);
  switch (pick('range work', ['plain', 'plain', 'timed', 'timed', 'past', 'past', 'mix'] as const)) {
    case 'plain':
      return { settings: { keys: 6, services: 0, readPercent: 30 }, keys: plain, clients: 6, operations: 40 };
    case 'timed':
      return {
        settings: { services: 100, serviceKind: 'timed keys' },
        keys: timed,
        clients: 6,
        operations: 40,
      };
    case 'mix':
      return { settings: { keys: 6, services: 65 }, keys: [...plain, ...timed], clients: 6, operations: 40 };
    case 'past':
      return {
        settings: { services: 100, serviceKind: 'held pasts' },
        node: {
          persistentRevisionRetentionCount: pick('kept revisions', [0, 18]),
          persistentRevisionCleanupMs: 300,
          hotRevisions: 1,
        },
        keys: ['past/0', 'past/1'],
        clients: 5,
        operations: 60,
      };
  }
}

function transactionWork(seed: number): Work {
  const pick = sizesOf(seed);
  const kind = pick('range transactions', [
    'lists',
    'lists',
    'registers',
    'bank',
    'rooms',
    'rooms',
    undefined,
  ] as const);
  const keys = {
    lists: upTo(9, listKey),
    registers: upTo(9, registerKey),
    bank: upTo(ACCOUNTS, (i) => accountKey(0, i)),
    rooms: upTo(12, (i) => `room-0-${i % 2}/s${i >>> 1}`),
  };
  const yielding = pick('range yielding', [false, false, true]);
  return {
    settings: { transactions: { percent: 100, keys: 9, insists: false, yielding, ...(kind && { kind }) } },
    keys: kind === undefined ? [...keys.lists, ...keys.bank] : keys[kind],
    clients: 4,
    operations: 14,
  };
}

function rangeTuning(seed: number): Partial<NodeSettings> {
  const pick = sizesOf(seed);
  const isAutomatic = pick('automatic ranges', [false, true]);
  return {
    rangeMoveBatchKeys: pick('range batch', [1, 1, 2, 256]),
    rangeSplitThreshold:
      isAutomatic && pick('split size', [false, true]) ? 3 : defaultOrOff(seed, 'rangeSplitThreshold'),
    rangeSplitMinRangeSize: 1,
    rangeMergeMinSize: pick('merge size', [3, 10]),
    rangeCollectionIntervalMs: isAutomatic ? 700 : defaultOrOff(seed, 'rangeCollectionIntervalMs'),
    rangeSplitSettleWindowMs: pick('split settles', [500, 1_500]),
    // With a threshold of 1,000, no range is split for its load, and busy ranges may be merged.
    rangeSplitLoadThreshold: isAutomatic ? pick('split load', [5, 1_000]) : 1_000,
    rangeSplitLoadMinQueueDepth: 0,
    rangeSplitLoadWindowMs: 600,
    rangeSplitLoadPollIntervalMs: isAutomatic ? 500 : 60_000,
    rangeMoveSettleTimeoutMs: pick('move settles', [30, 2_000, 2_000]),
    rangeMoveQuiesceTtlMs: pick('move patience', [500, 30_000]),
    rangeCommandTimeoutMs: 3_000,
    rangeRetireAfterMs: pick('retire', [0, 300, 1_500]),
    maxPartitions: 6,
  };
}

export function drawRangeCommands(
  seed: number,
  keys: readonly string[],
  gapMs: number,
): readonly OperatorCommand[] {
  const stream = streamOf(seed, 'fault', 'range commands');
  const spaceOf = (key: string): string => key.slice(0, key.lastIndexOf('/'));
  const spaces = [...new Set(keys.map(spaceOf))];
  const splitKeys = keys.filter((key) =>
    keys.some((other) => other < key && spaceOf(other) === spaceOf(key)),
  );
  const commands = spaces.map((keySpace, i): OperatorCommand => ({
    type: 'RegisterKeySpace',
    atMs: 500 + i,
    keySpace,
  }));
  for (let step = 1, atMs = 1_000; atMs < CALM_AT_MS; step += 1) {
    const splitKey = drawOne(stream, splitKeys, step, 1);
    const keySpace = spaceOf(splitKey);
    const what = step === 1 ? 0 : drawBetween(stream, 0, 9, step, 2);
    if (what < 5) commands.push({ type: 'SplitRange', atMs, keySpace, splitKey });
    else if (what < 9) commands.push({ type: 'MergeRanges', atMs });
    else {
      commands.push({ type: 'UnregisterKeySpace', atMs, keySpace });
      commands.push({ type: 'RegisterKeySpace', atMs: atMs + gapMs, keySpace });
    }
    atMs += drawBetween(stream, gapMs >>> 2, gapMs, step, 3);
  }
  return commands;
}

function drawMoveFaults(
  { seed, settings }: KeyValueScenario,
  steps: readonly StepName[],
): readonly Strike<StepName>[] {
  const stream = streamOf(seed, 'fault', 'strikes between steps');
  return upTo(drawBetween(stream, 1, 4, 0), (i) => ({
    atMs: drawBetween(stream, 0, CALM_AT_MS - 2_000, i, 1),
    after: drawOne(stream, steps, i, 2),
    how: drawOne(stream, ['crash', 'crash', 'pause'] as const, i, 3),
    victim: drawOne(stream, ['actor', 'actor', 'driver', 'driver', 'all'] as const, i, 4),
    downMs: drawBetween(stream, 10, 3 * settings.node.electionTimeoutMs, i, 5),
  }));
}

/** A shortened scenario with this workload and number of nodes. Half of the seeds have few faults, so that moves can finish. */
function shortStorm(storm: KeyValueScenario, work: Work, nodes: number, spares: number): KeyValueScenario {
  const { seed, calm, workload } = storm;
  const pick = sizesOf(seed);
  const { settings } = storm;
  const { keys, readPercent, specialReadPercent } = settings;
  const partitions = Math.min(2, settings.partitions);
  const heartbeatIntervalMs = pick('range heartbeat', [100, 150]);
  const electionTimeoutMs = 3 * heartbeatIntervalMs;
  const isCold = pick('range keys', [false, false, true]);
  const node: NodeSettings = {
    ...settings.node,
    meta: true,
    heartbeatIntervalMs,
    electionTimeoutMs,
    leaseMs: Math.min(settings.node.leaseMs, electionTimeoutMs),
    snapshotChunkBytes: Math.max(400, settings.node.snapshotChunkBytes),
    ...(isCold && { maxKeyBytesInMemory: pick('range key bytes', [0, 3_000]), hotRevisions: 1 }),
    ...rangeTuning(seed),
    ...work.node,
  };
  const knowsDisks = swapsDisks(storm);
  const shape = {
    seed,
    nodes,
    spares,
    knowsDisks,
    takesOrders: true,
    groups: partitions,
    versions: 2,
    paceMs: electionTimeoutMs,
  };
  return {
    ...storm,
    nodes,
    spares,
    settings: {
      keys,
      readPercent,
      specialReadPercent,
      ...work.settings,
      partitions,
      node,
    },
    workload: {
      ...workload,
      clients: work.clients,
      operationsPerClient: work.operations,
      thinkMs: Math.floor((0.6 * CALM_AT_MS) / work.operations),
    },
    disk: { ...storm.disk, maxSyncUs: Math.min(storm.disk.maxSyncUs, 20_000) },
    ...drawFaults(shape, CALM_AT_MS, pick('range faults', [[], [], UNSEATING, undefined, undefined])),
    // Allow a long recovery, because the sessions that clients have abandoned take 35 seconds to end.
    calm: { ...calm, atMs: CALM_AT_MS, limitMs: 180_000 },
    minimumMs: CALM_AT_MS,
  };
}

function withRanges(storm: KeyValueScenario, work: Work): KeyValueScenario {
  const spares = sizesOf(storm.seed)('range spares', [0, 0, 0, 0, 1]);
  const scenario = shortStorm(storm, work, 3, spares);
  const ranges = {
    commands: drawRangeCommands(storm.seed, work.keys, 900),
    strikes: drawMoveFaults(scenario, RANGE_STEPS),
  };
  return { ...scenario, settings: { ...scenario.settings, ranges } };
}

export function splitAndMerge(storm: KeyValueScenario): KeyValueScenario {
  return withRanges(storm, plainWork(storm.seed));
}

export function splitUnderTransactions(storm: KeyValueScenario): KeyValueScenario {
  return withRanges(storm, transactionWork(storm.seed));
}

export function placeReplicas(storm: KeyValueScenario): KeyValueScenario {
  const { seed } = storm;
  const pick = sizesOf(seed);
  const work = pick('placement work', [plainWork, plainWork, transactionWork, serviceWork])(seed);
  const scenario = shortStorm(
    storm,
    work,
    pick('placement nodes', [4, 4, 5]),
    pick('placement spares', [0, 1]),
  );
  const stream = streamOf(seed, 'fault', 'placement commands');
  const moves = upTo(6, (i): OperatorCommand => {
    const atMs = drawBetween(stream, 800, CALM_AT_MS - 1, i, 1);
    const choice = drawBetween(stream, 0, 999, i, 2);
    return i % 3 === 2
      ? {
          type: 'SetReplicationFactor',
          atMs,
          pick: choice,
          replicationFactor: drawOne(stream, [0, 1, 2, 3, 4], i, 3),
        }
      : { type: 'MoveReplica', atMs, pick: choice };
  });
  const splits = work.keys.length > 0 ? drawRangeCommands(seed, work.keys, 4_000) : [];
  const ranges = {
    commands: [...splits, ...moves].sort((a, b) => a.atMs - b.atMs),
    strikes: drawMoveFaults(scenario, REPLICA_STEPS),
  };
  const node = {
    ...scenario.settings.node,
    maxPartitions: 4,
    replicationFactor: pick('replication factor', [3, 3, 3, 2, 0]),
    placementRebalancer: pick('rebalancer', [1, 1, 1, 0]),
    rebalanceIntervalMs: 600,
    deadNodeAfterMs: pick('dead after', [1_000, 3_000]),
  };
  const death = {
    type: 'LoseDisk',
    atMs: drawBetween(stream, 2_000, CALM_AT_MS - 1, 0, 4),
    node: drawBetween(stream, 1, scenario.nodes, 0, 5),
  } as const;
  // The other faults may already destroy as many disks as the cluster can lose.
  const deaths = pick('a node dies', [false, false, true]) && !scenario.faults.some(destroys) ? [death] : [];
  return {
    ...scenario,
    settings: { ...scenario.settings, node, ranges },
    faults: [...scenario.faults, ...deaths].sort((a, b) => a.atMs - b.atMs),
    // Heal all nodes after the faults, not only a majority: the rebalancer may have put a partition's replicas on any of them.
    calm: { ...scenario.calm, heal: 'all' },
  };
}

/** A workload of locks or sequences. They are not part of key ranges, so it tests only the moves of whole replicas. */
function serviceWork(seed: number): Work {
  const serviceKind = sizesOf(seed)('placement services', ['locks', 'sequences'] as const);
  return { settings: { services: 100, serviceKind }, keys: [], clients: 6, operations: 40 };
}
