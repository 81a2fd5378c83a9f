/** The profile `operator`: the steps of the guides in a random order, beside faults that come one after another. */

import { drawFaults, sizesOf, type FaultKind } from '../../faults/storm.js';
import type { Fault, OperatorStepKind } from '../../scenario/fault.js';
import { machinesOf } from '../../scenario/scenario.js';
import type { Problem } from '../../scenario/shape.js';
import { drawBelow, drawOne, streamOf } from '../../world/chance.js';
import { withTrueDrift } from '../leases.js';
import { clusterShapeOf } from '../profiles/variations.js';
import { movedTo } from '../run-length.js';
import type { KeyValueScenario, KeyValueSettings } from '../settings.js';
import { MAX_MACHINES } from './flags.js';

const MACHINES = 5;
/** The time between two steps, and between two other faults, in election timeouts. */
const STEP_GAP = 4;
const FAULT_GAP = 3;

const OTHER_FAULTS: readonly FaultKind[] = [
  'Isolate',
  'Deafen',
  'Mute',
  'Split',
  'Partial',
  'Squall',
  'Lag',
  'Crash',
  'CrashAtWrite',
  'TornWrite',
  'FailSync',
  'Blackout',
  'Pause',
  'SlowDisk',
  'HandOver',
];

export function operatedScenario(storm: KeyValueScenario): KeyValueScenario {
  const { seed, settings, network, disk, host, clocks, workload } = storm;
  const pick = sizesOf(seed);
  const heartbeatIntervalMs = 150;
  const paceMs = 3 * heartbeatIntervalMs;
  const nodes = pick('operated nodes', [1, 1, 1, 1, 3]);
  const steps = drawSteps(seed, nodes, paceMs);
  const atMs = (steps.length + 1) * STEP_GAP * paceMs;
  const scenario: KeyValueScenario = {
    ...storm,
    draws: 'by time',
    nodes,
    spares: MACHINES - nodes,
    settings: {
      partitions: pick('operated partitions', [1, 1, 2]),
      keys: 1,
      readPercent: 0,
      specialReadPercent: 0,
      guides: { leasesMs: [paceMs, pick('long lease', [12, 20]) * paceMs] },
      node: {
        ...settings.node,
        ...ROOM,
        meta: true,
        checksIdentity: true,
        heartbeatIntervalMs,
        electionTimeoutMs: paceMs,
        leaseMs: Math.min(settings.node.leaseMs, paceMs),
        snapshotEveryEntries: pick('operated snapshots', [7, 20, 10_000]),
      },
    },
    network: {
      ...network,
      maxDelayUs: Math.min(network.maxDelayUs, 8_000),
      slowChance: Math.min(network.slowChance, 1_000),
      lossChance: Math.min(network.lossChance, 2_000),
      corruptChance: 0,
      bytesPerSecond: 0,
    },
    disk: { ...disk, maxSyncUs: Math.min(disk.maxSyncUs, 5_000), slowChance: 0, failChance: 0 },
    clocks: {
      maxDriftPpm: Math.min(clocks.maxDriftPpm, 20_000),
      maxWallOffsetMs: Math.min(clocks.maxWallOffsetMs, 500),
    },
    host: { turnUs: Math.min(host.turnUs, 200), restartMs: 20 },
    workload: { ...workload, clients: 2, operationsPerClient: 60, thinkMs: paceMs, untilCalm: true },
    calm: { atMs, heal: 'all', limitMs: 200_000 },
    minimumMs: atMs,
    expect: 'service',
  };
  const faults = [...steps, ...drawOtherFaults(scenario)].sort((a, b) => a.atMs - b.atMs);
  return withTrueDrift({ ...scenario, faults });
}

/** With the storm's small limits, the steps would take most of their time to copy data. */
const ROOM = {
  forwardTimeoutMs: 250,
  requestTimeoutMs: 1_500,
  maxRequests: 100_000,
  maxAppendBytes: 65_536,
  maxInflightBytes: 1_000_000,
  maxUncommittedBytes: 1_000_000,
  snapshotChunkBytes: 2_000,
  maxPromotionLag: 100,
};

const REPLACEMENTS = ['replace a member', 'replace a member late', 'replace a dead member'] as const;
const RESTORES = [
  'restore',
  'restore from a copy',
  'restore to one node',
  'restore beside an old node',
] as const;

