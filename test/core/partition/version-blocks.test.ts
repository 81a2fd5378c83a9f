/** Blocks change where superseded versions are, and no answer. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { indexInKey } from '../../../core/actors/background-writer/value-records.js';
import { forEachArchived, openArchiveReader } from '../../../core/backup/archive-reader.js';
import { PAUSE } from '../../../core/backup/task.js';
import { ZERO_TIMESTAMP } from '../../../core/clock/hybrid-clock.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { groupId, logIndex } from '../../../core/machine/units.js';
import { SetFlag, type Operation } from '../../../core/operations/command.js';
import type { KeyEntry } from '../../../core/operations/entries.js';
import { FIRST_CURSOR, type RangeOutcome } from '../../../core/operations/range-command.js';
import { MAX_HISTORY_BYTES } from '../../../core/partition/key-entry.js';
import {
  bytesOfPage,
  FIRST_BLOCK,
  NOTHING_AT_HAND,
  type HistoryPage,
} from '../../../core/partition/mvcc/archived-revisions.js';
import { blockReference, recordsOfPage } from '../../../core/partition/mvcc/block-pages.js';
import { keepVersions, releaseVersions, type Blocks } from '../../../core/partition/mvcc/version-blocks.js';
import { answerRead } from '../../../core/partition/execute.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import { cleanedRecord, isRecordOf } from '../../../core/wire/records/history-records.js';
import {
  decodeChunk,
  encodeChunk,
  FIRST_CHUNK,
  NO_CHUNKS,
  wholeState,
} from '../../../core/wire/records/snapshot-chunk.js';
import { decodeVersion, recordWithOnly } from '../../../core/wire/records/version-blocks.js';
import { runs, standard } from '../../support/tiers.js';
import { get, pagedPartition, remove, set, stamp } from './support.js';
import { atOnce, put } from './transaction-support.js';

const KEYS = ['a', 'b'];

const step = fc.record({
  key: fc.constantFrom(...KEYS),
  kind: fc.oneof(
    { weight: 100, arbitrary: fc.constant('set') },
    {
      weight: 12,
      arbitrary: fc.constantFrom('delete', 'without revision', 'twice', 'large', 'trim', 'restart'),
    },
    { weight: 1, arbitrary: fc.constant('erase') },
  ),
  laterMs: fc.constantFrom(0, 0, 1, 3),
});

function operationsOf(kind: string, key: string, i: number): Operation[] {
  const value = new Uint8Array(kind === 'large' ? 1_025 : 2).fill(i);
  if (kind === 'trim') return [get(key)];
  if (kind === 'delete') return [remove(key)];
  if (kind === 'erase') return [remove(key), { ...remove(key), erases: true }];
  if (kind === 'twice') return [atOnce(`t${i}`, { writes: [put(key, value, { revisions: 2 })] })];
  return [set(key, value, kind === 'without revision' ? { flags: SetFlag.set | SetFlag.noRevision } : {})];
}

function throughChunks(state: PartitionState, maxBytes: number): PartitionState {
  let partial = NO_CHUNKS;
  for (let place = FIRST_CHUNK; place.in !== 'end';) {
    const { bytes, next } = encodeChunk(state, place, maxBytes);
    const read = decodeChunk(partial, bytes);
    if (!read.ok) throw new Error(read.reason);
    [partial, place] = [read.value, next];
  }
  return wholeState(partial) as PartitionState;
}

/** Key `k${i % keys}` gets the value i at the time 1,001 + i. */
function written(writes: number, keys: number, versionsPerBlock = 32) {
  const records = new Map<number, Uint8Array>();
  const partition = pagedPartition(records, { hotRevisions: 1 });
  for (let i = 0; i < writes; i += 1)
    partition.apply(set(`k${i % keys}`, Uint8Array.of(i)), { versionsPerBlock });
  return { partition, records };
}

