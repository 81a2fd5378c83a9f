import { expect, it } from 'vitest';
import { describeReplica } from '../../../../runtime-node/service/live/replicas.js';
import { say, startLeader } from '../../../core/raft/support/member.js';

it('a new leader does not know the lag of a follower that has not answered', () => {
  const leader = startLeader({ term: 1, log: [1, 1, 1] });
  leader.receive(2, say.accepted(leader.state.term, 3));

  const { followers } = describeReplica({ group: 1, applied: 0, keys: 0 }, leader.state, (node) => node);

  expect(followers).toEqual([
    { node: 2, lag: 1 },
    { node: 3, lag: null },
  ]);
});
