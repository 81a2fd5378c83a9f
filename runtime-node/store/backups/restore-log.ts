/** The file in the backup store that says how far restores have skipped the sequences (`core/backup/restore-plan.ts`). */

import { BackupError } from '../../../core/backup/outcome.js';
import type { RestoreNote } from '../../../core/backup/restore-plan.js';
import type { BackupFiles } from './files.js';

const FILE = 'restores.json';

/** @throws BackupError */
export async function readNotes(store: BackupFiles, signal: AbortSignal): Promise<readonly RestoreNote[]> {
  const bytes = await store.get(FILE, signal);
  if (bytes === undefined) return [];
  try {
    const notes = JSON.parse(new TextDecoder().decode(bytes)) as readonly RestoreNote[];
    if (notes.every(({ skipped }) => Number.isSafeInteger(skipped) && skipped >= 0)) return notes;
    throw new TypeError('an entry has no number of skipped values');
  } catch (cause) {
    const remedy =
      'Delete it. If you give --skip, let that exceed the skips of all earlier restores together';
    throw new BackupError('IoError', `the file ${FILE} in the backup store is damaged. ${remedy}`, { cause });
  }
}

/** @returns a warning if the store is read-only. @throws BackupError */
export async function writeNotes(
  store: BackupFiles,
  notes: readonly RestoreNote[],
  signal: AbortSignal,
): Promise<readonly string[]> {
  try {
    await store.put(FILE, new TextEncoder().encode(JSON.stringify(notes)), signal);
    return [];
  } catch (error) {
    if (!(error instanceof BackupError) || error.outcome === 'Cancelled') throw error;
    const result =
      'After another restore, a sequence with a low maximum, or one that --skip has moved, may repeat values';
    return [`this restore could not be noted, because ${error.message}. ${result}`];
  }
}
