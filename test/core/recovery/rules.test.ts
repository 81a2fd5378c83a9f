/** The rules of a recovery, on logs of a three-node cluster that are written by hand. */

import { describe, expect, it } from 'vitest';

import { EMPTY_PARTITION, groupId, logIndex, type PartitionState } from '../../../core/index.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import { ROSTER_KEY } from '../../../core/placement/roster.js';
import { simpleConfiguration } from '../../../core/raft/configuration.js';
import { bestLog } from '../../../core/recovery/best-log.js';
import { brokenEntryOf } from '../../../core/recovery/broken-entry.js';
import { withFloorOf } from '../../../core/recovery/meta-group.js';
import { nodeId } from '../../../core/machine/units.js';
import { planRecovery, statesOf, type RecoveryOptions } from '../../../core/recovery/plan.js';
import { replay } from '../../../core/recovery/replay.js';
import { survivorsOf, type Folder } from '../../../core/recovery/survivors.js';
import { judgeTransactions } from '../../../core/recovery/transactions.js';
import { reportText } from '../../../runtime-node/store/recovery/report-text.js';
import { perform } from './simulated-disks.js';
import { folder, recover, replayWithSnapshot, set, stamp, tuning, type Line } from './written-logs.js';

describe('a committed entry that cannot be applied', () => {
  // It settles a transaction against the decision that the partition has recorded.
  const contradiction = [
    { type: 'Decide', group: 1, transaction: 't', decision: { type: 'Abort' } },
    { type: 'Settle', group: 1, transaction: 't', decision: { type: 'Commit', at: stamp(100) } },
  ];
  const log = { lines: [set('k', 'before'), ...contradiction, set('k', 'after')], commit: 4 };

  it('is dropped with all later entries of its partition, and the report lists their writes', () => {
    const logs = { 1: log, 2: { lines: [set('other', 'kept')], commit: 1 } };

    const { report, text } = recover([folder(1, logs), folder(2, logs)]);

    expect([text(1, 'k'), text(2, 'other')]).toEqual(['before', 'kept']);
    expect(report.isComplete).toBe(false);
    expect(report.partitions[1]).toMatchObject({
      kept: 2,
      broken: { index: 3, dropped: [{ index: 3 }, { index: 4, write: 'set k' }] },
    });
    expect(reportText(report)).toMatch(
      /Partition 1 cannot apply its entry 3: [^]*entry 4: set k[^]*WRITES ARE DROPPED/,
    );
    expect(reportText(report)).not.toContain('no majority');
  });

  it('is refused if only the state of the chosen folder is the cause', () => {
    const logOf = (lines: Line[]) =>
      bestLog(groupId(1), survivorsOf([1, 2].map((node) => folder(node, { 1: { lines, commit: 4 } }))));
    // Only the snapshot of the first folder has the decision.
    const { state } = perform(replay(logOf(log.lines), logIndex(2), tuning));
    const sound = logOf(log.lines.with(1, set('k', 'second')));
    const raft = { ...sound.raft, snapshot: { index: 2, term: 1, state } as never };

    const replayed = perform(replay({ ...sound, raft }, logIndex(4), tuning));

    expect(() => perform(brokenEntryOf(replayed))).toThrow(/entry 3 .* but f2 gets past it.* leave out f1/);
  });

  it('is damage if it is unreadable, unless another folder has the same bytes', () => {
    const lines = [set('k', 'before'), { payload: Uint8Array.of(255, 255) }, set('k', 'after')];
    const upTo = (node: number, commit: number) =>
      folder(node, { 1: { lines: lines.slice(0, commit), commit } });

    expect(() => recover([upTo(1, 3)])).toThrow('f1 is damaged: entry 2 of partition 1');
    expect(() => recover([upTo(1, 3), upTo(2, 1)])).toThrow('f1 is damaged');
    expect(recover([upTo(1, 3), upTo(2, 2)]).report.partitions[1]?.broken?.index).toBe(2);
  });
});

