/** The scenarios of a replicated state machine: those of any machine, with changes of members and of the code. */

import { MAX_BATCH } from '../../core/replicated/limits.js';
import type { Tuning } from '../../core/replicated/state.js';
import { APPEND_FALLBACK_MS, MIN_APPEND_FALLBACK_MS } from '../../core/raft/defaults.js';
import { smooth } from '../faults/generic-profiles.js';
import { lastingOfServers } from '../faults/lasting-of-servers.js';
import { drawMemberChanges } from '../faults/member-plan.js';
import { tinyValuesByUnit } from '../faults/tiny-values.js';
import type { Fault, Scenario } from '../scenario/scenario.js';
import { withoutFaults } from '../system/run.js';
import { drawBelow, drawBetween, drawOne, streamOf } from '../world/chance.js';
import { drawTinyLimits } from './tiny-limits.js';

export interface Settings {
  /** The user's code sees the time pass this much faster, so that its leases and deadlines end within a run. */
  readonly timeScale: number;
  /** The nodes start with an earlier version. */
  readonly isUpgrade: boolean;
  /** How many versions that is before the newest. Default 1. */
  readonly upgrades?: number;
  readonly maxBatch: number;
  /** The nodes have the previous cluster version for this long. Then its upgrade is finalized. */
  readonly pendingForMs?: number;
  /** Some reads are stale. */
  readonly hasStaleReads?: boolean;
  /** The model follows this many commands, and then only some. Without it, it follows all. */
  readonly modelledCommands?: number;
  /** A long run: the commands of a batch are drawn together, and reads are rare. */
  readonly isLong?: true;
  /** Most requests are watches, and half of those are the first of their client. */
  readonly isCrowded?: true;
  readonly tuning: Partial<Tuning>;
  /** Between the commands of `script`, the clocks of timers have the time of the next one. */
  readonly hasScriptedClock?: boolean;
  /** In a shrunk scenario: the command of each operation, in place of a drawn one. */
  readonly script?: readonly ScriptedCommand[];
}

export interface ScriptedCommand {
  /** Encoded. */
  readonly command: string;
  readonly clientVersion: number;
  readonly now: number;
  readonly caller?: string | undefined;
}

export const PACE_MS = 600;
const SPARES = 2;

export function drawSettings(
  below: (name: string, n: number) => number,
  { earlierVersions, checksNode }: { readonly earlierVersions: number; readonly checksNode: boolean },
): Settings {
  const one = (name: string, values: readonly number[]): number =>
    values[below(name, values.length)] as number;
  const isUpgrade = earlierVersions > 0 && below('isUpgrade', 3) > 0;
  // Half of the upgrades begin at `previous`.
  const beginsEarlier = isUpgrade && earlierVersions > 1 && below('beginsEarlier', 2) > 0;
  const pendingForMs = checksNode ? one('pendingForMs', [0, 0, 3_000, 8_000]) : 0;
  return {
    timeScale: one('timeScale', [1, 10, 100, 3_000, 100_000, 3_000_000]),
    isUpgrade,
    ...(beginsEarlier && { upgrades: 2 + below('upgrades', earlierVersions - 1) }),
    maxBatch: one('maxBatch', [1, 3]),
    ...(pendingForMs > 0 && { pendingForMs }),
    hasStaleReads: below('hasStaleReads', 2) === 0,
    modelledCommands: 300,
    tuning: {
      electionTimeoutMs: PACE_MS / 2,
      snapshotAfterBytes: one('snapshotAfterBytes', [1, 3_000, 20_000]),
      keepEntries: one('keepEntries', [0, 4]),
      partBytes: one('partBytes', [200, 2_000]),
      maxSessionBytes: one('maxSessionBytes', [300, 100_000, 100_000]),
      maxPromotionLag: 8,
      appendFallbackMs: one('appendFallbackMs', [0, 20]),
      minAppendFallbackMs: one('minAppendFallbackMs', [50, 2, 2, 2]),
      healthyAfterMs: one('healthyAfterMs', [PACE_MS, 2 * PACE_MS, 5 * PACE_MS, 5 * PACE_MS]),
      ...drawTinyLimits(below, checksNode),
    },
  };
}

export function upgradesOf({ isUpgrade, upgrades = 1 }: Settings): number {
  return isUpgrade ? upgrades : 0;
}

/** A script gives each command its time. */
export function timerScaleOf({ script, timeScale }: Settings): number {
  return script === undefined ? timeScale : 1;
}

/** With the mean size of a batch, a long run has about 1,900 commands. */
const LONG = { batches: 64, maxBatch: MAX_BATCH, thinkMs: 15, modelledCommands: 20 };
/** A single node leads this long after its start. */
export const READY_MS: number = 2.5 * PACE_MS;

