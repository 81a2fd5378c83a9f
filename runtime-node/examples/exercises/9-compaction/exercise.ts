/** Compaction: the service that the Raft replicates, the stages and their checks. */

import { createMachine, defineExercise, workloads } from 'wavetank';
import {
  replicatedLog,
  type Definition,
  type Fault,
  type RegisterOperation,
  type Scenario,
} from 'wavetank/sim';
import type { Entry, RaftModule, Refusal, Service } from '../given/contract.js';
import {
  asks,
  contested,
  fast,
  freeze,
  lasting,
  leadingTwice,
  ledByNode1,
  rounds,
  until,
  withClients,
} from '../given/scenarios.js';
import { isSmall } from '../given/size.js';
import {
  commitsStay,
  dataFollowsLog,
  indexesInOrder,
  leaderStays,
  logContinuesSnapshot,
  shortLogs,
} from '../given/snapshot-checks.js';

type Request = { readonly type: 'read' } | { readonly type: 'write'; readonly value: number };
type Done = { readonly type: 'Done'; readonly value: number | null };
type Given = Definition<unknown, unknown, unknown, Request, Done | Refusal, unknown, RegisterOperation>;

/** The most committed entries in a log. */
const LIMIT = 4;
const MAX_STATE_BYTES = 1_500;

/** A register. It also counts its writes, so that a skipped or repeated entry shows in the data. */
const service: Service<{ readonly value: number | null; readonly writes: number }, Request, Done> = {
  initial: { value: null, writes: 0 },
  apply(data, request) {
    const next = request.type === 'write' ? { value: request.value, writes: data.writes + 1 } : data;
    return [next, { type: 'Done', value: next.value }];
  },
};

const workload = workloads.register<Request, Done | Refusal>({
  requests: { read: () => ({ type: 'read' }), write: ({ value }) => ({ type: 'write', value }) },
  results: { read: (answer) => (answer as Done).value },
  redirect: (answer) => (answer.type === 'NotLeader' ? answer.leader : undefined),
  outcome: ({ type }) => (type === 'Done' ? 'ok' : 'unknown'),
  workload: { clients: 3, operationsPerClient: 40, untilCalm: true, thinkMs: 200, clientTimeoutMs: 500 },
});

interface Variation {
  /** The limit of each node, from node 1. Default `LIMIT`. */
  readonly limits?: readonly number[];
  /** Whether node 1 must stay the leader, because all its messages arrive. */
  readonly keepsLeader?: boolean;
}

function system(
  solution: RaftModule,
  { limits = [], keepsLeader = false }: Variation = {},
): Pick<Given, 'machine' | 'properties' | 'leads' | 'describe'> {
  const limitOf = (node: number): number => limits[node - 1] ?? LIMIT;
  const status: RaftModule['status'] = (state) => solution.status(state);
  return {
    machine: ({ node, nodes }) =>
      createMachine({ node, nodes, actors: { raft: solution.raft(service, limitOf(node)) } }) as ReturnType<
        Given['machine']
      >,
    leads: (state) => status(state).isLeader,
    properties: ({ eventually, atEnd, sometimes }) => [
      indexesInOrder(status),
      commitsStay(status),
      shortLogs(status, limitOf),
      dataFollowsLog(status, service),
      logContinuesSnapshot(status),
      ...(keepsLeader ? [leaderStays(status, 1)] : []),
      ...replicatedLog<unknown, Entry>({
        term: (state) => status(state).term,
        leads: (state) => status(state).isLeader,
        votedFor: (state) => status(state).votedFor,
        compacted: (state) => status(state).snapshot.index,
        log: (state) => status(state).log,
        committed: (state) => status(state).commit,
        termOf: ({ term }) => term,
        commitsByMajority: true,
      }),
      eventually(
        'one node leads, and all commit the same entries',
        ({ up, healed }) => {
          const all = up
            .filter(({ id }) => healed.includes(id))
            .map(({ id, state }) => ({ id, ...status(state) }));
          const agree = all.every(({ term, commit }) => term === all[0]?.term && commit === all[0].commit);
          if (agree && all.some(({ isLeader }) => isLeader)) return true;
          return all
            .map(
              ({ id, term, isLeader, commit }) =>
                `node ${id} ${isLeader ? 'leads' : 'is'} in term ${term} and has committed ${commit}`,
            )
            .join(', ');
        },
        { staysForPaces: 1.5 },
      ),
      atEnd('a client gets the answer to its own request', (_cluster, history) => {
        const wrong = history.find(
          ({ input, output }) =>
            input.type === 'write' && output?.type === 'Done' && output.value !== input.value,
        );
        return (
          wrong === undefined ||
          `Node ${wrong.node} answered ${JSON.stringify(wrong.output)} to the write of ${(wrong.input as { value: number }).value}`
        );
      }),
      atEnd('the state stays small', (cluster) =>
        isSmall(cluster, MAX_STATE_BYTES, (state) => (state as { actors: { raft: object } }).actors.raft),
      ),
      sometimes('a node takes a snapshot', ({ up }) =>
        up.some(({ state }) => status(state).snapshot.index > 0),
      ),
    ],
    describe: {
      draw(state) {
        const { snapshot, log, commit } = status(state);
        const first = snapshot.index + 1;
        return {
          log: log.map(({ term }, i) => ({ index: first + i, term, isCommitted: first + i <= commit })),
        };
      },
    },
  };
}

