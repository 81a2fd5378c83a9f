import { describe, expect, it } from 'vitest';

import type { BackupRecord } from '../../../core/backup/records.js';
import { groupId, logIndex, nodeId } from '../../../core/index.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import type { KeyEntry, Removed } from '../../../core/operations/entries.js';
import type { SequenceRecord } from '../../../core/operations/sequence-command.js';
import { beforeExtension, MAX_EARLIER_EXPIRIES } from '../../../core/partition/earlier-expiries.js';
import { restoreAndStart, type RestoredPartition } from '../../../sim/store/backups/restored.js';
import { addBackup, idOf, keyRecords, refusalOf, stamp, version } from './made-up.js';

/** A full backup at 100 ms and an incremental one at 200 ms. */
function restorer(
  full: readonly BackupRecord[],
  incremental: readonly BackupRecord[],
  removed?: Removed,
  unknownKeys?: 'older' | 'newer',
): (timeMs: number) => RestoredPartition {
  const files = new Map<string, Uint8Array>();
  const first = addBackup(files, 100, null, full);
  const chain = [first, addBackup(files, 200, first, incremental, {}, removed)] as const;
  return (timeMs) =>
    restoreAndStart(files, {
      chain,
      timeMs,
      voters: [nodeId(1)],
      fencingGap: 1_000,
      lockWaitMs: 0,
      unknownKeys,
    }).partitions.get(groupId(1)) as RestoredPartition;
}

const revisions = ({ keys }: RestoredPartition): unknown =>
  keys.get('a')?.versions.map(({ revision }) => revision);

describe('a restore', () => {
  const old = version(0, 50);

  it('includes the whole millisecond, from the first to the last that the chain covers', () => {
    const late = version(1, 150, { lastModified: { ...stamp(150), counter: 9 } });
    const at = restorer(keyRecords('a', [old]), keyRecords('a', [late, version(2, 200)], old));

    expect([100, 149, 150, 199, 200].map(at).map(revisions)).toEqual([[0], [0], [1, 0], [1, 0], [2, 1, 0]]);
    for (const ms of [99, 201])
      expect(refusalOf(() => at(ms))).toMatch(/^TargetOutsideCoverage: the chain covers 100 to 200/);
  });

  it('refuses a time at which a key may have had a version that is gone', () => {
    const at = restorer(keyRecords('a', [old]), keyRecords('a', [version(2, 150)]));

    expect(refusalOf(() => at(120))).toMatch(
      new RegExp(`^ExactCheckpointUnavailable: .*"a".*${idOf(100)}.*${idOf(200)}`),
    );
    expect([100, 150].map(at).map(revisions)).toEqual([[0], [2]]);
  });

  it('gives such a key its older or its newer version if the operator accepts that', () => {
    const [older, newer] = (['older', 'newer'] as const).map((choice) =>
      restorer(
        keyRecords('a', [old]),
        keyRecords('a', [version(2, 150), version(3, 160)]),
        undefined,
        choice,
      )(120),
    );

    expect([older, newer].map((each) => each && revisions(each))).toEqual([[0], [2]]);
    expect(newer?.keys.get('a')?.entry.lastModified.wall).toBe(120);
  });

  it('takes later extensions back, and estimates an expiry that was dropped', () => {
    let entry = { ...old, expiresMs: 0, armedAt: logIndex(0), history: [] } as KeyEntry;
    for (const ms of [110, 120, 130, 140, 150, 160])
      entry = { ...beforeExtension(entry, ms), expires: stamp(ms + 500), expiresMs: 500 };
    const at = restorer(keyRecords('a', [old]), keyRecords('a', [], entry));

    expect(entry.earlierExpiries).toHaveLength(MAX_EARLIER_EXPIRIES);
    expect([109, 115, 135, 149, 155, 170].map((ms) => at(ms).keys.get('a')?.entry.expiresMs)).toEqual([
      0, 500, 495, 491, 495, 490,
    ]);
  });

  it('refuses a chain in which the revisions of a key begin again', () => {
    const at = restorer(keyRecords('a', [old]), keyRecords('a', [version(0, 150)]));

    expect(refusalOf(() => at(200))).toMatch(/^CorruptChain: the key "a" .* does not continue/);
  });

  it('gives a key the time to live that it had left, and no expiry that came later', () => {
    const timed = version(0, 50, { expires: stamp(160) });
    const at = restorer(keyRecords('a', [timed]), keyRecords('a', [], { ...timed, lapsedAt: stamp(170) }));

    const entries = [100, 165, 170].map((ms) => at(ms).keys.get('a')?.entry);

    expect(entries.map((entry) => [entry?.expiresMs, entry?.lapsedAt.wall])).toEqual([
      [60, 0],
      [1, 0],
      [0, 170],
    ]);
  });

  it('keeps long histories of many keys in pages', () => {
    const names = Array.from({ length: 70 }, (_, i) => `k${i}`).sort();
    const history = Array.from({ length: 40 }, (_, i) =>
      version(i, i + 1, i === 3 ? { value: new Uint8Array(600) } : {}),
    );

    const { state, keys } = restorer(
      names.flatMap((name) => keyRecords(name, history)),
      [],
    )(200);

    expect(names.map((name) => keys.get(name)?.versions.length)).toEqual(names.map(() => 40));
    expect(keys.get('k9')?.versions.slice(1)).toEqual(history.slice(0, -1).reverse());
    expect(state.paged?.written).toBeGreaterThan(2);
  });

  it('frees locks, and raises the newest token that the chain knows', () => {
    const lock = (fencingToken: number): BackupRecord => ({ type: 'Lock', name: 'l', fencingToken });

    const { state } = restorer([lock(3)], [lock(8)])(100);

    expect(mapGet(state.locks, 'l')).toMatchObject({ owner: null, fencingToken: 1_008 });
  });

  it.each<[string, Partial<SequenceRecord> | undefined, readonly (number | undefined)[]]>([
    ['advanced', { currentValue: 90, updatedAt: stamp(180) }, [10, 90, 90]],
    ['set back after the time', { currentValue: 1, updatedAt: stamp(180) }, [10, 10, 1]],
    ['set back before the time', { currentValue: 1, updatedAt: stamp(120) }, [10, 1, 1]],
    ['created anew', { currentValue: 50, createdAt: stamp(170), updatedAt: stamp(170) }, [10, 10, 50]],
    ['deleted', undefined, [10, 10, undefined]],
  ])('repeats no value of a sequence that was %s', (_, later, expected) => {
    const plain = {
      name: 's',
      initialValue: 0,
      increment: 1,
      maxValue: null,
      revision: 1,
      blockSize: null,
      incarnation: 0,
    };
    const sequence = (rest: Partial<SequenceRecord>): BackupRecord => ({
      type: 'Sequence',
      entry: {
        record: { ...plain, currentValue: 10, createdAt: stamp(1), updatedAt: stamp(2), ...rest },
        keyed: [],
      },
    });
    const at = restorer([sequence({})], later === undefined ? [] : [sequence(later)]);

    expect([100, 150, 200].map((ms) => mapGet(at(ms).state.sequences, 's')?.record.currentValue)).toEqual(
      expected,
    );
  });
});

