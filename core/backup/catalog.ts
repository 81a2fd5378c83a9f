/** The contents of a backup store: backups, their chains, and leftovers of backups that never got a manifest. */

import { backupIdOf, manifestName, partName, type Manifest } from './manifest.js';
import { BackupError } from './outcome.js';
import { problemWithSize, readRecord, startReading } from './parts.js';
import { verifyReplica } from './replica-parts.js';
import type { Task } from './task.js';

export interface StoredFile {
  readonly name: string;
  readonly bytes: number;
  readonly modifiedMs: number;
}

export interface CatalogEntry {
  readonly id: string;
  readonly files: readonly StoredFile[];
  /** Undefined where there is none, or it cannot be read. */
  readonly manifest: Manifest | undefined;
  /** The reason why the manifest cannot be used. */
  readonly problem: BackupError | undefined;
}

export type Catalog = ReadonlyMap<string, CatalogEntry>;

/** A full backup and the incremental ones that follow it, oldest first. */
export type Chain = readonly [Manifest, ...Manifest[]];

/** The maximum number of backups in a chain. A restore holds one file of each of them in memory. */
export const MAX_CHAIN_LENGTH = 100;

const OWN_FILE = /^([^/]+)\/(manifest\.json|part-\d{6})(\.tmp)?$/;

/** The files by the ids of their backups. Files that no backup writes are left out. */
export function filesByBackup(files: readonly StoredFile[]): ReadonlyMap<string, readonly StoredFile[]> {
  const byId = new Map<string, StoredFile[]>();
  for (const file of files) {
    const id = OWN_FILE.exec(file.name)?.[1];
    if (id === undefined || backupIdOf(id) !== id) continue;
    if (byId.get(id)?.push(file) === undefined) byId.set(id, [file]);
  }
  return byId;
}

/**
 * The chain that ends with this backup, checked by the manifests and the sizes of the files.
 *
 * @throws BackupError that names the first link that is missing or damaged.
 */
export function chainOf(catalog: Catalog, id: string): Chain {
  const links: Manifest[] = [];
  for (let wanted: string | undefined = id; wanted !== undefined; wanted = links[0]?.parent?.id) {
    const [child] = links;
    const entry: CatalogEntry | undefined = catalog.get(wanted);
    if (entry?.problem !== undefined) throw entry.problem;
    if (entry?.manifest === undefined) throw missing(wanted, child, entry !== undefined);
    if (child !== undefined) checkLink(entry.manifest, child);
    links.unshift(entry.manifest);
  }
  const chain = links as unknown as Chain;
  for (const link of chain) {
    const problem = problemWithFiles(link, catalog.get(link.id)?.files ?? []);
    if (problem !== undefined) throw inChain(new BackupError('CorruptArtifact', problem), chain, link);
  }
  return chain;
}

function missing(id: string, child: Manifest | undefined, hasParts: boolean): BackupError {
  const what = hasParts ? `${manifestName(id)} is missing` : `the store has no backup ${id}`;
  return child === undefined
    ? new BackupError(
        'ParentMissing',
        `${what}: see \`wavetank backup list\`, with --backup-store if no node runs`,
      )
    : new BackupError(
        'CorruptChain',
        `${what}, and ${child.id} builds on it: put it back, or use another chain`,
      );
}

/** Checks that `child` was built on `parent`. The child contains the parent's checksum, which also rules out a cycle. */
function checkLink(parent: Manifest, child: Manifest): void {
  const isSameCluster = isOfCluster(parent, child) && parent.partitions === child.partitions;
  if (isSameCluster && child.parent?.checksum === parent.checksum && parent.timeMs <= child.timeMs) return;
  const why = isSameCluster
    ? 'is not the backup'
    : `is of the cluster ${clusterOf(parent)}, so it is not the one`;
  throw new BackupError('CorruptChain', `${parent.id} ${why} on which ${child.id} was built`);
}

export function problemWithFiles({ id, parts }: Manifest, files: readonly StoredFile[]): string | undefined {
  const sizes = new Map(files.map(({ name, bytes }) => [name, bytes]));
  for (const [number, part] of parts.entries()) {
    const problem = problemWithSize(part, sizes.get(partName(id, number)));
    if (problem !== undefined) return `${partName(id, number)} ${problem}`;
  }
  return undefined;
}

/**
 * Reads every record of the chain.
 *
 * @throws BackupError that names the first damaged part, and the newest backup that can be restored without it.
 */
export function* verifyChain(chain: Chain): Task<void> {
  for (const link of chain) {
    try {
      yield* link.service === undefined ? verifyRecords(link) : verifyReplica(link);
    } catch (error) {
      throw error instanceof BackupError ? inChain(error, chain, link) : error;
    }
  }
}

