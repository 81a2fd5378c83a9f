import { describe, expect, it } from 'vitest';

import {
  answerCut,
  cutTimedOut,
  followCut,
  isBehind,
  requestsOfCut,
  startCut,
  type Cut,
} from '../../../core/backup/cut.js';
import {
  applyCommand,
  createNode,
  DEFAULT_NODE_OPTIONS,
  groupId,
  logIndex,
  monotonicMs,
  nodeId,
  TransactionCode,
  wallMs,
  type Operation,
  type RequestId,
  type TransactionId,
} from '../../../core/index.js';
import { radixGet, radixSet } from '../../../core/collections/radix-array.js';
import type { GroupState } from '../../../core/node/state.js';
import { stamp } from './made-up.js';

const now = { monotonic: monotonicMs(0), wall: wallMs(100) };
const [group, transaction] = [groupId(1), 't' as TransactionId];
const PREPARE: Operation = {
  type: 'Prepare',
  group,
  anchor: groupId(2),
  transaction,
  writes: [{ type: 'Delete', key: 'a', revisions: 1 }],
  reads: [],
};

/** A cut of a node with one partition, whose log the test makes up. */
function newCut(pins: string[] = []): Cut {
  const machine = createNode({
    ...DEFAULT_NODE_OPTIONS,
    node: nodeId(1),
    voters: [nodeId(1), nodeId(2)],
    partitions: 1,
  });
  const { state } = machine.start({ now, entropy: 1, incarnation: 'test', stored: [] });
  return startCut(state, now, { partitions: 1, readsMap: false }, (image) => pins.push(image));
}

function apply(cut: Cut, operation: Operation, ms = 50): void {
  const known = radixGet(cut.state.groups, group) as GroupState;
  const index = logIndex(known.partition.applied + 1);
  const command = { requestId: `${index}` as RequestId, basis: logIndex(0), stampedAt: stamp(ms), operation };
  const { state: partition } = applyCommand(known.partition, index, command, 100);
  followCut(
    cut,
    {
      state: { ...cut.state, groups: radixSet(cut.state.groups, group, { ...known, partition }) },
      effects: [],
    },
    now,
  );
}

/** Answers the cut's requests as the leader. */
function answer(cut: Cut, index: number): Operation {
  const [request] = requestsOfCut(cut);
  if (request === undefined) throw new Error('the cut asks nothing');
  answerCut(cut, request, {
    family: 'transaction',
    code: TransactionCode.done,
    servedAt: { group, index: logIndex(index) },
  });
  return request.call.operation;
}

function waitsFor(cut: Cut): string {
  const { outcome, message } = cutTimedOut(cut, 1_000);
  return cut.images === undefined ? `${outcome}: ${message}` : 'nothing';
}

describe('a cut', () => {
  it('waits for the leader, for its own log, and for transactions that were prepared before its time', () => {
    const pins: string[] = [];
    const cut = newCut(pins);
    expect(waitsFor(cut)).toContain('PartitionCaptureFailed: the leader of partition 1 did not answer');

    answer(cut, 1);
    expect(waitsFor(cut)).toContain('PartitionCaptureFailed: this node did not catch up');

    apply(cut, PREPARE);
    apply(cut, answer(cut, 2));
    expect(waitsFor(cut)).toContain('CutUnverified: a prepared transaction in partition 1');

    apply(cut, { type: 'Settle', group, transaction, decision: { type: 'Abort' } });
    expect([cut.images?.at.wall, pins]).toEqual([100, ['before', 'after']]);
  });

  it('does not wait for a transaction that was prepared later', () => {
    const cut = newCut();
    answer(cut, 0);

    apply(cut, PREPARE, 101);

    expect(waitsFor(cut)).toBe('nothing');
  });

  it('tells whether the cluster has reached the time of an earlier backup', () => {
    const cut = newCut();
    apply(cut, PREPARE, 50);
    apply(cut, { type: 'Settle', group, transaction, decision: { type: 'Abort' } });
    answer(cut, 2);
    apply(cut, answer(cut, 3));

    expect([50, 51].map((ms) => cut.images && isBehind(cut.images, ms))).toEqual([false, true]);
  });

  it('is not before a commit that is decided but not settled', () => {
    const cut = newCut();
    apply(cut, { ...PREPARE, anchor: group, participants: [{ group }] });
    apply(cut, { type: 'Decide', group, transaction, decision: { type: 'Commit', at: stamp(500) } });

    answer(cut, 2);

    expect(requestsOfCut(cut)[0]?.at?.wall).toBe(500);
  });

  it('chooses its time again when a snapshot has hidden changes from it', () => {
    const pins: string[] = [];
    const cut = newCut(pins);
    answer(cut, 0);

    followCut(
      cut,
      { state: cut.state, effects: [], notices: [{ type: 'StateReplaced' }] },
      { ...now, wall: wallMs(200) },
    );

    expect([requestsOfCut(cut)[0]?.at?.wall, pins]).toEqual([200, ['before', 'before']]);
  });
});
