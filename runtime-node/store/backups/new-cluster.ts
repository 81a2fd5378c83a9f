/**
 * Writes the data folders of a new cluster that starts with existing data, as after a restore or a recovery. They are built in a
 * hidden folder beside the target, which is renamed at the end. A rename never replaces a folder that has files, so nothing is
 * overwritten, and a crash leaves no partial cluster.
 */

import { randomBytes } from 'node:crypto';
import { lstat, mkdir, mkdtemp, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, join, resolve } from 'node:path';

import { fileKindOf, isStateKey } from '../../../core/actors/background-writer/journal.js';
import { putValue } from '../../../core/actors/background-writer/value-records.js';
import { foundedClusterId, foundingIdentity, snapshotChanges } from '../../../core/backup/founding.js';
import { BackupError } from '../../../core/backup/outcome.js';
import type { StorageChange } from '../../../core/machine/machine.js';
import { nodeId, writeNumber, type GroupId, type NodeId } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { ValueReference } from '../../../core/operations/entries.js';
import { isLeafPage } from '../../../core/partition/paging/paged-maps.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { cleanedRecord, isRecordOf } from '../../../core/wire/records/history-records.js';
import { referencesIn } from '../../../core/wire/records/leaf-pages.js';
import { decodeStored, encodeStored, encodeStoredPieces } from '../../../core/wire/records/stored.js';
import { syncFolder } from '../../adapter/storage/files.js';
import { openStorage, type StorageOptions } from '../../adapter/storage/open.js';
import { codeOf, STILL_DURABLE } from '../../adapter/storage/trouble.js';
import { makeIgnoredFolder } from '../../adapter/support/ignored-folder.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { fileTrouble } from './folder-files.js';
import '../../adapter/host/digests.js';

export interface NewCluster {
  /** The folder to create. It must not exist, or must be empty. */
  readonly target: string;
  readonly cluster: string;
  readonly partitions: number;
  readonly voters: readonly number[];
  /** If given, the target is the data folder of this one node. Otherwise it gets a folder `node-ID` for every voter. */
  readonly only?: number | undefined;
  /** The seed from which the ids of the cluster and its folders are derived; random when absent. */
  readonly seed?: string | undefined;
}

type Changes = readonly StorageChange<Stored>[];
type ReadRecord = (reference: ValueReference) => Promise<Uint8Array | undefined>;

/** Writes the initial data of the new cluster. Calls must not overlap. */
export interface ClusterWriter {
  /**
   * Writes the state as the partition's snapshot. It also copies each record that the state refers to but keeps on disk, such as
   * a large value.
   */
  copyState(group: GroupId, state: PartitionState, read: ReadRecord): Promise<void>;
  /** Writes the changes to the storage of every node. */
  write(changes: Changes): Promise<void>;
}

export interface WrittenCluster {
  readonly clusterId: string;
  readonly folders: readonly string[];
}

/** How the records of a machine lie in a data folder. */
export type RecordLayout<Value> = Pick<StorageOptions<Value>, 'codec' | 'isState' | 'fileKindOf'>;

export const STORE_LAYOUT: RecordLayout<Stored> = {
  codec: { encode: encodeStored, encodePieces: encodeStoredPieces, decode: decodeStored },
  isState: isStateKey,
  fileKindOf,
};

const WRITE_BYTES = 4 << 20;

/** @throws BackupError, or the error of `fill`. The target folder is then unchanged. */
export async function writeNewCluster(
  plan: NewCluster,
  fill: (writer: ClusterWriter) => Promise<void>,
): Promise<WrittenCluster> {
  const { seed = randomBytes(16).toString('hex') } = plan;
  const voters = plan.voters.toSorted((a, b) => a - b).map(nodeId);
  const folders = await writeFolders(plan, STORE_LAYOUT, async (opened) => {
    const write = async (changes: Changes): Promise<void> => {
      // Large changes are written to one node at a time, because each storage makes several copies in memory.
      if (changes.some(isLarge)) for (const folder of opened) await folder.write(changes);
      else await Promise.all(opened.map((folder) => folder.write(changes)));
    };
    await fill({
      write,
      copyState: (group, state, read) => copyState({ group, state, voters }, read, write),
    });
    for (const folder of opened) await folder.write([foundingIdentity(seed, voters, folder.node)]);
  });
  return { clusterId: foundedClusterId(seed), folders };
}

/** Like `writeNewCluster`, for any kind of record. @returns the paths of the folders. */
export async function writeFolders<Value>(
  plan: NewCluster,
  layout: RecordLayout<Value>,
  fill: (folders: readonly NodeFolder<Value>[]) => Promise<void>,
): Promise<readonly string[]> {
  const { only } = plan;
  const target = resolve(plan.target);
  const voters = plan.voters.toSorted((a, b) => a - b).map(nodeId);
  const nodes = only === undefined ? voters : [nodeId(only)];
  const folderOf = (root: string, node: NodeId): string =>
    only === undefined ? join(root, `node-${node}`) : root;
  await checkTarget(target);
  await buildAside(target, async (aside) => {
    // Data folders must have no foreign file, so only the folder above them is kept out of git.
    if (only === undefined) makeIgnoredFolder(aside);
    const opened: NodeFolder<Value>[] = [];
    try {
      for (const node of nodes)
        opened.push(await openNodeFolder(folderOf(aside, node), { ...plan, voters }, node, layout));
      await fill(opened);
    } finally {
      for (const folder of opened) await folder.close();
    }
    for (const node of nodes) await syncFolder(folderOf(aside, node));
  });
  return nodes.map((node) => folderOf(target, node));
}

function isLarge(change: StorageChange<Stored>): boolean {
  return change.type === 'Put' && 'bytes' in change.value && change.value.bytes.length > WRITE_BYTES;
}

