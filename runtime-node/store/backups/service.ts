/** The backup service of a running node, behind REST and gRPC. Jobs that read or write all data run one at a time. */

import { randomUUID } from 'node:crypto';
import { setMaxListeners } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';

import {
  chainOf,
  checkOwn,
  isOfCluster,
  leafOf,
  manifestsIn,
  verifyChain,
  type Catalog,
  type Chain,
  type ClusterIdentity,
} from '../../../core/backup/catalog.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { findGarbage } from '../../../core/backup/retention.js';
import type { NodeMachine } from '../../../core/node/host.js';
import { saySeldom } from '../../adapter/support/rate-limited-log.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { reasonOf } from '../../adapter/storage/trouble.js';
import { createCutter, type CutNode } from './cutter.js';
import { deleteGarbage, provenGarbage, reportOf, type GarbageReport } from './garbage.js';
import { infosOfCatalog, infosOfChain, type BackupInfo } from './info.js';
import { backupMetrics, newCounts } from './metrics.js';
import { DEFAULT_CUT_TIMEOUT_MS, type BackupOptions } from './options.js';
import { overlap, targetBelow } from './restore-root.js';
import { restore, type RestoreRequest } from './restore.js';
import { runTask } from './run-task.js';
import { cancelled, openStore } from './store.js';
import { storeSubject, takeBackup, type BackupRequest, type BackupSubject } from './take.js';

export interface BackupService extends BackupJobs {
  /** Wraps the machine, so that the service sees its steps. */
  around(machine: NodeMachine): NodeMachine;
}

type CounterChoices = Pick<RestoreRequest, 'lockWaitMs' | 'skip'>;

/** The requests reject with `BackupError`. Ids are GUIDs in lower case. */
export interface BackupJobs {
  /** Reads the catalog, so that the time of the last backup survives a restart, and wrong settings show before the first backup. */
  started(): void;
  take(request: BackupRequest): Promise<BackupInfo>;
  list(): Promise<readonly BackupInfo[]>;
  chain(id: string): Promise<readonly BackupInfo[]>;
  /** Like `chain`, but first reads all data of the chain. */
  verify(id: string): Promise<readonly BackupInfo[]>;
  collectGarbage(isDryRun: boolean): Promise<GarbageReport>;
  /** Writes the data folder of a cluster of one node. @param timeMs 0 for the end of the chain. */
  restore(id: string, targetDir: string, timeMs: number, choices?: CounterChoices): Promise<RestoreAnswer>;
  /**
   * Runs the work after the earlier backup jobs, so that no backup pins the node's files meanwhile. Returns false and skips the
   * work if those jobs take longer than `waitMs`.
   */
  betweenJobs(work: () => Promise<void>, waitMs: number): Promise<boolean>;
  metrics(): string;
  /** Cancels the work in progress. */
  close(): Promise<void>;
}

export interface RestoreAnswer {
  readonly targetDir: string;
  readonly partitionsRestored: number;
  /** The number of key versions that were restored. */
  readonly entriesApplied: number;
  readonly lastAppliedPhysicalMs: number;
  readonly chain: readonly BackupInfo[];
  readonly outcome: 'Ok';
  readonly minRecoverablePhysicalMs: number;
  readonly maxRecoverablePhysicalMs: number;
}

export interface BackupNode extends CutNode {
  readonly cluster: string;
  readonly dataFolder: string;
}

const MAX_WAITING = 8;
const WARN_EVERY_MS = 60_000;

/** @throws StartRefused for invalid options. A failing store does not keep the node from starting. */
export async function createBackupService(options: BackupOptions, node: BackupNode): Promise<BackupService> {
  const cutter = createCutter(node, options.cutTimeoutMs ?? DEFAULT_CUT_TIMEOUT_MS);
  const jobs = await openBackupJobs(options, node, storeSubject(cutter));
  return {
    ...jobs,
    around(machine) {
      const followed = cutter.around(machine);
      return {
        ...followed,
        start(boot) {
          const step = followed.start(boot);
          jobs.started();
          return step;
        },
      };
    },
  };
}

