/** A cluster of one node, with real sockets and a real disk, for as long as the test runs. */

import { setTimeout as delay } from 'node:timers/promises';

import type { AnyEntity } from '../../../../core/index.js';
import type { ClientLimits } from '../../../../runtime-node/service/http/limits.js';
import type { ServerOptions } from '../../../../runtime-node/index.js';
import { loneOptions, loneServer, UNHURRIED } from './lone-server.js';
import { temporaryFolder } from './temporary-folder.js';

/** The tuning for handlers that do much at once, so that a loaded computer does not interrupt them. */
export const LONG_TIMEOUT_TUNING = { entityTimeLimitMs: 60_000 };

/** Starts the node, and returns its base URL once it is ready. */
export async function realNode(
  limits: Partial<ClientLimits> = {},
  entities: readonly AnyEntity[] = [],
  tuning: ServerOptions['tuning'] = {},
): Promise<string> {
  const folder = await temporaryFolder();
  const server = await loneServer(folder, {
    partitions: 4,
    limits,
    entities,
    tuning: { ...loneOptions(folder).tuning, ...LONG_TIMEOUT_TUNING, ...UNHURRIED, ...tuning },
  });
  const endpoint = `http://127.0.0.1:${server.clientAddress.port}`;
  // Earlier requests would work, but the node's status differs until it is ready. The test's timeout ends a hopeless wait.
  while (!(await fetch(new URL('/v1/cluster/health', endpoint))).ok) await delay(10);
  return endpoint;
}
