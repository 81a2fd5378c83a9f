/** Raft: the requests, what a solution shows of its state, the stages and their checks. */

import { defineExercise, workloads } from 'wavetank';
import { replicatedLog, type Definition, type Fault, type Property, type Scenario } from 'wavetank/sim';
import { asks, contested, fast, freeze, leadingTwice, until } from '../given/scenarios.js';

export type Request = { readonly type: 'read' } | { readonly type: 'write'; readonly value: number };
export type Answer =
  | { readonly type: 'Done'; readonly value: number | null }
  | { readonly type: 'NotLeader'; readonly leader: number }
  | { readonly type: 'NoLeader' };

/** What the checks see of a node. */
export interface Status {
  readonly term: number;
  readonly isLeader: boolean;
  /** The node that has this node's vote in its term; null or 0 for none. Without this field, votes are not checked. */
  readonly votedFor?: number | null | undefined;
  /** The entry with index 1 comes first. An entry may have further fields. */
  readonly log: readonly { readonly term: number }[];
  /** The index of the last entry that the node knows to be committed; 0 for none. */
  readonly commit: number;
}

type StatusOf = (state: unknown) => Status;
type Given = Definition<unknown, unknown, unknown, Request, Answer, unknown, unknown>;
type Checks = (
  status: StatusOf,
  make: Parameters<Given['properties']>[0],
) => readonly Property<unknown, unknown>[];

/** The most operations of a client while the faults last. */
const OPERATIONS = 20;
const PACE_MS = 600;

const register = workloads.register<Request, Answer>({
  requests: { read: () => ({ type: 'read' }), write: ({ value }) => ({ type: 'write', value }) },
  results: { read: (answer) => (answer as Extract<Answer, { type: 'Done' }>).value },
  redirect: (answer) => (answer.type === 'NotLeader' ? answer.leader : undefined),
  outcome: ({ type }) => (type === 'Done' ? 'ok' : 'unknown'),
  workload: {
    clients: 3,
    operationsPerClient: OPERATIONS,
    untilCalm: true,
    thinkMs: 400,
    clientTimeoutMs: 500,
  },
});

/** After the faults, each node is asked until it answers. Those requests are writes, and the final reads follow them. */
const workload: typeof register = {
  ...register,
  next(context) {
    const { client, number, nodes } = context;
    if (number <= OPERATIONS) return register.next(context);
    return { type: 'write', key: 'k1', id: `${client}:${number}`, nodes, value: 1_000 * client + number };
  },
};

const stableLeader: Checks = (status, { eventually }) => [
  eventually(
    'one node leads, and all are in its term',
    ({ up }) => {
      const all = up.map(({ state }) => status(state));
      return (
        all.filter(({ isLeader }) => isLeader).length === 1 && all.every(({ term }) => term === all[0]?.term)
      );
    },
    { staysForPaces: 3 },
  ),
];

/** These come first, so that a mistake in an election is reported as one, and not by what it later does to a log. */
const votes: Checks = (status) =>
  replicatedLog({
    term: (state) => status(state).term,
    leads: (state) => status(state).isLeader,
    votedFor: (state) => status(state).votedFor,
    except: ['one leader in a term'],
  }).flatMap(({ type, name, begin: beginPlain }) => {
    if (beginPlain === undefined) return [];
    const begin: typeof beginPlain = () => {
      const holds = beginPlain();
      return (cluster) => !cluster.up.some(({ state }) => 'votedFor' in status(state)) || holds(cluster);
    };
    return { type, name, begin, holds: (cluster) => begin()(cluster) };
  });

const elections: Checks = (status, make) => [
  ...replicatedLog({ term: (state) => status(state).term, leads: (state) => status(state).isLeader }),
  ...stableLeader(status, make),
];

const logs: Checks = (status, make) => [
  ...replicatedLog<unknown, Status['log'][number]>({
    term: (state) => status(state).term,
    leads: (state) => status(state).isLeader,
    log: (state) => status(state).log,
    committed: (state) => status(state).commit,
    termOf: ({ term }) => term,
    commitsByMajority: true,
  }),
  make.atEnd('a read is answered after the faults', (_cluster, history) =>
    history.some(({ client, output }) => String(client).startsWith('final') && output !== undefined),
  ),
  make.atEnd('all nodes commit the same entries', ({ up }) => {
    const commits = up.map(({ state }) => status(state).commit);
    return new Set(commits).size === 1 || `The nodes have committed ${commits.join(', ')} entries`;
  }),
];

const commitsInLog: Checks = (status, { always }) => [
  always('a node commits only entries that it has', ({ up }) =>
    up.every(({ state }) => status(state).commit <= status(state).log.length),
  ),
];

