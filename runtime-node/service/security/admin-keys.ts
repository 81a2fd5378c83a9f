/** The keys that allow changes of the cluster, and their file. No message here shows a key. */

import { problemWithAdminKey, REMEDY } from '../../adapter/support/admin-key.js';
import { secretsIn, warningOfSkipped, whyAmbiguous } from '../../adapter/support/secret-file.js';
import { StartRefused } from '../../adapter/support/start-refused.js';
import { readTextFile } from '../../adapter/support/text-file.js';

/**
 * One key on each line; blank lines, comments and labels are skipped.
 *
 * @throws StartRefused if the file cannot be read, or has an invalid key or none.
 */
export function readAdminKeys(file: string): readonly [string, ...string[]] {
  const found = secretsIn(textOf(file));
  if (found.isAmbiguous) throw new StartRefused(whyAmbiguous(file));
  const warning = warningOfSkipped(file, found);
  if (warning !== undefined) process.emitWarning(warning);
  const [first, ...others] = found.secrets.map(({ line, text }) => {
    const problem = problemWithAdminKey(text);
    if (problem !== undefined) throw new StartRefused(`${file}, line ${line}: ${problem}`);
    return text;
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
