/** Tells operators which nodes are avoided and why (`core/health`), for the store and for replicated services. */

import { TROUBLES, type Detour, type Health, type Trouble } from '../../../core/health/state.js';
import { avoidedPeers, type AvoidedNode } from '../../../core/health/verdict.js';
import type { NodeId } from '../../../core/machine/units.js';
import { gauge, type MetricFamily } from '../support/exposition.js';
import type { Log } from '../support/log.js';
import { onTick } from '../support/tick.js';

/** With the ids that operators use. */
export interface HealthReport {
  readonly self: NodeId;
  readonly avoided: readonly AvoidedNode[];
  readonly detours: readonly Detour[];
}

const REASONS: Readonly<Record<Trouble, string>> = {
  slow: 'it answers much more slowly than the other nodes. Check its network and its processor',
  unsteady: 'it has failed repeatedly. Check its log and its network',
  silent: 'it has no direct link to a majority. Check its network',
  disk: 'its disk is much slower than those of the other nodes',
};

/** @param nodeOf gives the node of a member id. */
export function reportOfHealth(
  health: Health | undefined,
  member: NodeId,
  nodeOf: (member: NodeId) => NodeId,
): HealthReport {
  const { isAvoided = false, trouble, detours = [] } = health ?? {};
  // With a detour, the fault is that of one link.
  const peers = avoidedPeers(health).filter(({ node }) => !detours.some(({ to }) => to === node));
  const all = isAvoided && trouble !== undefined ? [{ node: member, trouble }, ...peers] : peers;
  return {
    self: nodeOf(member),
    avoided: all.map((one) => ({ ...one, node: nodeOf(one.node) })),
    detours: detours.map(({ to, via }) => ({ to: nodeOf(to), via: nodeOf(via) })),
  };
}

/** For `wavetank status`. */
export function warningsOfHealth(report: HealthReport): readonly string[] {
  return [
    ...report.avoided.filter((one) => isNews(report, one)).map(describeAvoided),
    ...report.detours.map(describeDetour),
  ];
}

export function healthFamilies({ self, avoided, detours }: HealthReport): readonly MetricFamily[] {
  // A node that has lost its folder is two members for a while.
  const reasons = new Map(avoided.map(({ node, trouble }) => [node, trouble]));
  // The node's own series always exist, so that a query can tell health from a missing metric.
  const clear = TROUBLES.filter((reason) => reason !== reasons.get(self));
  return [
    {
      name: 'wavetank_node_avoided',
      help: '1 for a node that should not lead, as this node sees it. The reason is slow, unsteady, silent or disk.',
      type: 'gauge',
      samples: [
        ...[...reasons].map(([member, reason]) => ({ labels: { member, reason }, value: 1 })),
        ...clear.map((reason) => ({ labels: { member: self, reason }, value: 0 })),
      ],
    },
    gauge('wavetank_detours', 'The nodes that this node reaches through a third one.', detours.length),
  ];
}

/** Logs when a node begins or ends to be avoided, and likewise a detour. @returns a function that stops it. */
export function watchHealth(reportNow: () => HealthReport, log: Log): () => void {
  const avoided = new Set<NodeId>();
  const detours = new Set<NodeId>();
  const look = (): void => {
    const report = reportNow();
    for (const one of report.avoided) {
      if (avoided.has(one.node) || !isNews(report, one)) continue;
      avoided.add(one.node);
      log.warn({ event: 'node-avoided', member: one.node, reason: one.trouble }, describeAvoided(one));
    }
    for (const member of avoided) {
      if (report.avoided.some(({ node }) => node === member)) continue;
      avoided.delete(member);
      log.info({ event: 'node-trusted', member }, `node ${member} is no longer avoided`);
    }
    for (const detour of report.detours) {
      if (!detours.has(detour.to)) log.warn({ event: 'detour', member: detour.to }, describeDetour(detour));
      detours.add(detour.to);
    }
    for (const member of detours) {
      if (report.detours.some(({ to }) => to === member)) continue;
      detours.delete(member);
      log.info({ event: 'detour-ended', member }, `messages to node ${member} no longer take a detour`);
    }
  };
  return onTick(look);
}

/** The transport and `status` already report a peer that is down. */
function isNews({ self }: HealthReport, { node, trouble }: AvoidedNode): boolean {
  return node === self || trouble !== 'silent';
}

function describeAvoided({ node, trouble }: AvoidedNode): string {
  return `node ${node} is avoided as a leader: ${REASONS[trouble]}`;
}

function describeDetour({ to, via }: Detour): string {
  return `messages to node ${to} go through node ${via}, because the direct link is cut, slow or unsteady`;
}
