/** Mistakes in sequences and the blocks that their leaders hold. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const SEQUENCES = 'core/partition/sequences.ts';
const BLOCK = 'core/partition/sequence-block.ts';
const RESERVATIONS = 'core/actors/sequences/sequences.ts';
const RECORDS = 'core/wire/records/sequence-records.ts';
const CHUNK = 'core/wire/records/snapshot-chunk.ts';

const bug = bugsOf('services');

export const SEQUENCE_BUGS: readonly Bug[] = [
  under(
    'hot-sequences',
    bug(
      'block-outlives-leadership',
      'a leader that was deposed and elected again goes on with its old block',
      edit(
        'core/actors/sequences/sequences.ts',
        '  own.blocks = isLeading ? emptyOrderedMap() : undefined;\n',
        '  let former = emptyOrderedMap();\n  if (lost !== undefined) mapForEach(lost, (name, kept) => void (former = mapSet(former, name, { ...kept, inFlight: 0, queue: emptyFifo(), queued: 0 })));\n  own.blocks = former;\n',
      ),
    ),
  ),
  bug(
    'block-unconfirmed',
    'values of a block are handed out by any node that believes that it leads',
    edit(
      'core/actors/sequences/sequences.ts',
      '    (taken === undefined ? planned !== undefined || isReplay : idempotencyKey !== undefined);',
      '    (taken === undefined ? planned !== undefined || isReplay : true);',
    ),
  ),
  bug(
    'block-kept-over-update',
    'a leader goes on with the block that it had before the sequence was changed',
    edit(
      RESERVATIONS,
      'isSame ? blocks.held : isOwn ? blockLeft(old, entry, allocation) : undefined;',
      "isSame || operation.type === 'UpdateSequence' ? blocks.held : isOwn ? blockLeft(old, entry, allocation) : undefined;",
    ),
  ),
  under(
    'hot-sequences',
    bug(
      'block-kept-over-delete',
      'a leader goes on with the block of a sequence that was deleted',
      edit(
        RESERVATIONS,
        'isSame ? blocks.held : isOwn ? blockLeft(old, entry, allocation) : undefined;',
        "isSame || operation.type === 'DeleteSequence' || operation.type === 'CreateSequence' ? blocks.held : isOwn ? blockLeft(old, entry, allocation) : undefined;",
      ),
    ),
  ),
  under(
    'hot-sequences',
    bug(
      'block-of-another',
      'every replica that leads by then takes the block that a command reserved for its own',
      edit(
        RESERVATIONS,
        'isOwn ? blockLeft(old, entry, allocation) : undefined;',
        'blockLeft(old, entry, allocation);',
      ),
    ),
  ),
  bug(
    'block-not-used-up',
    'the values that were handed out of a block stay in it',
    edit(
      'core/actors/sequences/sequences.ts',
      '      setBlocks(turn, own, name, { ...blocks, held: rest });\n      return tell(',
      '      if (rest === undefined) setBlocks(turn, own, name, { ...blocks, held: rest });\n      return tell(',
    ),
  ),
  bug(
    'block-begins-with-its-caller',
    'the block begins with the last value of the request that made it necessary',
    edit(BLOCK, 'const next = allocation.end + increment;', 'const next = allocation.end;'),
  ),
  bug(
    'block-one-too-long',
    'a block gives one value more than was set aside',
    edit(BLOCK, '  if (count > left) return undefined;', '  if (count > left + 1) return undefined;'),
  ),
  bug(
    'part-handed-out-twice',
    'values that are being written down under a key are handed out to others meanwhile',
    edit(
      'core/actors/sequences/sequences.ts',
      '  const rest = index === undefined || held === undefined ? held : takeFromBlock(held, count)?.rest;',
      '  const rest = count < 0 ? undefined : held;',
    ),
  ),
  under(
    'hot-sequences',
    bug(
      'part-of-an-old-block',
      'a part of a block is taken though the sequence was changed meanwhile',
      edit(
        SEQUENCES,
        '  if (revision !== record.revision || incarnation !== record.incarnation) return undefined;\n',
        '',
      ),
    ),
  ),
  bug(
    'keyed-told-from-memory',
    'what has an idempotency key is told before it is written down',
    edit(
      'core/actors/sequences/sequences.ts',
      '    if (idempotencyKey === undefined) {\n      setBlocks(',
      '    if (idempotencyKey === undefined || count === 1) {\n      setBlocks(',
    ),
  ),
  bug(
    'keyed-not-in-snapshot',
    'a snapshot holds no allocations that can be replayed',
    edit(RECORDS, 'repeated(2, KEYED_ALLOCATION)', '{ ...repeated(2, KEYED_ALLOCATION), writings: [] }'),
  ),
  bug(
    'keyed-lost-by-update',
    'a change of a sequence forgets what can be replayed',
    edit(
      SEQUENCES,
      'return withEntry(contents, { ...current, record: next }, updatedAt, outcomeOf(SequenceCode.success, next));',
      'return withEntry(contents, { ...current, record: next, keyed: [] }, updatedAt, outcomeOf(SequenceCode.success, next));',
    ),
  ),
  bug(
    'keyed-survives-delete',
    'a sequence that is created again replays what the old one gave',
    edit(
      SEQUENCES,
      '          sequences: mapDelete(contents.sequences, operation.name),',
      '          sequences: mapSet(contents.sequences, operation.name, { ...current, record: { ...current.record, currentValue: current.record.initialValue } }),',
    ),
  ),
  bug(
    'keyed-count-ignored',
    'a key is replayed whatever count is asked for',
    edit(SEQUENCES, '  if (allocation.count === count) {', '  if (count > 0) {'),
  ),
  bug(
    'limit-one-off',
    'a block goes beyond the limit by one step',
    edit(
      BLOCK,
      'if (Number.isSafeInteger(distance)) return (distance - (distance % increment)) / increment;',
      'if (Number.isSafeInteger(distance)) return (distance - (distance % increment)) / increment + 1;',
    ),
  ),
  bug(
    'first-value-issued',
    'the first value of a sequence is its initial value',
    edit(
      SEQUENCES,
      'allocation: runFrom(currentValue + increment, increment, count, revision),',
      'allocation: runFrom(revision === 1 ? currentValue : currentValue + increment, increment, count, revision),',
    ),
  ),
  bug(
    'window-not-durable',
    'a command that takes a block raises the sequence only by what its caller gets',
    edit(SEQUENCES, "const wanted = take?.type === 'Block' ? take.window : count;", 'const wanted = count;'),
    edit(
      BLOCK,
      'if (before.record.revision === revision || allocation.end === currentValue) return undefined;',
      'if (before.record.revision === revision) return undefined;',
    ),
    edit(BLOCK, 'left: countBetween(allocation.end, currentValue, increment),', 'left: 5,'),
  ),
  bug(
    'sequences-left-out-of-snapshot',
    'a snapshot ends with the locks',
    edit(
      CHUNK,
      'return following === undefined ?',
      "return following === undefined || following.kind === 'sequences' ?",
    ),
  ),
  bug(
    'line-forgotten',
    'reservations that wait for a block are forgotten when it comes',
    edit('core/actors/sequences/sequences.ts', '  if (landed) serveLine(turn, own, name);\n', ''),
  ),
];
