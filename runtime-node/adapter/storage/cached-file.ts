/** A small file of an open data folder whose contents are also in memory, so that the scrubber can check and restore it. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

import { createFile, writeWhole } from './files.js';
import { ifUnreadable } from './trouble.js';

/** Calls run one at a time. So a check never mistakes a replacement for damage, and a repair never undoes one. */
export interface CachedFile {
  /** The path below the data folder. */
  readonly name: string;
  isWhole(): Promise<boolean>;
  /** Writes the contents again, atomically and durably. */
  restore(): Promise<void>;
  /** Writes new contents, atomically and durably. Nothing else may change the file. */
  replace(contents: Uint8Array): Promise<void>;
}

/** @param contents what the start has verified or written. */
export function cachedFile(folder: string, name: string, contents: Uint8Array): CachedFile {
  const path = join(folder, name);
  let expected = contents;
  let last: Promise<unknown> = Promise.resolve();
  const write = (): Promise<void> => createFile(path, (file) => writeWhole(file, expected, 0));

  function inTurn<Result>(job: () => Promise<Result>): Promise<Result> {
    const result = last.then(job);
    last = result.catch(() => undefined);
    return result;
  }

  return {
    name,
    isWhole: () => inTurn(() => readFile(path).then((found) => found.equals(expected), ifUnreadable(false))),
    restore: () => inTurn(write),
    replace: (next) =>
      inTurn(() => {
        expected = next;
        return write();
      }),
  };
}
