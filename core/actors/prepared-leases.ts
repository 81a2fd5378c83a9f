/**
 * The leases of keys that transactions write, on the leader.
 *
 * A transaction's times to live count from its prepare, although they reach their keys only when it is settled. Until then the leader
 * remembers when it has applied the prepare. For a prepare of an earlier term, the lease clock has that time.
 */

import { emptyOrderedMap, mapDelete, mapGet, mapSet, type OrderedMap } from '../collections/ordered-map.js';
import { armedLease, lastMomentOf, leaseIn, withLease, type Leases } from '../leases/leases.js';
import { withMark } from '../leases/paged-leases.js';
import { endOfInherited, leadOf } from '../leases/timing.js';
import { present } from '../machine/assert.js';
import type { LogIndex, MonotonicMs } from '../machine/units.js';
import type { Work } from '../operations/command.js';
import { namedIn, type LogEntry } from '../operations/log-entry.js';
import type { Contents } from '../partition/contents.js';
import { givesLeases, intentOn, preparedIn } from '../partition/transactions/write-intents.js';
import { withKeptLease } from './lease-room.js';
import type { GroupView, Turn } from './turn.js';

/** When this leader has applied each prepare with a time to live that is not settled yet, by transaction. */
export type LeaseStarts = OrderedMap<MonotonicMs>;

interface Known {
  readonly leases: Leases;
  /** Undefined for none. */
  readonly starts: LeaseStarts | undefined;
}

/** An entry that this leader applies now, and the states around it. */
interface Applied {
  readonly entry: LogEntry;
  readonly index: LogIndex;
  readonly before: Contents;
  readonly after: Contents;
  /** Undefined for ephemeral keys. They have no earlier terms, and all their leases are in the table. */
  readonly group: GroupView | undefined;
}

/** Whether the command of this work gets the field `startsLeases`. */
export function startsLeases(work: Work): boolean {
  if (work.type === 'Batch')
    return work.operations.some(({ operation }) => operation !== undefined && startsLeases(operation));
  return work.type === 'Prepare' && givesLeases(work.writes);
}

/** Notes the prepares of an entry, and updates the leases of the keys whose transactions it settles. */
export function afterTransactions(turn: Turn, { leases, starts }: Known, applied: Applied): Known {
  const { entry, index, before, after } = applied;
  for (const { operation } of namedIn(entry)) {
    if (operation?.type !== 'Prepare' && operation?.type !== 'Settle') continue;
    const { transaction } = operation;
    const prepared = preparedIn(after, transaction);
    if (prepared?.leasesFrom !== undefined && prepared.index === index)
      starts = mapSet(starts ?? emptyOrderedMap(), transaction, turn.now.monotonic);
    const settled = preparedIn(before, transaction);
    if (
      settled === undefined ||
      settled === prepared ||
      (settled.leasesFrom === undefined && leases.postponed === 0)
    )
      continue;
    const start = starts && mapGet(starts, transaction);
    if (starts !== undefined && prepared === undefined) starts = mapDelete(starts, transaction);
    for (const { key } of settled.writes) {
      // Some members of a shared commit may still be prepared.
      if (prepared !== undefined && intentOn(after, key) === transaction) continue;
      const isGiven = leaseIn(after, 'key', key)?.armedAt === settled.index;
      leases = isGiven ? withGivenLease(turn, leases, applied, key, start) : withoutDelay(leases, key);
    }
  }
  return { leases, starts: starts?.size === 0 ? undefined : starts };
}

/** Adds the lease that a transaction has given to a key. `start` is undefined if an earlier leader has prepared it. */
function withGivenLease(
  turn: Turn,
  leases: Leases,
  { after, group }: Applied,
  name: string,
  start: MonotonicMs | undefined,
): Leases {
  const { maxClockDriftPercent } = turn.options;
  const given = present(leaseIn(after, 'key', name), () => `the key ${name} has no lease`);
  const { armedAt, expiresMs } = given;
  const lead = group && leadOf(group);
  const endsAt =
    start === undefined && lead !== undefined
      ? endOfInherited(lead, given, maxClockDriftPercent)
      : lastMomentOf(start ?? turn.now.monotonic, expiresMs, maxClockDriftPercent);
  const lease = { space: 'key', name, armedAt, endsAt } as const;
  if (group === undefined) return withLease(leases, lease);
  const kept = withKeptLease(turn, leases, after, lease, false);
  const isPaged = armedLease(kept, 'key', name) === undefined;
  return isPaged && kept.paged !== undefined && start !== undefined
    ? { ...kept, paged: withMark(kept.paged, armedAt, start) }
    : kept;
}

/** A write intent has kept the key from expiring. Without the intent it is due at once, so that no listing shows it. */
function withoutDelay(leases: Leases, name: string): Leases {
  const known = armedLease(leases, 'key', name);
  if (known?.retryAt === undefined) return leases;
  const { retryAt: _, ...due } = known;
  return withLease(leases, due);
}
