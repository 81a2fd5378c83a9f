/**
 * The one writer of files that may leave the computer: traces, scenarios, reports, exported pages and scripts. It hides private values.
 * `test/project/writers.test.ts` lists the other code that may write a file.
 */

import { existsSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { hidden } from './hiding.js';
import { prepareOwnFolder } from './ignored-folder.js';

export interface OutputOptions {
  /** Fails with `EEXIST` instead of replacing a file. */
  readonly isNew?: boolean;
  /** Puts the text into its file, such as data into a page. It gets the text after the hiding, and must add nothing of a run. */
  readonly wrap?: (text: string) => string;
}

export function writeOutput(
  file: string,
  text: string,
  { isNew = false, wrap = String }: OutputOptions = {},
): void {
  prepareOwnFolder(file);
  if (!existsSync(dirname(file)))
    throw new Error(`there is no folder ${dirname(file)} for ${file}. Make it first, or give another path`);
  writeFileSync(file, wrap(hidden(text)), { flag: isNew ? 'wx' : 'w' });
}
