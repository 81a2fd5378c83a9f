/**
 * The files under `records/`. They hold only the bytes of records, one after another; LevelDB knows where each record is
 * (`filed-records.ts`). A file has records of one kind. Only the process that created a file appends to it, and it is never
 * changed otherwise.
 */

import { constants } from 'node:fs';
import { mkdir, open, readdir, rm, stat, type FileHandle } from 'node:fs/promises';
import { join } from 'node:path';

import { syncFolder } from './files.js';
import { FOR_RECORDS, writeAndSync } from './synced-write.js';
import { codeOf, ifUnreadable } from './trouble.js';

export const RECORDS_FOLDER = 'records';

/** Once a file has this size, further records go to a new file. */
const FILE_BYTES = 8 << 20;
/** The maximum number of files that stay open for reading. */
const MAX_OPEN_FILES = 64;

export interface Place {
  readonly file: string;
  readonly offset: number;
  readonly length: number;
}

/** The record files of a data folder. Calls of `append` and `remove` for one kind of file must not overlap. */
export interface RecordFiles {
  /** The size of each file, by its name. */
  readonly sizes: ReadonlyMap<string, number>;
  /**
   * Appends the byte arrays to the current file of this kind. Resolves when they are durable, with the byte range that they fill
   * together.
   */
  append(kind: string, parts: readonly Uint8Array[]): Promise<Place>;
  /** Returns fewer bytes if the file ends early, and none if it is missing or the disk cannot read it. */
  read(place: Place, into?: Buffer): Promise<Uint8Array>;
  /** Registers the expected size of a file that is missing or too short, so that its name is not reused. */
  expect(file: string, bytes: number): void;
  /** Stops appending to this file. */
  retire(file: string): Promise<void>;
  /** Removes a file. Reads that have begun still succeed. */
  remove(file: string): Promise<void>;
  close(): Promise<void>;
}

interface Appending {
  readonly file: string;
  readonly handle: FileHandle;
}

export async function openRecordFiles(dataFolder: string): Promise<RecordFiles> {
  const folder = join(dataFolder, RECORDS_FOLDER);
  const sizes = new Map<string, number>();
  let lastNumber = 0;
  const expect = (file: string, bytes: number): void => {
    sizes.set(file, bytes);
    lastNumber = Math.max(lastNumber, Number.parseInt(file, 10));
  };
  for (const file of await recordFilesIn(dataFolder)) expect(file, (await stat(join(folder, file))).size);
  const appending = new Map<string, Appending>();
  /** The open read handles, the least recently used first. */
  const reading = new Map<string, Promise<FileHandle>>();
  let made: Promise<void> | undefined;

  async function create(kind: string): Promise<Appending> {
    lastNumber += 1;
    const file = `${String(lastNumber).padStart(10, '0')}.${kind}`;
    await (made ??= mkdir(folder, { recursive: true }).then(() => syncFolder(dataFolder)));
    const handle = await open(join(folder, file), FOR_RECORDS | constants.O_CREAT | constants.O_EXCL);
    appending.set(kind, { file, handle });
    await syncFolder(folder);
    return { file, handle };
  }

  async function retire(file: string): Promise<void> {
    for (const [kind, known] of appending) {
      if (known.file !== file) continue;
      appending.delete(kind);
      await known.handle.close();
    }
  }

  /**
   * Closes a file's read handle, after its pending reads. An error from opening the file is ignored here, because those reads
   * have already reported it.
   */
  async function stopReading(file: string): Promise<void> {
    const opening = reading.get(file);
    reading.delete(file);
    await opening?.then((handle) => handle.close()).catch(() => undefined);
  }

  return {
    sizes,
    expect,
    async append(kind, parts) {
      const { file, handle } = appending.get(kind) ?? (await create(kind));
      const offset = sizes.get(file) ?? 0;
      const length = parts.reduce((sum, part) => sum + part.length, 0);
      await writeAndSync(handle.fd, parts, offset);
      sizes.set(file, offset + length);
      if (offset + length >= FILE_BYTES) await retire(file);
      return { file, offset, length };
    },
    read({ file, offset, length }, into = Buffer.allocUnsafeSlow(length)) {
      const opening = reading.get(file) ?? open(join(folder, file), 'r');
      reading.delete(file);
      reading.set(file, opening);
      const [oldest = file] = reading.keys();
      if (reading.size > MAX_OPEN_FILES) void stopReading(oldest);
      return opening
        .then((handle) => handle.read(into, 0, length, offset))
        .then(({ buffer, bytesRead }) => buffer.subarray(0, bytesRead))
        .catch((error: unknown) => {
          // The next read opens the file again.
          void stopReading(file);
          return ifUnreadable(into.subarray(0, 0))(error);
        });
    },
    retire,
    async remove(file) {
      sizes.delete(file);
      await retire(file);
      await stopReading(file);
      await rm(join(folder, file), { force: true });
    },
    async close() {
      for (const { file } of [...appending.values()]) await retire(file);
      for (const file of [...reading.keys()]) await stopReading(file);
    },
  };
}

/** The names of the files of records in a data folder. */
export async function recordFilesIn(dataFolder: string): Promise<readonly string[]> {
  try {
    return (await readdir(join(dataFolder, RECORDS_FOLDER))).filter((name) => /^\d{10}\.[a-z]+$/.test(name));
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return [];
    throw error;
  }
}
