/**
 * The scenarios of programs. A program is idle most of the time, so most faults are injected at its steps: when it sends,
 * receives, writes or notes something. Each host gets only the kinds of fault that it allows.
 */

import { smooth } from '../../faults/generic-profiles.js';
import { drawConditions, drawFaults, type FaultKind } from '../../faults/storm.js';
import type { Fault, ServiceFaultKind } from '../../scenario/fault.js';
import type { Scenario } from '../../scenario/scenario.js';
import type { Disruption } from '../../scenario/step-rule.js';
import { asFault, rulesIn } from '../../scenario/timed-rules.js';
import type { Profile } from '../../system/system.js';
import { drawBelow, drawLogarithmic, drawOne, streamOf } from '../../world/chance.js';
import type { ChecksByKind } from './due-checks.js';
import { drawChildKills } from './child-faults.js';
import type { ClientsPlan } from './clients.js';
import { drawRestarts, drawSessionFaults, type DatabaseFaults } from './database-faults.js';
import { drawFileFaults } from './file-faults.js';
import { drawServiceFaults } from './outside-services.js';
import { HOST_FAULTS, type Environment, type HostFaultKind } from './protocol.js';
import type { ProcessChecks } from './run-state.js';
import { drawSocketFaults } from './socket-faults.js';

export interface ProcessStormPlan {
  readonly named?: ChecksByKind | undefined;
  readonly name: string;
  /** For each host, the faults that it may get. */
  readonly faults: readonly (readonly HostFaultKind[])[];
  /** The hosts whose children may be killed, by their numbers. */
  readonly withChildKills?: readonly number[];
  /**
   * One entry for each host, set if it runs a user's program. Some of the `kill` faults of such a host are deployments: SIGTERM
   * with a grace period.
   */
  readonly deployments?: readonly (Deployment | undefined)[];
  /** Hosts that only serve the programs under test, by their numbers. They get fewer faults. */
  readonly background: readonly number[];
  /** One entry for each host: the checks that come with its program. Set for the nodes of the store. */
  readonly monitors: ProcessChecks['monitors'];
  /** One entry for each host: its faults as a database. Set for real databases. */
  readonly databases: readonly (DatabaseFaults | undefined)[];
  /** One entry for each host: its faults as an outside service. Set for the built-in fakes. */
  readonly serviceFaults: readonly (readonly ServiceFaultKind[] | undefined)[];
  readonly paceMs: number;
  readonly finishWithinMs?: number | undefined;
  readonly clients?: ClientsPlan | undefined;
  readonly env: (below: (name: string, n: number) => number) => Environment;
}

interface Deployment {
  readonly graceMs: number;
  /** Whether the host lists `deploy` among its faults. */
  readonly isAskedFor: boolean;
}

type StormKind = HostFaultKind | 'deploy';

/**
 * For each kind of fault: the disruptions that are injected when a host takes a step. A `long` one lasts at least `paceMs`, and a
 * `short` one at most a quarter of that.
 */
const AT_STEPS: Readonly<Record<StormKind, readonly (readonly [Disruption, 'long' | 'short'])[]>> = {
  network: [
    // There are no delays here: TCP would retransmit a single late segment.
    ['isolation', 'long'],
    ['isolation', 'long'],
    ['one-way cut', 'long'],
    ['cut link', 'long'],
  ],
  pause: [['pause', 'long']],
  'slow reader': [['slow reader', 'long']],
  kill: [
    ['kill', 'short'],
    ['kill', 'long'],
    ['terminate', 'short'],
  ],
  deploy: [['deploy', 'long']],
  'power cut': [
    ['crash', 'short'],
    ['crash', 'long'],
  ],
  disk: [['slow disk', 'long']],
  clock: [['wall clock jump of one', 'long']],
};

