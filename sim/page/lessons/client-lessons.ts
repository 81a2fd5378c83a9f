/** The lessons on what clients see: reads, transactions and retries. */

import { present } from '../../../core/machine/assert.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { isLevel, KEY, RAFT_PAPER, succeeded, write, type Lesson } from './lesson.js';
import type { Cluster } from './stage.js';

export const leases: Lesson = {
  paper: `${RAFT_PAPER}, section 8`,
  cluster: { nodes: 3, node: { electionTimeoutMs: 1_200, leaseMs: 1_200 } },
  prepare(stage, [leader, second]) {
    write(stage, leader, 'red');
    stage.until((now) => now.answers.length > 0 && isLevel(now));
    return {
      text: [
        `The key "${KEY}" is "red". For a normal read, the leader asks a majority whether it still leads. A lease read saves that round: the followers have promised to elect nobody else for some time.`,
        'The promise is only as good as the clocks. Break this assumption, and read an old value.',
      ],
      goals: [
        {
          text: `Slow the clock of node ${leader} and isolate it. Play until two nodes lead.`,
          isMet: ({ leaders }) => leaders.length > 1,
          solve(solver) {
            solver.act({ type: 'SlowClock', node: leader });
            solver.act({ type: 'Isolate', node: leader });
          },
        },
        {
          text: `Write "${KEY}" through another node, and wait for the answer.`,
          isMet: (now, then) => succeeded('set', now, then).some(({ request }) => request?.key === KEY),
          solve: (solver) => void write(solver, second, 'green'),
        },
        {
          text: `Send a lease read to node ${leader} while it still leads.`,
          isMet(now, then) {
            const newest = Math.max(
              ...succeeded('set', then).map(({ request, revision }) => (request?.key === KEY ? revision : 0)),
            );
            return succeeded('got', now, then).some(
              ({ request, revision }) =>
                request?.type === 'lease read' && request.key === KEY && revision < newest,
            );
          },
          whyMissed: ({ leaders }) =>
            leaders.includes(leader) ? undefined : `Node ${leader} no longer leads.`,
          solve: (solver) => void solver.ask(leader, { type: 'lease read', key: KEY }),
        },
      ],
      conclusion:
        'The old leader answered with a value that was already overwritten. A normal read there gets no value. Press "Heal and check" to see the history without a valid order.',
    };
  },
};

export const twoPhaseCommit: Lesson = {
  paper: 'Gray and Lamport, “Consensus on Transaction Commit”, section 3',
  cluster: { nodes: 3, partitions: 2, node: { intentGraceMs: 1_000 } },
  prepare(stage) {
    const groups = [1, 2];
    const { up, replica } = stage.until((now) => groups.every((group) => isLevel(now, group)));
    const coordinator = present(
      up.find((node) => groups.every((group) => replica(node, group)?.raft.role !== 'leader')),
      () => 'three nodes lead two groups',
    );
    const otherKey = present(
      ['shape', 'size', 'weight', 'price', 'name'].find(
        (key) => partitionOfKey(key, 2) !== partitionOfKey(KEY, 2),
      ),
      () => 'all keys of the lesson are in one partition',
    );
    const hasIntent = (now: Cluster, group: number): boolean =>
      now.up.some((node) => (now.replica(node, group)?.partition.transactions.intents.size ?? 0) > 0);
    const isOpen = (now: Cluster): boolean =>
      !now.hasAnswered(coordinator) && groups.every((group) => hasIntent(now, group));
    const isStillDown = (now: Cluster, then: Cluster): boolean =>
      now.downSinceUs(coordinator) === then.downSinceUs(coordinator);
    stage.ask(coordinator, { type: 'write', key: KEY, otherKey, value: 'new' });
    stage.until((now) => groups.every((group) => hasIntent(now, group)));
    return {
      text: [
        `Node ${coordinator} coordinates a transaction that writes "${KEY}" and "${otherKey}". They lie in two groups. Both have prepared: each has stored a write intent, and waits to learn the outcome.`,
        'In classic two-phase commit, the participants are blocked while the coordinator is down. Here the outcome follows from the logs of the groups, so they can find it themselves.',
      ],
      goals: [
        {
          text: `Crash node ${coordinator} before it tells them the outcome.`,
          isMet: (now) => !now.up.includes(coordinator) && isOpen(now),
          whyMissed: (now) => (isOpen(now) ? undefined : 'The outcome of the transaction is already known.'),
          solve: (solver) => solver.act({ type: 'Crash', node: coordinator }),
        },
        {
          text: `Leave it down. Read "${KEY}" through another node, and play until both groups have no intents.`,
          isMet: (now, then) =>
            isStillDown(now, then) &&
            [...succeeded('got', now, then), ...succeeded('doesNotExist', now, then)].some(
              ({ request }) => request?.key === KEY,
            ) &&
            now.up.length === 2 &&
            groups.every((group) => isLevel(now, group) && !hasIntent(now, group)),
          whyMissed: (now, then) =>
            isStillDown(now, then) ? undefined : `Node ${coordinator} has been restarted.`,
          solve: (solver, then) => void solver.ask(then.up[0] ?? 0, { type: 'read', key: KEY }),
        },
      ],
      conclusion:
        'The participants ended the transaction without its coordinator. It is committed if both groups have its writes, so both keys are written or neither is. Compare the column "keys" of both groups.',
    };
  },
};

export const exactlyOnce: Lesson = {
  paper: `${RAFT_PAPER}, section 8`,
  cluster: { nodes: 3 },
  prepare(stage, [leader, second]) {
    const id = write(stage, leader, 'red');
    stage.act({ type: 'Lose', from: leader, to: 0, nth: 1 });
    stage.until((now) => isLevel(now) && now.replica(leader)?.partition.keys.size === 1);
    return {
      text: [
        `Your request ${id} wrote "${KEY}", but the answer was lost. A client cannot tell that from a lost request, so it must ask again.`,
        'Each request has an id. The replicated state holds the result for each recent id. Every write that takes effect raises the revision of its key, from 0.',
      ],
      goals: [
        {
          text: `Crash node ${leader}. Select another node, and retry request ${id} there.`,
          isMet: (now) =>
            succeeded('set', now).some(
              (ask) => ask.id === id && ask.revision === 0 && ask.atUs >= now.downSinceUs(leader),
            ),
          solve(solver) {
            solver.act({ type: 'Crash', node: leader });
            solver.act({ type: 'Ask', node: second, id, request: { type: 'write', key: KEY, value: 'red' } });
          },
        },
        {
          text: `Write "${KEY}" as a new request, and compare the revisions.`,
          isMet: (now, then) =>
            succeeded('set', now, then).some((ask) => ask.id !== id && ask.request?.key === KEY),
          solve: (solver) => void write(solver, second, 'red'),
        },
      ],
      conclusion:
        'The retry got revision 0 from a new leader, and changed nothing. Only the request with a new id made a new revision.',
    };
  },
};
