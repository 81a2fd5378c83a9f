/**
 * The model of removing deleted or expired keys and free locks. A partition then keeps only "removal floors", such as the highest
 * revision that it has removed.
 */

import { compareTimestamps, type Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { expiryOfReply, isReplyKey } from '../../../../core/keys/row-keys.js';
import { NO_NODE } from '../../../../core/machine/units.js';
import type { Command } from '../../../../core/operations/command.js';
import type { PartitionState } from '../../../../core/partition/partition.js';
import {
  floorsAt,
  floorsOfKey,
  higherFloors,
  NO_FLOORS,
  prefixesOf,
  untilOfKey,
  type Floors,
} from './floors.js';
import type { KeyFact, Moment } from './keys.js';
import { liesIn, ownsAt } from './ownership.js';
import type { Place, Reference } from './state.js';
import { latest, put } from './timeline.js';
import { intentOf } from './transaction-facts.js';

/**
 * Executes a `Reclaim` command, which removes dead keys and locks, or only the keys' values and history. Returns everything that
 * it may have changed.
 */
export function reclaimDead(
  reference: Reference,
  moment: Moment,
  { keys, locks, stripBeforeMs, removeBeforeMs, policies }: NonNullable<Command['reclaim']>,
): readonly Place[] {
  const { index } = moment;
  for (const key of keys) {
    const now = latest(reference.keys, key);
    // The kept reply of an entity is removed when the time in its key has passed. It raises no floor.
    if (
      isReplyKey(key) &&
      now !== undefined &&
      expiryOfReply(key) < Math.max(stripBeforeMs, removeBeforeMs)
    ) {
      put(reference.keys, key, index, {
        ...now,
        kept: [],
        deleted: true,
        mayBeGone: now.revision,
        isRemoved: true,
      });
      continue;
    }
    const death = now === undefined || now.isRemoved ? undefined : deathOf(now);
    if (now === undefined || death === undefined || isProtected(reference, moment, key, death)) continue;
    const bare = { ...now, kept: [], mayBeGone: now.revision - 1 };
    if (death.wall < removeBeforeMs) {
      put(reference.keys, key, index, { ...bare, mayBeGone: now.revision, isRemoved: true });
      raiseFloors(reference, index, {
        ...floorsOfKey(key, death, policies),
        firstRevision: now.revision + 1,
      });
    } else if (death.wall < stripBeforeMs) {
      put(reference.keys, key, index, now.value === null ? bare : { ...bare, isStripped: true });
    }
  }
  for (const name of locks) {
    const now = latest(reference.locks, name);
    if (now?.freedAtMs === undefined || now.isRemoved || now.freedAtMs >= removeBeforeMs) continue;
    put(reference.locks, name, index, { ...now, owner: null, isRemoved: true });
    raiseFloors(reference, index, { ...NO_FLOORS, firstToken: now.token + 1 });
  }
  return [
    ...keys.map((name): Place => ({ space: 'key', name })),
    ...locks.map((name): Place => ({ space: 'lock', name })),
    { space: 'removed', name: '' },
  ];
}

export function deathOf({ deleted, lastModified, lapsedAt }: KeyFact): Timestamp | undefined {
  if (deleted) return lastModified;
  return lapsedAt.node === NO_NODE ? undefined : lapsedAt;
}

/** Whether a hold, a write intent or a move protects the key from removal. */
function isProtected(reference: Reference, { index, floor }: Moment, key: string, death: Timestamp): boolean {
  if (floor !== undefined && compareTimestamps(death, floor) > 0) return true;
  if (intentOf(reference, key, index) !== undefined || !ownsAt(reference, key, index)) return true;
  const stage = reference.stages.at(-1);
  return (stage?.phase === 'sending' || stage?.phase === 'frozen') && liesIn(stage.span, key);
}

export function raiseFloors({ floors }: Reference, index: number, to: Floors): void {
  put(floors, '', index, higherFloors(floorsAt(floors, index), to));
}

/** Describes how a replica's removal floors (what it keeps about removed keys and locks) differ from the model; undefined if they match. */
export function wrongFloors({ floors }: Reference, { removed, applied }: PartitionState): string | undefined {
  const both = [removed ?? NO_FLOORS, floorsAt(floors, applied)];
  const describe = ({ wall, counter }: Timestamp): string => `${wall}.${counter}`;
  const [found, right] = both.map((one) => {
    const times = prefixesOf(...both).map((prefix) => `"${prefix}" ${describe(untilOfKey(one, prefix))}`);
    return `revision ${one.firstRevision}, token ${one.firstToken} and time ${describe(one.until)} (${times.join(', ')})`;
  });
  return found === right ? undefined : `the floors ${found}, but they must be ${right}`;
}