describe('the log that is kept', () => {
  const [a, b] = [set('k', 'a'), set('k', 'b')];

  it('is the longest, with its uncertain end, and is complete with a majority', () => {
    const { report, text } = recover([
      folder(1, { 1: { lines: [a], commit: 1 } }),
      folder(2, { 1: { lines: [a, b] } }),
    ]);

    expect(report.partitions[1]).toMatchObject({ source: 2, committed: 1, last: 2, isComplete: true });
    expect(text(1, 'k')).toBe('b');
  });

  it('is that of the later term, although it is shorter', () => {
    const later = folder(2, { 1: { lines: [a, set('k', 'c', 2)] } });

    expect(recover([folder(1, { 1: { lines: [a, b, b] } }), later]).text(1, 'k')).toBe('c');
  });

  it('has every entry that a folder knows as committed, although another log ends in a later term', () => {
    const five = { founders: [1, 2, 3, 4, 5].map((node) => ({ node })) };
    const sure = folder(1, { 1: { lines: [a, set('k', 'b', 2)], commit: 2 } }, five);
    const later = folder(5, { 1: { lines: [a, set('k', 'c', 3)] } }, five);

    expect(recover([later, sure]).text(1, 'k')).toBe('b');
  });

  it('is not complete without a majority of both halves of a joint configuration', () => {
    const lines = [a, { config: { ...simpleConfiguration([1, 4, 5] as never), outgoing: [1, 2, 3] } }];

    const { report } = recover([folder(1, { 1: { lines } }), folder(2, { 1: { lines } })]);

    expect(report.partitions.map(({ isComplete }) => isComplete)).toEqual([true, false, true]);
  });

  it('is not complete if a voter has purged a later log, and is lost if no other is left', () => {
    const purged = (node: number, lastIndex: number): Folder => {
      const empty = folder(node, { 0: { lines: [a] } });
      const value = { type: 'Replica', isPurged: true, founders: [], progress: 0, lastIndex, lastTerm: 1 };
      return { ...empty, stored: [...empty.stored, { key: 'group/00000001/replica', value }] } as Folder;
    };
    const stale = folder(1, { 1: { lines: [a, b] } });
    const first = (...folders: Folder[]) => recover(folders).report.partitions[1];

    expect(first(stale, purged(2, 2))).toMatchObject({ isComplete: true, present: [1, 2] });
    expect(first(stale, purged(2, 3))).toMatchObject({ isComplete: false, isLost: false, present: [1] });
    expect(first(purged(1, 3), purged(2, 3))).toMatchObject({ isComplete: false, isLost: true });
  });

  it('is not complete if the majority needs a folder of which another one has heard more', () => {
    const witness = folder(1, { 1: { lines: [a] } }, { heard: [{ member: 2, progress: 50 }] });

    const { report } = recover([witness, folder(2, { 1: { lines: [a] } })]);

    expect(report).toMatchObject({
      isComplete: false,
      folders: [{ isOlderCopy: false }, { isOlderCopy: true }],
    });
  });
});

describe('folders are refused', () => {
  const logs = { 1: { lines: [set('k', 'a')], commit: 1 } };
  const gap = { key: 'group/00000001/segment/5', value: { type: 'Segment', firstIndex: 9, entries: [] } };

  it.each([
    ['their names are "c" and "d"', folder(2, logs, {}, { cluster: 'd' })],
    ['they have 2 and 3 partitions', folder(2, logs, {}, { partitions: 3 })],
    ['their ids are c1 and c2', folder(2, logs, { cluster: 'c2' })],
    ['entry 1 of partition 1 differs', folder(2, { 1: { lines: [set('k', 'x')] } }, { cluster: '' })],
    ['both folders of node 1', folder(1, logs)],
    ['f2 holds no data', folder(2, {})],
    ['f2 is damaged: group 1: log segment 0 is missing', folder(2, logs, {}, { stored: [gap] as never })],
  ])('with "%s"', (message, other) => {
    expect(() => recover([folder(1, logs), other])).toThrow(message);
  });
});

