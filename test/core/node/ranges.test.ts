import { describe, expect, it } from 'vitest';
import {
  compareTimestamps,
  KeyValueCode,
  TransactionCode,
  type KeyValueOutcome,
  type Operation,
  type PageOutcome,
} from '../../../core/index.js';
import type { LockNeed } from '../../../core/operations/transaction-command.js';
import { headOf, partitionsOf } from '../../../core/placement/partition-map.js';
import { SessionCode } from '../../../core/transactions/calls.js';
import { ephemeral, setFor } from './operations.js';
import { Ranged, SPACE, textOf } from './ranging.js';
import { get, set } from './support.js';
import { ABORT, decide, prepare, staged } from './transacting.js';

const DIGITS = '123456789';

function filled(...options: ConstructorParameters<typeof Ranged>): Ranged {
  const ranged = new Ranged(...options);
  ranged.fill(DIGITS);
  return ranged;
}

function valuesOn({ items }: PageOutcome): string {
  return items.map(({ value }) => textOf(value)).join('');
}

describe('commands', () => {
  it('register on any node moves no data; wrong commands change nothing', () => {
    const ranged = filled({ rangeMaxRangesPerKeySpace: 2 });
    const follower = (ranged.metaLeader % 3) + 1;
    const register = (keySpace: string) =>
      ranged.command({ type: 'RegisterKeySpace', keySpace }, follower).status;
    const split = { type: 'SplitRange', keySpace: SPACE, splitKey: 'k/5' } as const;

    expect([SPACE, 'other', '', 'a/meta', 'a/', '__kahuna:x', 'x'.repeat(5_000)].map(register)).toEqual([
      'AlreadySeeded',
      'Seeded',
      ...Array<string>(5).fill('InvalidInput'),
    ]);
    expect(ranged.command(split, follower)).toMatchObject({ status: 'NotLeader', leader: ranged.metaLeader });
    expect(ranged.command({ ...split, keySpace: 'none' }).status).toBe('NoRange');
    expect(['k', 'j/5', 'k/5/a', 'k/1', 'k/a'].map((key) => ranged.split(key).status)).toEqual([
      ...Array<string>(3).fill('InvalidSplitKey'),
      ...Array<string>(2).fill('BelowMinRangeSize'),
    ]);
    expect(ranged.ranges).toEqual(['.. @1']);

    expect(ranged.split('k/5')).toMatchObject({ status: 'Succeeded', partition: 2, generation: 2 });
    expect(ranged.split('k/5').status).toBe('InvalidSplitKey');
    expect(ranged.split('k/7')).toMatchObject({
      status: 'PartitionLimitReached',
      reason: expect.stringContaining('rangeMaxRangesPerKeySpace'),
    });
    expect(ranged.ranges).toEqual(['..k/5 @1', 'k/5.. @2']);
  });

  it('a client cannot send the steps of a move', () => {
    const ranged = new Ranged({}, 1);

    expect(ranged.call({ operation: { type: 'ChangeMap', version: 1, records: [] } }).code).toBe(
      KeyValueCode.invalidInput,
    );
  });

  it('merges small neighbours, removes their partitions, and gives no id again', () => {
    const ranged = filled();
    for (const key of ['k/4', 'k/7']) ranged.split(key);

    expect(
      ranged.command({ type: 'MeasureRanges' }).ranges?.map(({ keys, planned }) => [keys, planned?.kind]),
    ).toEqual([
      [3, undefined],
      [3, 'merge'],
      [3, undefined],
    ]);
    expect(ranged.command({ type: 'MergeRanges' })).toMatchObject({ status: 'Completed', merges: 1 });
    expect(ranged.ranges).toEqual(['..k/7 @1', 'k/7.. @3']);
    ranged.until(() => ranged.partition(2) === undefined);
    expect(partitionsOf(ranged.map)).toEqual([1, 3]);
    expect(ranged.split('k/4').partition).toBe(4);

    expect(ranged.command({ type: 'UnregisterKeySpace', keySpace: SPACE }).status).toBe('Removed');
    expect(ranged.ranges).toEqual([]);
    expect(valuesOn(ranged.page())).toBe(DIGITS);
    expect(ranged.command({ type: 'RegisterKeySpace', keySpace: SPACE }).status).toBe('Seeded');
    expect(ranged.split('k/2').status).toBe('Succeeded');
    expect(valuesOn(ranged.page())).toBe(DIGITS);
  });
});

