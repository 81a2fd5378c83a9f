/** The lessons on Raft itself. */

import type { NodeId } from '../../../core/machine/units.js';
import { isJoint } from '../../../core/raft/configuration.js';
import { termAt } from '../../../core/raft/log.js';
import { newestOf } from '../../../core/raft/state.js';
import { isLevel, RAFT_PAPER, raftOf, succeeded, write, writesWithout, type Lesson } from './lesson.js';
import type { Cluster } from './stage.js';

export const election: Lesson = {
  paper: `${RAFT_PAPER}, section 5.2`,
  cluster: { nodes: 5 },
  prepare: (_, [leader]) => ({
    text: [
      `Node ${leader} leads, and sends heartbeats. A follower that hears none for a random time first asks the others whether it could win (pre-vote). Then it raises its term and asks for votes.`,
      'Each node has one vote in a term. A candidate needs the votes of a majority, so a term has at most one leader.',
    ],
    goals: [
      {
        text: `Make another node the leader: crash or isolate node ${leader}, and press Play.`,
        isMet: ({ leaders }) => leaders.some((node) => node !== leader),
        solve: (stage) => stage.act({ type: 'Crash', node: leader }),
      },
      {
        text: `Bring node ${leader} back, and let it follow the new leader.`,
        isMet: raftOf(leader, (raft) => raft.leader !== 0 && raft.leader !== leader),
        solve: (stage) => stage.heal(leader),
      },
    ],
    conclusion:
      'The old leader saw a higher term and became a follower. Terms tell every node which information is outdated.',
  }),
};

export const replication: Lesson = {
  paper: `${RAFT_PAPER}, section 5.3`,
  cluster: { nodes: 3 },
  prepare: (_, [leader, second]) => ({
    text: [
      'The leader appends each write to its log, and sends it to the followers. An entry is committed when a majority has it on disk.',
      'The table shows each log. A cell holds the term of its entry, and is filled once the node knows that the entry is committed.',
    ],
    goals: [
      {
        text: `Crash node ${second}. Then write twice through node ${leader}, and play until both writes are committed.`,
        isMet: (now) => writesWithout([second], now) >= 2,
        solve(solver) {
          solver.act({ type: 'Crash', node: second });
          write(solver, leader, 'red');
          write(solver, leader, 'green');
        },
      },
      {
        text: `Restart node ${second}, and let it catch up.`,
        isMet: (now) => now.up.length === 3 && isLevel(now),
        solve: (solver) => solver.heal(second),
      },
    ],
    conclusion:
      'Each append names the entry before it. A follower that lacks this entry refuses, and the leader goes back until both logs match.',
  }),
};

export const quorums: Lesson = {
  paper: `${RAFT_PAPER}, sections 2 and 5.4.1`,
  cluster: { nodes: 5 },
  prepare: (_, [leader, second, third, fourth = 0]) => ({
    text: [
      'Elections and commits each need three of these five nodes. Any two groups of three share a node. So every new leader gets a vote from a node that has each committed entry.',
      'A node refuses its vote to a candidate whose log is behind its own.',
    ],
    goals: [
      {
        text: 'Crash two nodes. Then get a write acknowledged.',
        isMet: (now) => now.up.length === 3 && writesWithout(now.down, now) > 0,
        solve(stage) {
          stage.act({ type: 'Crash', node: second });
          stage.act({ type: 'Crash', node: third });
          write(stage, leader, 'red');
        },
      },
      {
        text: 'Crash a third node, and play until the cluster has no leader.',
        isMet: ({ up, leaders }) => up.length <= 2 && leaders.length === 0,
        solve: (stage) => stage.act({ type: 'Crash', node: fourth }),
      },
      {
        text: 'Restart just one node, wait for a leader, and get a write acknowledged again.',
        isMet: (now, then) =>
          now.up.length === 3 && succeeded('set', now, then).length > 0 && writesWithout(now.down, now) > 0,
        solve(stage) {
          stage.heal(second);
          stage.until(isLevel);
          write(stage, leader, 'green');
        },
      },
    ],
    conclusion:
      'Without a majority the cluster stops, and loses nothing. Any majority can continue, even with a node that has missed writes.',
  }),
};