/** A fixed leader is safe under any partition, but it is not Raft. */
const changingLeaders: Checks = (status, { sometimes }) =>
  [1, 2].map((node) =>
    sometimes(`node ${node} becomes leader`, ({ up }) =>
      up.some(({ id, state }) => id === node && status(state).isLeader),
    ),
  );

/** Reports the mistake of figure 8 at the commit, and not only in the rare runs that go on to overwrite the entry. */
const safeCommits: Checks = (status) => {
  const begin: Property<unknown, unknown>['begin'] = () => {
    /** By node, also of those that are down. */
    const seen = new Map<number, Status>();
    return ({ up, size }) => {
      const before = new Map(seen);
      for (const { id, state } of up) seen.set(id, status(state));
      for (const [leader, { isLeader, commit }] of seen) {
        const threat =
          isLeader && commit > (before.get(leader)?.commit ?? 0) ? threatTo(leader, seen, size) : undefined;
        if (threat !== undefined) return threat;
      }
      return true;
    };
  };
  return [
    {
      type: 'always',
      name: 'a committed entry cannot be overwritten',
      begin,
      holds: (cluster) => begin()(cluster),
    },
  ];
};

/** Looks for a node that lacks the leader's last committed entry, and whose log is new enough for the votes of a majority. */
function threatTo(leader: number, all: ReadonlyMap<number, Status>, size: number): string | undefined {
  const { term, log, commit } = all.get(leader) as Status;
  const lastTerm = (entries: Status['log']): number => entries.at(-1)?.term ?? 0;
  for (const [rival, { log: own }] of all) {
    if (own[commit - 1]?.term === log[commit - 1]?.term) continue;
    const voters = [...all]
      .filter(([, other]) => (lastTerm(own) - lastTerm(other.log) || own.length - other.log.length) >= 0)
      .map(([node]) => node);
    if (voters.length > size / 2)
      return (
        `Node ${leader} leads in term ${term}, and commits index ${commit}, an entry of term ${log[commit - 1]?.term}. ` +
        `Node ${rival} lacks that entry, but its last one is of term ${lastTerm(own)}. So nodes ${voters.join(', ')} could elect it, and it would overwrite the entry`
      );
  }
  return undefined;
}

/** The parts of a stage that need the solution's `status`. */
function checking(...checks: readonly Checks[]) {
  return ({ status }: { readonly status: StatusOf }): Pick<Given, 'properties' | 'leads' | 'describe'> => ({
    properties: (make) => [votes, ...checks].flatMap((each) => each(status, make)),
    leads: (state) => status(state).isLeader,
    describe: {
      draw(state) {
        const { log, commit } = status(state);
        return {
          log: log.map((entry, i) => ({ index: i + 1, term: entry.term, isCommitted: i < commit })),
        };
      },
    },
  });
}

/** A minority of the nodes is gone for good. The seed says which. */
function loseMinority({ seed, nodes }: Scenario): readonly Fault[] {
  return Array.from({ length: nodes >> 1 }, (_, i) => ({
    type: 'LoseDisk',
    atMs: 1_500 * (i + 1),
    node: 1 + ((seed + i) % nodes),
  }));
}

/** Busy clients begin after the first election. Messages overtake each other and are repeated, but none is lost. */
function disordered(drawn: Scenario): Scenario {
  const scenario = until(
    2_500,
    fast(drawn, { slowChance: 300_000, slowMaxDelayUs: 50_000, duplicateChance: 200_000 }),
  );
  return { ...scenario, workload: { ...drawn.workload, thinkMs: 60, beginMs: 700 } };
}

/** Nodes 1 and 2 each lead while cut off, and get more entries than one message may hold. Then node 1 leads again, and repairs both other logs. */
function longLogs(drawn: Scenario): Scenario {
  const faults: readonly Fault[] = [
    ...freeze([2], 0, 700),
    ...freeze([3], 0, 3_500),
    { type: 'Isolate', target: { node: 1 }, atMs: 700, untilMs: 1_400 },
    { type: 'Isolate', target: { node: 2 }, atMs: 1_400, untilMs: 3_500 },
  ];
  const interventions = [...asks(1, 720, 70), ...asks(2, 1_420, 70)];
  return {
    ...until(4_000, fast(drawn, { maxDelayUs: 3_000 }), faults),
    interventions,
    workload: { ...drawn.workload, beginMs: 3_000 },
  };
}

const COUNTING_VOTES =
  'Write down who voted for each leader, and in which term. Was a vote counted twice, or in a later term? Did a node vote twice in one term, or before that was on its disk?';
