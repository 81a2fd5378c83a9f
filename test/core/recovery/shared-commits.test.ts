/** A recovery judges each member of a shared commit on its own. */

import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { mapGet } from '../../../core/collections/ordered-map.js';
import { utf8Bytes } from '../../../core/data/utf8.js';
import type { TransactionId } from '../../../core/operations/transaction-command.js';
import { decisionOf } from '../../../core/partition/transactions/transaction-records.js';
import { endTransactions } from '../../../core/recovery/ending.js';
import type { Replayed } from '../../../core/recovery/replay.js';
import { judgeTransactions } from '../../../core/recovery/transactions.js';
import { reportText } from '../../../runtime-node/store/recovery/report-text.js';
import { perform } from './simulated-disks.js';
import { folder, recover, replayWithSnapshot, set, stamp, type Line } from './written-logs.js';

const transaction = '1.90.0.run.c7';
const SESSION = '1.95.0.run' as TransactionId;
const GROUPS = [1, 2, 3];
/** Each writes its key in both its partitions. */
const MEMBERS = [
  { number: 1, id: '1.90.1.run.c7', key: 'a', groups: [1, 2] },
  { number: 2, id: '1.90.2.run.c7', key: 'b', groups: [2, 3] },
  { number: 3, id: SESSION, key: 'c', groups: [1, 3] },
];
const ABORT = { type: 'Abort' };
const commitAt = (wall: number) => ({ type: 'Commit', at: stamp(wall) });

/** @param stale the numbers of the members that have a conflict in this partition. */
function vote(group: number, stale: readonly number[] = []): Line {
  const own = MEMBERS.filter(({ groups }) => groups.includes(group));
  return {
    type: 'Prepare',
    transaction,
    anchor: group,
    oneRound: true,
    members: own.map(({ number, groups, id }) => ({
      number,
      groups,
      writes: 1,
      reads: stale.includes(number) ? 1 : 0,
      ...(id === SESSION && { session: id }),
      ...(id === SESSION && group === 1 && { isAnchor: true }),
    })),
    writes: own.map(({ key }) => ({ type: 'Set', key, value: utf8Bytes('new'), revisions: 1 })),
    reads: own
      .filter(({ number }) => stale.includes(number))
      .map(({ key }) => ({ type: 'Key', key, exists: true, revision: 7 })),
  };
}

function settle(decisions: Record<number, object>): Line {
  const list = Object.entries(decisions).map(([number, decision]) => ({
    members: [Number(number)],
    decision,
  }));
  return { type: 'Settle', transaction, decision: { type: 'ByMember', decisions: list } };
}

const finish = { type: 'Finish', transaction };
const coordinatorsProbe = { type: 'Decide', transaction, decision: ABORT };
const resolversProbe = { ...coordinatorsProbe, oneRound: true };

/** The log of partition n begins with n other writes. So a vote that follows them has the time 100 + n. */
function folderOf(logs: readonly (readonly Line[])[], node = 1) {
  const logOf = (group: number) => ({
    lines: [
      ...Array.from({ length: group }, () => set('other', '')),
      ...(logs[group - 1] ?? []).map((line) => ('key' in line ? line : { ...line, group })),
    ],
  });
  return folder(node, { 1: logOf(1), 2: logOf(2), 3: logOf(3) }, {}, { partitions: 3 });
}

/** For each member: its fate, and the times of its key's versions by partition. Nothing may be left open. */
function resultsOf(partitions: readonly Replayed[], fates: ReturnType<typeof judgeTransactions>) {
  for (const { state, broken } of partitions) {
    const { prepared, intents, open } = state.transactions;
    expect([broken, prepared.size, intents.size, open.size]).toEqual([undefined, 0, 0, 0]);
  }
  expect(MEMBERS.map(({ id }) => id)).toEqual(expect.arrayContaining(fates.map((fate) => fate.transaction)));
  return MEMBERS.map(({ id, key, groups }) => ({
    fate: fates.find((each) => each.transaction === id)?.fate,
    times: groups.map((group) => {
      const { state } = partitions.find((each) => each.group === group) as Replayed;
      return mapGet(state.keys, key)?.lastModified.wall;
    }),
  }));
}

