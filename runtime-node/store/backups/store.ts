/** A backup store: its files with a time limit for each request, and the catalog of its backups. */

import { resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';

import {
  filesByBackup,
  type Catalog,
  type CatalogEntry,
  type StoredFile,
} from '../../../core/backup/catalog.js';
import { manifestName, parseManifest, type Manifest } from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { decodeText } from '../../adapter/support/decode-text.js';
import type { BackupFiles } from './files.js';
import { folderFiles } from './folder-files.js';
import { DEFAULT_STORE_TIMEOUT_MS, s3LocationOf, type StoreOptions } from './options.js';
import type { Packing } from './packing.js';

/** Each method rejects with `BackupError`, also when the signal is aborted. */
export interface BackupStore extends BackupFiles {
  /** The absolute path of the backup folder; undefined for S3. */
  readonly folder: string | undefined;
  readonly key: Uint8Array | undefined;
  readonly packing: Packing;
  catalog(signal: AbortSignal): Promise<Catalog>;
}

/** The largest manifest that is read. It is enough for a backup with half a million data files. */
const MAX_MANIFEST_BYTES = 64 << 20;

/** @throws Error for invalid options. No request is sent to the store yet. */
export async function openStore(options: StoreOptions): Promise<BackupStore> {
  const location = s3LocationOf(options.store);
  if (location === undefined) {
    const folder = resolve(options.store);
    return { ...storeOver(folderFiles(folder), options), folder };
  }
  const { s3Files } = await import('./s3-files.js');
  const files = s3Files(location, options.s3 ?? {}, options.timeoutMs ?? DEFAULT_STORE_TIMEOUT_MS);
  // No outer timeout is set, because `s3Files` already limits each attempt.
  return storeOver(files, { ...options, timeoutMs: NO_TIMEOUT_MS });
}

const NO_TIMEOUT_MS = 0x7fff_ffff;

export function storeOver(files: BackupFiles, options: Omit<StoreOptions, 'store'>): BackupStore {
  const { key, timeoutMs = DEFAULT_STORE_TIMEOUT_MS, bytesPerSecond } = options;
  const overdue = new Set<Promise<unknown>>();

  async function limited<T>(
    what: string,
    outer: AbortSignal,
    work: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    if (outer.aborted) throw cancelled(outer);
    // On a hanging file system each request blocks a thread of the pool, and the node's log needs the same threads.
    if (overdue.size > 0)
      throw new BackupError(
        'IoError',
        'the backup store still has not answered an earlier request. Check its mount',
      );
    const inner = new AbortController();
    const cancel = (): void => inner.abort(cancelled(outer));
    const working = work(inner.signal);
    const timer = setTimeout(() => {
      overdue.add(working);
      const done = (): void => void overdue.delete(working);
      working.then(done, done);
      const message = `the backup store did not ${what} within ${timeoutMs / 1_000} s. Check the store, or raise --backup-timeout`;
      inner.abort(new BackupError('IoError', message));
    }, timeoutMs);
    outer.addEventListener('abort', cancel);
    try {
      return await new Promise<T>((answer, reject) => {
        inner.signal.addEventListener('abort', () => reject(inner.signal.reason as Error));
        working.then(answer, reject);
      });
    } finally {
      clearTimeout(timer);
      outer.removeEventListener('abort', cancel);
    }
  }

  async function pace(bytes: number, startedAt: number, signal: AbortSignal): Promise<void> {
    const leftMs =
      bytesPerSecond === undefined ? 0 : (1_000 * bytes) / bytesPerSecond - (performance.now() - startedAt);
    if (leftMs >= 1) await sleep(leftMs, undefined, { signal }).catch(() => undefined);
  }

  const store: BackupStore = {
    folder: undefined,
    key,
    packing: options,
    async get(name, signal) {
      const startedAt = performance.now();
      const bytes = await limited(`deliver ${name}`, signal, (inner) => files.get(name, inner));
      await pace(bytes?.length ?? 0, startedAt, signal);
      return bytes;
    },
    async put(name, bytes, signal) {
      const startedAt = performance.now();
      await limited(`take ${name}`, signal, (inner) => files.put(name, bytes, inner));
      await pace(bytes.length, startedAt, signal);
    },
    remove: (name, signal) => limited(`delete ${name}`, signal, (inner) => files.remove(name, inner)),
    list: (signal) => limited('list its files', signal, (inner) => files.list(inner)),
    async catalog(signal) {
      const catalog = new Map<string, CatalogEntry>();
      for (const [id, own] of filesByBackup(await store.list(signal)))
        catalog.set(id, await readEntry(store, id, own, signal));
      return catalog;
    },
  };
  return store;
}

/** The error for a cancelled operation, with the signal's reason as its message. */
export function cancelled({ reason }: AbortSignal): BackupError {
  return new BackupError('Cancelled', typeof reason === 'string' ? reason : 'it was cancelled');
}

async function readEntry(
  store: BackupStore,
  id: string,
  files: readonly StoredFile[],
  signal: AbortSignal,
): Promise<CatalogEntry> {
  const entry = { id, files, manifest: undefined, problem: undefined };
  const listed = files.find(({ name }) => name === manifestName(id));
  if (listed === undefined) return entry;
  if (listed.bytes > MAX_MANIFEST_BYTES)
    return {
      ...entry,
      problem: new BackupError('CorruptArtifact', `${listed.name} is too large for a manifest`),
    };
  try {
    const bytes = await store.get(listed.name, signal);
    return bytes === undefined ? entry : { ...entry, manifest: signedManifest(store, id, decodeText(bytes)) };
  } catch (error) {
    if (signal.aborted) throw error;
    const problem =
      error instanceof BackupError ? error : new BackupError('CorruptArtifact', `${listed.name} is no text`);
    return { ...entry, problem };
  }
}

function signedManifest({ key, packing: { formerKeys } }: BackupStore, id: string, text: string): Manifest {
  try {
    return parseManifest(id, text, key);
  } catch (error) {
    if (formerKeys?.key === undefined) throw error;
    const manifest = parseManifest(id, text, formerKeys.key);
    formerKeys.warn(
      'a backup is signed with the whole key file, including its comments. Do not edit the file until that backup is deleted',
    );
    return manifest;
  }
}