describe('a partition with blocks', () => {
  it('answers every read as one without them, whenever it begins to use them or changes their size', () => {
    const steps = fc.array(step, { minLength: 90, maxLength: 110 });
    const sizes = fc.tuple(fc.constantFrom(1, 4, 32), fc.constantFrom(3, 32));
    fc.assert(
      fc.property(steps, fc.constantFrom(1, 3, 16), sizes, fc.nat(50), (all, hotRevisions, size, from) => {
        const plain = pagedPartition(new Map(), { hotRevisions });
        const blocked = pagedPartition(new Map(), { hotRevisions });
        const times = [stamp(1)];
        let wall = 1_000;

        all.forEach(({ key, kind, laterMs }, i) => {
          const trim = kind === 'trim' ? { from: '', to: '', keep: 1, before: ZERO_TIMESTAMP } : undefined;
          const given = { stampedAt: stamp((wall += laterMs)), ...(trim && { trim }) };
          const versionsPerBlock = i === from ? size[0] : i === 70 ? size[1] : 0;
          for (const operation of operationsOf(kind, key, i)) {
            plain.apply(operation, given);
            blocked.apply(operation, { ...given, versionsPerBlock });
          }
          if (kind === 'restart') blocked.state = throughChunks(blocked.state, 1 + i);
          times.push(plain.state.lastModified, stamp(wall + 1));
        });

        const reads = KEYS.flatMap((key) =>
          times.flatMap((at, i) => [get(key, { at }), get(key, { revision: i })]),
        );
        expect(reads.map((read) => blocked.read(read))).toEqual(reads.map((read) => plain.read(read)));
        expect(blocked.state.blocks?.next).toBeDefined();
      }),
      { numRuns: runs(60, 10) },
    );
  });

  it('reads one block for a revision, and at most two for a time', () => {
    const { partition } = written(4 * 30, 4, 4);
    const blocksFor = (read: ReturnType<typeof get>): number => {
      let count = 0;
      const versionsOf = (page: HistoryPage) =>
        void (count += recordsOfPage(partition.state.blocks, page).length);
      answerRead(partition.state, read, { ...NOTHING_AT_HAND, versionsOf });
      return count;
    };

    for (let revision = 1; revision < 28; revision += 1) {
      expect(blocksFor(get('k0', { revision }))).toBe(1);
      expect(blocksFor(get('k0', { at: stamp(1_002 + 4 * revision) }))).toBe(1);
      expect(blocksFor(get('k0', { at: stamp(1_001 + 4 * revision) }))).toBeLessThanOrEqual(2);
    }
  });

  it('keeps large values out of its blocks, and an entry with its open page within the limit of a history', () => {
    const records = new Map<number, Uint8Array>();
    const partition = pagedPartition(records, { hotRevisions: 1 });

    for (let i = 0; i < 4; i += 1) {
      partition.apply(set('k', new Uint8Array(3 << 20)), { versionsPerBlock: 2 });

      const { history, openPage } = mapGet(partition.state.keys, 'k') as KeyEntry;
      expect(history.length * (3 << 20) + (openPage ? bytesOfPage(openPage) : 0)).toBeLessThan(
        MAX_HISTORY_BYTES,
      );
    }
    expect(records.get(FIRST_BLOCK)?.length).toBeLessThan(200);
  });

  standard.it('ends a batch of a move when it needs 1,024 blocks', () => {
    const partition = pagedPartition(new Map(), { hotRevisions: 1 });
    for (let i = 0; i < 1_100; i += 1) partition.apply(set('s/k', Uint8Array.of(i)), { versionsPerBlock: 1 });
    const move = { group: groupId(1), move: 1 };
    partition.apply({ type: 'BeginSending', ...move, span: { keySpace: 's', start: 's/a', end: '' } });
    const operation = {
      type: 'ExportRange',
      ...move,
      part: 'keys',
      cursor: FIRST_CURSOR,
      since: logIndex(0),
      limit: 1_000,
    } as const;

    const { batch, next } = partition.read(operation) as unknown as RangeOutcome;

    expect(batch?.keys.map(({ stored, pages }) => [stored.entry.history.length, pages.length])).toEqual([
      [11, 1_024 / 16],
    ]);
    expect(next).toEqual({ name: 's/k', number: 1_025 });
  });

  it.each([
    { maxBytes: 1 << 20, mostLoads: 2 * 20, mostKept: 20 },
    { maxBytes: 1, mostLoads: 8 * 20, mostKept: 16 },
  ])('is read ahead by a backup, within $maxBytes bytes or one page', ({ maxBytes, mostLoads, mostKept }) => {
    const { partition, records } = written(8 * 22, 8, 8);
    const { state } = partition;
    const image = {
      name: 'after',
      group: groupId(1),
      partition: state,
      values: undefined,
      leaves: new Map(),
    } as const;
    const reader = openArchiveReader(ZERO_TIMESTAMP, maxBytes);
    let loads = 0;

    for (let k = 0; k < 8; k += 1) {
      const values: unknown[] = [];
      const stored = { image, key: `k${k}`, entry: mapGet(state.keys, `k${k}`) as KeyEntry };
      const task = forEachArchived(reader, stored, function* ({ value }) {
        values.push(value);
        expect(reader.records.size).toBeLessThanOrEqual(mostKept);
        yield PAUSE;
      });
      for (let next = task.next(); !next.done;) {
        if (next.value.type === 'Load') loads += 1;
        next = task.next(next.value.type === 'Load' ? records.get(indexInKey(next.value.key)) : undefined);
      }

      expect(values).toEqual(Array.from({ length: 20 }, (_, i) => Uint8Array.of(8 * i + k)));
    }
    expect(loads).toBeLessThanOrEqual(mostLoads);
  });

  it('has nothing left of them when all keys are erased', () => {
    const { partition, records } = written(110, 3);
    expect(records.size).toBe(3);

    for (const key of ['k0', 'k1', 'k2'])
      for (const one of operationsOf('erase', key, 0)) partition.apply(one);

    expect(records.size).toBe(0);
    expect(partition.state.blocks).toMatchObject({
      live: { root: undefined },
      open: { slots: 0, versions: [] },
    });
  });

  it('has the same blocks whether some versions are kept, or the others released', () => {
    const blocks = written(82, 1).partition.state.blocks as Blocks;
    const all = Array.from({ length: 80 }, (_, i) => i);
    const saved = (one: Blocks) => throughChunks({ ...written(0, 1).partition.state, blocks: one }, 1).blocks;
    fc.assert(
      fc.property(fc.subarray(all), (kept) => {
        const others = all.filter((number) => !kept.includes(number));

        expect(saved(keepVersions(blocks, kept))).toEqual(saved(releaseVersions(blocks, others).blocks));
      }),
    );
  });
});

