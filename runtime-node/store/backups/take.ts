/** Takes one backup: it fixes a consistent timestamp (the cut), writes the data files (parts), and writes the manifest last. */

import { randomUUID } from 'node:crypto';

import { captureBackup, type BackupPlan } from '../../../core/backup/capture.js';
import {
  chainOf,
  chooseParent,
  problemWithFiles,
  type ClusterIdentity,
} from '../../../core/backup/catalog.js';
import {
  encodeManifest,
  manifestName,
  type BackupKind,
  type Manifest,
} from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { descendsFrom } from '../../../core/backup/taken.js';
import type { Cutter } from './cutter.js';
import { infoOf, type BackupInfo } from './info.js';
import { packs } from './packing.js';
import { runTask, type Surroundings } from './run-task.js';
import type { BackupStore } from './store.js';

export interface BackupRequest {
  readonly kind: BackupKind;
  /** The parent of an incremental backup. Default: the newest backup of this cluster. */
  readonly parent?: string | undefined;
  /** For a replicated service: in place of the node's option. */
  readonly cutTimeoutMs?: number | undefined;
}

/** What a node backs up: the store, or a replicated service. */
export interface BackupSubject {
  clusterId(): string;
  nowMs(): number;
  /** Fixes a consistent state, then calls `planOf`, and writes the parts. */
  capture(planOf: Planner, surroundings: Surroundings, request: BackupRequest): Promise<Manifest>;
}

/** @param canBeParent whether the state has every write of an earlier backup. */
type Planner = (canBeParent?: (backup: Manifest) => boolean) => BackupPlan;

export interface Taker {
  readonly store: BackupStore;
  readonly subject: BackupSubject;
  readonly node: number;
  readonly own: () => ClusterIdentity;
  readonly deleting: (id: string, files: number, reason: string) => void;
  readonly signal: AbortSignal;
}

/** @throws BackupError */
export async function takeBackup(taker: Taker, request: BackupRequest): Promise<BackupInfo> {
  const { store, subject, node, signal } = taker;
  const id = randomUUID();
  const createdMs = subject.nowMs();
  const catalog = request.kind === 'Incremental' ? await store.catalog(signal) : undefined;
  const written: string[] = [];
  const noting: BackupStore = {
    ...store,
    async put(name, bytes) {
      await store.put(name, bytes, signal);
      written.push(name);
    },
  };
  const gaps = { count: 0, first: [] as string[] };
  let manifest: Manifest;
  try {
    const planOf: Planner = (canBeParent) => {
      // The cluster's id is read only after the cut, because a node that has just started may not know it earlier.
      const own = taker.own();
      const { parent, substitution = null } =
        (catalog && chooseParent(catalog, own, request.parent, canBeParent)) ?? {};
      return {
        id,
        requested: request.kind,
        parent,
        substitution,
        cluster: own.cluster,
        node,
        createdMs,
        ...(packs(store.packing) && { isPacked: true as const }),
        onGap(key: string): void {
          if ((gaps.count += 1) <= MAX_NAMED_GAPS) gaps.first.push(JSON.stringify(key));
        },
      };
    };
    manifest = await subject.capture(planOf, { store: noting, signal }, request);
    await checkStillThere(store, manifest, signal);
  } catch (error) {
    // Parts that cannot be deleted now are garbage-collected later.
    if (written.length > 0) taker.deleting(id, written.length, 'it has failed');
    for (const name of written.reverse()) await store.remove(name, signal).catch(() => written.splice(0));
    throw error;
  }
  // If this write fails, the manifest may still reach the store. So the data files are not deleted then.
  await store.put(manifestName(id), encodeManifest(manifest, store.key), signal);
  const first = catalog && manifest.parent && chainOf(catalog, manifest.parent.id)[0];
  const info = infoOf(manifest, (first ?? manifest).timeMs);
  if (gaps.count === 0) return info;
  const warning =
    `${gaps.count} ${gaps.count === 1 ? 'key was' : 'keys were'} written without revisions, or lost history to retention, since the parent ` +
    `(${gaps.first.join(', ')}${gaps.count > MAX_NAMED_GAPS ? ' …' : ''}). A restore to a time between the two backups may need --unknown-keys`;
  return { ...info, warning };
}

const MAX_NAMED_GAPS = 5;

export function storeSubject(cutter: Cutter): BackupSubject {
  return {
    clusterId: () => cutter.state()?.identity?.cluster ?? '',
    nowMs: () => cutter.nowMs(),
    capture: (planOf, surroundings) =>
      cutter.withCut(surroundings.signal, async (images, load) => {
        const plan = planOf((backup) => descendsFrom(images, backup));
        const manifest = await runTask(captureBackup(images, plan), { ...surroundings, load });
        await cutter.record(manifest, plan.parent, surroundings.signal);
        return manifest;
      }),
  };
}

/**
 * Checks that the store still has all new data files and the parent backup. The store may have lost a file, and another node's
 * retention may have deleted the parent.
 */
async function checkStillThere(store: BackupStore, manifest: Manifest, signal: AbortSignal): Promise<void> {
  const files = await store.list(signal);
  const problem = problemWithFiles(manifest, files);
  if (problem !== undefined)
    throw new BackupError(
      'IoError',
      `the backup store did not keep what it took: ${problem}. Check the store`,
    );
  const { parent } = manifest;
  if (parent !== null && !files.some(({ name }) => name === manifestName(parent.id)))
    throw new BackupError(
      'ParentMissing',
      `the parent ${parent.id} was deleted meanwhile: take another backup`,
    );
}