const textOf = ({ fate, times }: ReturnType<typeof resultsOf>[number]) =>
  [fate ?? 'ended', ...times.map((time) => time ?? '-')].join(' ');

function recovered(logs: readonly (readonly Line[])[], isAtomic = false) {
  const { partitions, report } = recover([folderOf(logs)], isAtomic);
  return resultsOf(partitions, report.transactions);
}

/** @param lengths for each partition, how many of the given lines are in its snapshot. */
function recoveredWithSnapshots(
  logs: readonly (readonly Line[])[],
  lengths: readonly number[],
  forgotten = 0,
) {
  const from = folderOf(logs);
  const partitions = GROUPS.map((group) =>
    replayWithSnapshot(from, group, group + (lengths[group - 1] ?? 0), forgotten),
  );
  const fates = judgeTransactions(partitions);
  for (const partition of partitions) perform(endTransactions(partition, fates));
  return resultsOf(partitions, fates);
}

describe('the members of a shared commit', () => {
  const [one, two, three] = [vote(1), vote(2), vote(3)];

  it.each<[string, Line[][], string[]]>([
    [
      'commit at the latest vote of their own partitions',
      [[one], [two], [three]],
      ['committed 102 102', 'committed 103 103', 'committed 103 103'],
    ],
    [
      'are aborted only if one of their own partitions has no vote',
      [[one], [two], []],
      ['committed 102 102', 'aborted - -', 'aborted - -'],
    ],
    [
      'are never published once they are refused',
      [[one], [vote(2, [1])], [three]],
      ['aborted - -', 'committed 103 103', 'committed 103 103'],
    ],
    [
      'are completed if a partition has settled only some',
      [[one], [two, settle({ 1: commitAt(102) })], [three]],
      ['committed 102 102', 'committed 103 103', 'committed 103 103'],
    ],
    [
      'are torn only if they are published',
      [[one, settle({ 1: commitAt(102) })], [], [three]],
      ['torn 102 -', 'aborted - -', 'committed 103 103'],
    ],
    [
      'are torn if a deposed leader has only the probe of a resolver',
      [[one, settle({ 1: commitAt(102) })], [resolversProbe], [three]],
      ['torn 102 -', 'aborted - -', 'committed 103 103'],
    ],
    [
      'are torn if a deposed leader has refused them',
      [[one, settle({ 1: commitAt(102) })], [vote(2, [1])], [three]],
      ['torn 102 -', 'committed 103 103', 'committed 103 103'],
    ],
    [
      'are aborted by a probe only in their own partitions',
      [[one], [coordinatorsProbe, two], [three]],
      ['aborted - -', 'aborted - -', 'committed 103 103'],
    ],
    [
      'stay committed after the abort of a late resolver',
      [[one, settle({ 1: commitAt(102) }), { ...settle({ 1: ABORT }), oneRound: true }], [two], []],
      ['committed 102 102', 'aborted - -', 'aborted - -'],
    ],
    [
      'are not reported once they have ended everywhere',
      [
        [one, settle({ 1: commitAt(102), 3: ABORT }), finish],
        [two, settle({ 1: commitAt(102), 2: ABORT }), finish],
        [vote(3, [2, 3])],
      ],
      ['ended 102 102', 'ended - -', 'ended - -'],
    ],
  ])('%s', (_, logs, expected) => {
    const whole = logs.map(({ length }) => length);

    expect(recovered(logs).map(textOf)).toEqual(expected);
    expect(recoveredWithSnapshots(logs, whole).map(textOf)).toEqual(expected);
  });

  it('are reported by their own ids, with their own keys', () => {
    const { report } = recover([folderOf([[one, settle({ 1: commitAt(102) })], [], [three]])]);

    expect(report.transactions[0]).toEqual({
      transaction: '1.90.1.run.c7',
      memberOf: { commit: transaction, number: 1 },
      fate: 'torn',
      at: stamp(102),
      parts: [
        { group: 1, state: 'published', keys: ['a'], publishedAt: 3 },
        { group: 2, state: 'lost', keys: [], publishedAt: 0 },
      ],
    });
    expect(reportText(report)).toContain(`${SESSION}: partition 1 keeps "c"; partition 3 keeps "c"`);
  });

  it.each([
    ['Committed', [three]],
    ['Aborted', []],
  ])('leave a session the record %s in its anchor', (state, third) => {
    const { partitions } = recover([folderOf([[one], [two], third])]);

    expect(decisionOf((partitions[1] as Replayed).state, SESSION)?.state).toBe(state);
  });

  it('are judged by the record of the commit, although a snapshot has that of a session too', () => {
    const logs = [[one, settle({ 1: commitAt(102), 3: commitAt(103) }), finish], [two], []];

    expect(recoveredWithSnapshots(logs, [3, 0, 0]).map(textOf)).toEqual([
      'committed 102 102',
      'aborted - -',
      'torn 103 -',
    ]);
  });

  it('are taken back on request, and the others of their entry are published again', () => {
    const logs = [[one, settle({ 1: commitAt(102), 3: commitAt(103) }), set('later', 'yes')], [], [three]];

    const { partitions, report, text } = recover([folderOf(logs)], true);

    expect(resultsOf(partitions, report.transactions).map(textOf)).toEqual([
      'aborted - -',
      'aborted - -',
      'committed 103 103',
    ]);
    expect([report.partitions[1]?.kept, text(1, 'later')]).toEqual([2, undefined]);
  });

  it('are unknown if one of their own partitions has no vote and may have forgotten them', () => {
    const logs = [[one], [two], [set('other', '')]];

    expect(recoveredWithSnapshots(logs, [0, 0, 1], 1).map(textOf)).toEqual([
      'committed 102 102',
      'unknown - -',
      'unknown - -',
    ]);
  });

  it('are aborted, and not unknown, if a partition has only a probe and has forgotten nothing', () => {
    const logs = [[one], [two], [resolversProbe]];

    expect(recoveredWithSnapshots(logs, [0, 0, 1]).map(textOf)).toEqual([
      'committed 102 102',
      'aborted - -',
      'aborted - -',
    ]);
  });
});