describe('a split', () => {
  it('moves the upper keys of its space and nothing else, and purges them at the source', () => {
    const ranged = new Ranged();
    for (const key of ['k', 'k/20', 'k/3', 'k/4', 'k/4/deeper', 'k2/9']) ranged.call(set(key, key));
    ranged.call(ephemeral(set('k/9', 'in memory')));
    ranged.split('k/3');

    expect(ranged.keysIn(1)).toEqual(['k', 'k/20', 'k/4/deeper', 'k2/9']);
    expect(ranged.keysIn(2)).toEqual(['k/3', 'k/4']);
    expect(['k', 'k/20', 'k/3', 'k/4/deeper'].map((key) => ranged.read(key))).toEqual([
      'k',
      'k/20',
      'k/3',
      'k/4/deeper',
    ]);
    expect(ranged.read('k/9', { ephemeral: true })).toBe('in memory');
  });

  it('keeps revisions, archived history, large values and the order of timestamps, also after a restart', () => {
    const ranged = filled({
      separateValuesFrom: 20,
      snapshotEveryEntries: 16,
      keepEntries: 2,
      maxValueBytesInMemory: 50,
      maxKeyBytesInMemory: 2_000,
    });
    const textAt = (revision: number) => `value ${revision}`.padEnd(revision % 2 === 0 ? 30 : 10, '.');
    let last: KeyValueOutcome | undefined;
    for (let revision = 1; revision <= 70; revision += 1)
      last = ranged.call(set('k/8', textAt(revision))) as KeyValueOutcome;
    ranged.split('k/5');
    for (const id of ranged.cluster.ids) ranged.cluster.restart(id);

    for (const revision of [1, 2, 20, 41, 70])
      expect(ranged.read('k/8', { revision })).toBe(textAt(revision));
    const next = ranged.call(set('k/8', 'next')) as KeyValueOutcome;
    expect(next).toMatchObject({ revision: 71, servedAt: { group: 2 } });
    expect(compareTimestamps(next.lastModified, (last as KeyValueOutcome).lastModified)).toBeGreaterThan(0);
  });

  it('pauses only the writes of the moving half, and applies each once', () => {
    const ranged = filled();
    ranged.call(prepare('a', [staged('k/9', 'keeps the range frozen')]));
    const done = ranged.beginSplit('k/5');
    ranged.until(() => ranged.partition(1)?.ownership?.transfer.phase === 'frozen');
    const paused = ranged.send(set('k/6', 'paused'));

    expect(ranged.call(set('k/1', 'left')).code).toBe(KeyValueCode.set);
    expect(ranged.read('k/6')).toBe('6');
    ranged.call(decide('a', ABORT));
    expect(done().status).toBe('Succeeded');
    expect(ranged.answer(paused)).toMatchObject({
      code: KeyValueCode.set,
      revision: 1,
      servedAt: { group: 2 },
    });
  });

  it('takes changes and retry records along that came after the first copy', () => {
    const ranged = filled();
    const done = ranged.beginSplit('k/5');
    ranged.stopAt('ImportRange');
    const first = ranged.call(set('k/5', 'once', 'id-1'));
    ranged.call(setFor(2_000, 'k/6'));
    ranged.resume();
    done();
    ranged.rest();
    ranged.split('k/8');

    expect(ranged.call(set('k/5', 'once', 'id-1'), 2)).toMatchObject({ code: first.code, revision: 1 });
    expect(ranged.call(get('k/5'))).toMatchObject({ revision: 1 });
    expect(ranged.read('k/6')).toBe('v');
    ranged.cluster.pass(2_500);
    expect(ranged.read('k/6')).toBe(KeyValueCode.doesNotExist);
  });

  it('that is undone has its cause in the map', () => {
    const ranged = filled({ rangeMoveSettleTimeoutMs: 300, intentGraceMs: 60_000 });
    ranged.call(prepare('a', [staged('k/6', 'new')]));
    const moves: ReturnType<typeof headOf>['move'][] = [];
    ranged.passes = () => moves.push(headOf(ranged.map).move) > 0;

    const { status } = ranged.split('k/5');

    const move = moves.find((each) => each?.phase === 'undoing');
    expect([move?.cause, status]).toEqual(['unsettled', 'QuiesceFailed']);
    expect(move?.reason).toMatch(/^transactions in the range did not end/);
  });

  it('waits for a prepared transaction, and is undone if that does not end', () => {
    const ranged = filled({ rangeMoveSettleTimeoutMs: 300, intentGraceMs: 60_000 });
    ranged.call(prepare('a', [staged('k/6', 'new')]));

    expect(ranged.split('k/5').status).toBe('QuiesceFailed');
    expect(partitionsOf(ranged.map)).toEqual([1]);
    expect(ranged.call(set('k/7', 'again')).code).toBe(KeyValueCode.set);
    const done = ranged.beginSplit('k/5');
    ranged.until(() => ranged.partition(1)?.ownership?.transfer.phase === 'frozen');
    expect(ranged.call(prepare('b', [staged('k/8', 'new')]))).toMatchObject({
      code: TransactionCode.aborted,
      refusal: 'rangeQuiesced',
    });
    ranged.call(decide('a', ABORT));
    expect(done()).toMatchObject({ status: 'Succeeded', partition: 3 });
    expect(ranged.read('k/6')).toBe('6');
  });

  it.each<Operation['type']>([
    'BeginSending',
    'ImportRange',
    'FreezeRange',
    'CedeRange',
    'ActivateRange',
    'PurgeRange',
  ])('leaves a valid map and all keys when every node restarts at %s', (step) => {
    const ranged = filled();
    ranged.beginSplit('k/5');
    ranged.stopAt(step);
    for (const id of ranged.cluster.ids) ranged.cluster.restart(id);
    ranged.resume();
    ranged.call({ operation: { type: 'GetFloor' } });
    ranged.rest();

    expect([['.. @1'], ['..k/5 @1', 'k/5.. @2']]).toContainEqual(ranged.ranges);
    expect(valuesOn(ranged.page())).toBe(DIGITS);
    expect([...ranged.keysIn(1), ...ranged.keysIn(2)]).toHaveLength(DIGITS.length);
    expect(ranged.call(set('k/9', 'x'))).toMatchObject({ code: KeyValueCode.set, revision: 1 });
  });
});

