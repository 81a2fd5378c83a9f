/** The estimated memory of a leader's tables outside its partition. They cannot be evicted, so the cache of keys shrinks by this amount. */

import { bytesOfLeases } from '../leases/leases.js';
import type { LeaderView } from './turn.js';

/** The bytes of the key-values actor and the locks actor. */
export function leaderBytes(keyValues: LeaderView | undefined, locks: LeaderView | undefined): number {
  return bytesOf(keyValues) + bytesOf(locks);
}

function bytesOf(tables: LeaderView | undefined): number {
  if (tables === undefined) return 0;
  const { leases } = tables;
  return bytesOfLeases(leases) + (leases.paged?.bytes ?? 0) + ephemeralBytes(tables);
}

export function ephemeralBytes(tables: LeaderView | undefined): number {
  return tables === undefined ? 0 : bytesOfLeases(tables.ephemeral.leases) + (tables.ephemeral.bytes ?? 0);
}