describe('a transaction over two partitions', () => {
  const transaction = '1.90.0.run';
  const writes = (key: string) => [{ type: 'Set', key, value: utf8Bytes('new'), revisions: 1 }];
  const participants = [{ group: 1 }, { group: 2 }];
  const decision = { type: 'Commit', at: stamp(101) };
  const prepare = { type: 'Prepare', transaction, anchor: 1, reads: [] };
  const anchor = [
    set('x', 'old'),
    { ...prepare, group: 1, writes: writes('x'), participants },
    { type: 'Decide', group: 1, transaction, decision },
    { type: 'Settle', group: 1, transaction, decision },
    set('later', 'yes'),
  ];
  const other = [set('y', 'old'), { ...prepare, group: 2, writes: writes('y') }, { ...anchor[3], group: 2 }];
  const cutAt = (first: number, second: number) =>
    folder(1, { 1: { lines: anchor.slice(0, first) }, 2: { lines: other.slice(0, second) } });

  it.each([
    ['without a decision', 2, 2, 'aborted', 'old', 'old'],
    ['that is decided', 3, 2, 'committed', 'new', 'new'],
    [
      'that is published in the other partition, while the anchor has lost the decision',
      2,
      3,
      'committed',
      'new',
      'new',
    ],
    ['that is decided, but has lost a part', 3, 1, 'aborted', 'old', 'old'],
    ['that is published, but has lost a part', 5, 1, 'torn', 'new', 'old'],
    ['that is published, but has lost its anchor', 1, 3, 'torn', 'old', 'new'],
  ])('%s (%i and %i entries) is %s', (_, first, second, fate, x, y) => {
    const { fates, text } = recover([cutAt(first, second)]);

    expect([fates, text(1, 'x'), text(2, 'y')]).toEqual([[fate], x, y]);
  });

  it('that is torn is taken back on request, with the writes after it', () => {
    const { fates, text, report } = recover([cutAt(5, 1)], true);

    expect([fates, text(1, 'x'), text(1, 'later')]).toEqual([['aborted'], 'old', undefined]);
    expect(report.partitions[1]).toMatchObject({ last: 5, kept: 3 });
  });
});

describe('a one-round commit', () => {
  const transaction = '1.90.0.run';
  const writes = [{ type: 'Set', key: 'k', value: utf8Bytes('new'), revisions: 1 }];
  const participants = [{ group: 1 }, { group: 2 }];
  const vote = { type: 'Prepare', transaction, anchor: 1, reads: [], writes, participants, oneRound: true };
  const settle = { type: 'Settle', transaction, decision: { type: 'Commit', at: stamp(102) } };
  const probe = { type: 'Decide', transaction, decision: { type: 'Abort' }, oneRound: true };
  const folderOf = (...logs: Line[][]) => {
    const logOf = (group: number) => ({
      lines: [set('k', 'old'), ...(logs[group - 1] ?? []).map((line) => ({ ...line, group }))],
    });
    return folder(1, { 1: logOf(1), 2: logOf(2) });
  };

  /** The fates if the first `length` entries of partition 1 are in its snapshot. */
  function fatesWithSnapshot(from: Folder, length: number, forgotten = 0) {
    const partitions = [replayWithSnapshot(from, 1, length, forgotten), replayWithSnapshot(from, 2, 0)];
    return judgeTransactions(partitions).map(({ fate }) => fate);
  }

  it.each<[string, string, Line[], Line[], string[]]>([
    ['prepared everywhere', 'committed', [vote], [set('later', ''), vote], ['new', 'new']],
    ['settled in one partition', 'committed', [vote], [vote, settle], ['new', 'new']],
    ['prepared in one partition', 'aborted', [vote], [], ['old', 'old']],
    ['refused after a probe', 'aborted', [vote], [probe, vote], ['old', 'old']],
    ['settled, while a deposed leader has only a probe', 'torn', [vote, settle], [probe], ['new', 'old']],
  ])('that is %s is %s', (_, fate, first, second, texts) => {
    const { fates, text } = recover([folderOf(first, second)]);

    expect([fates, text(1, 'k'), text(2, 'k')]).toEqual([[fate], ...texts]);
  });

  it('stays committed after the abort of a late resolver', () => {
    const late = { ...probe, type: 'Settle' };

    expect(fatesWithSnapshot(folderOf([vote, settle, late], [vote]), 3)).toEqual(['committed']);
  });

  it('is unknown if the partition without a vote may have forgotten it', () => {
    const from = folderOf([set('a', ''), set('b', '')], [{ ...vote, anchor: 2 }]);

    expect([0, 1].flatMap((forgotten) => fatesWithSnapshot(from, 3, forgotten))).toEqual([
      'aborted',
      'unknown',
    ]);
  });
});

