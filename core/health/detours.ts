/**
 * Leads messages around a bad link, through a third node that has better links to both ends. So a node that cannot reach its leader
 * stays a follower that is up to date, and serves requests.
 *
 * The third node passes a message on directly, never by a detour of its own, so none can go round in circles. Probes take no detour,
 * because they measure the link. To Raft a detour is a network that reorders.
 */

import type { NodeId } from '../machine/units.js';
import { severityOf, worseOf, type Detour, type Health, type Peer } from './state.js';

export function chooseDetours(peers: readonly Peer[]): readonly Detour[] {
  return peers.flatMap(({ node: to, link }) => {
    let best: Detour | undefined;
    let least = severityOf(link);
    for (const { node: via, link: first, probe } of least === 0 ? [] : peers) {
      if (via === to || probe === undefined) continue;
      const second = probe.badLinks.find(({ node }) => node === to)?.trouble;
      const severity = severityOf(worseOf(first, second));
      if (severity >= least) continue;
      best = { to, via };
      least = severity;
    }
    return best ?? [];
  });
}

/** The node that passes on the messages for `node`; undefined if they go directly. */
export function detourTo(health: Health | undefined, node: NodeId): NodeId | undefined {
  return health?.detours.find(({ to }) => to === node)?.via;
}
