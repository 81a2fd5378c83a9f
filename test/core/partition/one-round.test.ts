import { expect, it } from 'vitest';
import {
  applyCommand,
  EMPTY_PARTITION,
  logIndex,
  type Operation,
  type PartitionState,
  type RequestId,
} from '../../../core/index.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { problemWith } from '../../../core/operations/validate.js';
import { reclaim } from '../../../core/partition/dead/reclaim.js';
import { stamp } from '../backup/made-up.js';
import { atOnce, commit, drop, ELSEWHERE, HERE, prepareHere, put, settle } from './transaction-support.js';

const participants = [{ group: HERE }, { group: ELSEWHERE }];
const VOTE = { ...prepareHere('t', { writes: [put('new', null)] }), participants, oneRound: true } as const;

function apply(state: PartitionState, operation: Operation) {
  const index = logIndex(state.applied + 1);
  const command = {
    requestId: `${index}` as RequestId,
    basis: state.applied,
    stampedAt: stamp(index),
    operation,
  };
  return applyCommand(state, index, command, 100);
}

it('a new key gets the promised revision, although another key was removed meanwhile', () => {
  const { state: dead } = apply(EMPTY_PARTITION, atOnce('d', { writes: [drop('dead', 5)] }));
  const { state: voted, outcome } = apply(dead, VOTE);
  const { contents } = reclaim(voted, { keys: ['dead'], locks: [], stripBeforeMs: 0, removeBeforeMs: 9 });

  const { state } = apply({ ...voted, ...contents }, settle('t', commit(stamp(9))));

  expect(apply(state, atOnce('n', { writes: [put('newer', null)] })).outcome).toMatchObject({
    revisions: [5],
  });
  expect(outcome).toMatchObject({ revisions: [0] });
  expect(mapGet(state.keys, 'new')?.revision).toBe(0);
});

it('a vote needs writes and another participant', () => {
  expect(problemWith(VOTE)).toBeUndefined();
  expect(problemWith({ ...VOTE, writes: [] })).toContain('one-round commit');
  expect(problemWith({ ...VOTE, participants: [{ group: HERE }] })).toContain('one-round commit');
});
