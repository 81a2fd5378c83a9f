/** At a node's start, compares the record files with the sizes and checksums that LevelDB has for them. */

import { crc32 } from 'node:zlib';

import { damagedFolder } from './damage.js';
import { FILE_PREFIX, rangeUnder, unsealRow, type FileUse } from './file-index.js';
import { CHECKED_BYTES } from './leveldb-check.js';
import { rowsIn, type Database } from './database.js';
import { RECORDS_FOLDER, type RecordFiles } from './record-files.js';

const READ_BYTES = 1 << 20;

/**
 * Checks that each record file that LevelDB lists is complete, and removes the files that it does not list. Only the newest
 * files, up to `CHECKED_BYTES`, are read for their checksums.
 *
 * @param tolerates whether the node can run with this damaged file. `isShort` is true if it is missing or truncated.
 * @throws FolderDamaged or RowDamaged
 */
export async function checkFiles(
  database: Database,
  folder: string,
  files: RecordFiles,
  tolerates: (name: string, isShort: boolean) => boolean,
): Promise<Map<string, FileUse>> {
  const uses = new Map<string, FileUse>();
  for await (const rows of rowsIn(database, rangeUnder(FILE_PREFIX)))
    for (const [key, sealed] of rows)
      uses.set(key.slice(FILE_PREFIX.length), unsealRow(key, sealed) as FileUse);
  // One buffer for all reads: a new one for each would cause many garbage collections.
  const buffer = Buffer.allocUnsafeSlow(uses.size === 0 ? 0 : READ_BYTES);
  let checked = 0;
  for (const [file, { end, checksum }] of [...uses].reverse()) {
    const size = files.sizes.get(file);
    const name = `${RECORDS_FOLDER}/${file}`;
    if (size === undefined || size < end) {
      const what = size === undefined ? 'is missing' : `has ${size} bytes, but was written with ${end}`;
      if (!tolerates(name, true)) throw damagedFolder(folder, `its file ${name} ${what}`);
      files.expect(file, end);
      continue;
    }
    checked += end;
    if (checked > CHECKED_BYTES) continue;
    let sum = 0;
    for (let offset = 0; offset < end; offset += READ_BYTES)
      sum = crc32(
        await files.read({ file, offset, length: Math.min(READ_BYTES, end - offset) }, buffer),
        sum,
      );
    if (sum !== checksum && !tolerates(name, false))
      throw damagedFolder(folder, `its file ${name} has a wrong checksum`);
  }
  for (const file of [...files.sizes.keys()]) if (!uses.has(file)) await files.remove(file);
  return uses;
}
