/** Runs `core/health` for the store: probes between the members of the roster, and the handover by a node that is avoided. */

import { radixGet } from '../../collections/radix-array.js';
import { BUSY_BYTES, nextRound, probeReceived } from '../../health/measuring.js';
import type { Probe } from '../../health/state.js';
import { reliefOf } from '../../health/verdict.js';
import type { GroupId, NodeId } from '../../machine/units.js';
import { memberOf } from '../../placement/roster.js';
import { clockReading } from '../clocks.js';
import { hasEphemeral } from '../group-contents.js';
import { rosterOfGroup } from '../group-rosters.js';
import { sendAtOnce } from '../outbox.js';
import { send, type Turn } from '../turn.js';
import { forEachGroup, isMemberHere, rosterOf } from '../views.js';
import { willToLeadChanged } from './groups-to-reconcile.js';
import type { MembershipActor } from './state.js';

export function probeIfDue(turn: Turn, own: MembershipActor): void {
  const { options, now, write, durableWrite } = turn;
  const known = own.state.health;
  if (known !== undefined && now.monotonic < known.probeAt) return;
  if (options.sendsNoProbes === true) return;
  const roster = rosterOf(turn);
  const others = roster.members
    .filter(({ node }) => node !== options.node)
    .map(({ node, role }) => ({ node, isVoter: role === 'voter' }));
  const isAlone = others.length === 0 || !isMemberHere(turn);
  if (isAlone && known === undefined) return;
  const { health, probes = [] } = isAlone
    ? {}
    : nextRound(known, options, {
        now: now.monotonic,
        others,
        isVoter: memberOf(roster, options.node)?.role === 'voter',
        lastWrite: write - 1,
        durableWrite,
        isBusy: isBusy(turn, own),
      });
  own.state = { ...own.state, health };
  const clock = clockReading(turn);
  for (const { to, probe } of probes)
    sendAtOnce(turn, to, { type: 'HealthProbe', probe, ...(clock && { clock }) });
  if ((health?.isAvoided ?? false) !== (known?.isAvoided ?? false)) willToLeadChanged(turn, own);
}

/** Probes share the links with snapshots and large entries. The groups are looked at only while some delay is late. */
function isBusy(turn: Turn, { state }: MembershipActor): boolean {
  if (state.isOverloaded === true || turn.published.writer.receiving.length > 0) return true;
  const { health } = state;
  if (health === undefined || health.peers.every(({ delays }) => delays.debt === 0)) return false;
  let bytes = 0;
  forEachGroup(turn, ({ raft }) => (bytes += raft.uncommittedBytes));
  return bytes >= BUSY_BYTES;
}

export function probed(turn: Turn, own: MembershipActor, from: NodeId, probe: Probe): void {
  const { health } = own.state;
  if (health === undefined) return;
  own.state = {
    ...own.state,
    health: probeReceived(health, turn.options, turn.now.monotonic, { from, probe }),
  };
}

/** Hands a group over if this node is avoided. It keeps one with ephemeral keys or locks, which would be lost. */
export function relieve(turn: Turn, own: MembershipActor, group: GroupId): void {
  const relief = reliefOf(own.state.health);
  const stored = radixGet(turn.published.consensus.groups, group);
  if (relief === undefined || stored === undefined || hasEphemeral(stored)) return;
  const leaving = own.state.leaving.filter(({ until }) => until > turn.now.monotonic);
  const targets = relief.targets.filter((target) => !leaving.some(({ node }) => node === target));
  const roster = rosterOfGroup(turn, group);
  send(turn, { to: 'consensus', type: 'Relieve', group, roster, relief: { ...relief, targets } });
}
