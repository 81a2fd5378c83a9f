import { describe, expect, it } from 'vitest';
import { logIndex, revision, type PartitionState, type RequestId } from '../../../../core/index.js';
import { mapDelete } from '../../../../core/collections/ordered-map.js';
import {
  TransactionCode,
  type TransactionId,
  type TransactionOutcome,
} from '../../../../core/operations/transaction-command.js';
import { checkRead, checkWritten, compareAll } from '../../../../sim/store/check/reference.js';
import { acceptedAt } from '../../../../sim/store/check/validated-keys.js';
import { writerAt } from '../../../../sim/store/check/reference/writers.js';
import { encodeCommand } from '../../../../core/wire/operations/command.js';
import {
  A,
  ABORT,
  B,
  COMMIT,
  commitAt,
  createPartitions,
  prepare,
  SESSION,
  settle,
  timeAt,
  type Planned,
} from './support/shared-commits.js';
import { verdictOf } from './support/states.js';

const MEMBERS: readonly Planned[] = [
  { key: 'free', read: { type: 'Key', key: 'free', exists: false, revision: revision(-1) } },
  { key: 'changed', read: { type: 'Key', key: 'changed', exists: true, revision: revision(7) } },
  { key: 'taken' },
  { key: 'own', session: SESSION, isAnchor: true, origin: 'till' },
];

/** Another commit has a write intent on `taken`. Both partitions vote, `A` with its entry 2. */
function vote(): ReturnType<typeof createPartitions> & { readonly told: TransactionOutcome } {
  const partitions = createPartitions();
  partitions.commit(prepare(A, [{ key: 'taken' }], '2.10.0.run.c1' as TransactionId));
  const told = partitions.commit(prepare(A, MEMBERS));
  partitions.commit(prepare(B, MEMBERS));
  return { ...partitions, told };
}

describe('the vote on a shared commit', () => {
  const judge = (change: (told: TransactionOutcome) => Partial<TransactionOutcome>): string => {
    const { of, told } = vote();
    return verdictOf(() => checkWritten(of(A).reference, 1, undefined, 2, { ...told, ...change(told) }));
  };

  it('refuses exactly the members that have a conflict', () => {
    const { of } = vote();

    const refusals = of(A).reference.effects[2]?.members?.map(({ refusal }) => refusal);

    expect(refusals).toEqual([undefined, 'stagedBaseMoved', 'prepareExhausted', undefined]);
    expect(judge(() => ({}))).toBe('holds');
  });

  it.each<[string, (told: TransactionOutcome) => Partial<TransactionOutcome>]>([
    ['accepts a member with a conflict', ({ decisions = [] }) => ({ decisions: decisions.slice(1) })],
    [
      'refuses a member without one',
      ({ decisions = [] }) => ({
        decisions: [...decisions, { members: [1], decision: ABORT, refusal: 'stagedBaseMoved' }],
      }),
    ],
    [
      'gives another reason',
      ({ decisions = [] }) => ({ decisions: decisions.map((one) => ({ ...one, refusal: 'lostLock' })) }),
    ],
    ['promises another revision', ({ revisions = [] }) => ({ revisions: revisions.with(3, revision(5)) })],
  ])('is wrong if it %s', (_, change) => {
    expect(judge(change)).toBe('answers are true');
  });

  it('counts each member in the retry window', () => {
    expect(vote().of(A).reference.window.writes).toEqual([0, 1, 1 + MEMBERS.length]);
  });

  it('has validated only the reads of the members that it accepts', () => {
    const { of } = vote();
    const command = {
      requestId: 'any' as RequestId,
      basis: logIndex(0),
      stampedAt: timeAt(102),
      operation: prepare(A, MEMBERS),
    };

    const accepted = acceptedAt(of(A).reference, 2, encodeCommand(command));

    expect(accepted.flatMap(({ reads }) => reads)).toEqual([MEMBERS[0]?.read]);
  });
});

describe('the settled members of a shared commit', () => {
  it('are the same in a correct replica, after each step', () => {
    const { of, commit } = vote();

    for (const step of [settle(A, { 4: commitAt(103) }), settle(A, { 1: commitAt(103), 4: ABORT })]) {
      commit(step);
      expect(verdictOf(() => compareAll(of(A).reference, 1, of(A).state))).toBe('holds');
    }
  });

  it('do not include one that the request leaves out', () => {
    const [partly, wholly] = [vote(), vote()];

    partly.commit(settle(A, { 4: commitAt(103) }));
    wholly.commit(settle(A, { 1: commitAt(103), 4: commitAt(103) }));

    expect(verdictOf(() => compareAll(partly.of(A).reference, 1, wholly.of(A).state))).toBe(
      'replicas are right',
    );
  });

  it('leave the record of a session in its anchor', () => {
    const { of, commit } = vote();
    commit(settle(A, { 4: commitAt(103) }));
    const { reference, state } = of(A);
    const closed = mapDelete(state.transactions.closed, SESSION);

    const without: PartitionState = { ...state, transactions: { ...state.transactions, closed } };

    expect(verdictOf(() => compareAll(reference, 1, without))).toBe('replicas are right');
  });

  it('write under their own ids and origins', () => {
    const { of, commit } = vote();

    commit(settle(A, { 1: commitAt(103), 4: commitAt(103) }));

    expect(['free', 'own'].map((key) => writerAt(of(A).reference, key, 3))).toEqual([
      { id: { ...timeAt(50), counter: 1 }, origin: undefined },
      { id: timeAt(40), origin: 'till' },
    ]);
  });
});

describe('the answer to a question about a decision', () => {
  const judge = (transaction: string, index: number, told: Omit<TransactionOutcome, 'family'>): string => {
    const { of, commit } = vote();
    commit(settle(A, { 4: commitAt(103) }));
    const question = { type: 'GetDecision', group: A, transaction } as const;
    return verdictOf(() =>
      checkRead(of(A).reference, 1, question, index, { family: 'transaction', ...told }),
    );
  };

  it('shows a session as prepared, and then as committed at its own time', () => {
    const { prepared, committed, doesNotExist } = TransactionCode;

    expect(judge('1.40.0.', 2, { code: prepared, at: timeAt(102) })).toBe('holds');
    expect(judge('1.40.0.', 2, { code: doesNotExist })).toBe('answers are true');
    expect(judge('1.40.0.', 3, { code: committed, at: timeAt(103) })).toBe('holds');
    expect(judge('1.40.0.', 3, { code: committed, at: timeAt(102) })).toBe('answers are true');
  });

  it('has every member that is settled by then', () => {
    const { told } = vote();

    expect(judge(COMMIT, 2, told)).toBe('holds');
    expect(judge(COMMIT, 3, told)).toBe('answers are true');
  });
});
