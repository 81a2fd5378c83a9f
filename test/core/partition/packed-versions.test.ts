/** Packing changes only the form of superseded versions in memory. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { SetFlag, type Operation } from '../../../core/operations/command.js';
import type { KeyEntry } from '../../../core/operations/entries.js';
import { MAX_HISTORY } from '../../../core/partition/key-entry.js';
import { historyOf, unpacked, VERSIONS_PER_PACK } from '../../../core/partition/mvcc/packed-versions.js';
import {
  decodeChunk,
  encodeChunk,
  FIRST_CHUNK,
  NO_CHUNKS,
} from '../../../core/wire/records/snapshot-chunk.js';
import { runs } from '../../tiers.js';
import { get, pagedPartition, remove, set, stamp, type PartitionUnderTest } from './support.js';
import { atOnce, put } from './transaction-support.js';

const entryIn = ({ state }: PartitionUnderTest): KeyEntry => mapGet(state.keys, 'k') as KeyEntry;
const checkpointOf = ({ state }: PartitionUnderTest): Uint8Array =>
  encodeChunk(state, FIRST_CHUNK, Number.MAX_SAFE_INTEGER).bytes;

function written(times: number): PartitionUnderTest {
  const partition = pagedPartition(new Map(), { packsVersions: true, hotRevisions: 1 });
  for (let i = 0; i < times; i += 1) partition.apply(set('k', new Uint8Array(200).fill(i)));
  return partition;
}

const write = fc.oneof(
  { weight: 60, arbitrary: fc.constantFrom('tiny', 'small') },
  { weight: 6, arbitrary: fc.constantFrom('delete', 'without revision', 'transaction') },
  { weight: 1, arbitrary: fc.constantFrom('separated', 'large') },
);

function operationOf(kind: string, i: number): Operation {
  const value = new Uint8Array({ tiny: 1, separated: 600, large: 5_000 }[kind] ?? 200).fill(i);
  if (kind === 'delete') return remove('k');
  if (kind === 'transaction' || kind === 'large')
    return atOnce(`t${i}`, { writes: [put('k', value, { revisions: 2 })] });
  return set('k', value, kind === 'without revision' ? { flags: SetFlag.set | SetFlag.noRevision } : {});
}

it('a partition that packs has the entries, pages and checkpoints of one that does not', () => {
  const writes = fc.array(write, { minLength: 40, maxLength: 70 });
  fc.assert(
    fc.property(writes, fc.constantFrom(1, 2, 5, MAX_HISTORY), (kinds, hotRevisions) => {
      const plain = pagedPartition(new Map(), { hotRevisions, separateFrom: 512 });
      const packing = pagedPartition(new Map(), { hotRevisions, separateFrom: 512, packsVersions: true });

      kinds.forEach((kind, i) => {
        const [expected, found] = [plain, packing].map((one) => one.apply(operationOf(kind, i)).pages);
        expect(found).toEqual(expected);
      });

      expect(unpacked(entryIn(packing))).toEqual(entryIn(plain));
      expect(checkpointOf(packing)).toEqual(checkpointOf(plain));
    }),
    { numRuns: runs(30) },
  );
});

it('an entry has fewer superseded versions as objects than a pack holds', () => {
  const partition = written(1);

  for (let i = 1; i < 3 * MAX_HISTORY; i += 1) {
    partition.apply(set('k', new Uint8Array(200)));

    expect(entryIn(partition).history.length).toBeLessThan(VERSIONS_PER_PACK);
  }
});

it('packed versions are read by revision and by time', () => {
  const partition = written(MAX_HISTORY - 1);

  for (let i = 0; i < MAX_HISTORY - 1; i += 1) {
    const found = { revision: i, value: new Uint8Array(200).fill(i) };
    expect(partition.read(get('k', { revision: i }))).toMatchObject(found);
    expect(partition.read(get('k', { at: stamp(1_001 + i) }))).toMatchObject(found);
  }
});

it('a node packs the versions of a checkpoint that it loads', () => {
  const partition = written(MAX_HISTORY - 1);

  const read = decodeChunk(NO_CHUNKS, checkpointOf(partition), undefined, true);

  expect(read.ok && mapGet(read.value.keys, 'k')).toEqual(entryIn(partition));
});

it('an erasure removes packed versions', () => {
  const partition = written(2 * VERSIONS_PER_PACK);

  for (let step = 0; step < 2; step += 1) partition.apply({ ...remove('k'), erases: true });

  expect(historyOf(entryIn(partition))).toEqual([]);
});
