/** The client: locks, key/values, sequences, holds, transactions and scripts, independent of the transport (`ClientPort`). */

import { createEntities, type ApplicationEntities, type Entities } from './entities.js';
import { createHistoryHolds, type HistoryHolds } from './history-holds.js';
import { createHolds, type Holds } from './holds.js';
import { createHttpPort } from './http-port.js';
import type { ClientOptions, CommonOptions } from './common/client-options.js';
import { createKeys, type Keys } from './keys.js';
import type { Locks } from './lock.js';
import { createLocks } from './locks.js';
import { createPartitioning, type Partitioning } from './partitioning.js';
import type { ClientPort } from './port.js';
import { createScripts, type Scripts } from './scripts.js';
import { createSequences, type Sequences } from './sequences.js';
import { createTransactions, type Transactions } from './transactions.js';
import { createWorkflows, type Workflows } from './workflows.js';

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

/**
 * Creates a client of a cluster. It connects at the first operation.
 *
 * An operation goes to the leader of its partition, if that is known and among the endpoints. Otherwise it goes to the node
 * that answered last, and then to the next one. Any node forwards an operation to the leader.
 *
 * @example
 * ```ts
 * await using client = createClient({ endpoints: ['http://127.0.0.1:2070', 'http://127.0.0.1:2080'] });
 * await client.keys.set('greeting', 'hello');
 * console.log(await client.keys.getText('greeting')); //=> hello
 * ```
 *
 * @throws TypeError for no endpoint, or one that is no URL, and for credentials that cannot be used.
 */
export function createClient({
  endpoints,
  tls,
  token,
  routed,
  adminApiKey,
  ...common
}: ClientOptions): ApplicationClient {
  const options = {
    tls: { ...tls, ...(token === undefined ? {} : { token }) },
    ...(routed === undefined ? {} : { routed }),
  };
  return clientOver(createHttpPort({ endpoints, adminApiKey, ...options }), common);
}

const TIMEOUT_MS = 10_000;

export function clientOver(port: ClientPort, options: CommonOptions): ApplicationClient {
  const { timeoutMs = TIMEOUT_MS, onBackgroundError = () => undefined } = options;
  const close = (): Promise<void> => port.close();
  return {
    locks: createLocks({ port, timeoutMs, onBackgroundError }),
    keys: createKeys(port, timeoutMs),
    sequences: createSequences(port, timeoutMs),
    holds: createHolds(port, timeoutMs),
    historyHolds: createHistoryHolds(port, timeoutMs),
    ...createTransactions({ port, timeoutMs, onBackgroundError }),
    ...createScripts(port, timeoutMs),
    ...createEntities(port, timeoutMs),
    ...createWorkflows(port, timeoutMs),
    ...createPartitioning(port, timeoutMs),
    close,
    [Symbol.asyncDispose]: close,
  };
}
