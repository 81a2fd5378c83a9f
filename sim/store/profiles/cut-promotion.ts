/**
 * A leader promotes a learner while only that learner hears it. The next leader then overwrites the configuration in both logs. Faults at
 * random times seldom meet that moment.
 */

import { changesMembers, type Fault } from '../../scenario/fault.js';
import { destroys } from '../run-length.js';
import type { KeyValueScenario } from '../settings.js';

/**
 * The times, in election timeouts. A spare node joins as a learner, and is promoted while it is isolated. Then node 1 and the spare
 * are cut off from the others, and at last the network heals. The spare joins first, because its enrolment needs a majority.
 */
const AT = { join: 1, isolate: 4, transfer: 5, promote: 6, split: 8, end: 12 };
/** Long logs, so that followers are repaired by entries and not by a snapshot. */
const LONG_LOGS = {
  keepEntries: 1_000,
  maxKeepEntries: 1_000,
  maxKeepBytes: 1_000_000,
  maxPromotionLag: 100,
};

/**
 * Puts this sequence of faults at the start of the scenario, in place of its first faults and all its membership changes. A
 * scenario with too few nodes, too short a fault phase or a fault that destroys data is returned unchanged.
 */
export function withCutPromotion(scenario: KeyValueScenario): KeyValueScenario {
  const { nodes, spares = 0, settings, faults, calm } = scenario;
  const paceMs = settings.node.electionTimeoutMs;
  const msOf = (step: keyof typeof AT): number => AT[step] * paceMs;
  const endMs = msOf('end');
  if (nodes < 3 || spares === 0 || calm.atMs < endMs || faults.some(destroys)) return scenario;
  const spare = nodes + 1;
  const planned: readonly Fault[] = [
    { type: 'Join', atMs: msOf('join'), node: spare, role: 'learner' },
    { type: 'Isolate', atMs: msOf('isolate'), untilMs: msOf('split'), target: { node: spare } },
    // Node 1 must lead when it is cut off.
    ...[0, 1].map((group): Fault => ({ type: 'Transfer', atMs: msOf('transfer'), group, node: 1 })),
    { type: 'Promote', atMs: msOf('promote'), node: spare },
    { type: 'Split', atMs: msOf('split'), untilMs: endMs, side: [1, spare] },
  ];
  return {
    ...scenario,
    // The sequence needs its leaders where it puts them, so a node that was unwell may lead again at once.
    settings: { ...settings, node: { ...settings.node, ...LONG_LOGS, healthyAfterMs: 1 } },
    faults: [...planned, ...faults.filter((fault) => fault.atMs >= endMs && !changesMembers(fault))],
  };
}
