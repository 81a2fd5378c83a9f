/**
 * The entry file that the user completes. Tests often build another application than the start script does, and no rule can guess how.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RequestFile } from '../requests/format.js';
import { isUnedited, sealed, UNEDITED } from '../requests/seal.js';
import { exists } from './old-files.js';
import { textIn } from './project.js';
import type { Trial } from './trial/rounds.js';
import { needsOwnEntry } from './trial/evidence.js';

export const OWN_ENTRY = 'wavetank.entry.mjs';

/** Its name, if the file exists and the user has changed it. */
export function completedEntry(folder: string): string | undefined {
  const text = textIn(folder, OWN_ENTRY);
  return text !== '' && !isUnedited(text) ? OWN_ENTRY : undefined;
}

/** Writes the file, if recorded tests work and the trial does not. Returns whether the file waits for the user. */
export function askForEntry(
  folder: string,
  { guess, evidence }: Trial,
  file: RequestFile | undefined,
): boolean {
  if (file?.tested === undefined || !needsOwnEntry(evidence) || completedEntry(folder) !== undefined)
    return false;
  const writing = file.sequences.find(({ requests }) => requests.some(({ wrote }) => Boolean(wrote)));
  const text = `// Starts the service in the simulator, in place of ${guess.entry}. ${UNEDITED}
// Build the application here as your tests do, such as ${(writing ?? file.sequences[0])?.name}. Then run \`wavetank init --retry\`.
// It gets the variables of the tests. The database has their schema, so leave out migrations. It can import TypeScript.

// import { buildApp } from './src/app.js';
// const app = await buildApp();
// app.listen(Number(process.env.PORT));
`;
  if (!exists(folder, OWN_ENTRY)) writeFileSync(join(folder, OWN_ENTRY), sealed(text), { flag: 'wx' });
  return true;
}
