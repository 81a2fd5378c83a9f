import { describe, expect, it } from 'vitest';

import { logIndex, term } from '../../../core/machine/units.js';
import { nextDeadline } from '../../../core/raft/state.js';
import { messagesOf, say, startSettledLeader, type Member, type Outcome } from './support/member.js';

const OPTIONS = { heartbeatIntervalMs: 100, readFallbackMs: 20 };

function asked(outcome: Outcome): readonly number[] {
  return messagesOf(outcome, 'Heartbeat').map(({ to }) => to);
}

/** A leader whose first read these followers have confirmed. */
function confirmedBy(fastest: readonly number[], voters = [1, 2, 3], options = OPTIONS): Member {
  const leader = startSettledLeader({ voters, options });
  expect(asked(leader.read(1))).toEqual(voters.slice(1));
  for (const peer of fastest) leader.receive(peer, say.heartbeatAnswer(1, leader.state.round));
  return leader;
}

describe('a round of reads', () => {
  it('goes only to the majority that has answered the last one first', () => {
    const leader = confirmedBy([5, 3, 2], [1, 2, 3, 4, 5]);

    const read = leader.read(2);
    const one = leader.receive(3, say.heartbeatAnswer(1, leader.state.round));
    const both = leader.receive(5, say.heartbeatAnswer(1, leader.state.round));

    expect(asked(read)).toEqual([3, 5]);
    expect(one.reads).toEqual([]);
    expect(both.reads).toEqual([{ tokens: [2], index: 1 }]);
  });

  it('goes to all while the first one is not confirmed', () => {
    expect(asked(confirmedBy([]).read(2))).toEqual([2, 3]);
  });

  it('goes to all once in a heartbeat interval', () => {
    const leader = confirmedBy([3]);

    leader.pass(100);

    expect(asked(leader.read(2))).toEqual([2, 3]);
  });

  it('goes to all when a follower waits for it', () => {
    const leader = confirmedBy([3]);

    const outcome = leader.receive(2, { type: 'ReadIndexRequest', term: term(1), batch: 1 });

    expect(asked(outcome)).toEqual([2, 3]);
  });

  it('goes to all when the chosen followers are no majority of the new members', () => {
    const leader = confirmedBy([3]);

    leader.reconfigure([1, 2], [3]);

    expect(asked(leader.read(2))).toEqual([2, 3]);
  });

  it('always goes to all with readFallbackMs 0', () => {
    const leader = confirmedBy([3], [1, 2, 3], { ...OPTIONS, readFallbackMs: 0 });

    expect(asked(leader.read(2))).toEqual([2, 3]);
  });

  it('is sent to the others, once, when the chosen follower is silent', () => {
    const leader = confirmedBy([3]);
    leader.read(2);
    const waitMs = (nextDeadline(leader.state) ?? Infinity) - leader.now;

    leader.pass(waitMs - 1);
    const early = leader.tick();
    leader.pass(1);
    const [due, again] = [leader.tick(), leader.tick()];
    const { reads } = leader.receive(2, say.heartbeatAnswer(1, leader.state.round));

    expect(waitMs).toBeGreaterThanOrEqual(10);
    expect(waitMs).toBeLessThan(30);
    expect([early, due, again].map(asked)).toEqual([[], [2, 3], []]);
    expect(reads).toEqual([{ tokens: [2], index: logIndex(1) }]);
  });
});
