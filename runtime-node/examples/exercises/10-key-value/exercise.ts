/** A key/value service on Raft: the stages and their checks. */

import { defineExercise } from 'wavetank';
import type { Definition, Fault, RegisterOperation, Scenario } from 'wavetank/sim';
import { hopeful, keyValueClients, UNREADABLE_ANSWER } from '../given/key-value-clients.js';
import {
  asks,
  everyThird,
  freeze,
  lasting,
  ledByNode1,
  rounds,
  until,
  withClients,
} from '../given/scenarios.js';
import { nodeOf, ownPartsOf, raftOf, viewsOf, type Layers, type ReplicatedService } from '../given/server.js';
import { isSmall } from '../given/size.js';

type Solution = Layers & { readonly service: ReplicatedService<unknown, unknown, unknown> };
type Given = Definition<unknown, unknown, unknown, unknown, unknown, unknown, RegisterOperation>;
type Checks = (solution: Solution) => Given['properties'];

const MAX_STATE_BYTES = 1_000;
/** A new leader may append an empty entry, and send its first reads through the log. */
const SPARE_ENTRIES = 10;

const oneKey = keyValueClients(1);

/** Client 1 writes, and the others read. */
const readers: typeof oneKey = {
  ...oneKey,
  next({ client, number, nodes }) {
    if (client > 1) return { type: 'read', key: 'k1' };
    return { type: 'write', key: 'k1', id: `${client}:${number}`, nodes, value: 1_000 + number };
  },
};

function checking(checks: Checks = () => () => []) {
  return (solution: Solution): Pick<Given, 'machine' | 'properties' | 'leads' | 'describe'> => ({
    ...viewsOf(solution),
    machine: ({ node, nodes }) =>
      nodeOf(solution, solution.service, {
        node,
        nodes,
        groups: [Array.from({ length: nodes }, (_, i) => i + 1)],
      }),
    properties: checks(solution),
  });
}

const smallState: Checks =
  (solution) =>
  ({ eventually }) => [
    eventually(
      'the state stays small',
      (cluster) => isSmall(cluster, MAX_STATE_BYTES, (state) => ownPartsOf(solution, state)),
      {
        staysForPaces: 0,
      },
    ),
  ];

const cheapReads: Checks =
  (solution) =>
  ({ atEnd }) => [
    atEnd('reads add no entries', ({ up }, history) => {
      const entries = Math.max(...up.map(({ state }) => raftOf(solution).status(state).commit));
      const reads = history.filter(({ input }) => input.type === 'read').length;
      const writes = history.length - reads;
      return (
        entries <= writes + SPARE_ENTRIES ||
        `${writes} writes and ${reads} reads have made ${entries} entries`
      );
    }),
  ];

function quiet(drawn: Scenario): Scenario {
  return withClients(ledByNode1(drawn, 2_000, []), { thinkMs: 20 });
}

function lostAnswers(drawn: Scenario): Scenario {
  return everyThird(ledByNode1(drawn, 2_000, []), 'Answer', 'lost');
}

/** A copy of a request may arrive after the client's next request. */
function lateRequests(drawn: Scenario): Scenario {
  return withClients(everyThird(ledByNode1(drawn, 3_000, []), 'Ask', 200), { clients: 2 });
}

/** The leader crashes again and again, and once all nodes do. One message in five is lost. */
function crashes(drawn: Scenario): Scenario {
  const ofLeaders = rounds({ fromMs: 1_300, everyMs: 1_100, count: 3 }, (atMs) => [
    { type: 'Crash', target: { leaderOf: 1 }, atMs, untilMs: atMs + 200 },
  ]);
  const scenario = ledByNode1(
    drawn,
    6_000,
    [...ofLeaders, { type: 'Blackout', atMs: 4_700, untilMs: 4_800 }],
    { lossChance: 200_000 },
  );
  return withClients(scenario, { thinkMs: 10, giveUpChance: 0 });
}