describe('three ranges', () => {
  const threeRanges = () => {
    const ranged = filled();
    for (const key of ['k/4', 'k/7']) ranged.split(key);
    return ranged;
  };
  const whole: LockNeed = { type: 'RangeLock', prefix: 'k/', mode: 'exclusive' };

  it('give pages in order and of one time, with every acknowledged write', () => {
    const ranged = threeRanges();
    ranged.call(set('k/9', 'n'));
    const first = ranged.page({ limit: 6 });
    ranged.call(set('k/8', 'later'));
    const second = ranged.page({ from: { key: first.lastKey, inclusive: false }, at: first.at });

    expect([valuesOn(first), first.hasMore, valuesOn(second), second.hasMore]).toEqual([
      '123456',
      true,
      '78n',
      false,
    ]);
    expect(
      valuesOn(ranged.page({ from: { key: 'k/3', inclusive: true }, to: { key: 'k/7', inclusive: true } })),
    ).toBe('34567');
    // A read of all partitions that was planned before the last split would miss keys.
    const ofAll = { group: partitionsOf(ranged.map)[1] as never };
    expect(ranged.page(ofAll).code).toBe(KeyValueCode.mustRetry);
    expect(valuesOn(ranged.page({ ...ofAll, afterMove: headOf(ranged.map).lastMove }))).toBe('456');
  });

  it('serve a transaction that reads, locks and writes across their borders', () => {
    const ranged = threeRanges();
    const session = ranged.session();

    expect(
      session.operate({ type: 'LockInTransaction', need: { type: 'PrefixLock', prefix: 'k/' }, leaseMs: 0 })
        .code,
    ).toBe(SessionCode.prefixLockUnsupported);
    expect(session.operate({ type: 'LockInTransaction', need: whole, leaseMs: 0 }).code).toBe(
      SessionCode.locked,
    );
    expect(['k/1', 'k/5', 'k/9'].map((key) => ranged.call(set(key, 'x')).code)).toEqual(
      Array(3).fill(KeyValueCode.mustRetry),
    );
    session.operate({ type: 'UnlockInTransaction', need: whole });
    expect(ranged.call(set('k/9', '9')).code).toBe(KeyValueCode.set);
    for (const key of ['k/2', 'k/8']) session.operate(set(key, 't').operation);
    let seen = '';
    for (let page: PageOutcome | undefined; page?.hasMore !== false; seen += valuesOn(page)) {
      const from = page && { from: { key: page.lastKey, inclusive: false } };
      page = session.operate({ type: 'Scan', prefix: 'k/', limit: 100, ...from }).outcome as PageOutcome;
    }

    expect(seen).toBe('1t34567t9');
    expect(session.commit().code).toBe(SessionCode.committed);
    expect(valuesOn(ranged.page())).toBe(seen);
  });

  it('abort a transaction whose locks or scanned keys have moved, and no other', () => {
    const ranged = filled();
    const [locker, scanner, optimist, left] = [
      ranged.session(),
      ranged.session(),
      ranged.session({ locking: 'optimistic' }),
      ranged.session(),
    ];
    locker.operate(set('k/6', 'x').operation);
    scanner.operate({ type: 'Scan', prefix: 'k/', from: { key: 'k/9', inclusive: true }, limit: 100 });
    scanner.operate(set('other', 'x').operation);
    optimist.operate(get('k/7').operation);
    optimist.operate(set('k/7', 'o').operation);
    left.operate(set('k/1', 'l').operation);
    ranged.split('k/5');

    expect([locker, scanner, optimist, left].map((session) => session.commit().refusal)).toEqual([
      'lostLock',
      'rangeQuiesced',
      undefined,
      undefined,
    ]);
    expect(valuesOn(ranged.page())).toBe('l23456o89');
  });
});

