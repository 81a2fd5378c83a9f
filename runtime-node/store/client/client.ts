/** The client: locks, key/values, sequences, holds, transactions and scripts, independent of the transport (`ClientPort`). */

import { refuseUnknown } from '../../../core/machine/known-options.js';
import { withCheckedOptions } from './checked-calls.js';
import type { ApplicationClient } from './client-types.js';
import { createEntities } from './entities.js';
import { createHistoryHolds } from './history-holds.js';
import { createHolds } from './holds.js';
import { createHttpPort } from './http-port.js';
import { CLIENT, type ClientOptions, type CommonOptions } from '../../service/client/client-options.js';
import { createKeys } from './keys.js';
import { createLocks } from './locks.js';
import { createPartitioning } from './partitioning.js';
import type { ClientPort } from './port.js';
import { createScripts } from './scripts.js';
import { createSequences } from './sequences.js';
import { createTransactions } from './transactions.js';
import { createWorkflows } from './workflows.js';

export type { ApplicationClient, WavetankClient } from './client-types.js';

/**
 * Creates a client of a cluster. It connects at the first operation.
 *
 * An operation goes to the leader of its partition, if that is known and among the endpoints. Otherwise it goes to the node
 * that answered last, and then to the next one. Any node forwards an operation to the leader. Scripts that write go to the
 * leader of the first partition, where those of all clients can share a commit.
 *
 * @example
 * ```ts
 * await using client = createClient({ endpoints: ['http://127.0.0.1:2070', 'http://127.0.0.1:2080'] });
 * await client.keys.set('greeting', 'hello');
 * console.log(await client.keys.getText('greeting')); //=> hello
 * ```
 *
 * @throws TypeError for no endpoint, or one that is no URL, for credentials that cannot be used, and for an unknown option.
 */
export function createClient(given: ClientOptions): ApplicationClient {
  refuseUnknown('createClient', given, CLIENT);
  const { endpoints, tls, token, routed, adminApiKey, ...common } = given;
  const options = {
    tls: { ...tls, ...(token === undefined ? {} : { token }) },
    ...(routed === undefined ? {} : { routed }),
  };
  return clientOver(createHttpPort({ endpoints, adminApiKey, ...options }), common);
}

const TIMEOUT_MS = 10_000;

export function clientOver(port: ClientPort, options: CommonOptions): ApplicationClient {
  const { timeoutMs = TIMEOUT_MS, onBackgroundError = () => undefined } = options;
  const { locks, endWaits } = createLocks({ port, timeoutMs, onBackgroundError });
  const close = (): Promise<void> => endWaits()?.then(() => port.close()) ?? port.close();
  return withCheckedOptions({
    locks,
    keys: createKeys(port, timeoutMs, onBackgroundError),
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
  });
}
