/**
 * Opens the data folder of a node, or refuses it with a reason: a folder of another node, of a newer format, in use, damaged, or
 * on a full disk. A refused folder is left unchanged.
 *
 * The log is in its own files (`log-folder.ts`), and the materialized state in LevelDB and in files of records
 * (`filed-records.ts`).
 */

import { resolve } from 'node:path';

import { assert } from '../../core/machine/assert.js';
import {
  COLD_PREFIX,
  type Persist,
  type StorageChange,
  type StoredRecord,
} from '../../core/machine/machine.js';
import {
  CLUSTER_VERSION,
  CLUSTER_VERSION_RECORD,
  CLUSTER_VERSIONS,
  FIRST_CLUSTER_VERSION,
  type ClusterVersion,
} from '../../core/versions/cluster-version.js';
import type { RecoveredLog } from '../../core/wal/recovery.js';
import type { FolderId } from '../../core/wal/segment.js';
import { decodeSafely, type Codec, type Decoded } from '../host/codec.js';
import type { StoragePort, WriteListener } from '../host/host.js';
import { StartRefused } from '../support/start-refused.js';
import { openDamageList, type DamageList } from './damage-list.js';
import { damagedFolder } from './damage.js';
import { rowsIn, type Database, type DatabaseEngine } from './database.js';
import { examineFolder, folderInUse, missingBatches, type Found } from './examine.js';
import { RowDamaged } from './file-index.js';
import { openFiledRecords, type FiledRecords } from './filed-records.js';
import {
  checkIdentity,
  encodeIdentity,
  FORMAT_WITH_RECORD_FILES,
  FORMAT_WITH_REPAIR,
  hasLogFiles,
  releasedFormat,
  type DataIdentity,
} from './identity.js';
import type { Layout } from './layout.js';
import { levelFilesOf, type LevelFiles } from './leveldb-files.js';
import { LEVELDB } from './leveldb.js';
import { cacheLogIdentity } from './log-folder.js';
import { createLogWriter } from './log-writer.js';
import { firstLayout, versionToOpen, type PreviousFormatOptions } from './previous-format.js';
import { RECORDS_FOLDER } from './record-files.js';
import {
  BATCHES_KEY,
  DATA_PREFIX,
  IDENTITY_KEY,
  machineKey,
  REMOVED_KEY,
  storageKey,
  unsealNumber,
  unsealRecord,
  WARM_RANGES,
} from './record.js';
import { createScrubber, type Scrubber } from './scrubber.js';
import { startShrinking, type Shrinking } from './shrinking.js';
import { queueState } from './state-queue.js';
import { createStateStore, type BatchStore, type StateProgress } from './state-store.js';
import { codeOf, reasonOf, refusalFor } from './trouble.js';
import { giveLog, raiseFormat } from './upgrade.js';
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
export interface StorageOptions<Stored> extends PreviousFormatOptions {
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
  /** The random id that the folder got when it was new. Undefined in format 2. */
  readonly folderId: FolderId | undefined;
  /** Whether `finalize` had given the folder its cluster version before this start. */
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
  const clusterVersion = await versionToOpen(folder, found, options);
  const { dataFormat } = CLUSTER_VERSIONS[clusterVersion];
  // A running node may have raised the folder's format, perhaps under an earlier release. The format is raised only as far as
  // that release's own, so that it can still read the folder.
  const format =
    found.type === 'Current' ? Math.max(dataFormat, releasedFormat(found.identity.format)) : dataFormat;
  const isOldFormat = clusterVersion < CLUSTER_VERSION;
  const database = await openDatabase(engine, folder, options.savesMemory === true);
  let opened: FiledRecords | undefined;
  try {
    const level = engine === LEVELDB ? await levelFilesOf(folder, database) : undefined;
    const layout =
      clusterVersion === FIRST_CLUSTER_VERSION
        ? await firstLayout(database, found, options.identity)
        : await currentLayout(database, folder, found, format, options);
    const { identity, isState, progress } = layout;
    const isConverted = found.type !== 'New' && found.identity.format < format;
    const hasPeers = repairs === 'from peers' && format >= FORMAT_WITH_REPAIR;
    const damage = await openDamageList(database);
    if (hasPeers && level !== undefined) await refuseDamagedTables(folder, level, damage);
    const filed = await openFiledRecords({
      database,
      store: layout.store,
      folder,
      kindOf: (key) => (key.startsWith(DATA_PREFIX) ? fileKindOf?.(machineKey(key)) : undefined),
      isEnabled: () => fileKindOf !== undefined && layout.hasRecordFiles(),
      tolerates(name, isShort) {
        damage.files.add(name);
        return isShort ? hasPeers : repairs !== 'nothing';
      },
    });
    opened = filed;
    await removeAgain(filed, layout.removedAgain);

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
    const log = await layout.openLog(() => state.settle(), repairs !== 'nothing');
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
      upgradedFrom: isConverted ? found.identity.format : undefined,
      isOldFormat,
      clusterVersion,
      async load() {
        const records = await loadRecords(filed, folder, codec, hasPeers ? damage : undefined);
        layout.takeLogged((key, value) => {
          // Copy the value: the decoded record may refer to its bytes, and would keep a whole file of the log in memory.
          records.push(recordOf(folder, key, decodeSafely(codec, new Uint8Array(value))));
        });
        return records.sort((a, b) => (a.key < b.key ? -1 : 1));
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
            ...(isOldFormat && { prepare: (changes) => followVersion(layout, changes) }),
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
        scrubber = createScrubber(
          { folder, records: filed, log, damage, identityFile: layout.identityFile, level },
          shrinking,
        );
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
      folderId: layout.id,
      wasFinalized: found.type === 'Current' && found.identity.isFinalized === true,
      async finalize(version) {
        assert(
          layout.finalize !== undefined,
          () => 'only the store has folders of the first cluster version',
        );
        await layout.finalize(CLUSTER_VERSIONS[version].dataFormat);
      },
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

/** If the changes store a new cluster version, raises the folder's format to that version's. */
function followVersion<Stored>(
  layout: Layout,
  changes: readonly StorageChange<Stored>[],
): Promise<void> | undefined {
  const put = changes.findLast((change) => change.type === 'Put' && change.key === CLUSTER_VERSION_RECORD);
  if (put?.type !== 'Put') return undefined;
  const { version } = put.value as { readonly version: ClusterVersion };
  return layout.raiseFormat(CLUSTER_VERSIONS[version].dataFormat);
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

async function currentLayout<Stored>(
  database: Database,
  folder: string,
  found: Found,
  format: number,
  options: StorageOptions<Stored>,
): Promise<Layout> {
  const isState = (key: string): boolean => key.startsWith(COLD_PREFIX) || (options.isState?.(key) ?? true);
  const {
    identity,
    id,
    log: recovered,
  } = await claimFolder(database, folder, options.identity, found, format, isState);
  const progress = await readProgress(database, folder, recovered);
  const identityFile = await cacheLogIdentity(folder);
  let formatNow = format;
  return {
    id,
    identity,
    identityFile,
    isState,
    store: database,
    progress,
    removedAgain: recovered.stateDrops.flatMap(({ sequence, key }) =>
      sequence > progress.removedUpTo ? [storageKey(key)] : [],
    ),
    hasRecordFiles: () => formatNow >= FORMAT_WITH_RECORD_FILES,
    async raiseFormat(raised) {
      if (raised <= formatNow) return;
      await raiseFormat(database, identityFile, {
        ...identity,
        folder: id,
        format: raised,
        raisedFrom: format,
      });
      formatNow = raised;
    },
    async finalize(raised) {
      const { cluster, node, partitions, voters } = identity;
      const finalized = { cluster, node, partitions, voters, folder: id, format: raised };
      await raiseFormat(database, identityFile, { ...finalized, isFinalized: true });
      formatNow = raised;
    },
    takeLogged(visit) {
      recovered.live.forEach((key, { value }) => {
        assert(value !== undefined, () => 'the storage was loaded twice');
        visit(key, value);
      });
      recovered.live.forgetValues();
    },
    openLog: (settle, keepsUnreadable) =>
      createLogWriter({
        folder,
        id,
        recovered,
        settle,
        keepsUnreadable,
        hasSums: () => formatNow >= FORMAT_WITH_REPAIR,
      }),
  };
}

interface Claimed {
  readonly identity: DataIdentity;
  readonly id: FolderId;
  readonly log: RecoveredLog;
}

/** Writes this node's identity into a new folder, and upgrades an old one. */
async function claimFolder(
  database: Database,
  folder: string,
  expected: DataIdentity,
  found: Found,
  format: number,
  isState: (key: string) => boolean,
): Promise<Claimed> {
  if (found.type !== 'Current') {
    const identity = found.type === 'New' ? expected : found.identity;
    return { identity, ...(await giveLog(database, folder, identity, format, isState)) };
  }
  const { identity, log } = found;
  const id = identity.folder;
  const bytes = await database.get(IDENTITY_KEY);
  if (bytes === undefined) {
    if (log.sequence > 0) throw damagedFolder(folder, 'its database is empty, but its log is not');
    // The first start was interrupted after it created the log, and before it wrote the identity.
    await database
      .batch()
      .put(IDENTITY_KEY, encodeIdentity(identity, id, format))
      .write({ sync: true });
    return { identity, id, log };
  }
  const ofDatabase = checkIdentity(folder, bytes, expected);
  if (!hasLogFiles(ofDatabase)) {
    // An upgrade from format 2 was interrupted before its last step, so it is repeated.
    return { identity: ofDatabase, ...(await giveLog(database, folder, ofDatabase, format, isState)) };
  }
  if (ofDatabase.folder !== id)
    throw damagedFolder(folder, 'its database and its log are of different folders');
  if (identity.format < format)
    await raiseFormat(database, await cacheLogIdentity(folder), { ...identity, format });
  return { identity, id, log };
}

async function readProgress(database: Database, folder: string, log: RecoveredLog): Promise<StateProgress> {
  const numberOf = async (key: string): Promise<number> => {
    const sealed = await database.get(key);
    const number = sealed === undefined ? 0 : unsealNumber(key, sealed);
    if (number === undefined)
      throw damagedFolder(folder, `the record "${key}" of its database cannot be read`);
    return number;
  };
  const batches = await numberOf(BATCHES_KEY);
  if (batches < log.stateBatches) throw missingBatches(folder, batches, log.stateBatches);
  return { batches, removedUpTo: await numberOf(REMOVED_KEY) };
}

async function removeAgain(store: BatchStore, keys: readonly string[]): Promise<void> {
  if (keys.length === 0) return;
  const batch = store.batch();
  for (const key of keys) batch.del(key);
  await batch.write({ sync: true });
}

/** @param damage collects the keys of damaged records, which are then left out. Without it, a damaged record refuses the start. */
async function loadRecords<Stored>(
  filed: FiledRecords,
  folder: string,
  codec: Codec<Stored>,
  damage: DamageList | undefined,
): Promise<StoredRecord<Stored>[]> {
  const records: StoredRecord<Stored>[] = [];
  const take = (key: string, sealed: Uint8Array): void => {
    const record = recordIn(codec, key, sealed);
    if (!record.ok && damage !== undefined) damage.noteRecord(key);
    else records.push(recordOf(folder, machineKey(key), record));
  };
  try {
    for (const range of WARM_RANGES) {
      for await (const rows of rowsIn(filed.database, range))
        for (const [key, sealed] of rows) take(key, sealed);
      for await (const [key, sealed] of filed.recordsIn(range)) take(key, sealed);
    }
  } catch (error) {
    throw error instanceof RowDamaged ? damagedFolder(folder, error.message) : error;
  }
  return records;
}

function recordIn<Stored>(codec: Codec<Stored>, stored: string, sealed: Uint8Array): Decoded<Stored> {
  const bytes = unsealRecord(stored, sealed);
  return bytes === undefined
    ? { ok: false, reason: 'its checksum does not match' }
    : decodeSafely(codec, bytes);
}

function recordOf<Stored>(folder: string, key: string, decoded: Decoded<Stored>): StoredRecord<Stored> {
  if (decoded.ok) return { key, value: decoded.value };
  throw damagedFolder(folder, `the record "${key}" cannot be read (${decoded.reason})`);
}
