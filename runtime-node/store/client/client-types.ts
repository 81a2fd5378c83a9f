/** The types of the client of the store. */

import type { ApplicationEntities, Entities } from './entities.js';
import type { HistoryHolds } from './history-holds.js';
import type { Holds } from './holds.js';
import type { Keys } from './keys.js';
import type { Locks } from './lock.js';
import type { Partitioning } from './partitioning.js';
import type { Scripts } from './scripts.js';
import type { Sequences } from './sequences.js';
import type { Transactions } from './transactions.js';
import type { Workflows } from './workflows.js';

/**
 * Locks, key/values, sequences, holds, transactions and scripts: of a cluster (`createClient`), or of a node in this process
 * (`startEmbedded`).
 */
export interface WavetankClient extends Transactions, Scripts, Entities, Partitioning, AsyncDisposable {
  readonly locks: Locks;
  readonly keys: Keys;
  readonly sequences: Sequences;
  readonly holds: Holds;
  readonly historyHolds: HistoryHolds;
  /** Closes all connections. Calls in progress fail with the code `closed`. Calling it again is safe. */
  close(): Promise<void>;
}

/** The result of `createClient`: a `WavetankClient` that also lists entities, subscribes to them, and controls workflows. */
export interface ApplicationClient
  extends Omit<WavetankClient, keyof Entities>, ApplicationEntities, Workflows {}