/** Like `createBackupService`, for any subject. */
export async function openBackupJobs(
  options: BackupOptions,
  node: Pick<BackupNode, 'cluster' | 'node' | 'dataFolder' | 'log'>,
  subject: BackupSubject,
): Promise<BackupJobs> {
  const { cluster, dataFolder, log } = node;
  const seldom = saySeldom(WARN_EVERY_MS);
  const formerKeys = options.formerKeys && {
    ...options.formerKeys,
    warn: (text: string) => seldom.about(text, () => log.warn({ event: 'backup-former-key' }, text)),
  };
  const store = await openStore({ ...options, formerKeys }).catch((error: unknown) => {
    throw new StartRefused(reasonOf(error));
  });
  if (store.folder !== undefined && (await overlap(store.folder, dataFolder)))
    throw new StartRefused(
      `the backup folder ${store.folder} overlaps the data folder: give one on another disk`,
    );
  const counts = newCounts();
  const stopping = new AbortController();
  const { signal } = stopping;
  // Every request to the store listens to this signal, and many clients may list at once.
  setMaxListeners(0, signal);
  const own = (): ClusterIdentity => ({ cluster, clusterId: subject.clusterId() });
  let queue: Promise<unknown> = Promise.resolve();
  let waiting = 0;
  let onStop: (() => void) | undefined;

  function inTurn<T>(work: () => Promise<T>): Promise<T> {
    if (waiting > MAX_WAITING) {
      const message = `${MAX_WAITING} requests about backups wait on this node already: try again later`;
      return Promise.reject(new BackupError('PartitionCaptureFailed', message));
    }
    waiting += 1;
    const result = queue.then(() => (signal.aborted ? Promise.reject(cancelled(signal)) : work()));
    queue = result.catch(() => undefined).then(() => (waiting -= 1));
    return result;
  }

  async function readCatalog(): Promise<Catalog> {
    const catalog = await store.catalog(signal);
    const newest = manifestsIn(catalog).findLast((manifest) => isOfCluster(manifest, own()));
    counts.lastSuccessMs = Math.max(counts.lastSuccessMs, newest?.createdMs ?? 0);
    return catalog;
  }

  function ownChain(catalog: Catalog, id: string): Chain {
    const chain = chainOf(catalog, id);
    checkOwn(leafOf(chain), own());
    return chain;
  }

  async function collectGarbage(isDryRun: boolean): Promise<GarbageReport> {
    const found = findGarbage(await readCatalog(), own(), options.retention ?? {}, subject.nowMs());
    const garbage = await provenGarbage(store, found, signal);
    if (!isDryRun) await deleteGarbage(store, garbage, deleting, signal);
    return reportOf(garbage, !isDryRun);
  }

  function deleting(backup: string, files: number, reason: string): void {
    log.info({ event: 'backup-deleted', backup, files }, `deleting the backup ${backup}: ${reason}`);
  }

  function warn(what: string): (error: unknown) => void {
    return (error) => {
      if (!signal.aborted) log.warn({ event: 'backup-store-failed' }, `${what}: ${reasonOf(error)}`);
    };
  }

  async function take(request: BackupRequest): Promise<BackupInfo> {
    const startedAt = performance.now();
    counts.isRunning = true;
    try {
      const info = await takeBackup({ store, subject, node: node.node, own, deleting, signal }, request);
      const { backupId, parentBackupId, sizeBytes } = info;
      counts.made[parentBackupId === null ? 'Full' : 'Incremental'] += 1;
      counts.lastSuccessMs = Date.parse(info.createdAtUtc);
      counts.lastDurationMs = Math.round(performance.now() - startedAt);
      counts.lastBytes = sizeBytes;
      log.info({ event: 'backup-taken', backup: backupId, bytes: sizeBytes }, `took the backup ${backupId}`);
      if (info.warning !== undefined) log.warn({ event: 'backup-has-gaps', backup: backupId }, info.warning);
      await collectGarbage(false).catch(warn('old backups were not deleted'));
      return info;
    } catch (error) {
      const outcome = error instanceof BackupError ? error.outcome : 'IoError';
      counts.failures[outcome] = (counts.failures[outcome] ?? 0) + 1;
      log.error({ event: 'backup-failed', outcome }, `a backup failed: ${reasonOf(error)}`);
      throw error;
    } finally {
      counts.isRunning = false;
    }
  }

  async function restoreBelowRoot(
    id: string,
    targetDir: string,
    asked: number,
    choices?: CounterChoices,
  ): Promise<RestoreAnswer> {
    if (options.restoreRoot === undefined) {
      const message =
        'clients may not restore backups on this node: start it with --restore-root, or use `wavetank restore`';
      throw new BackupError('NotConfigured', message);
    }
    const inUse = store.folder === undefined ? [dataFolder] : [dataFolder, store.folder];
    const target = await targetBelow(options.restoreRoot, targetDir, inUse);
    const catalog = await readCatalog();
    const chain = ownChain(catalog, id);
    const timeMs = asked === 0 ? undefined : asked;
    const only = { node: 1, token: randomUUID() };
    const restored = await restore(
      store,
      { catalog, chain, timeMs, target, voters: [1], only, cluster, ...choices },
      signal,
    );
    for (const warning of restored.warnings) log.warn({ event: 'backup-store-failed' }, warning);
    log.info({ event: 'backup-restored', backup: id, target }, `restored the backup ${id} into ${target}`);
    return {
      targetDir: target,
      partitionsRestored: restored.partitions + restored.splits,
      entriesApplied: restored.versions,
      lastAppliedPhysicalMs: restored.timeMs,
      chain: infosOfChain(chain),
      outcome: 'Ok',
      minRecoverablePhysicalMs: chain[0].timeMs,
      maxRecoverablePhysicalMs: leafOf(chain).timeMs,
    };
  }

  return {
    started: () => void inTurn(readCatalog).catch(warn('the backups cannot be listed')),
    take: (request) => inTurn(() => take(request)),
    list: async () => infosOfCatalog(await readCatalog(), own()),
    chain: async (id) => infosOfChain(chainOf(await readCatalog(), id), own()),
    verify: (id) =>
      inTurn(async () => {
        const chain = ownChain(await readCatalog(), id);
        await runTask(verifyChain(chain), { store, signal });
        return infosOfChain(chain);
      }),
    collectGarbage: (isDryRun) => inTurn(() => collectGarbage(isDryRun)),
    restore: (...request) => inTurn(() => restoreBelowRoot(...request)),
    async betweenJobs(work, waitMs) {
      const earlier = queue;
      const isFree = Promise.race([earlier.then(() => true), sleep(waitMs, false, { ref: false })]);
      const result = isFree.then((may) => may && work().then(() => true));
      // The work may go on until the storage closes, which happens after this service closes. So `close` must not wait for it.
      const stopped = new Promise<void>((resolve) => (onStop = resolve));
      queue = Promise.allSettled([earlier, Promise.race([result, stopped])]).then(() => undefined);
      return result;
    },
    metrics: () => backupMetrics(counts),
    async close() {
      stopping.abort('this node is stopping: ask another node');
      onStop?.();
      await queue;
    },
  };
}
