import { describe, expect, it } from 'vitest';
import { logIndex, nodeId, term, type NodeEvent, type NodeId, type Turn } from '../../../../../core/index.js';
import { emptyRadixArray, radixSet } from '../../../../../core/collections/radix-array.js';
import type { NodeState } from '../../../../../core/node/state.js';
import type { Rest } from '../../../../../core/raft/state.js';
import type { Raft } from '../../../../../sim/store/check/raft/group-history.js';
import {
  checkLevel,
  checkQuiescenceHistory,
  createQuiescenceHistory,
} from '../../../../../sim/store/check/raft/quiescence.js';
import { PropertyBroken } from '../../../../../sim/world/state.js';
import { leader, progress, raft } from '../support/states.js';

const TERMS = [1, 1];

function resting(agreed: readonly number[], without: readonly number[] = []): Rest {
  const ids = (nodes: readonly number[]): readonly NodeId[] => nodes.map(nodeId);
  const inTerm = term(1);
  return {
    asleep: true,
    round: 1,
    term: inTerm,
    leader: nodeId(1),
    agreed: ids(agreed),
    without: ids(without),
  };
}

function level(state: Raft): Raft {
  const { log } = state;
  return {
    ...state,
    commit: log.lastIndex,
    durable: { ...state.durable, term: state.term, lastIndex: log.lastIndex },
  };
}

function sleepingLeader(rest: Rest): Raft {
  const peers = [2, 3].map((peer) => progress(peer, 2));
  return level({ ...leader(1, TERMS, { term: term(1), peers }), leader: nodeId(1), rest });
}

function sleepingFollower(self: number, terms: readonly number[] = TERMS): Raft {
  return level(raft(self, terms, { term: term(1), leader: nodeId(1), rest: resting([]) }));
}

function verdict(state: Raft, others: readonly Raft[] = []): string | undefined {
  try {
    checkLevel(state, [state, ...others]);
    return undefined;
  } catch (error) {
    if (error instanceof PropertyBroken) return error.property;
    throw error;
  }
}

describe('a quiescent replica is in sync', () => {
  it('a leader and its followers that hold the same may sleep', () => {
    const sleeper = sleepingLeader(resting([2, 3]));

    expect(verdict(sleeper, [sleepingFollower(2), sleepingFollower(3)])).toBeUndefined();
  });

  it('a silent follower may be left out, while a majority sleeps', () => {
    const sleeper = sleepingLeader(resting([2], [3]));

    expect(verdict(sleeper, [sleepingFollower(2), sleepingFollower(3, [1])])).toBeUndefined();
  });

  it('a leader that nobody answered for may not', () => {
    expect(verdict(sleepingLeader(resting([2])))).toBe('sleepers are level');
  });

  it('nor one without a majority', () => {
    expect(verdict(sleepingLeader(resting([], [2, 3])))).toBe('sleepers are level');
  });

  it('nor one whose follower agreed and holds less', () => {
    const sleeper = sleepingLeader(resting([2, 3]));

    expect(verdict(sleeper, [sleepingFollower(2, [1])])).toBe('sleepers are level');
    expect(verdict(sleepingFollower(2, [1]), [sleeper])).toBe('sleepers are level');
  });

  it('nor one with an entry that is not committed or not on its disk', () => {
    const sleeper = sleepingFollower(2);

    expect(verdict({ ...sleeper, commit: logIndex(1) })).toBe('sleepers are level');
    expect(verdict({ ...sleeper, durable: { ...sleeper.durable, lastIndex: logIndex(1) } })).toBe(
      'sleepers are level',
    );
  });

  it('nor one that sleeps under another leader, or in another term, than it follows', () => {
    const sleeper = sleepingFollower(2);

    expect(verdict({ ...sleeper, leader: nodeId(3) })).toBe('sleepers are level');
    expect(verdict({ ...sleeper, rest: { ...sleeper.rest, term: term(7) } })).toBe('sleepers are level');
  });

  it('a replica that is awake may hold anything', () => {
    expect(verdict(raft(2, [1], { term: term(1) }))).toBeUndefined();
  });
});

describe('the tally of sleeping groups', () => {
  const linksWith = (count: number) => [{ peer: 1, covers: { count: 0 }, under: { count }, lacking: 0 }];
  const [asleep, awake] = [sleepingFollower(2), raft(2, TERMS, { term: term(1) })];
  const [none, one] = [linksWith(0), linksWith(1)];
  const turn = { now: { monotonic: 0 }, events: [] } as unknown as Turn<NodeEvent>;

  function follow(...steps: readonly (readonly [Raft, unknown])[]): void {
    const quiescenceHistory = createQuiescenceHistory();
    for (const [state, links] of steps) {
      const groups = radixSet(emptyRadixArray(), 1, { raft: state });
      checkQuiescenceHistory(
        quiescenceHistory,
        nodeId(2),
        { groups, links } as unknown as NodeState,
        turn,
        100,
        () => undefined,
      );
    }
  }

  it('may change together with the groups', () => {
    expect(() => follow([awake, none], [asleep, one], [asleep, one], [awake, none])).not.toThrow();
  });

  it('is wrong when only the groups change, or only the tally', () => {
    expect(() => follow([awake, none], [asleep, none])).toThrow('it counts');
    expect(() => follow([asleep, one], [awake, one])).toThrow('it counts');
    expect(() => follow([asleep, one], [asleep, none])).toThrow('it counts');
  });
});
