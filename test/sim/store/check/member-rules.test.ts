import { describe, expect, it } from 'vitest';
import { revision } from '../../../../core/index.js';
import type { GroupId, Term } from '../../../../core/machine/units.js';
import type { TransactionId, TransactionWrite } from '../../../../core/operations/transaction-command.js';
import { checkWriters } from '../../../../sim/store/check/writer-rules.js';
import type { ClientOperation } from '../../../../sim/store/client-history/history.js';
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
  TERM,
  timeAt,
  type Planned,
} from './support/shared-commits.js';
import { verdictOf } from './support/states.js';

const TWO: readonly Planned[] = [{ key: 'a' }, { key: 'b', session: SESSION, origin: 'till' }];
const STALE: Planned = { key: 'a', read: { type: 'Key', key: 'a', exists: true, revision: revision(7) } };
/** The second vote is at 102 ms. */
const VOTES = [prepare(A, TWO), prepare(B, TWO)];
const BOTH = { 1: commitAt(102), 2: commitAt(102) };

const finish = (group: GroupId): TransactionWrite => ({ type: 'Finish', group, transaction: COMMIT });
const probe = (group: GroupId): TransactionWrite => ({
  type: 'Decide',
  group,
  transaction: COMMIT,
  decision: ABORT,
  oneRound: true,
});

function judge(steps: readonly TransactionWrite[]): string {
  const { commit } = createPartitions();
  return verdictOf(() => steps.forEach((step) => commit(step)));
}

describe('the members of a shared commit', () => {
  it('may have different results, and be settled apart', () => {
    const votes = [prepare(A, TWO), prepare(B, TWO.with(0, STALE))];

    const verdict = judge([
      ...votes,
      settle(A, { 2: commitAt(102) }),
      settle(B, { 2: commitAt(102) }),
      settle(A, { 1: ABORT }),
      finish(A),
      finish(B),
    ]);

    expect(verdict).toBe('holds');
  });

  it.each<[string, readonly TransactionWrite[]]>([
    ['commit without a vote', [prepare(A, TWO), settle(A, { 1: commitAt(101) })]],
    ['commit after a refusal', [prepare(A, TWO), prepare(B, TWO.with(0, STALE)), settle(A, BOTH)]],
    ['commit after a probe', [probe(B), ...VOTES, settle(A, { 1: commitAt(103) })]],
    ['commit at another time than their last vote', [...VOTES, settle(A, { 1: commitAt(101) })]],
    ['abort with all votes', [...VOTES, settle(A, { 2: ABORT })]],
    ['abort before the last vote', [prepare(A, TWO), settle(A, { 1: ABORT }), prepare(B, TWO)]],
  ])('must not %s', (_, steps) => {
    expect(judge(steps)).toBe('all is settled as it was decided');
  });

  it('keep the record open until each is settled everywhere', () => {
    const steps = [...VOTES, settle(A, BOTH), settle(B, { 1: commitAt(102) }), finish(A)];

    expect(judge(steps)).toBe('records are kept while they are needed');
  });

  it('are the same in all partitions', () => {
    expect(judge([prepare(A, TWO), prepare(B, TWO.toReversed())])).toBe('members are whole');
  });

  it('read only what they write', () => {
    expect(judge([prepare(A, [{ ...STALE, key: 'other' }])])).toBe('members are whole');
  });

  it('do not have the id of another transaction', () => {
    const next = prepare(A, [{ key: 'c' }], '1.50.1.run.c2' as TransactionId);

    expect(judge([prepare(A, [{ key: 'a' }, { key: 'b' }]), next])).toBe(
      'transactions have ids of their own',
    );
  });

  it.each([
    [TERM, false, 'holds'],
    [TERM - 1, true, 'holds'],
    [TERM - 1, false, 'members are refused for lost locks'],
    [TERM, true, 'members are refused for lost locks'],
  ])('with locks of term %i, refused for them: %s, give "%s"', (lockTerm, isRefused, verdict) => {
    const refused = isRefused ? [{ members: [1], decision: ABORT, refusal: 'lostLock' as const }] : [];

    expect(
      judge([{ ...prepare(A, [{ key: 'a', session: SESSION, lockTerm: lockTerm as Term }]), refused }]),
    ).toBe(verdict);
  });

  it.each([
    [40, 'till', 'holds'],
    [41, 'till', 'writes name their transaction'],
    [40, 'desk', 'writes name their transaction'],
  ])('of a client that knows the id %i and the origin %s give "%s"', (wall, origin, verdict) => {
    const { commit, of } = createPartitions();
    for (const step of [...VOTES, settle(A, BOTH)]) commit(step);
    const seen: ClientOperation = {
      client: 'one',
      kind: 'session',
      guarantee: 'atomic',
      invokedAt: 0,
      answeredAt: 1,
      outcome: 'committed',
      reads: [],
      writes: [{ key: 'b', element: 'x' }],
      at: timeAt(102),
      session: { id: timeAt(wall), origin },
    };

    expect(verdictOf(() => checkWriters([seen], [of(A).reference]))).toBe(verdict);
  });
});
