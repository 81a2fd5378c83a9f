/** Scenarios for entities: a cluster of our own nodes, and many clients that use few entities. */

import { DEFAULT_TUNING } from '../../../core/settings/tuning.js';
import { count } from '../../scenario/fault-shapes.js';
import type { Fault, Scenario } from '../../scenario/scenario.js';
import type { SystemRules } from '../../scenario/schema.js';
import type { Shape } from '../../scenario/shape.js';
import { STORM_KINDS, type StormKind } from '../../faults/storm-kinds.js';
import { drawConditions, drawFaults, sizesOf } from '../../faults/storm.js';
import { takeTurns } from '../../faults/turns.js';
import { GENERIC_PROFILES, type GenericProfile } from '../../faults/generic-profiles.js';
import { withTrueDrift } from '../leases.js';
import { keyValueRules } from '../schema.js';
import type { KeyValueSettings } from '../settings.js';
import { underStorm } from '../storm-kinds.js';
import { drawLogarithmic, streamOf } from '../../world/chance.js';
import { withoutFaults } from '../../system/run.js';
import { FULLNESS, type Fullness } from './full-nodes.js';
import {
  ACTIONS,
  drawActions,
  hasOperator,
  problemsWithActions,
  type OperatorAction,
} from './operator-plan.js';

/**
 * The settings of a simulation of entities. `keys` is the number of ids of each entity type, and `readPercent` the share of
 * operations that read a state. @opaque
 */
export interface EntitySettings extends KeyValueSettings {
  readonly variety: number;
  readonly speedUp: number;
  readonly withoutCluster?: boolean;
  readonly versionsBack?: number;
  readonly operator?: readonly OperatorAction[];
  readonly restoreFrom?: number;
  readonly full?: Fullness;
}

export type EntityScenario = Scenario<EntitySettings>;

const STORM_PACES = { least: 10, most: 40 };
/** The maximum jump of a wall clock. It is small, because entities see it multiplied by `speedUp`. */
const LONGEST_JUMP_MS = 60_000;
/** The approximate number of operations in a run whose faults let the cluster answer. */
const OPERATIONS = 200;

const ours = keyValueRules.settings as Extract<Shape, { readonly type: 'record' }>;

const shapes: SystemRules = {
  ...keyValueRules,
  settings: {
    ...ours,
    about: 'The settings of the nodes that host entities, and of their clients.',
    fields: {
      ...ours.fields,
      variety: count(
        'The number of sample messages among which clients choose. With few, messages often name the same thing.',
        1,
      ),
      speedUp: count(
        'The factor by which time passes faster for entities, so that long timers fire between messages.',
        1,
        10_000,
      ),
      withoutCluster: {
        type: 'truth',
        about: 'One machine runs the handlers. A millisecond of the run is a second for them.',
      },
      versionsBack: count(
        'The nodes begin with this version in `previous`, counted from its newest. Default 1.',
        1,
      ),
      operator: ACTIONS,
      restoreFrom: count(
        'Without the cluster: from this timer, result or message between entities on, the first that calls an effect is undone by a restore.',
        1,
      ),
      full: FULLNESS,
    },
    optional: [...(ours.optional ?? []), 'withoutCluster', 'versionsBack', 'operator', 'restoreFrom', 'full'],
  },
};

export function entityRules({ workflows }: EntityShape): SystemRules {
  return {
    ...shapes,
    check(scenario) {
      const { operator = [], withoutCluster = false } = scenario.settings as EntitySettings;
      return [...shapes.check(scenario), ...problemsWithActions(operator, withoutCluster, workflows)];
    },
  };
}

interface EntityProfile extends GenericProfile {
  /** If set, the scenario's faults are replaced by this pattern of faults. */
  readonly storm?: StormKind;
}

export const ENTITY_PROFILES: Readonly<Record<keyof typeof GENERIC_PROFILES | StormKind, EntityProfile>> = {
  ...GENERIC_PROFILES,
  rounds: { about: STORM_KINDS.rounds, storm: 'rounds' },
  'slow-network': { about: STORM_KINDS['slow-network'], storm: 'slow-network' },
  steps: { about: STORM_KINDS.steps, storm: 'steps' },
};

/** The descriptions of three profiles: handlers without a cluster, handlers on a cluster, and an operator in every seed. */
export const PLACES = {
  'no-cluster': { about: 'Only the handlers, with many messages, long pauses and the faults of effects.' },
  cluster: { about: 'The default storms, all on the cluster.' },
  operator: { about: 'An operator acts on the runs of workflows in every seed.' },
} as const;