/** The faults that are injected at random times. */
const AT_TIMES: Readonly<Record<StormKind, readonly FaultKind[]>> = {
  network: [
    'Isolate',
    'Deafen',
    'Mute',
    'Split',
    'Partial',
    'Bridge',
    'Flap',
    'Squall',
    'Lag',
    'SlowLink',
    'Throttle',
  ],
  pause: ['Pause', 'SlowNode'],
  'slow reader': [],
  kill: [],
  deploy: [],
  'power cut': ['Crash', 'CrashAtWrite', 'CrashLoop', 'Blackout'],
  disk: ['SlowDisk', 'StuckDisk', 'FullDisk', 'FailSync'],
  clock: ['ClockJump', 'ClockDrift'],
};

const PROFILES = {
  pauses: {
    about: 'Processes stand still, or stop reading their sockets.',
    kinds: ['pause', 'pause', 'slow reader'],
  },
  partitions: {
    about: 'Links are cut just when they are used, connections break, and name lookups fail.',
    kinds: ['network'],
  },
  crashes: {
    about: 'Processes are killed or deployed anew, and hosts lose power.',
    kinds: ['kill', 'power cut', 'power cut', 'deploy'],
  },
  steps: {
    about: 'Faults of every kind are injected where a process is active.',
    kinds: [...HOST_FAULTS, 'deploy'],
  },
  storm: { about: 'Many faults of every kind at once, at drawn times.', kinds: [...HOST_FAULTS, 'deploy'] },
  disks: {
    about: 'Disks are slow, stuck or full, syncs fail, and hosts lose power.',
    kinds: ['disk', 'power cut'],
  },
  clocks: { about: 'Wall clocks jump, and clocks run fast or slow.', kinds: ['clock'] },
  'far-clocks': {
    about: 'As clocks, but wall clocks jump by up to a year. Only on request.',
    kinds: ['clock'],
  },
  sessions: {
    about: 'Statements and answers of a database are late or lost, sessions are killed, and clients vanish.',
    kinds: [],
  },
  services: { about: 'Outside services answer with errors, or their answers are late or lost.', kinds: [] },
  calm: { about: 'No faults, and a network that loses nothing.', kinds: [] },
} as const satisfies Record<string, { about: string; kinds: readonly StormKind[] }>;

type ProfileName = keyof typeof PROFILES;

export const PROGRAM_PROFILES: Readonly<Record<string, { readonly about: string }>> = PROFILES;

/** The profiles take turns in the default sweep. */
const MIX: readonly ProfileName[] = [
  'pauses',
  'crashes',
  'partitions',
  'steps',
  'storm',
  'pauses',
  'crashes',
  'partitions',
  'disks',
  'clocks',
];
/**
 * These profiles exist only for systems with a database or a fake outside service. In the default sweep they then come first, and
 * again after every three other profiles.
 */
const SPECIAL: readonly ProfileName[] = ['sessions', 'services'];
const WHOLE_MIX = MIX.flatMap((name, place): readonly ProfileName[] =>
  place % 3 === 0 ? [...SPECIAL, name] : [name],
);
const WITH_SERVICES: readonly ProfileName[] = ['services', 'steps', 'storm'];
const WITH_SESSIONS: readonly ProfileName[] = ['sessions', 'steps', 'storm'];
const WITH_RESTARTS: readonly ProfileName[] = ['crashes', 'steps'];
const WITH_CHILD_KILLS: readonly ProfileName[] = ['crashes', 'steps', 'storm'];
/** The profiles that also have faults at random times. */
const TIMED: readonly ProfileName[] = ['storm', 'disks', 'clocks', 'far-clocks'];

const stepsWith = (...types: readonly string[]): readonly string[] =>
  types.flatMap((type) => [`gets ${type}`, `sends ${type}`]);
/** The kinds of step that a host's TCP stack takes without involving the program. */
const OF_TCP = stepsWith('Ack', 'Probe', 'Read');
/**
 * The kinds of step in which processes and connections start and end. Every fault causes some of them, and each would trigger the
 * next fault. So only the rule for rare steps injects faults at them (see `drawRules`).
 */