/** Many operations, and then a time in which the leader hears nobody. */
function manyRequests(drawn: Scenario): Scenario {
  const deaf: Fault = { type: 'Deafen', target: { node: 1 }, atMs: 2_200, untilMs: 3_500 };
  const scenario = ledByNode1(drawn, 3_500, [deaf, ...freeze([2, 3], 2_200, 3_500)]);
  return withClients(scenario, { operationsPerClient: 120, thinkMs: 1, clientTimeoutMs: 60 });
}

/**
 * Node 1 goes on as the leader of a minority, and its clock stands still. In odd seeds it is cut off. In even seeds it reaches node 2,
 * whose messages are repeated.
 */
function deposedLeader(drawn: Scenario): Scenario {
  const side = drawn.seed % 2 === 0 ? [1, 2] : [1];
  const window = { atMs: 1_000, untilMs: 3_500 };
  const faults: readonly Fault[] = [
    { type: 'Split', side, ...window },
    ...freeze(side, window.atMs, window.untilMs),
  ];
  const scenario = ledByNode1(drawn, 3_500, faults, { duplicateChance: 500_000 });
  return withClients(scenario, { clients: 4, clientTimeoutMs: 100, giveUpChance: 500_000 });
}

/** Node 2 replaces node 1, whose clock stands still. Node 1 then reaches all nodes but its successor. */
function unawareLeader(drawn: Scenario): Scenario {
  const faults: readonly Fault[] = [
    { type: 'Isolate', target: { node: 1 }, atMs: 1_000, untilMs: 1_900 },
    { type: 'Partial', pairs: [[1, 2]], atMs: 1_900, untilMs: 3_000 },
    ...freeze([3, 4, 5], 1_000, 1_900),
    ...freeze([1], 1_000, 3_000),
  ];
  return withClients(ledByNode1(drawn, 3_000, faults), {
    clients: 4,
    clientTimeoutMs: 100,
    giveUpChance: 500_000,
  });
}

/** Each leader becomes mute, so it may answer a write of whose commit no follower hears. Slow links keep its successor waiting. */
function newLeaders(drawn: Scenario): Scenario {
  const faults = rounds({ fromMs: 1_300, everyMs: 1_200, count: 3 }, (atMs) => [
    { type: 'Mute', target: { leaderOf: 1 }, atMs, untilMs: atMs + 900 },
  ]);
  return withClients(ledByNode1(drawn, 4_700, faults, { linkUs: 30_000 }), {
    thinkMs: 5,
    clientTimeoutMs: 100,
  });
}

/** Confirmations are on their way to node 1 while it is replaced. They arrive after later reads, and before any word of its successor. */
function lateConfirmations(drawn: Scenario): Scenario {
  const window = { atMs: 1_000, untilMs: 3_000 };
  const faults: readonly Fault[] = [
    ...[2, 3].map((from): Fault => ({ type: 'SlowLink', from, to: 1, delayMs: 1_500, ...window })),
    { type: 'Mute', target: { node: 1 }, ...window, atMs: 1_150 },
    ...freeze([1], window.atMs, window.untilMs),
  ];
  const scenario = withClients(ledByNode1(drawn, 3_000, faults), {
    clients: 4,
    clientTimeoutMs: 100,
    giveUpChance: 500_000,
  });
  return { ...scenario, interventions: [...asks(1, 1_020, 4), ...asks(1, 2_470, 4)] };
}

/** The same, but node 1 restarts and leads once more in between. So its later reads have the tokens of the earlier ones. */
function confirmationsOfEarlierStart(drawn: Scenario): Scenario {
  const target = { node: 1 };
  const replaced = { atMs: 2_200, untilMs: 4_500 };
  const faults: readonly Fault[] = [
    ...[{ atMs: 1_000, untilMs: 1_140 }, replaced].flatMap((window) =>
      [2, 3].map((from): Fault => ({ type: 'SlowLink', from, to: 1, delayMs: 3_000, ...window })),
    ),
    { type: 'Crash', target, atMs: 1_150, untilMs: 1_170 },
    ...freeze([2, 3], 1_000, replaced.atMs),
    { type: 'Mute', target, ...replaced },
    ...freeze([1], replaced.atMs, replaced.untilMs),
  ];
  const scenario = withClients(ledByNode1(drawn, replaced.untilMs, faults), {
    clientTimeoutMs: 100,
    giveUpChance: 500_000,
  });
  return { ...scenario, interventions: [...asks(1, 1_020, 80), ...asks(1, 3_970, 4)] };
}

