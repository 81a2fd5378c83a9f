/**
 * Opens the data folder of a node, or refuses it with a reason: a folder of another node, of a newer format, in use, damaged, or
 * on a full disk. A refused folder is left unchanged.
 *
 * The log is in its own files (`log-folder.ts`), and the materialized state in LevelDB and in files of records
 * (`filed-records.ts`).
 */

import { resolve } from 'node:path';

import { assert } from '../../../core/machine/assert.js';
import { COLD_PREFIX, type Persist, type StoredRecord } from '../../../core/machine/machine.js';
import {
  CLUSTER_VERSION,
  CLUSTER_VERSIONS,
  PREVIOUS_VERSION,
  type ClusterVersion,
} from '../../../core/versions/cluster-version.js';
import type { RecoveredLog } from '../../../core/wal/recovery.js';
import type { FolderId } from '../../../core/wal/segment.js';
import type { Codec } from '../host/codec.js';
import type { StoragePort, WriteListener } from '../host/host.js';
import { StartRefused } from '../support/start-refused.js';
import { claimFolder, readProgress } from './claim.js';
import { openDamageList, type DamageList } from './damage-list.js';
import { damagedFolder } from './damage.js';
import type { Database, DatabaseEngine } from './database.js';
import { examineFolder, folderInUse } from './examine.js';
import { RowDamaged } from './file-index.js';
import { openFiledRecords, type FiledRecords } from './filed-records.js';
import { formatFileOf } from './format-file.js';
import { clusterVersionOfFolder, type DataIdentity } from './identity.js';
import { levelFilesOf, type LevelFiles } from './leveldb-files.js';
import { LEVELDB } from './leveldb.js';
import { loadRecords, recordIn } from './load-records.js';
import { cacheLogIdentity } from './log-folder.js';
import { createLogWriter, type LogWriter } from './log-writer.js';
import { convertFolder } from './migrations/older-version.js';
import { RECORDS_FOLDER } from './record-files.js';
import { DATA_PREFIX, machineKey, storageKey } from './record.js';
import { createScrubber, type Scrubber } from './scrubber.js';
import { startShrinking, type Shrinking } from './shrinking.js';
import { queueState } from './state-queue.js';
import { createStateStore, type BatchStore, type StateProgress } from './state-store.js';
import { codeOf, reasonOf, refusalFor } from './trouble.js';
import { followVersion, versionToOpen, type VersionOptions } from './versions.js';
import { createWriteQueue, type WriteQueue } from './write-queue.js';

/** The open data folder of a node. */
export interface Storage<Stored> extends StoragePort<Stored> {
  readonly folder: string;
  /** The identity from the folder's first start. */
  readonly identity: DataIdentity;
  /** The format that the folder had before this start upgraded it; undefined if it needed no upgrade. */
  readonly upgradedFrom?: number | undefined;
  /** Whether the folder was opened in the format of an earlier release; see `keepsOldFormat`. */
  readonly isOldFormat?: boolean;
  /** The cluster version for the machine. A later one that the machine has stored takes precedence. */
  readonly clusterVersion?: ClusterVersion;
  /**
   * Reads all records in ascending order of keys, except those under `COLD_PREFIX`, which are read on demand.
   *
   * @throws StartRefused that names the first key whose record cannot be read. Starting without that record could lose a vote or
   * a log entry that this node has acknowledged.
   */
  load(): Promise<readonly StoredRecord<Stored>[]>;
  pin(): PinnedStorage<Stored>;
  /** Rewrites the files, so that they have nothing that was removed before the call. It needs little free space, and writes go on. */
  compact?(): Promise<void>;
  /** Waits for the writes in progress, and then releases the folder. */
  close(): Promise<void>;
}

/** A snapshot of the state store, which later writes and removals do not change. @opaque */
export interface PinnedStorage<Stored> {
  read(key: string): Promise<Stored | undefined>;
  release(): Promise<void>;
}

/** The options of `openStorage`. */
export interface StorageOptions<Stored> extends VersionOptions<Stored> {
  readonly folder: string;
  readonly identity: DataIdentity;
  readonly codec: Codec<Stored>;
  /**
   * Whether a key belongs to the materialized state, which is in LevelDB, and not to the log. With this option, the machine must
   * tolerate that a crash leaves state to which no record of the log refers yet. Without it, everything is in LevelDB.
   */
  readonly isState?: (key: string) => boolean;
  /**
   * For immutable state: the kind of plain file that holds the key's record in place of LevelDB, as a name in lower-case letters.
   * Records of one kind share files, so they should have similar lifetimes. The function must return the same kinds at every
   * start.
   */
  readonly fileKindOf?: (key: string) => string | undefined;
  /** Whether LevelDB gets small buffers and tables. */
  readonly savesMemory?: boolean;
  /** The database engine. Default: LevelDB. */
  readonly database?: DatabaseEngine | undefined;
}