const OF_CONNECTIONS = [
  'starts',
  'sets status to running',
  'sets status to ended',
  ...stepsWith('Connect', 'Accept', 'Close', 'Reset'),
];

/**
 * The kinds of step that receive an HTTP message. Half of the rules for any step (see `drawRules`) skip them and so hit the
 * sender, because a message that arrives late does more harm than one that is read late.
 */
const OF_RECEIVERS = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE', 'Response'].map(
  (type) => `gets ${type}`,
);

/** A program takes few turns, so its buggify points fire more often than those of a machine. */
const BENDS = { onChance: 500_000, fireChance: 100_000 };
const STORM_PACES = { least: 12, most: 24 };
/** The maximum number of requests of each built-in client. */
const MAX_REQUESTS = 60;
const PHASES = 3;
const OUTAGE_PACES = 3;
const MAX_SINGLED = 6;
const MAX_MOVED = 2;
const LATER_STEPS = 8;
/** The minimum time for recovery. It is longer than TCP needs to give up a connection, and than `fetch` waits for an answer. */
const MIN_CALM_MS = 360_000;
const MAX_DRIFT_PPM = 10_000;
/**
 * The largest jump of a wall clock is `ms`, or `paces` times `paceMs` if that is more. NTP steps a clock by seconds, and a
 * migrated virtual machine may be a minute behind. The second limit is the longest jump that is injected at a step.
 */
const MAX_JUMP = { ms: 60_000, paces: 24 };

export function processProfiles(plan: ProcessStormPlan): readonly Profile<Environment>[] {
  return Object.entries(PROFILES)
    .filter(([name]) => !SPECIAL.includes(name as ProfileName) || hasFaults(plan, name as ProfileName))
    .map(([name, { about }]) => ({
      name,
      about,
      storm: (seed) => stormOf(plan, name as ProfileName, seed),
    }));
}

/** The default scenario of a seed. Profiles that no host allows are left out. */
export function processStorm(plan: ProcessStormPlan, seed: number): Scenario<Environment> {
  const mix = WHOLE_MIX.filter((name) => hasFaults(plan, name));
  return stormOf(plan, mix[(seed + mix.length - 1) % mix.length] ?? 'calm', seed);
}

export function calmStorm(plan: ProcessStormPlan): Scenario<Environment> {
  return stormOf(plan, 'calm', 1);
}

/**
 * Candidates for shrinking: each of the last faults alone, both unchanged and stretched to the longest outage. One long fault can
 * often replace two short ones.
 */
export function* singleFaults(
  scenario: Scenario<Environment>,
  paceMs: number,
): Iterable<Scenario<Environment>> {
  const { faults, calm } = scenario;
  if (faults.length < 2) return;
  for (const [place, fault] of faults.toReversed().slice(0, MAX_SINGLED).entries()) {
    const lengthMs = OUTAGE_PACES * paceMs;
    const longer: Fault =
      'delayMs' in fault
        ? { ...fault, delayMs: lengthMs }
        : 'untilMs' in fault
          ? { ...fault, untilMs: fault.atMs + lengthMs }
          : fault;
    // Extend the fault phase, because without the other faults, a fault that waits for a step may wait longer.
    const atMs = Math.max(calm.atMs, fault.atMs + 2 * lengthMs);
    for (const one of [fault, longer])
      yield { ...scenario, faults: [one], calm: { ...calm, atMs }, minimumMs: atMs };
    // Without the earlier faults, the program is at a different point when this fault's trigger matches. So also try the
    // following occurrences of the triggering step.
    const { atStep } = longer;
    if (atStep === undefined || place >= MAX_MOVED) continue;
    const endMs = fault.atMs + 2 * lengthMs;
    for (let later = 1; later <= LATER_STEPS; later += 1) {
      const moved = { ...longer, atStep: { ...atStep, nth: atStep.nth + later } };
      yield { ...scenario, faults: [moved], calm: { ...calm, atMs: endMs }, minimumMs: endMs };
    }
  }
}

