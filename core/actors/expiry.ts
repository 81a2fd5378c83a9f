/**
 * Expiry: what has expired, by the judgment of a leader.
 *
 * A key, a lock or a hold ends by a command that says so (`Command.lapsed`), never by itself. The leader adds this to the next command that
 * looks at the thing. A read that finds something expired becomes a command for that purpose, and what nobody asks for is swept
 * (`sweep.ts`). If the command comes too late, after the lease was extended, it names an entry that no longer arms the lease, and has no
 * effect.
 *
 * Nothing expires before its lease has run its whole length on this leader's clock, with what two clocks may drift apart (`leases/`). While
 * no lease can have ended, an operation pays one comparison for all this.
 */

import {
  armedLease,
  isAnyOver,
  lastMomentOf,
  leaseIn,
  withLease,
  withoutLease,
  type Leases,
  type Space,
} from '../leases/leases.js';
import { assert } from '../machine/assert.js';
import type { LogIndex } from '../machine/units.js';
import type { Command, Lapse, Operation } from '../operations/command.js';
import type { Contents } from '../partition/contents.js';
import { holdIdOf } from '../partition/mvcc/holds.js';
import { lapsesIn } from '../partition/expired.js';
import type { Turn } from './turn.js';
import { writtenBy } from './written-keys.js';
import type { LeaderState } from './leader-state.js';
import { purgedBy } from '../partition/ranges/purge.js';

/** What has expired of all that a persistent operation looks at; undefined for nothing. */
export function expiriesFor(
  turn: Turn,
  { leases, unseen, since, inherited }: LeaderState,
  contents: Contents,
  operation: Operation,
): readonly Lapse[] | undefined {
  const now = turn.now.monotonic;
  if (unseen === undefined && !isAnyOver(leases, now)) return undefined;
  const { maxClockDriftPercent } = turn.options;
  const lapsed = lapsesIn(contents, operation, (space, name, { armedAt, expiresMs }) => {
    const known = armedLease(leases, space, name);
    if (known !== undefined && known.armedAt === armedAt) return now > known.endsAt;
    assert(
      armedAt <= inherited,
      () => `the ${space} ${name} was armed at ${armedAt} under this leader, which does not know when`,
    );
    return now > lastMomentOf(since, expiresMs, maxClockDriftPercent);
  });
  return lapsed.length === 0 ? undefined : lapsed;
}

/** What has expired among the ephemeral keys and locks. */
export function ephemeralExpiriesFor(
  turn: Turn,
  { ephemeral }: LeaderState,
  operation: Operation,
): readonly Lapse[] | undefined {
  const { state, leases } = ephemeral;
  const now = turn.now.monotonic;
  if (!isAnyOver(leases, now)) return undefined;
  const lapsed = lapsesIn(state, operation, (space, name) => {
    const known = armedLease(leases, space, name);
    return known !== undefined && now > known.endsAt;
  });
  return lapsed.length === 0 ? undefined : lapsed;
}

/** The leases after a command was applied, at `index`, to what was `before` and is now `contents`. */
export function leasesAfter(
  turn: Turn,
  leases: Leases,
  before: Contents,
  contents: Contents,
  index: LogIndex,
  { operation, lapsed }: Command,
): Leases {
  let next = leases;
  if (lapsed !== undefined) {
    for (const { space, name } of lapsed) next = noted(turn, next, contents, space, name, index);
  }
  switch (operation.type) {
    case 'Set':
    case 'Delete':
    case 'Extend': {
      const arms = operation.type !== 'Delete' && operation.expiresMs !== undefined;
      if (!arms && next.armed.size === 0) return next;
      return noted(turn, next, contents, 'key', operation.key, index);
    }
    case 'AcquireLock':
    case 'ExtendLock':
    case 'ReleaseLock':
      return noted(turn, next, contents, 'lock', operation.resource, index);
    case 'CommitAtOnce':
    case 'Settle':
      for (const { key } of writtenBy(before, operation)) {
        next = noted(turn, next, contents, 'key', key, index);
      }
      return next;
    case 'ImportRange':
      for (const { stored } of operation.keys) next = noted(turn, next, contents, 'key', stored.key, index);
      return next;
    case 'PurgeRange':
      if (contents.keys === before.keys) return next;
      for (const [key] of purgedBy(before, operation).entries) next = withoutLease(next, 'key', key);
      return next;
    case 'AcquireHold':
      return noted(turn, next, contents, 'hold', holdIdOf(operation.holder, operation.timestamp), index);
    case 'RenewHold':
    case 'ReleaseHold':
      return noted(turn, next, contents, 'hold', operation.hold, index);
    default:
      return next;
  }
}

/** Notes what became of the lease of one name by the command at `index`. */
function noted(
  turn: Turn,
  leases: Leases,
  contents: Contents,
  space: Space,
  name: string,
  index: LogIndex,
): Leases {
  const lease = leaseIn(contents, space, name);
  if (lease?.armedAt === index) {
    const { maxClockDriftPercent } = turn.options;
    const endsAt = lastMomentOf(turn.now.monotonic, lease.expiresMs, maxClockDriftPercent);
    return withLease(leases, { space, name, armedAt: index, endsAt });
  }
  return lease === undefined ? withoutLease(leases, space, name) : leases;
}
