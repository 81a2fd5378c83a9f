/** Where the backup commands get their answers: from a node, or from the store itself. */

import { InvalidArgumentError } from 'commander';

import { chainOf, verifyChain, type Catalog } from '../../../core/backup/catalog.js';
import { backupIdOf } from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { urlAt } from '../../client/base-url.js';
import { exchange, openConnections } from '../../client/http.js';
import { messageIn, parseObject } from '../../client/rest-fields.js';
import { tellTroubles } from '../../client/troubles.js';
import { infosOfCatalog, type BackupInfo } from '../../store/backups/info.js';
import type { StoreOptions } from '../../store/backups/options.js';
import { runTask } from '../../store/backups/run-task.js';
import { openStore } from '../../store/backups/store.js';
import { ADMIN_KEY_HEADER } from '../../support/admin-key.js';
import type { AdminKeyFlags } from '../shared/admin-key-flag.js';
import { ExitCode } from '../shared/exit-codes.js';
import { tlsOf, type TlsFlags } from '../shared/tls-options.js';

export interface NodeFlags extends AdminKeyFlags, TlsFlags {
  readonly endpoints: readonly string[];
  readonly timeout: number;
}

/** Ends a command. */
export class BackupRefused extends Error {
  override readonly name = 'BackupRefused';
  readonly outcome: string;
  readonly exitCode: number;

  constructor(outcome: string, message: string, exitCode: number = ExitCode.no) {
    super(message);
    this.outcome = outcome;
    this.exitCode = exitCode;
  }
}

/** Runs a command, and tells its refusal. */
export async function reportingRefusals(json: boolean | undefined, work: () => Promise<void>): Promise<void> {
  try {
    await work();
  } catch (error) {
    if (!(error instanceof BackupRefused || error instanceof BackupError)) throw error;
    const { outcome, message } = error;
    if (json === true) process.stdout.write(`${JSON.stringify({ outcome, message })}\n`);
    process.stderr.write(`error: ${outcome}: ${message}\n`);
    const code = outcome === 'Cancelled' ? ExitCode.interrupted : ExitCode.no;
    process.exitCode = error instanceof BackupRefused ? error.exitCode : code;
  }
}

export function backupId(text: string): string {
  const id = backupIdOf(text.trim());
  if (id !== undefined) return id;
  throw new InvalidArgumentError('The id of a backup is a GUID, as `wavetank backup list` shows it.');
}

/** Another node may be able to do it. */
const OF_ONE_NODE: readonly unknown[] = ['PartitionCaptureFailed', 'CutUnverified', 'Cancelled'];
const LONGEST_TIMEOUT_MS = 0x7fff_ffff;

/** Asks the nodes in their order, until one gives a final answer. */
export async function askNode<Answer>(flags: NodeFlags, path: string, body?: object): Promise<Answer> {
  const connections = openConnections(tlsOf(flags));
  const key = flags.adminApiKeyFile?.keys[0];
  const headers = key === undefined ? {} : { [ADMIN_KEY_HEADER]: key };
  const sent =
    body === undefined
      ? ({ method: 'GET' } as const)
      : ({ method: 'POST', body: JSON.stringify(body), headers } as const);
  const timeoutMs = Math.min(flags.timeout, LONGEST_TIMEOUT_MS);
  const troubles = new Map<string, string>();
  let isUncertain = false;
  try {
    for (const endpoint of flags.endpoints) {
      const got = await exchange({ ...sent, url: urlAt(endpoint, path), timeoutMs, connections });
      if (got.type !== 'Answered') {
        troubles.set(endpoint, got.reason);
        isUncertain ||= got.type === 'Lost' && body !== undefined;
        continue;
      }
      const parsed = parseObject(`{"answer":${got.body}}`)?.['answer'];
      if (got.status === 200 && parsed !== undefined) return parsed as Answer;
      const outcome = parseObject(got.body)?.['error'];
      const message = messageIn(got.body, got.status);
      if (typeof outcome === 'string' && !OF_ONE_NODE.includes(outcome))
        throw new BackupRefused(outcome, message);
      troubles.set(endpoint, message);
    }
  } finally {
    connections.destroy();
  }
  const told = tellTroubles(troubles);
  throw isUncertain
    ? new BackupRefused(
        'Unknown',
        `the node may still be at work; see \`wavetank backup list\`. ${told}`,
        ExitCode.unknownOutcome,
      )
    : new BackupRefused('Unavailable', told, ExitCode.unreachable);
}

export interface BackupSource {
  list(): Promise<readonly BackupInfo[]>;
  /** Reads the whole chain that ends with this backup. @returns how many backups it has. */
  verify(id: string): Promise<number>;
}

export function nodeSource(flags: NodeFlags): BackupSource {
  return {
    list: () => askNode(flags, '/v1/backups'),
    verify: async (leafBackupId) =>
      (await askNode<readonly BackupInfo[]>(flags, '/v1/backups/validate-chain', { leafBackupId })).length,
  };
}

export async function storeSource(options: StoreOptions): Promise<BackupSource> {
  const store = await openStore(options);
  const { signal } = new AbortController();
  const catalog: Catalog = await store.catalog(signal);
  return {
    list: () => Promise.resolve(infosOfCatalog(catalog)),
    async verify(id) {
      const chain = chainOf(catalog, id);
      await runTask(verifyChain(chain), { store, signal });
      return chain.length;
    },
  };
}