/** @throws BackupError unless a new cluster can be written there. */
export async function checkTarget(given: string): Promise<void> {
  const target = resolve(given);
  try {
    const found = await lstat(target);
    if (!found.isDirectory())
      throw conflict(target, found.isSymbolicLink() ? 'is a symbolic link' : 'is a file');
    if ((await readdir(target)).length > 0) throw conflict(target, 'is not empty');
    if (found.dev !== (await stat(dirname(target))).dev) throw conflict(target, MOUNT_POINT);
  } catch (error) {
    if (codeOf(error) !== 'ENOENT') throw explained(target, error);
  }
}

const MOUNT_POINT = 'is a mount point, which cannot be filled in one step';

function conflict(target: string, what: string): BackupError {
  const remedy = what === MOUNT_POINT ? 'a new folder inside it' : 'a new or an empty folder';
  return new BackupError('TargetConflict', `${target} ${what}, and was left as it is: give ${remedy}`);
}

function explained(target: string, error: unknown): unknown {
  if (error instanceof StartRefused) return new BackupError('IoError', error.message);
  if (!(error instanceof Error && 'syscall' in error)) return error;
  return new BackupError('IoError', `${target} cannot be written: ${fileTrouble(error)}`, { cause: error });
}

async function buildAside(target: string, build: (aside: string) => Promise<void>): Promise<void> {
  const parent = dirname(target);
  const prefix = `.${basename(target)}.unfinished-`;
  let own: string | undefined;
  try {
    await mkdir(parent, { recursive: true });
    const earlier = (await readdir(parent)).filter((name) => name.slice(0, -6) === prefix);
    own = await mkdtemp(join(parent, prefix));
    // Removes the hidden folders that earlier, crashed attempts have left. Each is moved away first. If another process is still
    // building it, that process's final rename then fails, and does not publish a partial cluster.
    for (const name of earlier) {
      await rename(join(parent, name), join(own, name));
      await rm(join(own, name), { recursive: true, force: true, maxRetries: 3 });
    }
    const { ino } = await stat(own);
    await build(own);
    await syncFolder(own);
    if ((await stat(own)).ino !== ino) throw conflict(target, 'is being written by another process');
    await rename(own, target).catch((error: unknown) => {
      if (codeOf(error) === 'EBUSY') throw conflict(target, MOUNT_POINT);
      const isTaken = ['ENOTEMPTY', 'EEXIST', 'ENOTDIR'].includes(codeOf(error) ?? '');
      throw isTaken ? conflict(target, 'has got files meanwhile') : error;
    });
    await syncFolder(parent);
  } catch (error) {
    if (own !== undefined) await rm(own, { recursive: true, force: true });
    throw explained(target, error);
  }
}

interface NodeFolder<Value> {
  readonly node: NodeId;
  write(changes: readonly StorageChange<Value>[]): Promise<void>;
  close(): Promise<void>;
}

async function openNodeFolder<Value>(
  folder: string,
  plan: NewCluster,
  node: NodeId,
  layout: RecordLayout<Value>,
): Promise<NodeFolder<Value>> {
  const { cluster, partitions, voters } = plan;
  const storage = await openStorage({
    folder,
    identity: { cluster, node, partitions, voters },
    ...layout,
    savesMemory: true,
  });
  let writes = 0;
  let failure: BackupError | undefined;
  let done = (): void => undefined;
  storage.start({
    completed: () => done(),
    failed(_, reason) {
      // Keeps only the cause. The rest of the message is advice for a running node, which does not apply here.
      const [cause] = reason.split(STILL_DURABLE);
      failure = new BackupError('IoError', `the new folder of node ${node} cannot be written: ${cause}`);
      done();
    },
  });
  return {
    node,
    async write(changes) {
      if (failure === undefined) {
        await new Promise<void>((written) => {
          done = written;
          storage.write({ type: 'Persist', write: writeNumber((writes += 1)), changes });
        });
      }
      if (failure !== undefined) throw failure;
    },
    close: () => storage.close(),
  };
}

/** Reads and checks every record that `ClusterWriter.copyState` would copy. @throws BackupError, or the error of `read`. */
export function verifyState(group: GroupId, state: PartitionState, read: ReadRecord): Promise<void> {
  return copyState({ group, state, voters: [nodeId(1)] }, read, () => Promise.resolve());
}

async function copyState(
  { group, state, voters }: { group: GroupId; state: PartitionState; voters: readonly NodeId[] },
  read: ReadRecord,
  write: ClusterWriter['write'],
): Promise<void> {
  const waiting: StorageChange<Stored>[] = [];
  let waitingBytes = 0;
  async function copy(reference: ValueReference): Promise<void> {
    const bytes = await read(reference);
    const isIntact = bytes !== undefined && isRecordOf(reference, bytes);
    const inside = !isIntact
      ? undefined
      : isLeafPage(reference)
        ? referencesIn({ page: reference, bytes })
        : [];
    if (bytes === undefined || inside === undefined) {
      const what = bytes === undefined ? 'missing' : 'damaged';
      throw new BackupError(
        'CorruptArtifact',
        `the record ${reference.index} of partition ${group} is ${what}`,
      );
    }
    waiting.push(putValue(group, 0, reference.index, cleanedRecord(reference, bytes)));
    waitingBytes += bytes.length;
    if (waitingBytes >= WRITE_BYTES) {
      waitingBytes = 0;
      await write(waiting.splice(0));
    }
    for (const each of inside) await copy(each);
  }
  for (const { changes, references } of snapshotChanges(group, state, voters)) {
    for (const reference of references) await copy(reference);
    await write([...waiting.splice(0), ...changes]);
  }
}