describe('automatic splits and merges', () => {
  const BY_LOAD = {
    rangeSplitLoadThreshold: 50,
    rangeSplitLoadMinQueueDepth: 0,
    rangeSplitLoadWindowMs: 400,
    rangeSplitLoadPollIntervalMs: 200,
    rangeSplitSettleWindowMs: 200,
    rangeSplitMinRangeSize: 1,
    rangeCollectionIntervalMs: 300,
  };
  const write = (ranged: Ranged, count: number, keyOf: (i: number) => string) => {
    for (let i = 0; i < count && headOf(ranged.map).move === undefined; i += 1) {
      ranged.call(set(keyOf(i), 'x'));
      ranged.cluster.pass(10);
    }
  };

  it('split a large range in the middle, and do not merge its halves again', () => {
    const ranged = filled({
      rangeSplitThreshold: 8,
      rangeSplitMinRangeSize: 2,
      rangeCollectionIntervalMs: 300,
      rangeSplitSettleWindowMs: 0,
    });
    ranged.until(() => ranged.ranges.length > 1);
    ranged.cluster.pass(1_000);

    expect(ranged.ranges).toHaveLength(2);
    expect(headOf(ranged.map).nextPartition).toBe(3);
    expect(ranged.keysIn(1).length).toBeOneOf([4, 5]);
  });

  it('split a busy range where its writes divide, and merge it when it is idle', () => {
    const ranged = filled(BY_LOAD);
    write(ranged, 200, (i) => `k/${7 + (i % 2)}`);
    ranged.until(() => ranged.ranges.length > 1);

    expect(ranged.ranges).toEqual(['..k/8 @1', 'k/8.. @2']);
    expect(ranged.until(() => ranged.ranges.length === 1 && ranged.ranges)).toEqual(['.. @1']);
  });

  it('leave a range with one hot key alone, and merge no busy range', () => {
    const ranged = filled({ ...BY_LOAD, rangeCollectionIntervalMs: 0 });
    ranged.split('k/3');
    write(ranged, 150, () => 'k/7');

    expect(ranged.command({ type: 'MergeRanges' }).merges).toBe(0);
    expect(ranged.ranges).toHaveLength(2);
    expect(ranged.cluster.node(ranged.metaLeader).state.ranges?.counts).toMatchObject({
      indivisibleRefusals: 1,
      warmSkips: 1,
    });
  });
});