describe('a restore of a cluster that reclaims dead entries', () => {
  const old = version(0, 50);
  const removed = { firstRevision: 7, firstToken: 5, until: stamp(150) };

  it('has no key that was removed between two backups, and begins new ones above it', () => {
    const at = restorer(
      [...keyRecords('a', [old]), ...keyRecords('b', [old])],
      keyRecords('b', [], old),
      removed,
    );

    expect([100, 150, 200].map((ms) => [...at(ms).keys.keys()])).toEqual([['a', 'b'], ['b'], ['b']]);
    expect(at(200).state.removed).toEqual({ ...removed, firstToken: 1_005, needsLeastToken: true });
  });

  it('refuses a time at which a removed key may have lived', () => {
    const at = restorer(keyRecords('a', [old]), [], removed);

    expect(refusalOf(() => at(149))).toMatch(/^ExactCheckpointUnavailable: .*removeDeadEntriesAfterMs/);
  });

  it('keeps or drops a key that was removed after the time, as the operator chooses', () => {
    const keysWith = (choice: 'older' | 'newer') => [
      ...restorer(keyRecords('a', [old]), [], removed, choice)(149).keys.keys(),
    ];

    expect([keysWith('older'), keysWith('newer')]).toEqual([['a'], []]);
  });

  it('has only the new life of a key that was removed and written again', () => {
    const at = restorer(
      keyRecords('a', [old]),
      keyRecords('a', [version(7, 180, { revisions: 8 })]),
      removed,
    );

    expect([160, 200].map(at).map(revisions)).toEqual([undefined, [7]]);
  });

  it('continues a lock above the tokens that were removed after its last record', () => {
    const at = restorer([{ type: 'Lock', name: 'l', fencingToken: 1 }], [], removed);

    expect(mapGet(at(200).state.locks, 'l')?.fencingToken).toBe(1_004);
  });

  it('refuses a time at which a key lived whose value is stripped', () => {
    const stripped = version(0, 120, {
      value: null,
      isStripped: true,
      expires: stamp(160),
      lapsedAt: stamp(160),
    });
    const at = restorer([], keyRecords('a', [stripped]));

    expect(refusalOf(() => at(140))).toMatch(/^ExactCheckpointUnavailable: .*"a"/);
    expect(at(160).keys.get('a')?.entry).toMatchObject({ isStripped: true, value: null });
  });
});