/** Many bugs of a service need many commands, and no fault. So this run has one node, and spends its time on the user's code. */
export function longRun(storm: Scenario<Settings>): Scenario<Settings> {
  const { spares: _, linger: __, ...quiet } = smooth(withoutFaults(storm));
  const { batches, maxBatch, thinkMs, modelledCommands } = LONG;
  const upgrades = upgradesOf(quiet.settings);
  // Each version gets its share of the batches, after the node has elected itself.
  const upgradeAtMs = (i: number): number =>
    READY_MS + Math.floor(((i + 1) * batches * thinkMs) / (upgrades + 1)) + i * PACE_MS;
  const atMs = READY_MS + batches * thinkMs + Math.max(0, upgrades - 1) * PACE_MS;
  return {
    ...quiet,
    nodes: 1,
    settings: {
      ...quiet.settings,
      maxBatch,
      modelledCommands,
      isLong: true,
      tuning: { electionTimeoutMs: PACE_MS / 2 },
    },
    workload: {
      clients: 1,
      operationsPerClient: batches,
      thinkMs,
      clientTimeoutMs: 2 * PACE_MS,
      giveUpChance: 0,
      skip: [],
      beginMs: READY_MS,
    },
    faults: Array.from({ length: upgrades }, (_, i): Fault => ({
      type: 'Upgrade',
      atMs: upgradeAtMs(i),
      downMs: 1,
      node: 1,
      version: i + 1,
    })),
    calm: { ...quiet.calm, atMs },
    minimumMs: atMs,
  };
}

const CROWD = { clients: 8, operationsPerClient: 20, thinkMs: 1 };

/** The clients of a storm seldom meet in one turn. These ask without a pause, at a leader that has room for only a few watches. */
export function crowdedRun(storm: Scenario<Settings>): Scenario<Settings> {
  const { spares: _, linger: __, ...quiet } = smooth(withoutFaults(storm));
  const { seed, settings, calm } = quiet;
  const watches = drawOne(streamOf(seed, 'size', 'watches'), tinyValuesByUnit('watches'), 0);
  const atMs = READY_MS + 2 * PACE_MS;
  return {
    ...quiet,
    settings: {
      ...settings,
      isUpgrade: false,
      isCrowded: true,
      tuning: { ...settings.tuning, watches },
    },
    workload: { ...CROWD, clientTimeoutMs: PACE_MS, giveUpChance: 0, skip: [], beginMs: READY_MS },
    calm: { ...calm, atMs },
    minimumMs: atMs,
  };
}

/** A cluster with the settings of `serve`, under the lasting condition of this turn. */
export function lastingRun({ system, seed, nodes }: Scenario<Settings>, turn: number): Scenario<Settings> {
  const settings: Settings = {
    timeScale: 1,
    isUpgrade: false,
    maxBatch: 1,
    modelledCommands: LONG.modelledCommands,
    tuning: { appendFallbackMs: APPEND_FALLBACK_MS, minAppendFallbackMs: MIN_APPEND_FALLBACK_MS },
  };
  return { system, nodes, settings, ...lastingOfServers(seed, turn) };
}

/** For a failure without a script: one node and single commands, which a shrinker can remove. */
export function loneStorms(failing: Scenario<Settings>): readonly Scenario<Settings>[] {
  if (failing.settings.script !== undefined) return [];
  const lone = longRun(failing);
  const settings = { ...lone.settings, maxBatch: 1, modelledCommands: LONG.batches };
  return [0, 1, 2, 3].map((more) => ({ ...lone, seed: failing.seed + more, settings }));
}

/** Adds the rolling upgrades of the settings, one after the other. An upgrade is not rolled back, so other `Upgrade` faults go. */
export function withUpgrade(scenario: Scenario<Settings>): Scenario<Settings> {
  const { seed, nodes, settings, calm } = scenario;
  const stream = streamOf(seed, 'fault', 'rolling upgrade');
  const rounds = upgradesOf(settings);
  // Each round has one of these spans, and the span before it is for the migration and for commands.
  const endOfSpan = (span: number): number => Math.floor((span * calm.atMs) / (2 * rounds + 2));
  const upgrades = Array.from({ length: rounds * nodes }, (_, i): Fault => {
    const round = Math.floor(i / nodes);
    return {
      type: 'Upgrade',
      atMs: drawBetween(stream, endOfSpan(2 * round + 1), endOfSpan(2 * round + 2), i),
      downMs: drawBetween(stream, 1, PACE_MS, i, 1),
      node: 1 + (i % nodes),
      version: round + 1,
    };
  });
  return withFaults(
    { ...scenario, faults: scenario.faults.filter(({ type }) => type !== 'Upgrade') },
    upgrades,
  );
}

/** A third of the seeds change the members. Of the others, half keep their emptied and older disks. */
export function withMemberChanges(scenario: Scenario<Settings>): Scenario<Settings> {
  const { seed, nodes, settings, calm } = scenario;
  const kind = drawBelow(streamOf(seed, 'fault', 'members or disks'), 3, 0);
  const kept =
    kind === 0
      ? withFaults({ ...scenario, faults: [] }, scenario.faults.map(withKnownLoss))
      : { ...scenario, faults: scenario.faults.filter(({ type }) => type !== 'SwapDisk') };
  if (kind !== 1 || settings.isUpgrade) return kept;
  return withFaults(
    { ...kept, spares: SPARES },
    drawMemberChanges({ seed, nodes, spares: SPARES, groups: 1, paceMs: PACE_MS }, calm.atMs),
  );
}

/** An older copy is swapped in only when the other nodes have stored that it is behind, which takes some paces. */
function withKnownLoss(fault: Fault): Fault {
  if (fault.type !== 'SwapDisk' || fault.disk !== 'older copy') return fault;
  return { ...fault, atMs: fault.atMs >>> 1, ageMs: fault.ageMs + 2 * PACE_MS };
}

function withFaults(scenario: Scenario<Settings>, more: readonly Fault[]): Scenario<Settings> {
  return { ...scenario, faults: [...scenario.faults, ...more].sort((a, b) => a.atMs - b.atMs) };
}
