/** Mistakes in keeping keys on the disk, and older retry records in blocks. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const bug = bugsOf('paging');

const FOOTPRINT = 'core/partition/paging/footprint.ts';

export const PAGING: readonly Bug[] = [
  bug(
    'changed-leaf-stays-clean',
    'a leaf keeps its page when a key in it is written',
    edit(
      'core/collections/ordered-map.ts',
      'node: { keys: leaf.keys, values }',
      'node: { keys: leaf.keys, values, page: leaf.page }',
    ),
  ),
  bug(
    'stale-page-kept',
    'the page of a leaf that has changed is never removed',
    edit(
      'core/collections/ordered-map.ts',
      'if (page !== undefined) return { size, root, stale',
      'if (false) return { size, root, stale',
    ),
  ),
  bug(
    'page-without-its-values',
    'a page is written without the separated values to which it refers',
    edit(
      'core/actors/consensus/eviction.ts',
      'pages.push(...made);',
      'pages.push(...made.map((each) => ({ ...each, references: [] })));',
    ),
  ),
  bug(
    'page-sent-without-values',
    'a page in a snapshot comes without the values to which it refers',
    edit('core/wire/records/leaf-pages.ts', 'record.page.referredBytes === 0', 'true'),
  ),
  bug(
    'page-numbers-reused',
    'a snapshot does not say how many pages were written',
    edit(
      'core/wire/records/snapshot-chunk.ts',
      'state.paged?.written ?? 0',
      'state.paged === undefined ? 0 : 1',
    ),
  ),
  bug(
    'read-before-log-applied',
    'a confirmed read does not wait for entries that wait for pages',
    edit('core/actors/consensus/page-faults.ts', 'partition.applied < work.index', 'false'),
  ),
  bug(
    'page-read-too-early',
    'a page is read before the snapshot that brought it is durable',
    edit(
      'core/actors/background-writer/value-reading.ts',
      'bytes !== undefined || readableFrom > turn.durableWrite',
      'bytes !== undefined',
    ),
  ),
  bug(
    'loaded-pages-not-pinned',
    'pages are evicted while the work that needs them waits for others',
    edit(
      'core/actors/consensus/eviction.ts',
      'const pinned = pinnedFrom(opened);',
      'const pinned = NEVER_USED;',
    ),
  ),
  bug(
    'locked-keys-not-loaded',
    'keys are shown with their locks without being loaded',
    edit(FOOTPRINT, 'operation.show === true', 'false'),
  ),
  bug(
    'retry-block-dropped-early',
    'a block of retry records is dropped when the next one is made',
    edit('core/partition/retry-table.ts', '[...(table.blocks ?? [])]', '[]'),
  ),
].map((mistake) => under('cold-keys', mistake));
