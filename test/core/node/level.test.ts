/** When a follower is near enough to the leader to get a vote, or the leadership. */

import { expect, it } from 'vitest';

import { isLevel } from '../../../core/actors/consensus/reconcile.js';
import { nodeId } from '../../../core/index.js';
import { OPTIONS, startSettledLeader, type Member } from '../raft/support/member.js';

function isLevelWhileProbed({ state, now }: Member): boolean {
  const raft = { ...state, peers: state.peers.map((progress) => ({ ...progress, mode: 'probe' })) };
  return isLevel({ raft, context: { now, options: OPTIONS } } as never, nodeId(2));
}

it('a follower in probe mode is level if it has the whole log, because an idle group never ends that mode', () => {
  expect(isLevelWhileProbed(startSettledLeader())).toBe(true);
});

it('a follower in probe mode is not level if it lacks an entry', () => {
  const leader = startSettledLeader();
  leader.propose('a');

  expect(isLevelWhileProbed(leader)).toBe(false);
});