function hasFaults(plan: ProcessStormPlan, profile: ProfileName): boolean {
  return (
    PROFILES[profile].kinds.some((kind) => hostsWith(plan, kind).length > 0) ||
    (profile === 'services' && plan.serviceFaults.some((kinds) => kinds?.[0] !== undefined)) ||
    (profile === 'crashes' && (plan.withChildKills ?? []).length > 0) ||
    plan.databases.some((each) =>
      profile === 'sessions'
        ? each?.sessionFaults[0] !== undefined
        : profile === 'crashes' && (each?.lagMs ?? 0) > 0,
    )
  );
}

function hostsWith({ faults, deployments = [] }: ProcessStormPlan, kind: StormKind): readonly number[] {
  if (kind === 'deploy')
    return deployments.flatMap((each, place) => (each?.isAskedFor === true ? [place + 1] : []));
  return faults.flatMap((allowed, place) => (allowed.includes(kind) ? [place + 1] : []));
}

function stormOf(plan: ProcessStormPlan, profile: ProfileName, seed: number): Scenario<Environment> {
  const { paceMs } = plan;
  const nodes = plan.faults.length;
  const stream = streamOf(seed, 'storm', 'processes');
  const atMs = drawLogarithmic(stream, STORM_PACES.least * paceMs, STORM_PACES.most * paceMs, 0);
  const {
    network: { cutsLoseInFlight: _, ...network },
    disk,
    clocks,
    host,
    bends,
  } = drawConditions({
    seed,
    nodes,
    groups: 0,
    versions: 1,
    paceMs,
  });
  const stormKinds = PROFILES[profile].kinds.filter((kind) => hostsWith(plan, kind).length > 0);
  const kinds = stormKinds.filter((kind) => kind !== 'deploy');
  const rules = drawRules(plan, stormKinds, seed, atMs);
  const readyHosts = Number(plan.clients !== undefined) + plan.serviceFaults.filter(Boolean).length;
  const allGet = (kind: HostFaultKind): boolean =>
    TIMED.includes(profile) &&
    kinds.includes(kind) &&
    // The disks and clocks of the built-in clients and of the fake services do not matter.
    hostsWith(plan, kind).length >= nodes - (kind === 'network' ? 0 : readyHosts);
  const maxDelayUs = Math.max(network.minDelayUs, Math.min(network.maxDelayUs, 20 * paceMs));
  const scenario: Scenario<Environment> = {
    system: plan.name,
    seed,
    draws: 'by time',
    nodes,
    settings: plan.env((name, n) => drawBelow(streamOf(seed, 'setting', name), n, 0)),
    network: {
      ...network,
      maxDelayUs,
      duplicateBelow: 16,
      ...(!allGet('network') && {
        slowChance: 0,
        lossChance: 0,
        duplicateChance: 0,
        corruptChance: 0,
        bytesPerSecond: 0,
      }),
    },
    disk: { ...disk, ...(!allGet('disk') && { slowChance: 0, failChance: 0 }) },
    clocks: allGet('clock')
      ? { ...clocks, maxDriftPpm: Math.min(clocks.maxDriftPpm, MAX_DRIFT_PPM) }
      : { maxDriftPpm: 0, maxWallOffsetMs: 0 },
    host: { ...host, turnUs: Math.min(host.turnUs, 200) },
    bends: { ...bends, ...BENDS },
    workload: {
      clients: 0,
      operationsPerClient: 0,
      thinkMs: 0,
      clientTimeoutMs: paceMs,
      giveUpChance: 0,
      skip: [],
      ...(plan.clients && {
        clients: plan.clients.count,
        operationsPerClient: MAX_REQUESTS,
        thinkMs: Math.ceil(paceMs / 2),
        untilCalm: true,
      }),
    },
    faults: [
      ...rules,
      ...(kinds.includes('network') ? drawSocketFaults(plan, seed, atMs) : []),
      ...kinds.flatMap((kind) =>
        hostsWith(plan, kind)
          .filter((node) => !plan.background.includes(node))
          .flatMap((node) => drawFileFaults({ seed, paceMs, calmAtMs: atMs }, kind, node)),
      ),
      ...plan.databases.flatMap((database, place) => {
        if (database === undefined) return [];
        const storm = { seed, node: place + 1, paceMs, calmAtMs: atMs };
        const allowed = kinds.filter((kind) => plan.faults[place]?.includes(kind));
        return [
          ...(WITH_SESSIONS.includes(profile) ? drawSessionFaults(database, storm) : []),
          ...(WITH_RESTARTS.includes(profile) ? drawRestarts(database, allowed, storm) : []),
        ];
      }),
      ...(WITH_SERVICES.includes(profile) ? plan.serviceFaults : []).flatMap((allowed = [], place) =>
        drawServiceFaults(allowed, { seed, node: place + 1, paceMs, calmAtMs: atMs }),
      ),
      ...(WITH_CHILD_KILLS.includes(profile) ? (plan.withChildKills ?? []) : []).flatMap((node) =>
        drawChildKills(seed, node, atMs),
      ),
      ...(TIMED.includes(profile) ? drawTimedFaults(plan, kinds, seed, atMs, profile === 'far-clocks') : []),
    ].sort((a, b) => a.atMs - b.atMs),
    calm: {
      atMs,
      heal: 'all',
      limitMs: (plan.finishWithinMs ?? Math.max(MIN_CALM_MS, 120 * paceMs)) + longestGraceMs(plan, rules),
    },
    minimumMs: atMs,
    expect: 'service',
    budgets: { maxEvents: 2_000_000, maxCheckSteps: 4_000_000 },
  };
  return profile === 'calm' ? smooth(scenario) : scenario;
}

