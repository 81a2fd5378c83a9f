/** Small operations on files whose result is durable when they return. */

import { open, readFile, rename, rm, type FileHandle } from 'node:fs/promises';
import { dirname } from 'node:path';

import { codeOf } from './trouble.js';

/** Makes the directory entries of a folder durable. */
export async function syncFolder(folder: string): Promise<void> {
  // Windows cannot open folders, and needs no such sync.
  if (process.platform === 'win32') return;
  const handle = await open(folder, 'r');
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Returns the contents of a file, or undefined if it does not exist. */
export async function readIfThere(file: string): Promise<Buffer | undefined> {
  try {
    return await readFile(file);
  } catch (error) {
    if (codeOf(error) === 'ENOENT') return undefined;
    throw error;
  }
}

/** Writes all bytes. A nearly full disk takes only a part, and reports the error at the next write. */
export async function writeWhole(file: FileHandle, bytes: Uint8Array, position: number): Promise<void> {
  for (let at = 0; at < bytes.length;) {
    const { bytesWritten } = await file.write(bytes, at, bytes.length - at, position + at);
    if (bytesWritten === 0) throw new Error('the disk takes no more bytes');
    at += bytesWritten;
  }
}

/** Writes a new file. It is durable when its folder is synced. */
export async function writeFileDurably(
  path: string,
  write: (file: FileHandle) => Promise<void>,
): Promise<void> {
  const file = await open(path, 'w');
  try {
    await write(file);
    await file.sync();
  } catch (error) {
    // Remove the partial file, which would take the last free space of a full disk.
    await rm(path, { force: true });
    throw error;
  } finally {
    await file.close();
  }
}

/** Writes a new file as a whole: after a crash it is there with all of its contents, or not at all. */
export async function createFile(path: string, write: (file: FileHandle) => Promise<void>): Promise<void> {
  const unfinished = `${path}.tmp`;
  await writeFileDurably(unfinished, write);
  await rename(unfinished, path);
  await syncFolder(dirname(path));
}
