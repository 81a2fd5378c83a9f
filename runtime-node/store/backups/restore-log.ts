/** The file in the backup store that notes earlier restores (`core/backup/restore-plan.ts`). */

import { BackupError } from '../../../core/backup/outcome.js';
import { withNote, type RestoreNote } from '../../../core/backup/restore-plan.js';
import type { BackupFiles } from './files.js';

const FILE = 'restores.json';

/** @throws BackupError */
export async function readNotes(store: BackupFiles, signal: AbortSignal): Promise<readonly RestoreNote[]> {
  const bytes = await store.get(FILE, signal);
  if (bytes === undefined) return [];
  try {
    const notes = JSON.parse(new TextDecoder().decode(bytes)) as readonly RestoreNote[];
    const isSound = ({ skipped, nodes = [] }: RestoreNote): boolean =>
      Number.isSafeInteger(skipped) && skipped >= 0 && Array.isArray(nodes);
    if (notes.every(isSound)) return notes;
    throw new TypeError('an entry has no number of skipped values, or no list of nodes');
  } catch (cause) {
    const remedy =
      'Delete it. If you give --skip, let that exceed the skips of all earlier restores together';
    throw new BackupError('IoError', `the file ${FILE} in the backup store is damaged. ${remedy}`, { cause });
  }
}

/** @returns a warning if the store is read-only. @throws BackupError */
export async function addNote(
  store: BackupFiles,
  note: RestoreNote,
  signal: AbortSignal,
): Promise<readonly string[]> {
  // Other computers of this restore may have added their nodes meanwhile.
  const notes = withNote(await readNotes(store, signal), note);
  try {
    await store.put(FILE, new TextEncoder().encode(JSON.stringify(notes)), signal);
    return [];
  } catch (error) {
    if (!(error instanceof BackupError) || error.outcome === 'Cancelled') throw error;
    const result =
      'The next restore will not know of this one. Do not reuse a --restore-token, and add this skip to any later --skip';
    return [`this restore could not be noted, because ${error.message}. ${result}`];
  }
}