describe('wherever the logs of a shared commit end', () => {
  const history = fc.record({
    /** For each member: the partition that refuses it, if that is one of its own. */
    refusedIn: fc.array(fc.constantFrom(0, 0, 0, 1, 2, 3), { minLength: 3, maxLength: 3 }),
    logs: fc.array(
      fc.record({
        settled: fc.constantFrom('both', 'first', 'second'),
        kept: fc.nat(4),
        inSnapshot: fc.nat(4),
      }),
      { minLength: 3, maxLength: 3 },
    ),
  });

  it('each member is whole, absent or reported as torn, and a refused one is absent', () => {
    fc.assert(
      fc.property(history, ({ refusedIn, logs }) => {
        const isRefused = MEMBERS.map(({ groups }, i) => groups.includes(refusedIn[i] as number));
        const timeOf = ({ groups }: (typeof MEMBERS)[number]) => 100 + Math.max(...groups);
        const lines = logs.map(({ settled, kept }, place) => {
          const own = MEMBERS.filter(({ groups }) => groups.includes(place + 1));
          const stale = own
            .map(({ number }) => number)
            .filter((number) => refusedIn[number - 1] === place + 1);
          const [first, second] = own.map((one) => ({
            [one.number]: isRefused[one.number - 1] ? ABORT : commitAt(timeOf(one)),
          }));
          const settles = {
            both: [{ ...first, ...second }],
            first: [first, second],
            second: [second, first],
          }[settled];
          return [vote(place + 1, stale), ...settles.map((each) => settle({ ...each })), finish].slice(
            0,
            kept,
          );
        });
        const lengths = logs.map(({ inSnapshot }, place) => Math.min(inSnapshot, lines[place]?.length ?? 0));

        const [plain, atomic] = [recovered(lines), recovered(lines, true)];

        expect(recoveredWithSnapshots(lines, lengths)).toEqual(plain);
        for (const [i, member] of MEMBERS.entries()) {
          const isWhole = !isRefused[i] && member.groups.every((group) => lines[group - 1]?.length !== 0);
          const expected = member.groups.map(() => (isWhole ? timeOf(member) : undefined));
          expect(atomic[i]?.times).toEqual(expected);
          if (plain[i]?.fate === 'torn') expect([isRefused[i], isWhole]).toEqual([false, false]);
          else expect(plain[i]?.times).toEqual(expected);
        }
      }),
      { numRuns: 200 },
    );
  });
});
