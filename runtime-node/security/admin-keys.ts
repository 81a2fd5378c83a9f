/** The keys that allow changes of the cluster, and their file. No message here shows a key. */

import { problemWithAdminKey, REMEDY } from '../support/admin-key.js';
import { StartRefused } from '../support/start-refused.js';
import { readTextFile } from '../support/text-file.js';

/**
 * One key on each line; blank lines and those that begin with `#` are skipped.
 *
 * @throws StartRefused if the file cannot be read, or has an invalid key or none.
 */
export function readAdminKeys(file: string): readonly [string, ...string[]] {
  const [first, ...others] = textOf(file)
    .split('\n')
    .flatMap((line, i) => {
      const key = line.trim();
      if (key === '' || key.startsWith('#')) return [];
      const problem = problemWithAdminKey(key);
      if (problem !== undefined) throw new StartRefused(`${file}, line ${i + 1}: ${problem}`);
      return [key];
    });
  if (first === undefined) throw new StartRefused(`${file} holds no admin key: ${REMEDY}`);
  return [first, ...others];
}

function textOf(file: string): string {
  try {
    return readTextFile(file);
  } catch (error) {
    throw new StartRefused(
      `the file of admin keys cannot be read (${(error as Error).message}): check its path and permissions`,
    );
  }
}