/** All messages between nodes take the same time, and there is one client. So no follower falls behind. */
function steady(drawn: Scenario): Scenario {
  const scenario = ledByNode1(drawn, 6_000, [], {
    linkUs: 1_000,
    minDelayUs: 2_000,
    maxDelayUs: 3_000,
    inOrder: true,
  });
  return withClients(scenario, { clients: 1, operationsPerClient: 200, thinkMs: 1 });
}

/** Node 3 misses many entries. When it is back, node 2 is gone for good, so each commit needs node 3. */
function returningFollower(drawn: Scenario): Scenario {
  const away = { target: { node: 3 }, atMs: 800, untilMs: 1_800 };
  const absence: readonly Fault[] = [
    { type: 'Isolate', ...away },
    // In odd seeds it holds no election meanwhile.
    ...(drawn.seed % 2 === 1 ? freeze([3], away.atMs, away.untilMs) : []),
  ];
  return ledByNode1(drawn, 3_000, [...absence, { type: 'LoseDisk', node: 2, atMs: 1_800 }]);
}

/** Each node restarts in turn, and then all at once. */
function restarts(drawn: Scenario): Scenario {
  const crashes = rounds({ fromMs: 1_200, everyMs: 500, count: 3 }, (atMs, round) => [
    { type: 'Crash', target: { node: 1 + ((drawn.seed + round) % 3) }, atMs, untilMs: atMs + 300 },
  ]);
  return ledByNode1(drawn, 4_500, [...crashes, { type: 'Blackout', atMs: 3_200, untilMs: 3_400 }]);
}

/** The followers take turns in missing entries or being unheard, while messages overtake each other and are repeated. */
function lateSnapshots(drawn: Scenario): Scenario {
  const gaps = rounds({ fromMs: 900, everyMs: 300, count: 6 }, (atMs, round) => [
    {
      type: round % 3 === 0 ? 'Deafen' : 'Mute',
      target: { node: 2 + (round % 2) },
      atMs,
      untilMs: atMs + 150,
    },
  ]);
  return ledByNode1(drawn, 3_000, gaps, {
    slowChance: 300_000,
    slowMaxDelayUs: 400_000,
    duplicateChance: 300_000,
  });
}

/**
 * The leader does not hear node 3, which still gets the entries. Node 2 answers late, so that node 3 has entries beyond the commit
 * index when the leader sends it a snapshot.
 */
function unheardFollower(drawn: Scenario): Scenario {
  const gaps = rounds({ fromMs: 1_000, everyMs: 400, count: 5 }, (atMs) => [
    { type: 'Mute', target: { node: 3 }, atMs, untilMs: atMs + 250 },
  ]);
  const slow: Fault = { type: 'SlowLink', from: 2, to: 1, delayMs: 40, atMs: 900, untilMs: 3_000 };
  const interventions = [0, 1, 2, 3, 4].flatMap((round) =>
    [0, 20].flatMap((afterMs) => asks(1, 1_020 + 400 * round + afterMs, 6)),
  );
  return { ...withClients(ledByNode1(drawn, 3_000, [slow, ...gaps]), { thinkMs: 300 }), interventions };
}

/** The leader does not hear that node 3 has its snapshot. Then node 2 is gone for good, so no newer snapshot can follow. */
function lostAcknowledgements(drawn: Scenario): Scenario {
  const faults: readonly Fault[] = [
    { type: 'Mute', target: { node: 3 }, atMs: 900, untilMs: 1_500 },
    { type: 'LoseDisk', node: 2, atMs: 1_600 },
  ];
  const interventions = spacedAsks(1, 920, 2 * LIMIT);
  return { ...withClients(ledByNode1(drawn, 3_000, faults), { beginMs: 2_400 }), interventions };
}

/** Requests of further clients, so far apart that each is committed alone. */
function spacedAsks(node: number, atMs: number, count: number): ReturnType<typeof asks> {
  return Array.from({ length: count }, (_, i) => asks(node, atMs + 40 * i)).flat();
}

