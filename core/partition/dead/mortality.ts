/** Dead entries: keys that are deleted or expired, and locks that are released or expired. */

import type { Timestamp } from '../../clock/hybrid-clock.js';
import type { Mortality } from '../../collections/census.js';
import type { KeyEntry, KeyVersion } from '../../operations/entries.js';
import { NEVER_WRITTEN } from '../key-entry.js';
import type { LockEntry } from '../lock-entry.js';
import { historyLength, isLive, revisionBefore } from '../mvcc/key-history.js';

/** When the version was deleted or expired; undefined while it lives. */
export function deathOf(version: KeyVersion): Timestamp | undefined {
  if (isLive(version)) return undefined;
  return version.deleted ? version.lastModified : version.lapsedAt;
}

export const KEY_MORTALITY: Mortality<KeyEntry> = {
  diedAtMs: (entry) => deathOf(entry)?.wall,
  hasRemains: (entry) =>
    entry.value !== null ||
    historyLength(entry) > 0 ||
    revisionBefore(entry) > (entry.forgotten ?? NEVER_WRITTEN),
};

export const LOCK_MORTALITY: Mortality<LockEntry> = {
  diedAtMs: ({ owner, lapsed, lastModified }) => (owner === null || lapsed ? lastModified.wall : undefined),
  hasRemains: () => false,
};

/** For maps that have no dead entries. */
export const IMMORTAL: Mortality<unknown> = { diedAtMs: () => undefined, hasRemains: () => false };
