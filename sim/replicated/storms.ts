/** The scenarios of a replicated state machine: those of any machine, with changes of members and of the code. */

import type { Tuning } from '../../core/replicated/state.js';
import { drawMemberChanges } from '../faults/member-plan.js';
import type { Fault, Scenario } from '../scenario/scenario.js';
import { drawBelow, drawBetween, streamOf } from '../world/chance.js';

export interface Settings {
  /** The user's code sees the time pass this much faster, so that its leases and deadlines end within a run. */
  readonly timeScale: number;
  /** The nodes start with the previous version. */
  readonly isUpgrade: boolean;
  readonly maxBatch: number;
  readonly tuning: Partial<Tuning>;
  /** In a shrunk scenario: the command of each operation, in place of a drawn one. */
  readonly script?: readonly ScriptedCommand[];
}

export interface ScriptedCommand {
  /** Encoded. */
  readonly command: string;
  readonly clientVersion: number;
  readonly now: number;
}

export const PACE_MS = 600;
const SPARES = 2;

export function drawSettings(below: (name: string, n: number) => number, hasPrevious: boolean): Settings {
  const one = (name: string, values: readonly number[]): number =>
    values[below(name, values.length)] as number;
  return {
    timeScale: one('timeScale', [1, 10, 100, 3_000, 100_000, 3_000_000]),
    isUpgrade: hasPrevious && below('isUpgrade', 3) > 0,
    maxBatch: one('maxBatch', [1, 3]),
    tuning: {
      electionTimeoutMs: PACE_MS / 2,
      snapshotAfterBytes: one('snapshotAfterBytes', [1, 3_000, 20_000]),
      hasMarks: true,
      keepEntries: one('keepEntries', [0, 4]),
      partBytes: one('partBytes', [200, 2_000]),
      maxSessionBytes: one('maxSessionBytes', [300, 100_000, 100_000]),
      maxPromotionLag: 8,
    },
  };
}

/** Adds a rolling upgrade, if the settings have one. An upgrade is not rolled back, so other `Upgrade` faults go. */
export function withUpgrade(scenario: Scenario<Settings>): Scenario<Settings> {
  const { seed, nodes, settings, calm } = scenario;
  const stream = streamOf(seed, 'fault', 'rolling upgrade');
  const upgrades = Array.from({ length: settings.isUpgrade ? nodes : 0 }, (_, i): Fault => ({
    type: 'Upgrade',
    atMs: drawBetween(stream, calm.atMs >>> 2, calm.atMs >>> 1, i),
    downMs: drawBetween(stream, 1, PACE_MS, i, 1),
    node: i + 1,
    version: 1,
  }));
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
