/** The stored entry of a lock. The entry outlives the lease, so that fencing tokens never decrease (but see `dead/reclaim.ts`). */

import type { Timestamp } from '../clock/hybrid-clock.js';
import type { LogIndex } from '../machine/units.js';

export interface LockEntry {
  /** The owner; after an expiry, the last owner; null once released. */
  readonly owner: Uint8Array | null;
  /** The token of the last grant; the first one is 0. */
  readonly fencingToken: number;
  /** The lease in milliseconds, and the index of the entry from which it counts; both 0 when the lock is free. */
  readonly expiresMs: number;
  readonly armedAt: LogIndex;
  /**
   * When the lease ends, by the clock of the leader that granted it. For information only: it may last longer. Zero
   * when the lock is free.
   */
  readonly expires: Timestamp;
  /** The lease has expired: the lock is free, but its last owner may still release it. */
  readonly lapsed: boolean;
  readonly lastModified: Timestamp;
  /** The newest claim of the owner, and the number of that claim's last extension. These and the rest exist only while it is held. */
  readonly claim?: number;
  readonly serial?: number;
  /** The running lease was granted to an earlier claim. So no claim can shorten or release it. */
  readonly isInherited?: true;
  /** A lease that begins when the running one ends. */
  readonly next?: NextLease;
}

export interface NextLease {
  readonly expiresMs: number;
  /** The end that was promised, by the clock of the leader that granted it. For information only. */
  readonly expires: Timestamp;
}