/**
 * Which damaged records the state machine can write again when it is given their keys. With `nothing`, any damage refuses the
 * start. With the other values, the records that are read on demand (cold records) may be damaged. With `from peers`, record
 * files may be missing too, and `load` leaves out the damaged records of the state.
 */
export type Repairs = 'nothing' | 'from memory' | 'from peers';

export interface ScrubbedStorage<Stored> extends Storage<Stored> {
  /** The scrubber, which checks the folder's files in the background. Undefined before `start`. */
  scrubber(): Scrubber | undefined;
  /** The random id that the folder got when it was new. */
  readonly folderId: FolderId;
  /** Whether the folder got its cluster version from a finalization or a conversion. */
  readonly wasFinalized: boolean;
  /** Makes a later cluster version durable, for a machine that does not store it. Earlier releases then refuse the folder. */
  finalize(version: ClusterVersion): Promise<void>;
}

/** The folders that this process has open. A file lock only keeps out other processes. */
const openFolders = new Set<string>();

/**
 * Opens the data folder of a machine, or creates it.
 *
 * @throws StartRefused
 */
export function openStorage<Stored>(options: StorageOptions<Stored>): Promise<Storage<Stored>> {
  return openScrubbedStorage(options, 'nothing');
}

/** @throws StartRefused */
export async function openScrubbedStorage<Stored>(
  options: StorageOptions<Stored>,
  repairs: Repairs,
): Promise<ScrubbedStorage<Stored>> {
  const folder = resolve(options.folder);
  if (openFolders.has(folder)) throw folderInUse(folder);
  openFolders.add(folder);
  try {
    return await openFolder(folder, options, repairs);
  } catch (error) {
    openFolders.delete(folder);
    if (error instanceof RowDamaged) throw damagedFolder(folder, error.message);
    throw (error instanceof StartRefused ? undefined : refusalFor(folder, error)) ?? error;
  }
}

