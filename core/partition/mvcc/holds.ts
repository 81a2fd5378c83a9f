/**
 * Snapshot holds: leases that keep the history which is needed to read at a given time.
 *
 * The meta partition stores all holds. A hold ends when it is released, or when its expiry is applied from the log; then it is
 * removed. The leader of the meta partition sends the earliest held time, the _floor_, to all partitions (`actors/holds`).
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../clock/hybrid-clock.js';
import {
  emptyOrderedMap,
  mapDelete,
  mapForEach,
  mapGet,
  mapSet,
  type OrderedMap,
} from '../../collections/ordered-map.js';
import { sha256 } from '../../collections/sha256.js';
import { utf8Bytes } from '../../data/utf8.js';
import type { LogIndex } from '../../machine/units.js';
import type { Expiry } from '../../operations/command.js';
import type { Stamped } from '../../operations/log-entry.js';
import { endOfLease, type Answer, type Change, type Contents } from '../contents.js';
import {
  HoldCode,
  type AcquireHoldOperation,
  type HoldWrite,
  type RenewHoldOperation,
  type SetFloorOperation,
} from '../../operations/hold-command.js';
import { MAX_HOLDS } from '../../operations/default-bounds.js';
import { nothing } from '../../operations/hold-outcome.js';
import type { HoldEntry } from './retention.js';

const NO_HOLDS: OrderedMap<HoldEntry> = emptyOrderedMap();

/** 32 hexadecimal digits. */
const ID_DIGITS = 32;

/** The id of a hold is derived from the holder and the time, so a repeated request refers to the same hold. */
export function holdIdOf(holder: string, { node, wall, counter }: Timestamp): string {
  return sha256(utf8Bytes(`${wall}.${counter}.${node}.${holder}`)).slice(0, ID_DIGITS);
}

export function liveHolds({ retention }: Contents): OrderedMap<HoldEntry> {
  return retention?.type === 'Holds' ? retention.live : NO_HOLDS;
}

/** The earliest held time; zero for none. */
export function lowestHeld(live: OrderedMap<HoldEntry>): Timestamp {
  let lowest: Timestamp | undefined;
  mapForEach(live, (_id, { timestamp }) => {
    if (lowest === undefined || compareTimestamps(timestamp, lowest) < 0) lowest = timestamp;
    return true;
  });
  return lowest ?? ZERO_TIMESTAMP;
}

export function writeHold(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  operation: HoldWrite,
): Change {
  switch (operation.type) {
    case 'AcquireHold':
      return acquire(contents, index, command, operation);
    case 'RenewHold':
      return renew(contents, index, command, operation);
    case 'ReleaseHold': {
      const live = liveHolds(contents);
      if (mapGet(live, operation.hold) === undefined)
        return { contents, outcome: nothing(HoldCode.doesNotExist) };
      return {
        contents: withHolds(contents, mapDelete(live, operation.hold), index),
        outcome: nothing(HoldCode.released),
      };
    }
  }
}

function acquire(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  { holder, timestamp, leaseMs }: AcquireHoldOperation,
): Change {
  const live = liveHolds(contents);
  const id = holdIdOf(holder, timestamp);
  if (live.size >= MAX_HOLDS && mapGet(live, id) === undefined) {
    const reason = `there are ${live.size} holds already, and no more may be: release some, or let their leases end`;
    return { contents, outcome: nothing(HoldCode.errored), reason };
  }
  return granted(contents, index, id, { holder, timestamp, ...lease(index, command, leaseMs) });
}

function renew(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  { hold, leaseMs }: RenewHoldOperation,
): Change {
  const known = mapGet(liveHolds(contents), hold);
  if (known === undefined) return { contents, outcome: nothing(HoldCode.doesNotExist) };
  return granted(contents, index, hold, { ...known, ...lease(index, command, leaseMs) });
}

function granted(contents: Contents, index: LogIndex, hold: string, entry: HoldEntry): Change {
  return {
    contents: withHolds(contents, mapSet(liveHolds(contents), hold, entry), index),
    outcome: { ...nothing(HoldCode.set), hold, expires: entry.expires },
  };
}

export function readFloor(contents: Contents): Answer {
  const live = liveHolds(contents);
  return { outcome: { ...nothing(HoldCode.got), floor: lowestHeld(live), live: live.size } };
}

/** Removes an expired hold, if it still has the same lease. */
export function endHold(contents: Contents, { name, armedAt }: Expiry, index: LogIndex): Contents {
  const live = liveHolds(contents);
  return mapGet(live, name)?.armedAt === armedAt
    ? withHolds(contents, mapDelete(live, name), index)
    : contents;
}

/**
 * Stores the hold floor (the earliest held time). `position` is an index in the meta partition's log; a floor without a higher
 * position than the stored one is outdated and changes nothing.
 */
export function setFloor(contents: Contents, { timestamp, position }: SetFloorOperation): Change {
  const outcome = nothing(HoldCode.set);
  if (knowsFloor(contents, position)) return { contents, outcome };
  return { contents: { ...contents, retention: { type: 'Floor', timestamp, position } }, outcome };
}

/** Whether the partition already has the hold floor as of this index of the meta partition's log, or of a later index. */
export function knowsFloor({ retention }: Contents, position: LogIndex): boolean {
  return retention?.type === 'Floor' && retention.position >= position;
}

function withHolds(contents: Contents, live: OrderedMap<HoldEntry>, changedAt: LogIndex): Contents {
  return { ...contents, retention: { type: 'Holds', live, changedAt } };
}

function lease(
  index: LogIndex,
  { stampedAt }: Stamped,
  expiresMs: number,
): Pick<HoldEntry, 'expiresMs' | 'armedAt' | 'expires'> {
  return { expiresMs, armedAt: index, expires: endOfLease(stampedAt, expiresMs) };
}