const defaultProfile = takeTurns('profiles of entities', [
  'storm',
  'steps',
  'storm',
  'rounds',
  'storm',
  'slow-network',
] as const);

/** The facts about a system that are needed to draw its scenarios. */
export interface EntityShape {
  readonly name: string;
  /** Whether every node is upgraded once while faults are injected. */
  readonly upgrades: boolean;
  /** The number of versions with which the nodes may begin. Default 1. */
  readonly earlierVersions?: number;
  readonly operations?: number | undefined;
  readonly workflows: readonly string[];
  readonly hasEffects?: boolean;
  /** Whether an operator acts on the workflows. By default the seed decides. */
  readonly isOperated?: boolean;
}

function operatorOf(
  { workflows, isOperated }: EntityShape,
  seed: number,
  withoutCluster: boolean,
): Pick<EntitySettings, 'operator'> {
  const acts = workflows.length > 0 && (isOperated ?? hasOperator(seed));
  return acts ? { operator: drawActions(seed, workflows, withoutCluster) } : {};
}

export function entityStorm(
  of: EntityShape,
  seed: number,
  { kinds, change = (storm) => storm, storm: kind }: EntityProfile = ENTITY_PROFILES[defaultProfile(seed)],
): EntityScenario {
  const { name: system, upgrades, earlierVersions = 1, operations = OPERATIONS } = of;
  const pick = sizesOf(seed);
  const choices = Array.from({ length: earlierVersions }, (_, i) => i + 1);
  const nodes = pick('nodes', [3, 3, 3, 5]);
  const partitions = pick('partitions', [1, 2, 2]);
  const clients = pick('clients', [4, 8, 20]);
  const electionTimeoutMs = pick('election', [300, 600]);
  const { least, most } = STORM_PACES;
  const stormMs = electionTimeoutMs * drawLogarithmic(streamOf(seed, 'size', 'paces'), least, most, 0);
  const shape = {
    seed,
    nodes,
    takesOrders: true,
    groups: partitions,
    versions: 1,
    paceMs: electionTimeoutMs,
    gapUnitMs: electionTimeoutMs,
  };
  const what = pick('full', [undefined, undefined, undefined, undefined, 'disk', 'heap'] as const);
  const conditions = drawConditions(shape);
  const { faults, expect } = drawFaults(shape, stormMs, kinds);
  const storm = change<EntitySettings>({
    system,
    seed,
    draws: 'by time',
    nodes,
    settings: {
      partitions,
      keys: pick('keys', [1, 1, 2, 3]),
      readPercent: 10,
      specialReadPercent: 0,
      variety: pick('variety', [8, 30, 1_000, 1_000]),
      speedUp: pick('speed-up', [1, 10, 100, 100, 1_000, 10_000]),
      ...(pick('backups', [false, true]) && { backups: true }),
      ...(earlierVersions > 1 && { versionsBack: pick('versions back', choices) }),
      ...operatorOf(of, seed, false),
      ...(what && { full: { what, atMs: Math.floor((stormMs * pick('full from', [3, 5, 7])) / 10) } }),
      node: {
        ...DEFAULT_TUNING,
        meta: false,
        electionTimeoutMs,
        leaseMs: electionTimeoutMs,
        quiesceAfterMs: pick('quiesce', [50, 1_500]),
        snapshotEveryEntries: pick('snapshot', [20, 10_000]),
        keepEntries: pick('keep', [0, 20]),
        maxKeepEntries: pick('keep for followers', [0, 1_000]),
        maxUncommittedBytes: pick('uncommitted', [1_500, 1 << 26, 1 << 26]),
        separateValuesFrom: pick('values apart from', [64, 512, 1 << 20]),
        maxValueBytesInMemory: pick('value bytes', [0, 1 << 26]),
        forwardTimeoutMs: pick('forward timeout', [100, 700]),
        persistentRevisionCleanupMs: pick('cleanup', [500, 300_000, 300_000]),
        entityReserveBytes: pick('reserve', [1 << 14, DEFAULT_TUNING.entityReserveBytes]),
        maxEntityMessages: pick('entity messages', [4, 4_096, 4_096]),
      },
    },
    ...conditions,
    // Bandwidth is unlimited. The user chooses how large states are, and a large state on a slow link must not fail the run.
    network: { ...conditions.network, bytesPerSecond: 0 },
    calm: { ...conditions.calm, atMs: stormMs, limitMs: 180_000 },
    workload: {
      clients,
      operationsPerClient: Math.ceil((2 * operations) / clients),
      thinkMs: Math.ceil((clients * stormMs) / operations),
      clientTimeoutMs: pick('client timeout', [150, 600]),
      giveUpChance: pick('give up', [0, 20_000]),
      skip: [],
      untilCalm: true,
    },
    faults,
    expect,
    minimumMs: stormMs,
    budgets: { maxEvents: 2_000_000, maxCheckSteps: 4_000_000 },
  });
  const affected = kind === undefined ? storm : underStorm(kind, storm);
  return withTrueDrift({
    ...affected,
    workload: {
      ...affected.workload,
      ...(affected.expect === 'service' && { finalRequests: 'answers and reads' }),
    },
    faults: (upgrades ? withUpgrade(affected) : affected.faults).map(withShortJump),
  }) as EntityScenario;
}