const TWICE =
  'Look for two entries with the same client and number. The second must change nothing, and must get the answer of the first.';

export const exercise = defineExercise({
  name: 'key-value',
  exports: ['service', 'server'],
  nodes: [3],
  paceMs: 600,
  fixedSeeds: 3,
  profiles: ['calm'],
  assumes: {},
  workload: oneKey,
  system: checking(),
  hints: {
    ...UNREADABLE_ANSWER,
    'the state stays small':
      'A client has one operation at a time, so its last update is all that the service must remember. Does the server forget a read that is answered, and one that never gets its confirmations?',
    '*': 'Each request needs an answer, also a repeated one. Does a read wait for more than a majority? The leader is a part of it.',
  },
  stages: [
    {
      name: 'no faults',
      points: 2,
      seeds: 1,
      workload: keyValueClients(3),
      scenario: quiet,
      hint: {
        linearizability:
          'Each key has its own value. A compareAndSet sets it only if it is `from`, and says in `isSet` whether it did.',
      },
    },
    { name: 'lost answers', points: 3, seeds: 3, scenario: lostAnswers, hint: { linearizability: TWICE } },
    {
      name: 'late requests',
      points: 2,
      seeds: 3,
      scenario: lateRequests,
      hint: { linearizability: `${TWICE} A later request of that client may lie between them.` },
    },
    {
      name: 'late failures',
      points: 1,
      seeds: 6,
      fixedSeeds: 6,
      workload: { ...oneKey, next: hopeful },
      scenario: lateRequests,
      hint: {
        linearizability:
          'A compareAndSet has failed, and its copy arrives when the value fits. Does the service remember a request that has changed nothing?',
      },
    },
    {
      name: 'crashes',
      points: 3,
      seeds: 4,
      scenario: crashes,
      hint: {
        linearizability: `${TWICE} Does a new leader know of the first? Only the data of the service is replicated.`,
      },
    },
    { name: 'many requests', points: 1, seeds: 1, system: checking(smallState), scenario: manyRequests },
    {
      name: 'cheap reads',
      points: 2,
      seeds: 1,
      workload: readers,
      system: checking(cheapReads),
      scenario: quiet,
      hint: 'Let the server answer a read from `context.raft().data`. Section 8 of the paper names the two things that it must know first.',
    },
    {
      name: 'a deposed leader',
      points: 2,
      seeds: 4,
      nodes: [5],
      workload: readers,
      scenario: (drawn) => (drawn.seed % 4 === 1 ? unawareLeader(drawn) : deposedLeader(drawn)),
      hint: {
        linearizability:
          'A node that takes itself for the leader may have been replaced. Which nodes told it otherwise after the read arrived? Was each in no later term, and was each counted once? Its clock proves nothing here.',
      },
    },
    {
      name: 'late confirmations',
      points: 1,
      seeds: 4,
      fixedSeeds: 4,
      workload: readers,
      scenario: (drawn) =>
        drawn.seed % 2 === 1 ? lateConfirmations(drawn) : confirmationsOfEarlierStart(drawn),
      hint: {
        linearizability:
          'Find the confirmations that the leader has counted for the old read. Were they sent before that read arrived, or before a restart?',
      },
    },
    {
      name: 'a new leader',
      points: 1,
      seeds: 4,
      workload: readers,
      scenario: newLeaders,
      hint: {
        linearizability:
          'A new leader has all committed entries in its log. When does it know that they are committed, so that they are in its data?',
      },
    },
    {
      name: 'a fault that lasts',
      points: 1,
      seeds: 4,
      profiles: ['lasting'],
      assumes: { lastingFaults: ['down', 'mute'] },
      scenario: lasting,
    },
    {
      name: 'storms',
      points: 3,
      seeds: 9,
      nodes: [3, 5],
      profiles: ['shifting', 'steps', 'rounds'],
      workload: keyValueClients(2),
      scenario: (drawn) => until(6_000, drawn),
      hint: { linearizability: `${TWICE} If there are none, look at the leader that answered the read.` },
    },
  ],
});
