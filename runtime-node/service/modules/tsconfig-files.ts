/** Lets `get-tsconfig` read a file in UTF-16, as `tsc` does. By itself it finds no option there, and reports nothing. */

import { decodeLeniently } from '../../adapter/support/decode-text.js';
import { readTextFile } from '../../adapter/support/text-file.js';

/** The library has no hook for reading. But it first asks its cache under this key, also for the files of `extends`. */
const READ = /^readFileSync:(.*):utf8$/s;

/** The cache to give to `get-tsconfig`. */
export class TsconfigFiles extends Map<string, string> {
  override get(key: string): string | undefined {
    const file = READ.exec(key)?.[1];
    if (file !== undefined && !this.has(key)) this.set(key, readTextFile(file, decodeLeniently));
    return super.get(key);
  }
}
