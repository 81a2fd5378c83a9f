/**
 * The recordings of earlier runs, which a node finds at its start. They have their own share of the size limit, so that the new
 * run never displaces them.
 */

import { mkdir, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';

import { parseFileName, type FileName } from './files.js';

export interface EarlierFile extends FileName {
  readonly bytes: number;
}

/** Makes the folder, trims the node's files in it to `maxBytes`, and returns those that it found. */
export async function prepareFolder(
  folder: string,
  node: number,
  maxBytes: number,
): Promise<readonly EarlierFile[]> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  const files: (EarlierFile & { readonly path: string })[] = [];
  for (const name of await readdir(folder)) {
    const parsed = parseFileName(name);
    const path = join(folder, name);
    if (parsed?.node === node) files.push({ ...parsed, path, bytes: (await stat(path)).size });
  }
  for (const { path } of surplusOf(files, maxBytes)) await rm(path, { force: true });
  return files;
}

/**
 * Chooses the files to delete, oldest first. The last two files of the last run go last, as do those of the last run that had
 * several files, so a node that crashes at every start keeps the recording of its first crash. Two files are kept because the
 * last may lack its starting state.
 */
export function surplusOf<File extends EarlierFile>(
  files: readonly File[],
  maxBytes: number,
): readonly File[] {
  const sorted = [...files].sort((a, b) => a.run - b.run || a.segment - b.segment);
  const endOf = (last: File | undefined): readonly File[] =>
    sorted.filter(({ run }) => run === last?.run).slice(-2);
  const ends = new Set([...endOf(sorted.findLast(({ segment }) => segment > 1)), ...endOf(sorted.at(-1))]);
  let total = files.reduce((sum, { bytes }) => sum + bytes, 0);
  const surplus: File[] = [];
  for (const file of [...sorted.filter((one) => !ends.has(one)), ...ends]) {
    if (total <= maxBytes) break;
    total -= file.bytes;
    surplus.push(file);
  }
  return surplus;
}