async function openFolder<Stored>(
  folder: string,
  options: StorageOptions<Stored>,
  repairs: Repairs,
): Promise<ScrubbedStorage<Stored>> {
  const { codec, fileKindOf, database: engine = LEVELDB } = options;
  const found = await examineFolder(folder, options.identity, engine);
  const clusterVersion = await versionToOpen(found, options);
  const { dataFormat } = CLUSTER_VERSIONS[clusterVersion];
  const isOldFormat = clusterVersion < CLUSTER_VERSION;
  const isState = (key: string): boolean => key.startsWith(COLD_PREFIX) || (options.isState?.(key) ?? true);
  const database = await openDatabase(engine, folder, options.savesMemory === true);
  let opened: FiledRecords | undefined;
  let openedLog: LogWriter | undefined;
  try {
    const level = engine === LEVELDB ? await levelFilesOf(folder, database) : undefined;
    const claimed = await claimFolder(database, folder, found, dataFormat, { ...options, isState });
    const { identity, log: recovered } = claimed;
    const progress = await readProgress(database, folder, recovered);
    const identityFile = await cacheLogIdentity(folder);
    const formatFile = formatFileOf(database, identityFile, identity);
    const hasPeers = repairs === 'from peers';
    const damage = await openDamageList(database);
    if (hasPeers && level !== undefined) await refuseDamagedTables(folder, level, damage);
    const filed = await openFiledRecords({
      database,
      folder,
      kindOf: (key) => (key.startsWith(DATA_PREFIX) ? fileKindOf?.(machineKey(key)) : undefined),
      isEnabled: fileKindOf !== undefined,
      tolerates(name, isShort) {
        damage.files.add(name);
        return isShort ? hasPeers : repairs !== 'nothing';
      },
    });
    opened = filed;
    await removeAgain(filed, recovered, progress);

    let queue: WriteQueue<Stored> | undefined;
    let shrinking: Shrinking | undefined;
    let scrubber: Scrubber | undefined;
    let pins = 0;
    let failedEarly: unknown;
    const state = queueState(
      createStateStore(filed, codec, progress, (error) => {
        failedEarly = error;
        queue?.fail(error);
      }),
    );
    const log = await createLogWriter({
      folder,
      id: identity.folder,
      recovered,
      settle: () => state.settle(),
      keepsUnreadable: repairs !== 'nothing',
    });
    openedLog = log;
    const loadAll = (): Promise<readonly StoredRecord<Stored>[]> =>
      loadRecords({ folder, database, filed, log: recovered }, codec, hasPeers ? damage : undefined);
    const append = ({ key, value }: StoredRecord<Stored>): Promise<void> =>
      log.append([{ type: 'Put', key, value: codec.encode(value) }], progress.batches);
    let converted =
      clusterVersionOfFolder(identity) < PREVIOUS_VERSION
        ? await convertFolder(formatFile, await loadAll(), append, options)
        : undefined;
    if (formatFile.identity().format < dataFormat) await formatFile.raise(dataFormat);
    const { format, isFinalized = false } = formatFile.identity();
    const readOnce = async (
      key: string,
      snapshot?: ReturnType<Database['snapshot']>,
    ): Promise<Stored | undefined> => {
      const stored = storageKey(key);
      const sealed = await filed.get(stored, snapshot);
      if (sealed === undefined) return undefined;
      const record = recordIn(codec, stored, sealed);
      if (!record.ok) throw new Error(`the record cannot be read (${record.reason})`);
      return record.value;
    };
    const read: typeof readOnce = (key, snapshot) =>
      readOnce(key, snapshot).catch(async () => {
        damage.noteRecord(storageKey(key));
        // The record may just be in the middle of its removal, which runs after the write that ordered it. So the read is
        // repeated once removals have finished: a removed record must not be reported as damaged and repaired.
        await state.settle();
        return readOnce(key, snapshot);
      });
    return {
      folder,
      identity,
      upgradedFrom:
        found.type !== 'New' && found.identity.format < format ? found.identity.format : undefined,
      isOldFormat,
      clusterVersion,
      async load() {
        const records = converted ?? (await loadAll());
        converted = undefined;
        return records;
      },
      start(listener: WriteListener) {
        assert(queue === undefined, () => 'the storage was started twice');
        queue = createWriteQueue(
          {
            log,
            state: {
              ...state,
              remove(removals, sequence) {
                state.remove(removals, sequence);
                shrinking?.note(removals);
              },
            },
            isState,
            ...(isOldFormat &&
              options.storesVersion === true && { prepare: (changes) => followVersion(formatFile, changes) }),
          },
          codec,
          listener,
        );
        shrinking = startShrinking({
          records: filed,
          damage,
          log,
          queue,
          settle: () => state.settle(),
          isPinned: () => pins > 0,
        });
        scrubber = createScrubber({ folder, records: filed, log, damage, identityFile, level }, shrinking);
        if (failedEarly !== undefined) queue.fail(failedEarly);
      },
      write(persist: Persist<Stored>) {
        assert(queue !== undefined, () => 'a write came before the storage was started');
        queue.write(persist);
      },
      read: (key) => read(key),
      pin() {
        const snapshot = database.snapshot();
        let released: Promise<void> | undefined;
        pins += 1;
        return {
          read: (key) => read(key, snapshot),
          release: () => (released ??= snapshot.close().finally(() => (pins -= 1))),
        };
      },
      scrubber: () => scrubber,
      folderId: identity.folder,
      wasFinalized: isFinalized,
      finalize: (version) => formatFile.raise(CLUSTER_VERSIONS[version].dataFormat, { isFinalized: true }),
      async compact() {
        await shrinking?.compact();
        const kept = [...filed.uses].find(
          ([file, use]) => use.liveBytes < use.end && damage.files.has(`${RECORDS_FOLDER}/${file}`),
        );
        if (kept === undefined && log.unreadable().length === 0) return;
        throw new Error(
          `${kept === undefined ? 'the log' : `${RECORDS_FOLDER}/${kept[0]}`} in ${folder} is damaged, and still has removed records. Try again when it is repaired`,
        );
      },
      async close() {
        await Promise.all([scrubber?.close(), shrinking?.close()]);
        await queue?.settled();
        await log.close();
        await filed.files.close();
        await database.close();
        openFolders.delete(folder);
      },
    };
  } catch (error) {
    await openedLog?.close();
    await opened?.files.close();
    await database.close();
    throw error;
  }
}

/** Checks the LevelDB tables that the scrubber has listed as damaged, because the check at the start reads only some of the tables. */
async function refuseDamagedTables(folder: string, level: LevelFiles, { files }: DamageList): Promise<void> {
  for (const name of files) {
    if (name.endsWith('.ldb') && (await level.checkTable(Number.parseInt(name, 10))).isDamaged)
      throw damagedFolder(folder, `its table ${name} is damaged`);
  }
}

async function openDatabase(engine: DatabaseEngine, folder: string, savesMemory: boolean): Promise<Database> {
  try {
    return await engine.open(folder, savesMemory);
  } catch (error) {
    if (codeOf(error) === 'LEVEL_LOCKED') throw folderInUse(folder);
    throw (
      refusalFor(folder, error) ?? damagedFolder(folder, `its database cannot be opened (${reasonOf(error)})`)
    );
  }
}

/** Repeats the removals from the state store that the log has recorded, but which a crash may have undone. */
async function removeAgain(store: BatchStore, log: RecoveredLog, progress: StateProgress): Promise<void> {
  const drops = log.stateDrops.filter(({ sequence }) => sequence > progress.removedUpTo);
  if (drops.length === 0) return;
  const batch = store.batch();
  for (const { key } of drops) batch.del(storageKey(key));
  await batch.write({ sync: true });
}