describe.each([
  ['a minority', [1]],
  // The same folders may have been recovered before.
  ['a majority', [1, 3]],
])('locks and sequences, with the folders of %s', (_, nodes) => {
  const acquire = { type: 'AcquireLock', resource: 'l', owner: utf8Bytes('o'), expiresMs: 1_000 };
  const lines = [
    { ...acquire, parameters: { longestLeaseMs: 5_000 } },
    { type: 'CreateSequence', name: 'small', initialValue: 0, increment: 2, maxValue: 11 },
    { type: 'CreateSequence', name: 'wide', initialValue: 5, increment: 3 },
  ];
  const planOf = (options: Partial<RecoveryOptions>, log: Line[] = lines) => {
    const folders = nodes.map((node) => folder(node, { 1: { lines: log } }));
    const plan = perform(planRecovery(folders, { tuning, isAtomic: false, ...options }));
    return { report: plan.report, states: statesOf(plan, [nodeId(1)]).map(({ state }) => state) };
  };
  const ownerAfter = (options: Partial<RecoveryOptions>) =>
    mapGet((planOf(options).states[1] ?? EMPTY_PARTITION).locks, 'l')?.owner;

  it('a sequence skips the given values, but not beyond its maximum', () => {
    expect(planOf({ skip: 1_000 }).report.sequences).toEqual([
      { name: 'small', from: 0, to: 10, isExhausted: true },
      { name: 'wide', from: 5, to: 3_005, isExhausted: false },
    ]);
    expect(planOf({ skip: 0 }).report.sequences).toEqual([]);
  });

  it('the operator must give the skip if a sequence has few values', () => {
    expect(planOf({}).report).toMatchObject({
      sequences: [{ name: 'wide' }],
      needsSkip: expect.stringContaining('"small" has 5 values'),
    });
    expect(planOf({ skip: 1 }).report).not.toHaveProperty('needsSkip');
  });

  it('all partitions take their counters from the first start, and sequences too unless a skip is given', () => {
    const ofData = { awaitsStart: true, longestLeaseMs: 5_000, skipsByTime: true };

    expect(planOf({}).states.map(({ parameters }) => parameters)).toEqual([
      { awaitsStart: true },
      ofData,
      ofData,
    ]);
    expect(planOf({ skip: 7 }).states[1]?.parameters).not.toHaveProperty('skipsByTime');
  });

  it('no partition grants a lock within the longest lease that was ever asked for', () => {
    expect(planOf({}).states.map(({ clock }) => clock?.locksFromMs)).toEqual([undefined, 5_000, 5_000]);
  });

  it('the operator must give the wait for the locks of an earlier release', () => {
    expect(planOf({}, [acquire]).report.needsLockWait).toContain('--lock-wait');
    expect(planOf({ lockWaitMs: 9 }, [acquire]).report).not.toHaveProperty('needsLockWait');
  });

  it('a lease loses its owner, unless the log is complete and the operator wants no wait', () => {
    expect(ownerAfter({})).toEqual(new Uint8Array(0));
    expect(ownerAfter({ lockWaitMs: 0 })).toEqual(nodes.length > 1 ? utf8Bytes('o') : new Uint8Array(0));
  });
});

it('a log is replayed with the retry window that it has set, and not with the given one', () => {
  // Each command has the basis 0, so a window of 2 refuses the third.
  const textAfter = (ofLog: number, given: number) => {
    const lines = [{ ...set('k', '1'), parameters: { retryWindow: ofLog } }, set('k', '2'), set('k', '3')];
    const log = bestLog(groupId(1), survivorsOf([folder(1, { 1: { lines } })]));
    const { state } = perform(replay(log, logIndex(3), { ...tuning, retryWindow: given }));
    return mapGet(state.keys, 'k')?.value;
  };

  expect(textAfter(2, 1_000)).toEqual(utf8Bytes('2'));
  expect(textAfter(1_000, 2)).toEqual(utf8Bytes('3'));
});

describe('of group 0', () => {
  it('the roster is dropped, and other keys stay', () => {
    const { text } = recover([
      folder(1, { 0: { lines: [set(ROSTER_KEY, 'old members'), set('other', 'v')] } }),
    ]);

    expect([text(0, ROSTER_KEY), text(0, 'other')]).toEqual([undefined, 'v']);
  });

  it.each([
    [9, 9],
    [8, 0],
    [0, undefined],
  ])('holds that changed at %i leave a floor of position 9 at %s', (changedAt, position) => {
    const withRetention = (retention: object) => ({ ...EMPTY_PARTITION, retention }) as PartitionState;
    const floor = withRetention({ type: 'Floor', timestamp: stamp(1), position: 9 });

    const { retention } = withFloorOf(withRetention({ type: 'Holds', changedAt }), floor);

    expect(retention?.type === 'Floor' ? retention.position : undefined).toBe(position);
  });
});
