/** A leadership that is lost and won again within one turn: nothing of the first is left in the second. */

import { describe, expect, it } from 'vitest';
import { serveReads } from '../../../core/actors/consensus/execute.js';
import { noticeLeadership } from '../../../core/actors/consensus/leadership.js';
import { openGroup } from '../../../core/actors/consensus/state.js';
import { leadingState } from '../../../core/actors/leader-state.js';
import { groupId, logIndex, monotonicMs, term, wallMs } from '../../../core/machine/units.js';
import { deliverAll } from '../../../core/node/delivery.js';
import { openNode } from '../../../core/node/open.js';
import { actorsOf } from '../../../core/node/turn.js';
import { createSequence, ephemeral, reserve } from './operations.js';
import { get, set, startReadyCluster, startReadyNode, type TestNode } from './support.js';

/** The node's next turn, in which it was deposed and elected again. */
function openReelected(node: TestNode) {
  const now = { monotonic: monotonicMs(node.now), wall: wallMs(node.wall) };
  const turn = openNode(node.options, node.state, now, 0);
  const opened = openGroup(turn, turn.consensus, groupId(1));
  const actors = actorsOf(turn, groupId(1));
  opened.raft.term = term(opened.raft.term + 2);
  return { turn, opened, actors };
}

describe('a leadership that was lost and won again in one turn', () => {
  it('begins with nothing ephemeral', () => {
    const node = startReadyNode();
    node.turn({ type: 'RequestReceived', token: 1, request: ephemeral(set('k', 'v')) });
    node.now += 500;
    const { turn, opened, actors } = openReelected(node);
    const before = leadingState(actors.keyValues);

    noticeLeadership(turn, opened);
    deliverAll(turn);

    expect(before).toBeUndefined();
    expect(leadingState(actors.keyValues)).toMatchObject({
      term: opened.raft.term,
      ephemeral: { state: { applied: 0, keys: { size: 0 } } },
    });
  });

  it('tells those who waited for a block to try again', () => {
    const node = startReadyNode();
    node.turn({ type: 'RequestReceived', token: 1, request: createSequence() });
    while (node.underWay.length > 0) node.complete();
    for (const token of [2, 3, 4]) node.turn({ type: 'RequestReceived', token, request: reserve() });
    const { turn, opened } = openReelected(node);

    noticeLeadership(turn, opened);
    deliverAll(turn);

    const answers = turn.mail.flatMap((message) =>
      message.to === 'gateway' && message.type === 'Answer' ? [message] : [],
    );
    expect(answers.map(({ token, result }) => [token, result.type])).toEqual([
      [3, 'TryAgain'],
      [4, 'TryAgain'],
      [2, 'TryAgain'],
    ]);
  });

  it('executes nothing that was confirmed for the earlier one but reads of what is replicated', () => {
    const cluster = startReadyCluster(3);
    const leader = cluster.leader();
    cluster.ask(leader.id, 1, ephemeral(set('k', 'v')));
    cluster.ask(leader.id, 2, get('k'));
    const { turn, opened } = openReelected(leader);
    noticeLeadership(turn, opened);
    deliverAll(turn);
    const number = turn.consensus.nextRead;

    const index = logIndex(leader.group().applied);
    opened.raftTurn.readsReady = [{ tokens: [number - 2, number - 1], index }];
    serveReads(turn, turn.consensus, opened);
    deliverAll(turn);

    expect(turn.outbox.replies).toMatchObject([{ token: 2 }]);
    expect(turn.consensus.openReads).toBe(0);
  });
});
