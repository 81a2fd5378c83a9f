/** The target of a move stores what the source has exported. It serves none of it before the range is activated. */

import { mapGet, mapSet } from '../../collections/ordered-map.js';
import { present } from '../../machine/assert.js';
import type { LogIndex } from '../../machine/units.js';
import type { KeyEntry } from '../../operations/entries.js';
import { RangeCode, type ImportRange } from '../../operations/range-command.js';
import type { Change, Contents } from '../contents.js';
import { NEVER_WRITTEN } from '../key-entry.js';
import { newPage, pageName, withPage, type WrittenPage } from '../mvcc/archived-revisions.js';
import type { Moment } from '../transactions/publish.js';
import { progressOf } from './outcome.js';
import type { Ownership } from './ownership.js';

export function importBatch(
  contents: Contents,
  ownership: Ownership,
  { index, apart }: Moment,
  operation: ImportRange,
): Change {
  const { sourceIndex, move } = operation;
  const outcome = progressOf(contents, move);
  // A delayed import would put older versions in the place of newer ones.
  if (sourceIndex < ownership.transfer.sourceIndex)
    return { contents, outcome: { ...outcome, code: RangeCode.outdated } };
  let { keys, past } = contents;
  const written: WrittenPage[] = [];
  for (const { stored, pages } of operation.keys) {
    const { key } = stored;
    keys = mapSet(keys, key, imported(stored.entry, mapGet(keys, key), index));
    for (const moved of pages) {
      const name = pageName(key, moved.versions.at(-1)?.revision ?? 0);
      if (past !== undefined && mapGet(past.pages, name) !== undefined) continue;
      const encode = present(apart.encodeVersions, () => 'this partition has no archive of revisions');
      const page = newPage(past, { key, ...moved }, encode);
      past = withPage(past, page);
      written.push(page);
    }
  }
  let { adopted } = ownership;
  for (const retry of operation.retries) adopted = mapSet(adopted, retry.requestId, retry);
  const transfer = { ...ownership.transfer, sourceIndex };
  return {
    contents: { ...contents, keys, ...(past && { past }), ownership: { ...ownership, transfer, adopted } },
    outcome,
    ...(written.length > 0 && { pages: { written, removed: [] } }),
  };
}

/** The time to live that remained at the export counts from this entry. */
function imported(entry: KeyEntry, known: KeyEntry | undefined, index: LogIndex): KeyEntry {
  const armed = entry.expiresMs === 0 ? entry : { ...entry, armedAt: index };
  // Retention may have dropped more old revisions here than at the source, so keep the higher `forgotten`.
  const forgotten = known?.forgotten ?? NEVER_WRITTEN;
  return forgotten > (entry.forgotten ?? NEVER_WRITTEN) ? { ...armed, forgotten } : armed;
}