describe('the record of a block', () => {
  const record = written(34, 1).records.get(FIRST_BLOCK) as Uint8Array;

  it('keeps exactly the wanted versions when it is cleaned', () => {
    fc.assert(
      fc.property(fc.integer().filter(Boolean), (slots) => {
        const cleaned = cleanedRecord(blockReference(0, slots), record);

        const found = Array.from({ length: 32 }, (_, slot) => decodeVersion(cleaned, slot));
        expect(found.map((one) => one.ok && one.value.revision)).toEqual(
          found.map((_, slot) => ((slots >>> slot) & 1) === 1 && slot),
        );
        expect(isRecordOf(blockReference(0, slots), cleaned)).toBe(true);
        expect(isRecordOf(blockReference(0, -1), cleaned)).toBe(slots === -1);
      }),
    );
  });

  it('is not taken for that of another block', () => {
    expect([0, 1].map((block) => isRecordOf(blockReference(block, 1), record))).toEqual([true, false]);
  });

  it('is refused when it is changed or cut short, and no reader throws', () => {
    const place = fc.nat(record.length - 1);
    const damaged = fc.oneof(
      fc
        .tuple(place, fc.integer({ min: 1, max: 255 }))
        .map(([at, bits]) => record.with(at, (record[at] as number) ^ bits)),
      place.map((end) => record.slice(0, end)),
      fc.uint8Array(),
    );
    fc.assert(
      fc.property(damaged, fc.nat(31), (bytes, slot) => {
        expect(isRecordOf(blockReference(0, 1), bytes)).toBe(false);
        expect(() => [recordWithOnly(0, bytes, 5), decodeVersion(bytes, slot)]).not.toThrow();
      }),
      { numRuns: runs(2_000) },
    );
  });
});