function* verifyRecords(manifest: Manifest): Task<void> {
  const reader = startReading(manifest);
  do yield* readRecord(reader);
  while (reader.record !== undefined);
}

function inChain({ outcome, message }: BackupError, chain: Chain, link: Manifest): BackupError {
  const place = chain.indexOf(link);
  const remedy = link.parent === null ? 'use another chain' : `use ${link.parent.id}, the backup before it`;
  const where = `backup ${place + 1} of ${chain.length} in the chain`;
  return new BackupError(outcome, `${message} (${where}). Replace the file by a good copy, or ${remedy}`);
}

export type ClusterIdentity = Pick<Manifest, 'cluster' | 'clusterId'>;

export function isOfCluster(manifest: ClusterIdentity, { cluster, clusterId }: ClusterIdentity): boolean {
  return manifest.cluster === cluster && manifest.clusterId === clusterId;
}

export function clusterOf({ cluster, clusterId }: ClusterIdentity): string {
  return `${JSON.stringify(cluster)}${clusterId === '' ? '' : ` (id ${clusterId})`}`;
}

/** @throws BackupError for a backup of another cluster. */
export function checkOwn(manifest: Manifest, own: ClusterIdentity): void {
  if (isOfCluster(manifest, own)) return;
  throw new BackupError(
    'CorruptChain',
    `the backup ${manifest.id} is of the cluster ${clusterOf(manifest)}, but this is ${clusterOf(own)}. ` +
      'Take a full backup of this cluster; `wavetank restore` reads those of other clusters',
  );
}

/** The manifests that can be read, oldest first. */
export function manifestsIn(catalog: Catalog): readonly Manifest[] {
  const manifests = [...catalog.values()].flatMap(({ manifest }) => manifest ?? []);
  return manifests.sort((a, b) => a.timeMs - b.timeMs || a.createdMs - b.createdMs || (a.id < b.id ? -1 : 1));
}

/**
 * The backups whose manifests cannot be read, with the times at which the manifests were written. A manifest without data files
 * is left out, because it belongs to another program.
 */
export function unreadableIn(
  catalog: Catalog,
): readonly { readonly problem: BackupError; readonly writtenMs: number }[] {
  return [...catalog.values()].flatMap((entry) => {
    const { problem, files } = entry;
    return problem === undefined || files.length < 2 ? [] : { problem, writtenMs: writtenMsOf(entry) };
  });
}

/** When the store got the manifest. */
export function writtenMsOf(entry: CatalogEntry | undefined): number {
  return entry?.files.find(({ name }) => name === manifestName(entry.id))?.modifiedMs ?? 0;
}

/** The chain, or why there is none. */
export function tryChain(catalog: Catalog, id: string): Chain | BackupError {
  try {
    return chainOf(catalog, id);
  } catch (error) {
    if (error instanceof BackupError) return error;
    throw error;
  }
}

export function leafOf(chain: Chain): Manifest {
  return chain[chain.length - 1] as Manifest;
}

/**
 * Chooses the parent of an incremental backup. If there is none, `substitution` says why a full backup is taken instead.
 *
 * @param wanted the id of the parent; undefined for the newest backup of this cluster.
 * @param descendsFrom whether the cluster's data has every write of a backup.
 * @throws BackupError if the wanted backup cannot be a parent.
 */
export function chooseParent(
  catalog: Catalog,
  own: ClusterIdentity,
  wanted: string | undefined,
  descendsFrom: (backup: Manifest) => boolean = () => true,
): { readonly parent: Manifest | undefined; readonly substitution: string | null } {
  const id = wanted ?? manifestsIn(catalog).findLast((manifest) => isOfCluster(manifest, own))?.id;
  if (id === undefined) return { parent: undefined, substitution: 'the store has no backup of this cluster' };
  const chain = tryChain(catalog, id);
  if (chain instanceof BackupError) {
    if (wanted === undefined) return { parent: undefined, substitution: chain.message };
    if (chain.outcome === 'ParentMissing') throw chain;
    throw new BackupError('NeedsFull', `take a full backup, because the parent is damaged: ${chain.message}`);
  }
  checkOwn(leafOf(chain), own);
  if (!descendsFrom(leafOf(chain))) {
    const substitution = `this cluster has no record of the backup ${id}, as after a start from older copies of its folders`;
    if (wanted === undefined) return { parent: undefined, substitution };
    throw new BackupError('NeedsFull', `${substitution}: take a full backup`);
  }
  if (chain.length < MAX_CHAIN_LENGTH) return { parent: leafOf(chain), substitution: null };
  return { parent: undefined, substitution: `a chain has at most ${MAX_CHAIN_LENGTH} backups` };
}
