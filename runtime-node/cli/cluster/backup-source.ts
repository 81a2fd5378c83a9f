/** The source of the backup commands' answers: a node, or the store itself. */

import { existsSync } from 'node:fs';

import { InvalidArgumentError } from 'commander';

import { chainOf, verifyChain, type Catalog } from '../../../core/backup/catalog.js';
import { backupIdOf } from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { messageIn, parseObject } from '../../service/client/json-body.js';
import { infosOfCatalog, type BackupInfo } from '../../store/backups/info.js';
import type { StoreOptions } from '../../store/backups/options.js';
import { runTask } from '../../store/backups/run-task.js';
import { openStore, type BackupStore } from '../../store/backups/store.js';
import type { AdminKeyFlags } from '../shared/admin-key-flag.js';
import { ExitCode } from '../shared/exit-codes.js';
import { connectionsOf, type TlsFlags } from '../shared/tls-options.js';
import { requestAdmin, type Judgement } from '../../store/client/admin-request.js';

export interface NodeFlags extends AdminKeyFlags, TlsFlags {
  readonly endpoints: readonly string[];
  readonly timeout: number;
}

/** A refusal that ends a command. */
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

/** Runs a command, and prints its refusal. */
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
  throw new InvalidArgumentError(
    'The id of a backup is a GUID, as `wavetank backup list` shows it (with --backup-store if no node runs).',
  );
}

/** Failures that are specific to one node, so that another node may succeed. */
const OF_ONE_NODE: readonly unknown[] = ['PartitionCaptureFailed', 'CutUnverified', 'Cancelled'];

/** Asks the nodes in their order, until one gives a final answer. */
export async function askNode<Answer>(flags: NodeFlags, path: string, body?: object): Promise<Answer> {
  const { endpoints, timeout: timeoutMs, adminApiKeyFile } = flags;
  const result = await requestAdmin<Answer>(
    { endpoints, timeoutMs, connections: connectionsOf(flags), adminApiKey: adminApiKeyFile?.keys[0] },
    {
      method: body === undefined ? 'GET' : 'POST',
      path,
      body,
      retry: 'eachOnce',
      attemptMs: () => timeoutMs,
      judge({ status, body: text, fields }): Judgement<Answer> {
        // Wrap the body in an object, so that `parseObject` parses any JSON value. Some answers are arrays.
        const answer = parseObject(`{"answer":${text}}`)?.['answer'] as Answer | undefined;
        if (status === 200 && answer !== undefined) return { answer };
        const outcome = fields?.['error'];
        if (typeof outcome !== 'string' || OF_ONE_NODE.includes(outcome)) return {};
        throw new BackupRefused(outcome, messageIn(text, status));
      },
    },
  );
  if (result.type === 'Answered') return result.answer;
  if (result.type === 'Refused' && !result.isUncertain)
    throw new BackupRefused(result.refusal, result.reason);
  if (!result.isUncertain) throw new BackupRefused('Unavailable', result.reason, ExitCode.unreachable);
  const message = `the node may still be at work; see \`wavetank backup list\`. ${result.reason}`;
  throw new BackupRefused('Unknown', message, ExitCode.unknownOutcome);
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
  const catalog = await readCatalog(store, signal);
  return {
    list: () => Promise.resolve(infosOfCatalog(catalog)),
    async verify(id) {
      const chain = chainOf(catalog, id);
      await runTask(verifyChain(chain), { store, signal });
      return chain.length;
    },
  };
}

/** Reads the catalog for a command. A missing folder is only a warning, because a node makes it with its first backup. */
export async function readCatalog(store: BackupStore, signal: AbortSignal): Promise<Catalog> {
  const catalog = await store.catalog(signal);
  if (store.folder !== undefined && !existsSync(store.folder))
    process.stderr.write(
      `warning: the folder ${store.folder} does not exist. Check --backup-store, and that its disk is mounted.\n`,
    );
  return catalog;
}