/** The longest grace period, by which a deployment may outlast the fault phase. */
function longestGraceMs({ deployments = [] }: ProcessStormPlan, rules: readonly Fault[]): number {
  const deployed = rulesIn(rules).flatMap(({ disruptions, nodes = [] }) =>
    disruptions.includes('deploy') ? nodes : [],
  );
  return Math.max(0, ...deployed.map((node) => deployments[node - 1]?.graceMs ?? 0));
}

/**
 * Draws the rules that inject faults at steps. The fault phase is divided into `PHASES` parts. Each part has a steady rule, which
 * may hit any step, with one fault at a time. Only one part also has a rule that aims at rare steps, because its faults cause
 * further rare steps, so that programs get little work done meanwhile.
 */
function drawRules(
  plan: ProcessStormPlan,
  kinds: readonly StormKind[],
  seed: number,
  calmAtMs: number,
): readonly Fault[] {
  if (kinds.length === 0) return [];
  const { paceMs } = plan;
  return Array.from({ length: PHASES + 1 }, (_, place) => {
    const stream = streamOf(seed, 'process rule', place);
    const isSteady = place < PHASES;
    const phase = isSteady ? place : drawBelow(stream, PHASES, 6);
    const kind = drawOne(stream, kinds, 0);
    const [disruption, length] = drawOne(stream, AT_STEPS[kind], 1);
    const hosts = hostsWith(plan, kind);
    const tested = hosts.filter((node) => !plan.background.includes(node));
    const sparesBackground = isSteady && tested.length > 0 && drawBelow(stream, 4, 4) > 0;
    const aimsAtSenders = drawBelow(stream, 2, 5) === 0;
    const nodes = sparesBackground ? tested : hosts;
    const ruleOf = (what: Disruption, lasts: typeof length, at: readonly number[]): Fault =>
      asFault({
        atMs: Math.floor((calmAtMs * phase) / PHASES),
        untilMs: Math.floor((calmAtMs * (phase + 1)) / PHASES),
        disruptions: [what],
        nodes: at,
        skips: isSteady ? [...OF_TCP, ...OF_CONNECTIONS, ...(aimsAtSenders ? OF_RECEIVERS : [])] : OF_TCP,
        aim: isSteady ? 'any node' : 'rare steps',
        kindChance: isSteady ? 1_000_000 : 250_000,
        strikeChance: drawOne(stream, isSteady ? [100_000, 250_000, 500_000] : [50_000, 200_000], 2),
        maxLaterSteps: drawOne(stream, [0, 0, 8], 3),
        paceMs,
        ...(lasts === 'long'
          ? { minMs: paceMs, maxMs: OUTAGE_PACES * paceMs }
          : { minMs: 1, maxMs: Math.ceil(paceMs / 4) }),
      });
    // Programs with deployment settings get `deploy` instead of `terminate`, so that SIGTERM comes with their grace period.
    const deployed = nodes.filter(
      (node) => disruption === 'terminate' && plan.deployments?.[node - 1] !== undefined,
    );
    const others = nodes.filter((node) => !deployed.includes(node));
    return [
      ...(others.length > 0 ? [ruleOf(disruption, length, others)] : []),
      ...(deployed.length > 0 ? [ruleOf('deploy', 'long', deployed)] : []),
    ];
  }).flat();
}