const DIFFERING_LOGS =
  'Find the first index at which two logs differ. When must a follower refuse an append, and how far may it commit? Which entries must it remove, and which must it keep if the append is an old one?';

const HINTS = {
  'a node keeps its term and its vote':
    'Only a higher term frees a vote. Does a candidate forget its vote when it hears of the winner? Are the term and the vote in durableFields?',
  'a leader has votes on a majority of disks': COUNTING_VOTES,
  'one leader in a term': COUNTING_VOTES,
  'a node commits only entries that it has': DIFFERING_LOGS,
  'log matching': DIFFERING_LOGS,
  'committed entries never change': DIFFERING_LOGS,
  'a leader has all committed entries':
    'Compare the log of the new leader with those of its voters. Should one of them have refused (section 5.4.1 of the paper), or has one lost entries?',
  'a committed entry is on a majority of disks':
    'Which acknowledgements did the leader count? Was each for this entry and this term, and sent after the write? Has a follower lost the entry since, or committed more than it has compared?',
  'a committed entry cannot be overwritten':
    'A majority has the entry, and yet it is not safe. Compare its term with that of the leader, and read section 5.4.2 of the paper. How does such an entry get committed in the end?',
  linearizability:
    'A client may be answered only after the commit. May a leader that is cut off answer a read from its own state? If its entry is overwritten, which client gets the answer for that index? Is the register built again after a restart?',
  '*': 'The cluster must go on. Does the election timer run in every node that does not lead? Does the leader repeat lost appends, and find the place where the logs agree?',
};

export const exercise = defineExercise({
  name: 'raft',
  exports: ['machine', 'status'],
  nodes: [3, 5],
  paceMs: PACE_MS,
  fixedSeeds: 8,
  profiles: ['calm'],
  assumes: { maxDown: 0 },
  seeds: 48,
  answeredPercent: 5,
  hints: HINTS,
  stages: [
    {
      name: 'election',
      points: 2,
      seeds: 16,
      assumes: { linkMs: 10, linksLose: false, maxDown: 'minority' },
      system: checking(elections),
      scenario: (drawn) => until(3_500, fast(drawn), loseMinority(drawn)),
      hint: 'A follower that hears no leader for a random time becomes a candidate. What keeps it from doing so while a leader runs? Does a candidate try again after a split vote, and can it win while a minority is gone?',
    },
    {
      name: 'rival candidates',
      points: 2,
      profiles: ['shifting'],
      system: checking(elections, changingLeaders),
      scenario: (drawn) => until(8_000, fast(drawn, { duplicateChance: 500_000 })),
      hint: 'What must a leader or a candidate do when any message shows it a higher term? Does its election timer run afterwards?',
    },
    {
      name: 'very late messages',
      points: 1,
      seeds: 8,
      system: checking(elections),
      scenario: (drawn) => until(10_000, fast(drawn, { slowChance: 600_000, slowMaxDelayUs: 3_000_000 })),
    },
    {
      name: 'replication',
      points: 3,
      seeds: 16,
      workload,
      system: checking(logs),
      scenario: disordered,
    },
    {
      name: 'a minority is gone',
      points: 1,
      seeds: 6,
      workload,
      assumes: { maxDown: 'minority', majorityProgresses: true },
      system: checking(logs),
      scenario: (drawn) => until(3_500, fast(drawn), loseMinority(drawn)),
      hint: 'The failed nodes never come back. For how many nodes does a commit wait? The leader is one of them.',
    },
    {
      name: 'partitions',
      points: 3,
      workload,
      profiles: ['shifting', 'rounds', 'steps'],
      system: checking(logs, changingLeaders),
      scenario: (drawn) => until(10_000, drawn),
    },
    {
      name: 'restarts',
      points: 3,
      workload,
      assumes: {},
      profiles: ['shifting', 'steps'],
      system: checking(logs, changingLeaders),
      scenario: (drawn) => (drawn.seed % 2 === 0 ? until(10_000, drawn) : contested(drawn)),
    },
    {
      name: 'a leader returns',
      points: 1,
      seeds: 8,
      nodes: [5],
      workload,
      system: checking(logs),
      scenario: leadingTwice,
    },
    {
      name: 'long logs',
      points: 1,
      seeds: 2,
      nodes: [3],
      answeredPercent: 0,
      workload,
      system: checking(commitsInLog, logs),
      scenario: longLogs,
    },
    {
      name: 'figure 8',
      points: 2,
      nodes: [3],
      workload,
      profiles: ['shifting'],
      system: checking(logs, safeCommits, changingLeaders),
      scenario: (drawn) => until(10_000, drawn),
    },
  ],
});
