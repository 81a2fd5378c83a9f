/** Waiters get a lock in the order of their arrival, and none goes on waiting for a lock that is free. */

import {
  forEachMeeting,
  type Claim,
  type HeldLock,
  type LockTable,
  type Place,
} from '../../../core/actors/lock-table.js';
import { placeName } from '../../../core/actors/locks/lines.js';
import { LOCK_SPACES, type LockSpace } from '../../../core/actors/waiters.js';
import { mapForEach, mapGet } from '../../../core/collections/ordered-map.js';
import type { GroupState } from '../../../core/node/state.js';
import { MAX_WAIT_MS } from '../../../core/operations/transaction-command.js';
import type { LockEntry } from '../../../core/partition/lock-entry.js';
import { missingForOperation } from '../../../core/partition/paging/footprint.js';
import { PropertyBroken } from '../../world/state.js';

export function checkWaiters(before: GroupState | undefined, after: GroupState): void {
  if (after.raft.role !== 'leader') return;
  const demand = (isKept: boolean, what: string): void => {
    if (!isKept)
      throw new PropertyBroken(
        'waiters take turns',
        `node ${after.raft.self}, group ${after.raft.group}: ${what}`,
      );
  };
  for (const space of LOCK_SPACES) {
    const ofTransactions = after.keyValues?.locks?.[space];
    for (const place of placesOf(ofTransactions)) {
      if (place.requests === undefined) continue;
      demand(isAwake(after, place), `no alarm ends the wait of ${place.transaction}`);
      demand(
        isBlocked(ofTransactions as LockTable, place),
        `${place.transaction} waits for locks that are free`,
      );
    }
    for (const [resource, line] of linesOf(after, space)) {
      demand(
        line.every((place) => isAwake(after, place)),
        `no alarm ends a wait for ${resource}`,
      );
      const first = line.find(({ poll, presence }) => poll?.isRepeated !== false && presence !== 'away');
      demand(
        first?.requests === undefined || mayBeHeld(after, space, resource),
        `the first waiter for ${resource} waits, but it is free`,
      );
    }
    if (before?.locks?.term !== after.locks?.term || before === undefined) continue;
    for (const [resource, line] of linesOf(before, space)) {
      const [was, is] = [entryOf(before, space, resource), entryOf(after, space, resource)];
      if (
        is === undefined ||
        is.owner === null ||
        was === undefined ||
        is.fencingToken !== was.fencingToken + 1
      )
        continue;
      // An earlier leader has proposed this grant, from its own line.
      if (space === 'persistent' && is.armedAt < after.raft.termStart) continue;
      const name = placeName({
        resource,
        owner: is.owner,
        ...(is.claim !== undefined && { claim: is.claim }),
      });
      const position = line.findIndex((place) => place.name === name && place.poll === undefined);
      const left = after.locks?.locks?.[space]?.places;
      // A client that polls may take a lock that lies free, and a waiter that was away is passed over.
      const overtaken = line.slice(0, Math.max(0, position)).find(({ presence, name: other, number }) => {
        const now = left && mapGet(left, other);
        return presence === 'here' && now?.presence === 'here' && now.number === number;
      });
      demand(overtaken === undefined, `the waiter "${name}" has got its lock before "${overtaken?.name}"`);
    }
  }
}

/** In the order of their arrival. */
function placesOf(table: LockTable | undefined): readonly Place[] {
  const places: Place[] = [];
  if (table?.line !== undefined) mapForEach(table.places, (_, place) => void places.push(place));
  return places.sort((a, b) => a.number - b.number);
}

function linesOf({ locks }: GroupState, space: LockSpace): ReadonlyMap<string, readonly Place[]> {
  const lines = new Map<string, readonly Place[]>();
  for (const place of placesOf(locks?.locks?.[space])) {
    const resource = (place.claims[0] as Claim).interval.from;
    lines.set(resource, [...(lines.get(resource) ?? []), place]);
  }
  return lines;
}

function isAwake({ alarmAt }: GroupState, { requests = [] }: Place): boolean {
  return requests.every(({ since }) => alarmAt !== undefined && alarmAt <= since + MAX_WAIT_MS);
}

/** Whether another transaction holds one of the locks, or waits for it and came earlier. */
function isBlocked(table: LockTable, { transaction, number, claims }: Place): boolean {
  let isFound = false;
  for (const claim of claims) {
    const look = (other: HeldLock | Claim): boolean => {
      const isEarlier = !('arrival' in other) || other.arrival < number;
      isFound ||= isEarlier && other.transaction !== transaction && !(other.shared && claim.shared);
      return !isFound;
    };
    forEachMeeting(table.held, claim.interval, look);
    forEachMeeting(table.line, claim.interval, look);
  }
  return isFound;
}

function mayBeHeld(group: GroupState, space: LockSpace, resource: string): boolean {
  if (isOnDisk(group, space, resource)) return true;
  const entry = entryOf(group, space, resource);
  return entry !== undefined && entry.owner !== null && !entry.lapsed;
}

function isOnDisk({ partition }: GroupState, space: LockSpace, resource: string): boolean {
  return space === 'persistent' && missingForOperation(partition, { type: 'GetLock', resource }).length > 0;
}

function entryOf(group: GroupState, space: LockSpace, resource: string): LockEntry | undefined {
  const contents = space === 'persistent' ? group.partition : group.locks?.ephemeral.state;
  return contents === undefined || isOnDisk(group, space, resource)
    ? undefined
    : mapGet(contents.locks, resource);
}