/** With equal limits, the snapshots of all nodes mostly end at the same entries. */
const UNEQUAL_LIMITS = [2 * LIMIT, LIMIT, 1];

/**
 * Snapshots that end in term 1 are made and sent in a later term. This needs `UNEQUAL_LIMITS`.
 *
 * 1. Node 1 leads, and node 2 takes a snapshot. The number of entries differs by seed, so that it is a recent one in some seeds.
 * 2. Node 3 misses two commits.
 * 3. Node 1 is cut off, gets further entries, and restarts without a snapshot.
 * 4. Node 2 leads. Node 3 learns of the two commits, and compacts.
 * 5. Node 3 is cut off, and node 2 gets entries that it cannot commit.
 * 6. Node 1 gets the snapshot of node 2. Its log continues that snapshot, but with other entries than the leader's.
 */
function oldTerm(drawn: Scenario): Scenario {
  const faults: readonly Fault[] = [
    { type: 'Isolate', target: { node: 3 }, atMs: 1_350, untilMs: 1_600 },
    { type: 'Isolate', target: { node: 1 }, atMs: 1_600, untilMs: 3_000 },
    { type: 'Crash', target: { node: 1 }, atMs: 1_700, untilMs: 1_800 },
    { type: 'Isolate', target: { node: 3 }, atMs: 2_800, untilMs: 3_500 },
    ...freeze([3], 1_350, 3_500),
    ...freeze([1], 1_850, 3_500),
  ];
  const interventions = [
    ...spacedAsks(1, 820, LIMIT + ((drawn.seed - 1) % (LIMIT + 1))),
    ...spacedAsks(1, 1_370, 2),
    ...asks(1, 1_620, 6),
    ...asks(2, 2_900, 2),
  ];
  return { ...withClients(ledByNode1(drawn, 4_000, faults), { beginMs: 3_500 }), interventions };
}

/** Node 1 is cut off, and gets more entries than the others commit meanwhile. Their snapshot then ends inside its log. */
function deposedLeader(drawn: Scenario): Scenario {
  const cut: Fault = { type: 'Isolate', target: { node: 1 }, atMs: 900, untilMs: 2_800 };
  const interventions = [...asks(1, 920, 30), ...[2, 3].flatMap((node) => asks(node, 2_100 + 100 * node, 8))];
  return { ...withClients(ledByNode1(drawn, 3_500, [cut]), { beginMs: 3_000 }), interventions };
}

/**
 * Node 3 misses the entries that node 2 gets, and is then the only one that may ask it for a vote. The number of entries differs by
 * seed, so that the log of node 2 is empty in some seeds.
 */
function emptyLog(drawn: Scenario): Scenario {
  const faults: readonly Fault[] = [
    { type: 'Isolate', target: { node: 3 }, atMs: 950, untilMs: 1_500 },
    { type: 'Isolate', target: { node: 1 }, atMs: 1_500, untilMs: 3_000 },
    ...freeze([2], 1_500, 2_300),
  ];
  const interventions = [...asks(1, 820, 2), ...spacedAsks(1, 1_000, LIMIT + 1 + (drawn.seed % (LIMIT + 1)))];
  return { ...withClients(ledByNode1(drawn, 3_000, faults), { beginMs: 2_500 }), interventions };
}

/** Node 1 has the longest log, but of an old term. It restarts, and is the only one that may ask node 3 for a vote. */
function longOldLog(drawn: Scenario): Scenario {
  const faults: readonly Fault[] = [
    { type: 'Isolate', target: { node: 1 }, atMs: 900, untilMs: 2_500 },
    { type: 'Crash', target: { node: 1 }, atMs: 2_400, untilMs: 2_500 },
    { type: 'Isolate', target: { node: 2 }, atMs: 2_500, untilMs: 4_000 },
    ...freeze([3], 900, 4_000),
  ];
  const interventions = [...asks(1, 920, 10), ...asks(2, 2_100, 2)];
  return { ...withClients(ledByNode1(drawn, 4_500, faults), { beginMs: 4_000 }), interventions };
}

/** The hard cases of the exercise on Raft take turns. */
function stillRaft(drawn: Scenario): Scenario {
  if (drawn.seed % 6 === 2) return longOldLog(drawn);
  if (drawn.seed % 3 === 0) return leadingTwice({ ...drawn, nodes: 5 });
  if (drawn.seed % 3 === 1) return withClients(contested(drawn), { thinkMs: 600 });
  const late = { slowChance: 500_000, slowMaxDelayUs: 2_000_000, duplicateChance: 500_000 };
  return withClients(until(8_000, fast({ ...drawn, nodes: 5 }, late), []), { thinkMs: 600 });
}

