import { describe, expect, it } from 'vitest';

import { term } from '../../../core/machine/units.js';
import { nextDeadline, type RaftOptions } from '../../../core/raft/state.js';
import { messagesOf, say, startSettledLeader, type Member, type Outcome } from './support/member.js';

const OPTIONS = { appendFallbackMs: 20, maxPromotionLag: 1_000, maxInflightAppends: 1_000 };

const receivers = (outcome: Outcome): number[] =>
  messagesOf(outcome, 'Append').flatMap(({ to, message }) => (message.entries.length > 0 ? to : []));

/** Commits one entry. The followers in `order` answer what they get, one after another. */
function write(leader: Member, order: readonly number[], { text = 'a', isDiskLast = false } = {}) {
  const answer = (asked: readonly number[]) => {
    for (const peer of order.filter((one) => asked.includes(one)))
      leader.receive(peer, say.accepted(1, leader.state.log.lastIndex));
  };
  const startedAt = leader.now;
  const to = receivers(leader.propose(text));
  if (!isDiskLast) leader.durable();
  answer(to);
  if (leader.state.commit < leader.state.log.lastIndex) answer(receivers(leader.timeout()));
  expect(leader.state.commit).toBe(leader.state.log.lastIndex);
  const waitedMs = leader.now - startedAt;
  leader.durable();
  leader.pass(10);
  answer(receivers(leader.tick()));
  return { to, waitedMs };
}

const writes = (count: number, ...args: Parameters<typeof write>) =>
  Array.from({ length: count }, () => write(...args));

function startLeader(options: Partial<RaftOptions> = {}, voters = [1, 2, 3]): Member {
  return startSettledLeader({ voters, options: { ...OPTIONS, ...options } });
}

describe('a frequent entry', () => {
  it('goes at once only to a majority, with the lowest ids', () => {
    expect(write(startLeader({}, [1, 2, 3, 4, 5]), [2, 3, 4, 5]).to).toEqual([2, 3]);
  });

  it('goes to all with appendFallbackMs 0', () => {
    expect(write(startLeader({ appendFallbackMs: 0 }), [2, 3]).to).toEqual([2, 3]);
  });

  it('goes to all while the members change', () => {
    expect(receivers(startLeader().reconfigure([1, 2], [3]))).toEqual([2, 3]);
  });

  it.each([
    [30, 15],
    [31, 31],
  ])('of a leader with %i followers goes to %i', (followers, count) => {
    const voters = Array.from({ length: followers + 1 }, (_, i) => i + 1);

    expect(receivers(startLeader({}, voters).propose('a'))).toHaveLength(count);
  });

  it('goes to a majority again after a comparison, although some entry is always uncommitted', () => {
    const leader = startLeader();

    const sent = Array.from({ length: 300 }, () => {
      const before = leader.state.log.lastIndex;
      const to = receivers(leader.propose('a'));
      leader.durable();
      leader.receive(2, say.accepted(1, before));
      leader.pass(4);
      return to;
    });

    expect(sent.slice(-10).filter((to) => to.includes(3)).length).toBeLessThanOrEqual(1);
  });

  it('needs no timer once it is committed', () => {
    const leader = startLeader();
    write(leader, [2, 3]);

    expect(nextDeadline(leader.state)).toBe(leader.state.heartbeatAt);
  });
});

it('a rare entry goes to all', () => {
  const leader = startLeader();
  leader.pass(100);

  expect(write(leader, [2, 3]).to).toEqual([2, 3]);
});

describe('a spared follower gets its entries', () => {
  it.each<[string, (leader: Member) => Outcome]>([
    ['with the next heartbeat', (leader) => leader.timeout()],
    ['for a handover', (leader) => leader.transfer(3)],
    ['for a read', (leader) => leader.receive(3, { type: 'ReadIndexRequest', term: term(1), batch: 1 })],
    ['when they have 64 KiB', (leader) => leader.propose('a'.repeat(64 << 10))],
  ])('%s', (_, act) => {
    const leader = startLeader();
    expect(write(leader, [2, 3]).to).toEqual([2]);

    expect(receivers(act(leader))).toContain(3);
  });

  it.each([
    [32, 1_000],
    [4, 8],
  ])('when they are more than %i, with maxPromotionLag %i', (most, maxPromotionLag) => {
    const leader = startLeader({ maxPromotionLag });

    const sent = Array.from({ length: 40 }, () => receivers(leader.propose('a')));

    expect(sent.findIndex((to) => to.includes(3))).toBe(most);
  });
});

describe('only one write waits for the fallback', () => {
  it.each([
    ['if the chosen follower is dead', [3], false],
    ["if the leader's disk is slow", [2, 3], true],
  ])('%s', (_, order, isDiskLast) => {
    const waits = writes(250, startLeader(), order, { isDiskLast }).map(({ waitedMs }) => waitedMs);

    expect(waits[0]).toBeGreaterThanOrEqual(10);
    expect(waits[0]).toBeLessThanOrEqual(30);
    expect(Math.max(...waits.slice(1))).toBe(0);
  });
});

describe('the choice', () => {
  it('follows the delays, although no commit is late', () => {
    const leader = startLeader();

    expect(writes(120, leader, [3, 2]).at(-1)?.to).toEqual([3]);
    expect(writes(120, leader, [2, 3]).at(-1)?.to).toEqual([2]);
  });

  it('stays after one late answer', () => {
    const leader = startLeader();
    write(leader, [3]);

    expect(writes(2, leader, [2, 3]).map(({ to }) => to)).toEqual([[2, 3], [2]]);
  });
});

describe('the wait for a silent follower', () => {
  /** After commits that each take this long, except that the fortieth is late. */
  function waitAfter(commitMs: number, options: Partial<RaftOptions>, commits = 60): number {
    const leader = startLeader(options);
    for (let i = 1; i <= commits; i += 1) {
      leader.propose('a');
      leader.durable();
      leader.pass(i === 40 ? 60 : commitMs);
      for (const peer of [2, 3]) leader.receive(peer, say.accepted(1, leader.state.log.lastIndex));
      leader.tick();
    }
    leader.propose('a');
    return (leader.state.appendQuorum?.fallbackAt ?? Infinity) - leader.now;
  }

  it.each([
    [0, 2, 2],
    [3, 6, 8],
    [25, 10, 30],
  ])('after commits of %i ms is from %i to %i ms', (commitMs, least, most) => {
    const waitMs = waitAfter(commitMs, { minAppendFallbackMs: 2 });

    expect(waitMs).toBeGreaterThanOrEqual(least);
    expect(waitMs).toBeLessThanOrEqual(most);
  });

  it('is not stretched by one stall', () => {
    expect(waitAfter(0, { minAppendFallbackMs: 2 }, 40)).toBe(2);
  });

  it.each([39, 540])(
    'is about appendFallbackMs after %i commits, since no recent one was late',
    (commits) => {
      expect(waitAfter(0, { minAppendFallbackMs: 2 }, commits)).toBeGreaterThanOrEqual(10);
    },
  );

  it('is about appendFallbackMs if minAppendFallbackMs is longer', () => {
    expect(waitAfter(0, { minAppendFallbackMs: 1_000 })).toBeGreaterThanOrEqual(10);
  });
});
