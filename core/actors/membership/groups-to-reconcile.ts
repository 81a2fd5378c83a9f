/**
 * Which groups of this node must be reconciled with the roster, and when: one alarm for all of them, and none while there is nothing to do.
 */

import { withFields } from '../../collections/with-fields.js';
import { radixGet, radixSet } from '../../collections/radix-array.js';
import type { GroupId, MonotonicMs, NodeId } from '../../machine/units.js';
import { memberOf, type Roster } from '../../placement/roster.js';
import type { Turn } from '../turn.js';
import { forEachGroup } from '../views.js';
import { isUnwilling, type GroupWork, type MembershipActor } from './state.js';

/** Whether this node should campaign later than others, because it is handing over its leaderships or has priority 0. */
export function isReluctant(draining: boolean, roster: Roster | undefined, node: NodeId): boolean {
  if (draining) return true;
  return roster !== undefined && (memberOf(roster, node)?.priority ?? 0) === 0;
}

/** Adopts a committed roster. Every group that this node leads must be reconciled with it. */
export function takeRoster(turn: Turn, own: MembershipActor, roster: Roster): void {
  own.state = withFields(own.state, { roster });
  reviewReluctance(turn, own);
  noteAllLed(turn, own);
}

/** From now on this node hands over its leaderships, and avoids new ones where another node can lead. */
export function beginToDrain(turn: Turn, own: MembershipActor): void {
  if (own.state.draining) return;
  own.state = withFields(own.state, { draining: true });
  willToLeadChanged(turn, own);
}

export function diskStallChanged(turn: Turn, own: MembershipActor, isDiskStalled: boolean): void {
  own.state = withFields(own.state, { isDiskStalled });
  willToLeadChanged(turn, own);
}

export function willToLeadChanged(turn: Turn, own: MembershipActor): void {
  maintainAt(own, turn.now.monotonic);
  reviewReluctance(turn, own);
  noteAllLed(turn, own);
}

function reviewReluctance({ options }: Turn, own: MembershipActor): void {
  const { state } = own;
  own.state = withFields(state, { reluctant: isReluctant(isUnwilling(state), state.roster, options.node) });
}

export function noteAllLed(turn: Turn, own: MembershipActor, isUrgent = false): void {
  forEachGroup(turn, ({ raft }, group) => {
    if (raft.role === 'leader') noteGroup(turn, own, group, isUrgent);
  });
}

/** Schedules a check of the group. */
export function noteGroup(
  { now, options }: Turn,
  own: MembershipActor,
  group: GroupId,
  isUrgent = false,
): void {
  const { state } = own;
  // With fixed members there is nothing to do except handing over.
  if (!options.meta && !isUnwilling(state)) return;
  const since = now.monotonic;
  const work: GroupWork =
    isUrgent || radixGet(state.work, group)?.isUrgent === true ? { since, isUrgent: true } : { since };
  own.state = { ...state, work: radixSet(state.work, group, work) };
  maintainAt(own, now.monotonic);
}

/** Sets the alarm for maintenance to this time, unless it is set to an earlier one. */
export function maintainAt(own: MembershipActor, at: MonotonicMs): void {
  const { maintenanceAt } = own.state;
  if (maintenanceAt !== undefined && maintenanceAt <= at) return;
  own.state = withFields(own.state, { maintenanceAt: at });
}