const OFFSETS =
  'The entry with index i is now at log[i - snapshot.index - 1]. Check each use of the log and of its length. What does a follower do with an append that begins before its snapshot?';
const VOTES =
  'Write down who voted for each leader, and in which term. Was a vote counted twice, or in a later term? Are the term and the vote in durableFields?';

const OWN_ANSWER =
  'A client gets the answer that `service.apply` returns for its own entry. Does a node forget its waiting clients when it stops leading?';

const HINTS = {
  'the commit index lies between the snapshot and the end of the log':
    'A snapshot holds only committed entries. Where does the commit index begin after a restart, and after a snapshot from the leader? Are the snapshot and the log both in durableFields?',
  'a log stays short':
    'Each node compacts by itself, in the handler that commits. It does not wait for other nodes. Does `status` show the snapshot?',
  'the state stays small':
    'Remove the entries that a snapshot covers, and all that the node keeps for each of them.',
  'the data is the result of the entries':
    'The index, the term and the data of a snapshot belong to the same entry, whose term may be older than the current one. Is the data set after a restart, and after a snapshot from the leader? Is each entry applied once? Is the snapshot in durableFields, and does each entry have its `request`?',
  'a new snapshot keeps the entries that continue it, and no others':
    'Compare the last term of the snapshot with the entry at that index. If they agree, the leader may have counted the later entries for a commit. If not, they belong to another history (figure 13 of the paper).',
  'the commit index never goes back':
    'A snapshot may arrive late or twice. What should a node do with one that ends at or before its commit index?',
  'the leader stays':
    'The leader sends a snapshot again until it hears an answer. What does a follower do with one that it does not need? It must still answer, and reset its election timer.',
  'a node keeps its term and its vote': VOTES,
  'a leader has votes on a majority of disks': VOTES,
  'one leader in a term': VOTES,
  'log matching': OFFSETS,
  'committed entries never change': OFFSETS,
  'a leader has all committed entries':
    'A vote compares the last index and the last term of two logs. Which of the two counts first? Where do they come from if all entries are in the snapshot?',
  'a committed entry is on a majority of disks':
    'Which acknowledgements did the leader count? Was each for this entry and this term, and sent after the write? Which index does a follower acknowledge for a snapshot?',
  'a client gets the answer to its own request': OWN_ANSWER,
  linearizability: OWN_ANSWER,
  '*': 'A follower may need entries that the leader has dropped. Does the leader then send its snapshot, send it again if it is lost, and go on with the entries after it? Does the follower answer each snapshot, also one that it does not need?',
};

export const exercise = defineExercise({
  name: 'compaction',
  exports: ['raft', 'status'],
  nodes: [3],
  paceMs: 600,
  fixedSeeds: 3,
  profiles: ['calm'],
  assumes: {},
  workload,
  system,
  answeredPercent: 5,
  hints: HINTS,
  stages: [
    { name: 'short logs', points: 2, seeds: 1, answeredPercent: 90, scenario: steady },
    { name: 'a follower returns', points: 2, seeds: 2, scenario: returningFollower },
    { name: 'restarts', points: 2, seeds: 3, scenario: restarts },
    { name: 'late snapshots', points: 2, seeds: 4, scenario: lateSnapshots },
    { name: 'an unheard follower', points: 1, seeds: 2, scenario: unheardFollower },
    {
      name: 'a repeated snapshot',
      points: 1,
      seeds: 2,
      system: (solution: RaftModule) => system(solution, { keepsLeader: true }),
      scenario: lostAcknowledgements,
    },
    { name: 'a deposed leader', points: 1, seeds: 2, scenario: deposedLeader },
    {
      name: 'an old term',
      points: 1,
      seeds: 5,
      fixedSeeds: 5,
      system: (solution: RaftModule) => system(solution, { limits: UNEQUAL_LIMITS }),
      scenario: oldTerm,
    },
    { name: 'an empty log', points: 1, seeds: 5, scenario: emptyLog },
    {
      name: 'a fault that lasts',
      points: 2,
      seeds: 4,
      profiles: ['lasting'],
      assumes: { lastingFaults: ['down', 'mute'] },
      scenario: lasting,
    },
    {
      name: 'storms',
      points: 3,
      seeds: 12,
      nodes: [3, 5],
      profiles: ['shifting', 'steps', 'rounds'],
      scenario: (drawn) => until(6_000, drawn),
    },
    { name: 'still Raft', points: 2, seeds: 12, scenario: stillRaft },
  ],
});
