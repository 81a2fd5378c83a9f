/** Starts nodes in the test's process. `loneOptions` is a cluster of one node; a larger one sets `node`, `peers` and `peerAddress`. */

import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';

import { revision, type ClientCall } from '../../../../core/index.js';
import { utf8Bytes } from '../../../../core/data/utf8.js';
import { startServer, type Server, type ServerOptions } from '../../../../runtime-node/index.js';
import { SILENT_LOG } from '../../../../runtime-node/adapter/support/log.js';

export const ANY_PORT = { host: '127.0.0.1', port: 0 };

/** The tuning for tests that count requests, or ask only once. A node answers, however long its queue or an election takes. */
export const UNHURRIED = { requestTimeoutMs: 300_000 };

/** A slow computer must not make a node refuse requests. */
export const NEVER_OVERLOADED = { maxQueueingMs: 0 };

export function loneOptions(folder: string): ServerOptions {
  return {
    cluster: 'test',
    node: 1,
    peers: new Map([[1, ANY_PORT]]),
    clientAddress: ANY_PORT,
    peerAddress: ANY_PORT,
    dataFolder: join(folder, 'data'),
    partitions: 2,
    log: SILENT_LOG,
    onFatal: expect.unreachable,
    tuning: { electionTimeoutMs: 20, heartbeatIntervalMs: 5 },
    limits: NEVER_OVERLOADED,
  };
}

export async function loneServer(folder: string, options: Partial<ServerOptions>): Promise<Server> {
  const server = await startServer({
    ...loneOptions(folder),
    ...options,
    limits: { ...NEVER_OVERLOADED, ...options.limits },
  });
  onTestFinished(() => server.stop());
  await expect.poll(() => server.status().notReady, { interval: 10 }).toBeUndefined();
  return server;
}

/** Waits until the condition holds. If it never does, the test's timeout ends the wait. */
export async function until(holds: () => boolean): Promise<void> {
  while (!holds()) await new Promise((resolve) => setTimeout(resolve, 10));
}

export function setCall(key: string, value: string): ClientCall {
  return {
    operation: {
      type: 'Set',
      key,
      value: utf8Bytes(value),
      flags: 0,
      compareValue: null,
      compareRevision: revision(0),
    },
  };
}
