/** A cluster of one node in this process, with a backup store. */

import { join } from 'node:path';
import { onTestFinished } from 'vitest';

import type { BackupInfo } from '../../../../runtime-node/store/backups/info.js';
import type { BackupOptions } from '../../../../runtime-node/store/backups/options.js';
import { createClient, type WavetankClient } from '../../../../runtime-node/client/index.js';
import type { Server, ServerOptions } from '../../../../runtime-node/index.js';
import { loneServer } from '../../adapter/support/lone-server.js';
import { temporaryFolder } from '../../adapter/support/temporary-folder.js';

export interface Answer<Body> {
  readonly status: number;
  readonly outcome: string | null;
  readonly body: Body & { readonly detail?: string };
}

export interface TestNode {
  readonly folder: string;
  readonly url: string;
  readonly server: Server;
  readonly client: WavetankClient;
  /** A GET without a body. @param path after `/v1/`. */
  rest<Body = BackupInfo>(path: string, body?: object): Promise<Answer<Body>>;
}

/** Its backups are in `store`, and clients may restore below `restores`. */
export async function backedUp(
  backups: Partial<BackupOptions> = {},
  options: Partial<ServerOptions> = {},
): Promise<TestNode> {
  const folder = await temporaryFolder();
  const own = { store: join(folder, 'store'), restoreRoot: join(folder, 'restores'), ...backups };
  return startNode(folder, { backups: own, ...options });
}

export async function startNode(folder: string, options: Partial<ServerOptions>): Promise<TestNode> {
  const server = await loneServer(folder, options);
  const url = `http://127.0.0.1:${server.clientAddress.port}`;
  const client = createClient({ endpoints: [url], timeoutMs: 120_000 });
  onTestFinished(() => client.close());
  return {
    folder,
    url,
    server,
    client,
    async rest<Body>(path: string, body?: object) {
      const post = {
        method: 'POST',
        headers: { 'content-type': 'application/json' },
        body: JSON.stringify(body),
      };
      const response = await fetch(`${url}/v1/${path}`, body === undefined ? {} : post);
      const outcome = response.headers.get('x-kahuna-backup-outcome');
      return { status: response.status, outcome, body: (await response.json()) as Answer<Body>['body'] };
    },
  };
}

/** Has the node restore a backup, and starts another node on the result. */
export async function restored(
  node: TestNode,
  leafBackupId: string,
  targetTimeMs = 0,
  options: Partial<ServerOptions> = {},
): Promise<WavetankClient> {
  const asked = { leafBackupId, targetDir: `at-${targetTimeMs}`, targetTimeMs, lockWaitMs: 0 };
  const { body } = await node.rest<{ targetDir: string }>('restore', asked);
  if (body.detail !== undefined) throw new Error(body.detail);
  return (await startNode(node.folder, { dataFolder: body.targetDir, ...options })).client;
}

export function told({ status, outcome, body }: Answer<unknown>): string {
  return `${status} ${outcome}: ${body.detail}`;
}