/** The pauses between a client's messages, in seconds of the entities' time: from bursts to a day. */
const THINK_SECONDS = [1, 1, 60, 3_600, 86_400];
/** The maximum length of a run without the cluster. Entities see it as 200 years. */
const LONGEST_RUN_MS = 6_300_000_000;

/**
 * Draws a scenario in which the handlers run without a cluster. It has many more messages than one with a cluster, and only
 * effects have faults.
 */
export function stormWithoutCluster(shape: EntityShape, seed: number): EntityScenario {
  const pick = sizesOf(seed);
  const storm = withoutFaults(entityStorm({ ...shape, upgrades: false }, seed, ENTITY_PROFILES.storm));
  const clients = pick('clients', [1, 2, 4]);
  const thinkMs = pick('think', THINK_SECONDS);
  const operated = operatorOf(shape, seed, true);
  // The operator acts on the first workflow runs, and little is checked after that, so fewer operations suffice.
  const operations = (shape.operations ?? OPERATIONS) * (operated.operator ? 1 : pick('length', [2, 5, 10]));
  const operationsPerClient = Math.ceil(operations / clients);
  const isRestored =
    shape.hasEffects === true && !operated.operator && pick('restored', [false, false, true]);
  const { linger: _, ...plain } = storm;
  const { backups: __, full: ___, ...settings } = storm.settings;
  return {
    ...plain,
    nodes: 1,
    settings: {
      ...settings,
      ...operated,
      ...(isRestored && { restoreFrom: pick('restore from', [1, 4, 16, 64]) }),
      withoutCluster: true,
      speedUp: 1,
      readPercent: 0,
      keys: pick('ids', [1, 2, 3, 5]),
    },
    network: { ...storm.network, minDelayUs: 1, maxDelayUs: 2, inOrder: true },
    clocks: { maxDriftPpm: 0, maxWallOffsetMs: 0 },
    host: { ...storm.host, turnUs: 0 },
    calm: {
      atMs: Math.min(2 * thinkMs * operationsPerClient, LONGEST_RUN_MS),
      heal: 'all',
      limitMs: LONGEST_RUN_MS,
    },
    workload: { clients, operationsPerClient, thinkMs, clientTimeoutMs: 1, giveUpChance: 0, skip: [] },
    expect: 'service',
    minimumMs: 0,
  };
}

/** Three seeds of four run without the cluster. */
export const needsCluster = takeTurns('entities with the cluster', [false, true, false, false]);

function withShortJump(fault: Fault): Fault {
  if (fault.type !== 'ClockJump') return fault;
  return { ...fault, wallMs: Math.max(-LONGEST_JUMP_MS, Math.min(fault.wallMs, LONGEST_JUMP_MS)) };
}

/** The scenario's faults with a rolling upgrade: one node after the other restarts with the new code (version 1), and none goes back. */
function withUpgrade({ faults, nodes, calm }: Scenario): readonly Fault[] {
  const rolling = Array.from({ length: nodes }, (_, i): Fault => ({
    type: 'Upgrade',
    atMs: Math.floor((calm.atMs * (i + 1)) / (nodes + 2)),
    downMs: 200,
    node: i + 1,
    version: 1,
  }));
  return [...faults.filter(({ type }) => type !== 'Upgrade'), ...rolling].sort((a, b) => a.atMs - b.atMs);
}
