/** Measures the free space on the disk of a data folder. */

import { execFile } from 'node:child_process';
import { statfs } from 'node:fs/promises';
import { promisify } from 'node:util';

export interface DiskSpace {
  /** The bytes that this user may still write, without the reserve for root. */
  readonly freeBytes: number;
  readonly totalBytes: number;
}

/**
 * If `statfs` reports a larger block size than this, it is usually the preferred transfer size, as on virtiofs, and not the unit
 * of its block counts.
 */
const USUAL_BLOCK_BYTES = 4_096;

/** The cached answer of the `stat` command. */
let asked: { readonly folder: string; readonly unit: Promise<number | undefined> } | undefined;

/** The space of the file system that has the folder. */
export async function diskSpaceOf(folder: string): Promise<DiskSpace> {
  const stats: { bsize: number; bavail: number; blocks: number; frsize?: number } = await statfs(folder);
  const { bsize, bavail, blocks, frsize } = stats;
  const mayDiffer = process.platform === 'linux' && bsize > USUAL_BLOCK_BYTES;
  const unit = frsize || (mayDiffer && (await fragmentBytes(folder))) || bsize;
  return { freeBytes: unit * bavail, totalBytes: unit * blocks };
}

/**
 * Gets the fragment size from the `stat` command. Linux counts blocks in this unit (statvfs(3)), but older versions of Node do
 * not report it.
 */
function fragmentBytes(folder: string): Promise<number | undefined> {
  if (asked?.folder !== folder) {
    const unit = promisify(execFile)('stat', ['-f', '-c', '%S', '--', folder]).then(
      ({ stdout }) => Number(stdout),
      () => undefined,
    );
    asked = { folder, unit };
  }
  return asked.unit;
}
