/** Loaded into nodes with `--import`. At SIGUSR2 a node writes how much it has allocated into a file that is named by its process id. */

import { renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isMainThread } from 'node:worker_threads';

import { countAllocation } from './allocation.js';

const folder = process.env['BENCH_ALLOCATION_FOLDER'];
if (isMainThread && folder !== undefined) {
  const allocated = countAllocation();
  const file = join(folder, String(process.pid));
  process.on('SIGUSR2', () => {
    writeFileSync(`${file}.new`, String(allocated()));
    renameSync(`${file}.new`, file);
  });
}
