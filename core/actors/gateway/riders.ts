/**
 * Riders: writes for which no client waits, namely the `Settle` requests of one-round commits. A rider waits for the next write of
 * its partition, and shares its log entry. It goes alone after `settleWaitMs`, or when a request of this node needs its keys.
 *
 * Only speed depends on this. A request through another node meets the write intents, and the intent resolver settles them.
 */

import { EMPTY_LIST, listWith } from '../../collections/list.js';
import { monotonicMs, type GroupId, type MonotonicMs } from '../../machine/units.js';
import type { Operation } from '../../operations/command.js';
import type { StagedWrite } from '../../operations/transaction-command.js';
import { joiningAlarm } from '../gathering.js';
import type { Turn } from '../turn.js';
import type { Gateway, Member, Rider } from './state.js';

export function ride(
  { now, options }: Turn,
  own: Gateway,
  member: Member,
  settles: readonly StagedWrite[],
): void {
  const { token, group, requestId, operation, deadline, within, asker } = member;
  const until = monotonicMs(now.monotonic + options.settleWaitMs);
  own.riders = listWith(own.riders, {
    token,
    group,
    requestId,
    operation,
    deadline,
    within,
    asker,
    settles,
    until,
  });
}

/** Takes the riders that may end a write intent which this operation would meet. */
export function takeNeededRiders(own: Gateway, group: GroupId, operation: Operation): readonly Rider[] {
  const isMet = ({ key }: StagedWrite): boolean => !('key' in operation) || operation.key === key;
  const needed = own.riders.filter((rider) => rider.group === group && rider.settles.some(isMet));
  if (needed.length > 0) own.riders = own.riders.filter((rider) => !needed.includes(rider));
  return needed;
}

/** Takes the riders that are to be sent now, with these writes. */
export function takeRiders(
  { now, options }: Turn,
  own: Gateway,
  writes: readonly Member[],
  isUrgent: boolean,
): readonly Rider[] {
  const { riders } = own;
  const [oldest] = riders;
  if (oldest === undefined) return EMPTY_LIST;
  // In the second half of the wait, a write of any partition will do, because partitions share turns and syncs.
  const dueAt =
    writes.length > 0 ? oldest.until - options.settleWaitMs / 2 : (sendingAlarm(own) as MonotonicMs);
  if (isUrgent || now.monotonic >= dueAt) {
    own.riders = EMPTY_LIST;
    return riders;
  }
  if (writes.length === 0) return EMPTY_LIST;
  const hasRide = (rider: Rider): boolean => writes.some(({ group }) => group === rider.group);
  own.riders = riders.filter((rider) => !hasRide(rider));
  return riders.filter(hasRide);
}

/** When the gateway sends what waits. While writes wait to be joined, the riders wait for them. */
export function sendingAlarm(own: Gateway): MonotonicMs | undefined {
  return joiningAlarm(own) ?? own.riders[0]?.until;
}
