/** Mistakes in the blocks of superseded versions, and in their cleaning. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const ARCHIVING = 'core/partition/mvcc/archiving.ts';
const BLOCKS = 'core/partition/mvcc/version-blocks.ts';
const PAGES = 'core/partition/mvcc/block-pages.ts';
const CLEANING = 'core/actors/background-writer/block-cleaning.ts';

const bug = bugsOf('pasts');

export const VERSION_BLOCKS: readonly Bug[] = [
  bug(
    'open-page-lost',
    'a set without a revision forgets the open page of its key',
    edit(
      'core/partition/keys.ts',
      'openPage = current?.openPage;',
      "openPage = remains === 'version' ? current?.openPage : undefined;",
    ),
  ),
  bug(
    'open-page-values-forgotten',
    'the separated values of an open page are not referred to',
    edit(ARCHIVING, 'listWith(values, value, 0) : values', 'values.slice() : values'),
  ),
  bug(
    'open-page-not-released',
    'the versions of its open page stay live when a key is stripped',
    edit(
      'core/partition/dead/reclaim.ts',
      '[...pages, ...openPages]',
      '[...pages, ...openPages.slice(0, 0)]',
    ),
  ),
  under(
    'ranges',
    bug(
      'open-page-not-purged',
      'the versions of its open page stay live when a key has moved',
      edit(
        'core/partition/ranges/purge.ts',
        'openPageOf(key, entry) ?? []',
        '[openPageOf(key, entry) ?? []].flat().slice(1)',
      ),
    ),
  ),
  under(
    'ranges',
    bug(
      'open-page-not-moved',
      'a key moves without the versions of its open page',
      edit(
        'core/partition/ranges/export.ts',
        '(open && versionsOf(open))',
        '(open && versionsOf(open)?.slice(0, 0))',
      ),
    ),
  ),
  under(
    'backups',
    bug(
      'open-page-not-backed-up',
      'a backup lacks the versions of open pages',
      edit(
        'core/backup/archive-reader.ts',
        'open = openPageOf(key, entry)',
        "open = key === '' ? openPageOf(key, entry) : undefined",
      ),
    ),
  ),
  bug(
    'blocks-left-out-of-snapshot',
    'a snapshot names only the blocks after the first',
    edit('core/wire/records/snapshot-chunk.ts', "after === '' ? -1 :", "after === '' ? 0 :"),
  ),
  bug(
    'empty-block-left',
    'a block without live versions stays on the disk',
    edit(BLOCKS, '      emptied.push(block);\n', ''),
  ),
  bug(
    'open-block-shifted',
    'a release takes the first version out of the open block, whichever was meant',
    edit(BLOCKS, 'positionOf(before, number)', '0'),
  ),
  bug(
    'block-of-same-millisecond-skipped',
    'a read at a time looks at only one version of that millisecond',
    edit(PAGES, 'const last = countFrom(page, at.wall);', 'const last = later;'),
  ),
  bug(
    'gap-in-blocks-ignored',
    'a read at a time takes the revisions of a page to follow each other',
    edit(PAGES, 'later === 0 || hasGaps', 'later === 0 || (hasGaps && later < 0)'),
  ),
  bug(
    'large-value-in-block',
    'a block takes values of any size',
    edit(ARCHIVING, 'value.length <= MAX_BLOCK_VALUE_BYTES', 'MAX_BLOCK_VALUE_BYTES > 0'),
  ),
  bug(
    'block-never-cleaned',
    'a checkpoint makes no block due for cleaning',
    edit(CLEANING, '> Math.clz32(count - 1)', '> 32 + count'),
  ),
  bug(
    'compaction-leaves-dead-versions',
    'a compaction cleans only blocks that are mostly dead',
    edit(CLEANING, 'countSlots(slots) < BLOCK_SLOTS', 'countSlots(slots) < BLOCK_SLOTS / 16'),
  ),
  bug(
    'block-cleaned-before-durable',
    'a block is cleaned before the snapshot is durable',
    edit(CLEANING, ' || cleaning.write > turn.durableWrite', ''),
  ),
  bug(
    'block-cleaned-under-read',
    'a block is cleaned while an older state is read or sent',
    edit(CLEANING, '(index) => index < snapshot.index', '(index) => index < 0'),
  ),
  bug(
    'block-dropped-under-cleaning',
    'a block is dropped while it is read for its cleaning',
    edit('core/actors/background-writer/value-writer.ts', 'wait.missing > 0', 'wait.missing < 0'),
  ),
  bug(
    'cleaning-lost-in-crash',
    'a snapshot does not name the blocks that are due',
    edit(CLEANING, 'if (radixGet(live, block) !== undefined)', 'if (radixGet(live, block) === 0)'),
  ),
  bug(
    'received-block-not-cleaned',
    'a follower stores the dead versions of the blocks that it gets',
    edit(
      'core/actors/background-writer/snapshot-receiving.ts',
      'reference === undefined ?',
      'reference === undefined || at >= 0 ?',
    ),
  ),
];
