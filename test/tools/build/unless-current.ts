/** Leaves out a build whose results are still there. Most npm scripts begin with a build, and bundling takes seconds. */

import { createHash, type Hash } from 'node:crypto';
import { existsSync, lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

interface Paths {
  readonly inputs: readonly string[];
  readonly outputs: readonly string[];
  /** The file that describes the inputs and outputs of the last complete build. */
  readonly stamp: string;
}

export async function unlessCurrent(
  { inputs, outputs, stamp }: Paths,
  build: () => Promise<void>,
): Promise<void> {
  // The inputs are read first, so an edit during the build causes another one.
  const before = digestOf(inputs);
  if (existsSync(stamp) && readFileSync(stamp, 'utf8') === before + digestOf(outputs)) return;
  rmSync(stamp, { force: true });
  await build();
  writeFileSync(stamp, before + digestOf(outputs));
}

/** A digest of the names, sizes and times of all files at or below these paths. */
function digestOf(paths: readonly string[]): string {
  const hash = createHash('sha256');
  for (const path of paths) add(hash, path);
  return hash.digest('hex');
}

function add(hash: Hash, path: string): void {
  const stats = lstatSync(path, { throwIfNoEntry: false });
  if (stats?.isDirectory() === true) for (const name of readdirSync(path).sort()) add(hash, join(path, name));
  else hash.update(`${path} ${stats?.size} ${stats?.mtimeMs}\n`);
}
