/** Mistakes in packed leaves, and in what keeps the memory of a node level. */

import { bugsOf, edit, type Bug } from './bug.js';

const bug = bugsOf('paging');

const MAP = 'core/collections/ordered-map.ts';
const NODE = 'core/collections/tree-node.ts';
const LEAVES = 'core/wire/records/packed-leaves.ts';
const CHUNK = 'core/wire/records/snapshot-chunk.ts';
const ROUNDS = 'core/actors/consensus/packing.ts';

export const PACKING: readonly Bug[] = [
  bug(
    'packed-read-misses-write',
    'a read of a packed leaf ignores what was written beside its bytes',
    edit(
      MAP,
      'if (at < keys.length && keys[at] === key) return values[at];',
      'if (false) return values[at];',
    ),
  ),
  bug(
    'packed-entry-stays',
    'a walk gives a packed entry and the one that replaced it',
    edit(NODE, 'next = found < 0 ? end : end + 1;', 'next = end;'),
  ),
  bug(
    'packed-write-keeps-page',
    'a write to a packed leaf does not drop its page',
    edit(
      MAP,
      'return { node, split: undefined, added, page };',
      'return { node, split: undefined, added, page: undefined };',
    ),
  ),
  bug(
    'packed-first-key',
    'a new smallest key of a packed leaf is not seen',
    edit(NODE, 'return loose.added > 0 &&', 'return false &&'),
  ),
  bug(
    'repacking-loses-references',
    'packing a leaf again forgets which entries refer to values',
    edit(LEAVES, 'if (hasBit(packed.referring, i))', 'if (false)'),
  ),
  bug(
    'packed-snapshot-without-values',
    'a snapshot lacks the separated values of packed entries',
    edit(CHUNK, 'if (hasBit(packed.referring, at))', 'if (false)'),
  ),
  bug(
    'packed-entry-in-two-chunks',
    'a chunk repeats the last packed entry of the one before',
    edit(CHUNK, '=== after ? from + 1 : from', '=== after && to - from === 1 ? from + 1 : from'),
  ),
];

/** These cost memory or time, or need larger leaves than a storm has. Each is listed under its test. */
export const AGEING: Readonly<Record<string, readonly Bug[]>> = {
  'test/core/wire/packed-leaves.test.ts': [
    bug(
      'repacking-loses-time',
      'packing a leaf again forgets when its keys were written',
      edit(LEAVES, 'Math.max(index.newestMs, packed.newestMs)', 'index.newestMs'),
    ),
    bug(
      'repacking-loses-deaths',
      'packing a leaf again counts its dead entries as live',
      edit(LEAVES, 'if (hasBit(packed.dead, i))', 'if (false)'),
    ),
    bug(
      'repacking-loses-timers',
      'packing a leaf again forgets its times to live',
      edit(LEAVES, 'if (hasBit(packed.timed, i))', 'if (false)'),
    ),
    bug(
      'packed-leaf-never-splits',
      'a packed leaf grows beyond its bits',
      edit(MAP, 'added && countEntries(leaf) === MAX_KEYS', 'false'),
    ),
  ],
  'test/core/node/packing.test.ts': [
    bug(
      'hot-leaves-packed',
      'leaves are packed in the order of their keys',
      edit(ROUNDS, 'looseAtOf(node) === at', 'true'),
    ),
    bug(
      'idle-partition-stays-loose',
      'the busiest partition is packed first',
      edit(ROUNDS, 'a.at - b.at', 'b.at - a.at'),
    ),
    bug(
      'history-stays-in-memory',
      'finished history is not evicted',
      edit(ROUNDS, 'leafFor(root, afterPagesOf(smallestKey(leaf))) !== leaf', 'false'),
    ),
    bug(
      'history-leaves-half-full',
      'leaves of history are split in the middle',
      edit(MAP, 'endsSeries ? at + 1 : 0', '0'),
    ),
    bug(
      'retention-reads-kept-history',
      'retention goes on after a page that stays',
      edit('core/partition/mvcc/old-pages.ts', 'next = afterPagesOf(name);', "next = name + '0';"),
    ),
  ],
  'test/core/node/cold-keys.test.ts': [
    bug(
      'backlog-outruns-disk',
      'the values of a long log pile up in memory while the disk is busy',
      edit('core/actors/consensus/applying.ts', 'if (opened.waitsForDisk) break;', ''),
    ),
    bug(
      'write-back-in-bursts',
      'each small write is followed by a megabyte of pages',
      edit('core/actors/consensus/eviction.ts', 'turn.limits.writeBackBytes + 4 * addedKeyBytes', 'Infinity'),
    ),
  ],
  'test/runtime-node/adapter/storage/scrubber.test.ts': [
    bug(
      'scrubbed-rows-stay',
      'closed iterators keep their rows in native memory',
      edit('runtime-node/adapter/storage/scrub-pass.ts', ', ...(await iterator.nextv(1))', ''),
    ),
  ],
  'test/core/node/checkpoint-order.test.ts': [
    bug(
      'checkpoints-starve',
      'the first partitions of a busy node take all checkpoints',
      edit('core/actors/background-writer/checkpoint.ts', '!givesWay(turn, own, group)', 'true'),
    ),
  ],
  'test/core/partition/old-pages.test.ts': [
    bug(
      'trim-spans-everything',
      'a command spans any number of leaves',
      edit('core/partition/mvcc/trim.ts', 'MAX_SPANNED_LEAVES = 1_024', 'MAX_SPANNED_LEAVES = Infinity'),
    ),
  ],
};
