/**
 * Corrects single flipped bits in the files that no peer can replace: the write-ahead log and LevelDB's own files.
 * `core/wal/flipped-bit.ts` has the method.
 */

import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

import { correctSegment, tryEachBit } from '../../../core/wal/flipped-bit.js';
import { readIfThere, writeWhole } from './files.js';
import { correctJournal } from './leveldb-check.js';
import { correctTable } from './leveldb-table.js';
import { logFolder } from './log-folder.js';
import { IDENTITY_KEY, unsealRecord } from './record.js';

/** A larger identity file is not corrected. A real one has a few hundred bytes, and the search computes the checksum once for each bit. */
const MAX_IDENTITY_BYTES = 4_096;

const CORRECTIONS: readonly (readonly [RegExp, (file: Buffer, folder: string) => unknown])[] = [
  [/^wal\/\d+\.wal$/, (file) => correctSegment(file, crc32)],
  [
    /^wal\/identity$/,
    (file) => file.length <= MAX_IDENTITY_BYTES && tryEachBit(file, () => unsealRecord(IDENTITY_KEY, file)),
  ],
  [/^\d+\.(ldb|sst)$/, correctTable],
  [/^(\d+\.log|MANIFEST-\d+)$/, correctJournal],
  [/^CURRENT$/, correctCurrent],
];

/**
 * Corrects the files of a folder that no process has open.
 *
 * @returns the names of the files that were changed.
 */
export async function correctFolder(folder: string): Promise<readonly string[]> {
  const names = await readdir(folder);
  if (names.includes('wal')) names.push(...(await readdir(logFolder(folder))).map((name) => `wal/${name}`));
  const changed: string[] = [];
  for (const name of names) if (await correctFile(folder, name)) changed.push(name);
  return changed;
}

/**
 * Corrects one file, and returns whether it has changed. Only the corrected bytes are written, so a crash meanwhile leaves the
 * file no worse.
 */
export async function correctFile(folder: string, name: string): Promise<boolean> {
  const correct = CORRECTIONS.find(([pattern]) => pattern.test(name))?.[1];
  const found = correct && (await readIfThere(join(folder, name)));
  if (correct === undefined || found === undefined) return false;
  const corrected = Buffer.from(found);
  await correct(corrected, folder);
  if (corrected.equals(found)) return false;
  const file = await open(join(folder, name), 'r+');
  try {
    for (let at = 0; at < found.length; at += 1)
      if (found[at] !== corrected[at]) await writeWhole(file, corrected.subarray(at, at + 1), at);
    await file.datasync();
  } finally {
    await file.close();
  }
  return true;
}

/** Corrects LevelDB's file `CURRENT`, which has no checksum. Its content counts as right if it names the folder's only manifest. */
async function correctCurrent(file: Buffer, folder: string): Promise<void> {
  const manifests = (await readdir(folder)).filter((name) => /^MANIFEST-\d+$/.test(name));
  const right = Buffer.from(`${manifests[0]}\n`);
  if (manifests.length === 1 && file.length === right.length)
    tryEachBit(file, () => file.equals(right) || undefined);
}
