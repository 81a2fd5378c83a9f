/**
 * Restricts a scenario to what a system assumes of its links. The network enforces the rest: see `neverLoses` and `linkUs` in its
 * settings.
 */

import { kindOf } from '../scenario/fault-kinds.js';
import type { Fault } from '../scenario/fault.js';
import type { Scenario } from '../scenario/scenario.js';
import type { Disruption } from '../scenario/step-rule.js';
import type { Topology } from './topology.js';

/** `Assumptions` describes these fields. */
interface LinkAssumptions {
  readonly linksKeepOrder?: boolean;
  readonly linksLose?: boolean;
  readonly linkMs?: number;
  readonly topology?: Topology;
}

const CUTS: readonly Disruption[] = ['isolation', 'partition', 'one-way cut', 'cut link'];
/** The disruptions that delay a message, or the step that handles it. */
const DELAYS: readonly Disruption[] = [
  'late messages',
  'late copies',
  'pause',
  'pause of several',
  'slow disk',
];
/** With a fixed link delay, a client's message and a sync take this many microseconds for each millisecond of that delay. */
const QUICK_US_PER_MS = 1;

export function keepsOrder({ linksKeepOrder, linkMs }: LinkAssumptions): boolean {
  return linksKeepOrder === true || linkMs !== undefined;
}

export function keepToLinks<Settings>(
  assumes: LinkAssumptions,
  scenario: Scenario<Settings>,
): Scenario<Settings> {
  const { linksLose = true, linkMs, topology } = assumes;
  const reliable = linksLose ? scenario : withoutLoss(scenario);
  const timely = linkMs === undefined ? reliable : withFixedDelay(reliable, linkMs);
  // Heal all nodes, because a bare majority of a topology need not be connected.
  return topology === undefined ? timely : { ...timely, calm: { ...timely.calm, heal: 'all' } };
}

const INTACT = { lossChance: 0, duplicateChance: 0, corruptChance: 0 } as const;

function withoutLoss<Settings>(scenario: Scenario<Settings>): Scenario<Settings> {
  const faults = scenario.faults.map((fault): Fault => {
    if (fault.type !== 'Squall') return fault;
    return withDisruptions({ ...fault, ...INTACT }, (each) =>
      each === 'late copies' ? 'late messages' : each,
    );
  });
  return { ...scenario, faults, network: { ...scenario.network, ...INTACT, neverLoses: true } };
}

/** The synchronous model. A bound on message delay is useless without one on processing time, so nodes are never slow either. */
function withFixedDelay<Settings>(scenario: Scenario<Settings>, linkMs: number): Scenario<Settings> {
  const { network, disk, host } = scenario;
  // If links never lose messages, drop the faults that cut links. With a fixed delay, they cannot hold messages back either.
  const mayCut = network.neverLoses !== true;
  const faults = scenario.faults.flatMap((fault): readonly Fault[] => {
    if (kindOf(fault).delays || (!mayCut && kindOf(fault).cuts !== undefined)) return [];
    if (fault.type !== 'Squall') return [fault];
    const { lateTypes: _, ...squall } = fault;
    const kept = withDisruptions({ ...squall, duplicateChance: 0, maxDelayUs: 0 }, (each) =>
      DELAYS.includes(each) || (!mayCut && CUTS.includes(each)) ? [] : each,
    );
    return kept.stepRule === undefined && kept.lossChance + kept.corruptChance === 0 ? [] : [kept];
  });
  const quickUs = linkMs * QUICK_US_PER_MS;
  return {
    ...scenario,
    faults,
    network: {
      ...network,
      linkUs: linkMs * 1_000,
      minDelayUs: quickUs,
      maxDelayUs: quickUs,
      slowChance: 0,
      duplicateChance: 0,
      inOrder: true,
      bytesPerSecond: 0,
    },
    disk: { ...disk, minSyncUs: quickUs, maxSyncUs: quickUs, slowChance: 0, slowMaxSyncUs: quickUs },
    host: { turnUs: 0, restartMs: host.restartMs },
  };
}

type Squall = Extract<Fault, { type: 'Squall' }>;

function withDisruptions(
  { stepRule, ...squall }: Squall,
  change: (disruption: Disruption) => Disruption | readonly Disruption[],
): Squall {
  const disruptions = stepRule?.disruptions.flatMap(change) ?? [];
  return stepRule === undefined || disruptions.length === 0
    ? squall
    : { ...squall, stepRule: { ...stepRule, disruptions } };
}