/** Draws the faults that begin at random times. Each seed leaves out a random part of the types of fault (swarm testing). */
function drawTimedFaults(
  plan: ProcessStormPlan,
  kinds: readonly HostFaultKind[],
  seed: number,
  calmAtMs: number,
  jumpsFar: boolean,
): readonly Fault[] {
  const { paceMs } = plan;
  const nodes = plan.faults.length;
  /** For each host: the sum of its wall clock's jumps so far. */
  const offsetsMs = new Map<number, number>();
  const shape = { seed, nodes, groups: 0, versions: 1, paceMs, gapUnitMs: paceMs };
  return kinds.flatMap((kind) => {
    const hosts = hostsWith(plan, kind);
    const types = AT_TIMES[kind].filter(
      (type) => drawBelow(streamOf(seed, 'process fault', type), kinds.length + 2, 0) < 3,
    );
    return drawFaults(shape, calmAtMs, types).faults.flatMap((fault): readonly Fault[] => {
      if (!('target' in fault)) return hosts.length === nodes && nodes > 1 ? [fault] : [];
      if (!('node' in fault.target) || !hosts.includes(fault.target.node)) return [];
      // Programs other than the store get a nearly full disk instead: see `file-faults.ts`.
      if (fault.type === 'FullDisk' && plan.monitors[fault.target.node - 1] === undefined) return [];
      if (fault.type === 'ClockJump') {
        const { node } = fault.target;
        // A database times out by its wall clock. After a long jump back, no correct service would recover within the run.
        const leastMs = plan.databases[node - 1] === undefined ? -Infinity : -OUTAGE_PACES * paceMs;
        // The store's nodes must tolerate clock jumps of any size, so their offset has no limit.
        const mostMs =
          jumpsFar || plan.monitors[node - 1] !== undefined
            ? Infinity
            : Math.max(MAX_JUMP.ms, MAX_JUMP.paces * paceMs);
        const offsetMs = offsetsMs.get(node) ?? 0;
        const wallMs = Math.min(Math.max(fault.wallMs, leastMs, -mostMs - offsetMs), mostMs - offsetMs);
        offsetsMs.set(node, offsetMs + wallMs);
        return wallMs === 0 ? [] : [{ ...fault, wallMs, monotonicMs: 0 }];
      }
      return [
        fault.type === 'ClockDrift'
          ? { ...fault, driftPpm: Math.sign(fault.driftPpm) * MAX_DRIFT_PPM }
          : fault,
      ];
    });
  });
}
