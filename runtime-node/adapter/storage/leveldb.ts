/** LevelDB as the database of a data folder. */

import type { Database, DatabaseEngine } from './database.js';
import { checkDatabase } from './leveldb-check.js';
import { isInUse, newLevel } from './peek.js';

/** `writeBufferSize`: bytes of journal that LevelDB gathers before it sorts them into a table. */
const USUAL_SIZES = { writeBufferSize: 4 << 20 };
/**
 * The sizes for a node with little memory, which are the smallest that LevelDB allows. LevelDB memory-maps its open tables, and
 * the pages that were read count as memory of the process.
 */
const SMALL_SIZES = { ...USUAL_SIZES, cacheSize: 1 << 20, maxOpenFiles: 74, maxFileSize: 1 << 20 };

export const LEVELDB: DatabaseEngine = {
  async open(folder, savesMemory) {
    const database = await newLevel(folder, savesMemory ? SMALL_SIZES : USUAL_SIZES);
    await database.open();
    // The cast is needed because the types of `level` omit `approximateSize` and `compactRange`, which it has in Node.js.
    return database as unknown as Database;
  },
  check: checkDatabase,
  isInUse,
};
