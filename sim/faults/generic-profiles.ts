/** The profiles that apply to any system. Each selects the kinds of fault, and the conditions of the network, disks and clocks. */

import type { Fault } from '../scenario/fault.js';
import { withoutLasting } from '../scenario/lasting.js';
import type { Scenario } from '../scenario/scenario.js';
import { groupsOf, minorityOf, takeWithin, type Groups } from './node-groups.js';
import type { FaultKind } from './storm.js';

export interface GenericProfile {
  readonly about: string;
  /** The kinds of fault that are drawn. By default they are those of the seed's default scenario. */
  readonly kinds?: readonly FaultKind[];
  readonly change?: <Settings>(storm: Scenario<Settings>, groups?: Groups) => Scenario<Settings>;
}

export const GENERIC_PROFILES = {
  calm: { about: 'No faults and a network that loses nothing.', kinds: [], change: smooth },
  storm: { about: 'Every kind of fault, some left out in each run.' },
  partitions: {
    about: 'Links are cut in every way.',
    kinds: ['Isolate', 'Deafen', 'Mute', 'Split', 'Partial', 'Bridge', 'Flap', 'Depose'],
  },
  crashes: {
    about: 'Processes end, alone, again and again, and in the middle of writes.',
    kinds: ['Crash', 'CrashAtWrite', 'CrashLoop', 'TornWrite', 'Blackout'],
  },
  'slow-disks': {
    about: 'Disks are slow, stuck or full, and syncs fail.',
    kinds: ['SlowDisk', 'StuckDisk', 'FullDisk', 'FailSync'],
    change: (storm) => ({ ...storm, disk: { ...storm.disk, slowChance: 50_000, slowMaxSyncUs: 500_000 } }),
  },
  clocks: {
    about: 'Clocks jump, stand still and run at wrong rates.',
    kinds: ['ClockJump', 'ClockFreeze', 'ClockDrift', 'Pause'],
    change: (storm) => ({ ...storm, clocks: { maxDriftPpm: 100_000, maxWallOffsetMs: 3_600_000 } }),
  },
  churn: {
    about: 'Nodes restart and change their version all the time.',
    kinds: ['Upgrade', 'Crash', 'CrashLoop', 'Pause'],
  },
  'lossy-network': {
    about: 'Messages are lost, repeated, damaged and late.',
    kinds: ['Squall', 'Lag', 'SlowLink', 'Throttle'],
    change: (storm) => ({
      ...storm,
      network: { ...storm.network, lossChance: 80_000, duplicateChance: 50_000, corruptChance: 20_000 },
    }),
  },
  blackouts: { about: 'All nodes crash at once.', kinds: ['Blackout'] },
  losses: { about: 'A minority of the disks is destroyed, besides a storm.', change: loseDisks },
  idle: {
    about: 'A storm over a cluster that nobody asks for anything.',
    change: (storm) => ({ ...storm, workload: { ...storm.workload, clients: 0 } }),
  },
} as const satisfies Readonly<Record<string, GenericProfile>>;

/** Removes all random loss, delay and damage, and heals all nodes at the end. */
export function smooth<Settings>(scenario: Scenario<Settings>): Scenario<Settings> {
  const { network, disk, bends } = scenario;
  return {
    ...scenario,
    network: {
      ...network,
      lossChance: 0,
      duplicateChance: 0,
      corruptChance: 0,
      slowChance: 0,
      bytesPerSecond: 0,
    },
    disk: {
      ...disk,
      slowChance: 0,
      failChance: 0,
      ...(disk.readFailChance !== undefined && { readFailChance: 0 }),
    },
    bends: { ...bends, onChance: 0 },
    calm: { ...withoutLasting(scenario).calm, heal: 'all' },
  };
}

/** The largest minority of each group, the nodes with the highest numbers, lose their disks at times spread over the fault phase. */
function loseDisks<Settings>(
  storm: Scenario<Settings>,
  groups: Groups = groupsOf({}, storm.nodes),
): Scenario<Settings> {
  const highestFirst = Array.from({ length: storm.nodes }, (_, i) => storm.nodes - i);
  const minority = takeWithin(groups, highestFirst, minorityOf);
  const others = storm.faults.filter(({ type }) => type !== 'BitRot' && type !== 'LoseDisk');
  const losses = minority.map((node, i): Fault => ({
    type: (storm.seed + i) % 2 === 0 ? 'LoseDisk' : 'BitRot',
    atMs: Math.floor((storm.calm.atMs * (i + 1)) / (minority.length + 1)),
    node,
  }));
  return {
    ...storm,
    faults: [...others, ...losses].sort((a, b) => a.atMs - b.atMs),
    expect: 'service',
  };
}
