/**
 * A file in the backup store that says how far restores have skipped the sequences. Two clusters that are restored from one backup
 * know nothing of each other, and would hand out the same values. So each restore skips beyond those before it.
 */

import { BackupError } from '../../../core/backup/outcome.js';
import type { BackupFiles } from './files.js';

const FILE = 'restores.json';
/** Computers that restore with one token share an entry. Only so many are kept. */
const MAX_ENTRIES = 64;

/** The file has a list of these, oldest first. `skipped` includes the values of all earlier entries. */
interface Entry {
  readonly id: string;
  readonly skipped: number;
}

export interface NotedRestore {
  /** How many values each sequence must skip. */
  readonly skipped: number;
  readonly warnings: readonly string[];
}

/** Notes a restore that skips `skip` values of its own. A store that is read-only gives a warning. @throws BackupError */
export async function noteRestore(
  store: BackupFiles,
  id: string,
  skip: number,
  signal: AbortSignal,
): Promise<NotedRestore> {
  if (skip === 0) return { skipped: 0, warnings: [] };
  const entries = entriesIn(await store.get(FILE, signal));
  const own = entries.find((entry) => entry.id === id);
  if (own !== undefined) return { skipped: own.skipped, warnings: [] };
  const skipped = (entries.at(-1)?.skipped ?? 0) + skip;
  const text = JSON.stringify([...entries, { id, skipped }].slice(-MAX_ENTRIES));
  try {
    await store.put(FILE, new TextEncoder().encode(text), signal);
    return { skipped, warnings: [] };
  } catch (error) {
    if (!(error instanceof BackupError) || error.outcome === 'Cancelled') throw error;
    const remedy = `Give the next restore from this store --skip ${2 * skip}, or its sequences repeat the values of this one`;
    return { skipped, warnings: [`this restore could not be noted, because ${error.message}. ${remedy}`] };
  }
}

function entriesIn(bytes: Uint8Array | undefined): readonly Entry[] {
  if (bytes === undefined) return [];
  try {
    const entries = JSON.parse(new TextDecoder().decode(bytes)) as readonly Entry[];
    if (entries.every(({ skipped }) => Number.isSafeInteger(skipped) && skipped >= 0)) return entries;
    throw new TypeError('an entry has no number of skipped values');
  } catch (cause) {
    const remedy = 'Delete it, and give a --skip that exceeds those of all earlier restores together';
    throw new BackupError('IoError', `the file ${FILE} in the backup store is damaged. ${remedy}`, { cause });
  }
}