/** Shuffles the steps. Before each, it adds the members or the backup that the step needs. */
function drawSteps(seed: number, nodes: number, paceMs: number): readonly Fault[] {
  const stream = streamOf(seed, 'fault', 'operator steps');
  let draws = 0;
  const below = (bound: number): number => drawBelow(stream, bound, (draws += 1));
  const one = <T>(choices: readonly T[]): T => drawOne(stream, choices, (draws += 1));
  const left: OperatorStepKind[] = [
    'lose a folder',
    one(REPLACEMENTS),
    one(RESTORES),
    one(RESTORES),
    one(['back up', 'back up', 'remove a member', 'lose a folder']),
  ];
  const steps: Fault[] = [];
  const add = (kind: OperatorStepKind, rank = 0): void => {
    const atMs = steps.length * STEP_GAP * paceMs + below(STEP_GAP * paceMs);
    steps.push({ type: 'OperatorStep', atMs, kind, rank });
  };
  let size = nodes;
  let hasLost = false;
  /** The number of members at each backup, the newest first. */
  const backups: number[] = [];
  while (left.length > 0) {
    const [kind] = left.splice(below(left.length), 1) as [OperatorStepKind];
    const isRestore = RESTORES.some((each) => each === kind);
    if (isRestore && backups.length === 0) {
      add('back up');
      backups.unshift(size);
    }
    for (; size < (NEEDED_MEMBERS[kind] ?? 1); size += 1) add('add a member');
    // The oldest member has founded the cluster, so its flags differ from those of the others. It loses its folder first.
    const isFirstLoss: boolean = kind === 'lose a folder' && !hasLost;
    hasLost ||= isFirstLoss;
    const rank = isFirstLoss ? 0 : one([0, 0, 1, 2]) % (isRestore ? backups.length : size);
    add(kind, rank);
    if (kind === 'back up') backups.unshift(size);
    if (kind === 'remove a member') size -= 1;
    if (isRestore) size = kind === 'restore to one node' ? 1 : (backups[rank] ?? size);
  }
  return steps;
}

const NEEDED_MEMBERS: Readonly<Partial<Record<OperatorStepKind, number>>> = {
  'remove a member': 2,
  'replace a dead member': 3,
  'lose a folder': 3,
  'restore beside an old node': 3,
};

function drawOtherFaults(scenario: KeyValueScenario): readonly Fault[] {
  const { seed, settings, calm } = scenario;
  const paceMs = settings.node.electionTimeoutMs;
  const stream = streamOf(seed, 'fault', 'beside the operator');
  // Without spares, no other changes of members are drawn.
  const shape = { ...clusterShapeOf(scenario), nodes: MACHINES, spares: 0 };
  const { faults } = drawFaults(shape, calm.atMs, OTHER_FAULTS);
  const gapMs = FAULT_GAP * paceMs;
  return Array.from({ length: Math.floor(calm.atMs / gapMs) }, (_, place) => {
    const atMs = place * gapMs + drawBelow(stream, gapMs, place, 1);
    return movedTo(drawOne(stream, faults, place, 2), atMs, Math.min(calm.atMs, atMs + 2 * paceMs));
  });
}

/** The operator's clients and checks take the place of these. */
const REPLACED_SETTINGS: readonly (keyof KeyValueSettings)[] = [
  'services',
  'transactions',
  'backups',
  'erases',
  'policies',
  'bitFlips',
  'commitStrikes',
  'ranges',
  'months',
  'threads',
  'entities',
  'upgrade',
  'sideClients',
];

/** The operator alone decides on folders and flags. The promises across restores need clocks that are about right. */
const UNFIT_FAULTS: readonly Fault['type'][] = [
  'BitRot',
  'LoseDisk',
  'SwapDisk',
  'LowDisk',
  'Upgrade',
  'ClockJump',
  'ClockFreeze',
];

export function checkOperated(scenario: KeyValueScenario): readonly Problem[] {
  const { settings, faults, calm } = scenario;
  if (settings.guides === undefined) return [];
  const problems: Problem[] = [];
  const refuse = (path: string, seen: unknown, expected: string): void =>
    void problems.push({
      path,
      seen: JSON.stringify(seen),
      expected,
      advice: '`settings.guides` needs that.',
    });
  for (const name of REPLACED_SETTINGS)
    if (settings[name]) refuse(`settings.${name}`, settings[name], 'left out');
  for (const [place, { type }] of faults.entries())
    if (UNFIT_FAULTS.includes(type)) refuse(`faults[${place}].type`, type, 'another fault');
  if (settings.node.checksIdentity !== true) refuse('settings.node.checksIdentity', false, 'true');
  if (calm.heal !== 'all') refuse('calm.heal', calm.heal, '"all"');
  if (calm.lasting !== undefined) refuse('calm.lasting', calm.lasting, 'left out');
  if (machinesOf(scenario) > MAX_MACHINES)
    refuse('spares', scenario.spares ?? 0, `at most ${MAX_MACHINES} together with the nodes`);
  return problems;
}
