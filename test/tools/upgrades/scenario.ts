/** Scenarios of an upgrade: those of other profiles, in which nodes also change their program, and an operator finalizes. */

import { PREVIOUS_VERSION } from '../../../core/versions/cluster-version.js';
import type { Fault } from '../../../sim/scenario/fault.js';
import { scenarioOf, type ProfileName } from '../../../sim/store/profiles/profiles.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { sizesOf } from '../../../sim/faults/storm.js';
import type { KeyValueScenario, KeyValueSettings } from '../../../sim/store/settings.js';
import { reclaimSoon } from '../../../sim/store/profiles/variations.js';
import { drawBelow, drawBetween, streamOf } from '../../../sim/world/chance.js';

export interface UpgradeSettings extends KeyValueSettings {
  /** From then on the operator tries to finalize, until it is done. Absent for never. */
  readonly finalizeAtMs?: number;
  /** The version at which the cluster begins. */
  readonly beginsAt: number;
}

export type UpgradeScenario = Scenario<UpgradeSettings>;

/** The versions of `Upgrade` faults. */
export const Program = { release: 0, current: 1 } as const;

const PROFILES: readonly ProfileName[] = [
  'storm',
  'transactions',
  'snapshots',
  'membership',
  'held-pasts',
  'cold-values',
  'hot-locks',
  'hot-sequences',
  'cold-transactions',
  'crashes',
  'idle',
];

/** Their features are off at the first cluster version. */
const LATER_PROFILES: readonly ProfileName[] = [
  'cold-keys',
  'short-commits',
  'yielding',
  'hot-keys',
  'losses',
  'mixed',
];

/** The first release does not survive lost or damaged disks and clocks that jump, and knows nothing of free space. */
const LEFT_OUT: readonly Fault['type'][] = [
  'Upgrade',
  'LoseDisk',
  'SwapDisk',
  'BitRot',
  'LowDisk',
  'ClockJump',
  'ClockFreeze',
];

/** @param release the newest cluster version that the release knows. */
export function upgradeScenario(seed: number, release: number): UpgradeScenario {
  // One of four clusters that must be converted is at an earlier version than its release.
  const isEarlier = seed % 4 === 3 && release < PREVIOUS_VERSION;
  const beginsAt = isEarlier ? 1 + ((seed >>> 2) % release) : release;
  const profiles = beginsAt === 1 ? PROFILES : [...PROFILES, ...LATER_PROFILES];
  const baseScenario = shortened(scenarioOf(profiles[seed % profiles.length] as ProfileName, seed));
  const base = release > 1 && seed % 3 === 0 ? withDeadEntries(baseScenario) : baseScenario;
  const pick = sizesOf(seed);
  const { settings, calm } = base;
  const finalizeAtMs = pick('finalize', [undefined, 0, calm.atMs >>> 2, calm.atMs >>> 1]);
  const node = {
    ...settings.node,
    meta: true,
    checksIdentity: true,
    appendFallbackMs: pick('append fallback', [0, 20]),
    hotRevisions: 1,
    maxKeyBytesInMemory: pick('key memory after the upgrade', [0, 3_000, 1 << 20]),
  };
  const faults = base.faults.filter(
    ({ type }) => !LEFT_OUT.includes(type) || (type === 'LoseDisk' && beginsAt > 1),
  );
  const changes =
    release < PREVIOUS_VERSION ? conversion(base) : changesOfProgram(base, finalizeAtMs !== undefined);
  return {
    ...base,
    system: 'upgrades',
    settings: {
      ...settings,
      node,
      beginsAt,
      ...(finalizeAtMs !== undefined && { finalizeAtMs }),
    },
    faults: [...faults, ...changes].sort((a, b) => a.atMs - b.atMs),
    calm: { ...calm, heal: 'all', limitMs: 3 * calm.limitMs },
    expect: 'service',
  };
}

/** Keys expire and are deleted, locks are released, and the settings ask to reclaim them at once. */
function withDeadEntries(scenario: KeyValueScenario): KeyValueScenario {
  const { services = 40 } = scenario.settings;
  return reclaimSoon({ ...scenario, settings: { ...scenario.settings, services } });
}

/** A third as long: many short runs meet more orders of upgrades and faults than few long ones. */
function shortened(scenario: KeyValueScenario): KeyValueScenario {
  const { calm, faults, workload } = scenario;
  const atMs = Math.floor(calm.atMs / 3);
  return {
    ...scenario,
    faults: faults
      .filter((fault) => fault.atMs < atMs)
      .map((fault) => ('untilMs' in fault ? { ...fault, untilMs: Math.min(fault.untilMs, atMs) } : fault)),
    workload: { ...workload, operationsPerClient: Math.ceil(workload.operationsPerClient / 3) },
    calm: { ...calm, atMs },
    minimumMs: atMs,
  };
}

/** All nodes are killed at one moment, whatever they are doing, and start with the current code. */
function conversion({ seed, nodes, spares = 0, calm }: Scenario): readonly Fault[] {
  const atMs = drawBetween(streamOf(seed, 'program', 0), calm.atMs >>> 2, (3 * calm.atMs) >>> 2, 0, 2);
  return Array.from({ length: nodes + spares }, (_, at) => {
    const downMs = drawBetween(streamOf(seed, 'program', at + 1), 10, 1_500, 0, 2);
    return { type: 'Upgrade', atMs, downMs, node: at + 1, version: Program.current };
  });
}

/** Each node goes up and down at times of its own, also while the operator finalizes. */
function changesOfProgram(
  { seed, nodes, spares = 0, calm }: Scenario,
  endsUpgraded: boolean,
): readonly Fault[] {
  const faults: Fault[] = [];
  for (let node = 1; node <= nodes + spares; node += 1) {
    const stream = streamOf(seed, 'program', node);
    const drawn = drawBetween(stream, 1, 5, 0, 2);
    const count = endsUpgraded ? drawn | 1 : drawn;
    const gapMs = Math.floor((calm.atMs * 2) / 3 / count);
    for (let change = 0; change < count; change += 1) {
      const atMs = change * gapMs + drawBelow(stream, gapMs, change + 1, 1);
      const downMs = drawBetween(stream, 10, 1_500, change + 1, 2);
      faults.push({
        type: 'Upgrade',
        atMs,
        downMs,
        node,
        version: change % 2 === 0 ? Program.current : Program.release,
      });
    }
  }
  return faults;
}