export const figure8: Lesson = {
  paper: `${RAFT_PAPER}, section 5.4.2 and Figure 8`,
  // Replicate one entry at a time, so that an old entry arrives before the no-op of the new term.
  cluster: { nodes: 3, node: { maxAppendBytes: 1, maxInflightAppends: 1 } },
  prepare(stage, [first, second, third]) {
    const index = (stage.until(isLevel).replica(first)?.raft.commit ?? 0) + 1;
    const stores = (node: number): ReturnType<typeof raftOf> =>
      raftOf(node, ({ durable }) => durable.lastIndex >= index);
    stage.act({ type: 'Isolate', node: first });
    write(stage, first, 'red');
    const oldTerm = stage.until(stores(first)).replica(first)?.raft.term;
    stage.act({ type: 'Crash', node: first });

    const [rival = 0] = stage.until(({ leaders }) => leaders.length > 0).leaders;
    const voter = rival === second ? third : second;
    stage.act({ type: 'Lose', from: rival, to: voter, nth: 1 });
    const rivalTerm = stage.until(stores(rival)).replica(rival)?.raft.term;
    stage.act({ type: 'Crash', node: rival });

    stage.heal(first);
    // The voter's host acknowledges the entry as soon as it is durable, and the leader's next entry would then commit it.
    stage.until(raftOf(voter, ({ log }) => log.lastIndex >= index));
    return {
      text: [
        `This is the figure with three nodes. Node ${first} wrote entry ${index} in term ${oldTerm}, and crashed. Node ${rival} won term ${rivalTerm}, wrote another entry ${index}, and crashed too.`,
        `Now node ${first} leads again, and has copied its old entry to node ${voter}. A majority stores it. Is it safe?`,
      ],
      goals: [
        {
          text: `Get entry ${index} of node ${voter} overwritten. Before you press Play, crash node ${first} and restart node ${rival}.`,
          isMet: raftOf(voter, ({ log, commit }) => termAt(log, index) === rivalTerm && commit >= index),
          whyMissed: (now) =>
            now.up.some((node) =>
              raftOf(node, ({ log, commit }) => termAt(log, index) === oldTerm && commit >= index)(now),
            )
              ? `An entry of the new term has committed entry ${index} with it, so it is safe now.`
              : undefined,
          solve(solver) {
            solver.act({ type: 'Crash', node: first });
            solver.heal(rival);
          },
        },
      ],
      conclusion:
        'An entry on a majority was lost, because a node with a newer last term could still win. So a leader counts copies only for entries of its own term. Older entries are committed with them. No client was told that this write had succeeded.',
    };
  },
};

export const members: Lesson = {
  paper: `${RAFT_PAPER}, section 6`,
  cluster: { nodes: 3, spares: 1 },
  prepare(_, [leader]) {
    const hasVoters = (now: Cluster, holds: (voters: readonly NodeId[]) => boolean): boolean =>
      now.leaders.some((node) =>
        raftOf(node, ({ configs, commit, log, self }) => {
          const { config } = newestOf(configs);
          return (
            !isJoint(config) &&
            commit === log.lastIndex &&
            config.voters.includes(self) &&
            holds(config.voters)
          );
        })(now),
      );
    return {
      text: [
        'Nodes cannot all switch to a new list of voters at the same moment. An old and a new majority must never decide apart from each other.',
        'So each change is an entry of the log. A new node first copies the log as a learner, without a vote. Watch the column "voters".',
      ],
      goals: [
        {
          text: 'Select node 4, add it to the cluster, and play until it votes.',
          isMet: (now) => hasVoters(now, (voters) => voters.some((node) => node === 4)),
          solve: (stage) => stage.act({ type: 'Join', node: 4 }),
        },
        {
          text: `Remove node ${leader}, the leader, from the cluster.`,
          isMet: (now) => hasVoters(now, (voters) => voters.every((node) => node !== leader)),
          solve: (stage) => stage.act({ type: 'Leave', node: leader }),
        },
      ],
      conclusion:
        'The cluster has replaced a machine while it ran. At each step, every old majority shared a node with every new one.',
    };
  },
};
