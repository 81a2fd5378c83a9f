/** Shards that move between Raft groups: the requests, the stages and their checks. */

import { defineExercise, workloads } from 'wavetank';
import type {
  Cluster,
  Definition,
  Fault,
  Operation,
  Property,
  RegisterOperation,
  Scenario,
  Workload,
} from 'wavetank/sim';
import type { Refusal } from '../given/contract.js';
import {
  hopeful,
  keyValueClients,
  UNREADABLE_ANSWER,
  type KeyAnswer,
  type KeyRequest,
  type Numbered,
} from '../given/key-value-clients.js';
import {
  everyThird,
  fast,
  lasting,
  RECOVERY_MS,
  recoveringIn,
  rounds,
  until,
  withClients,
} from '../given/scenarios.js';
import { nodeOf, ownPartsOf, raftOf, viewsOf, type Layers, type ReplicatedService } from '../given/server.js';
import { isSmall } from '../given/size.js';

type Move = { readonly type: 'move'; readonly shard: number; readonly group: number } & Numbered;
export type Request = (KeyRequest & { readonly shard: number }) | Move;
export type Answer = KeyAnswer | { readonly type: 'WrongGroup'; readonly group: number };

/** The argument of a solution's `service`. */
export interface Layout {
  /** The group whose data this is. */
  readonly group: number;
  /** By shard: the group that has it at first. */
  readonly owners: Readonly<Record<number, number>>;
}

/** What the checks see of the data of a group. */
export interface Holdings {
  /** The shards whose requests the group would apply. */
  readonly serves: readonly number[];
  /** The shards whose values it has. They include those that it serves. */
  readonly keeps: readonly number[];
}

interface Solution extends Layers {
  service(layout: Layout): ReplicatedService<unknown, unknown, unknown>;
  holdings(data: unknown, group: number): Holdings;
}

type Input = RegisterOperation | { readonly type: 'operator'; readonly request: Request };
type Clients = Workload<unknown, Request, Answer | Refusal, Input>;
type Given = Definition<unknown, unknown, unknown, unknown, unknown, unknown, Input>;
type History = readonly Operation<Input, unknown>[];
type Checks = Given['properties'];

const SHARDS = [1, 2, 3];
const MAX_STATE_BYTES = 3_000;

const groupOf = (node: number): number => Math.ceil(node / 3);
const firstOwnerOf = (shard: number, nodes: number): number => 1 + ((shard - 1) % groupOf(nodes));
/** The keys are k1, k2 and so on. Shard 1 has k1 and k4. */
const shardOf = (key: string): number => 1 + ((Number(key.slice(1)) - 1) % SHARDS.length);

function groups(nodes: number): readonly (readonly number[])[] {
  return Array.from({ length: groupOf(nodes) }, (_, i) => [1, 2, 3].map((place) => 3 * i + place));
}

/** One in `oneOf` operations of the first `operators` clients moves a shard to a drawn group. */
function clients({ keys, operators, oneOf }: { keys: number; operators: number; oneOf: number }): Clients {
  const plain = keyValueClients(keys);
  const sharded = {
    ...plain,
    toRequest: (input: RegisterOperation) => ({ ...plain.toRequest(input), shard: shardOf(input.key) }),
  };
  return workloads.withOperator(
    sharded as Workload<unknown, Request, Answer | Refusal, RegisterOperation>,
    ({ client, number, nodes, below }) => {
      if (client > operators || below(oneOf, 0) > 0) return undefined;
      const shard = 1 + below(Math.min(keys, SHARDS.length), 1);
      return { type: 'move', shard, group: 1 + below(groupOf(nodes), 2), client, number } as const;
    },
  );
}

const withoutMoves = clients({ keys: 6, operators: 0, oneOf: 1 });

/** Client 1 moves shard 1 to these groups in turn, and then uses it. The other clients use only the shards that stay. */
function movingTo(...route: readonly number[]): Clients {
  return {
    ...withoutMoves,
    next({ client, number, nodes }) {
      const group = client === 1 ? route[number - 1] : undefined;
      if (group !== undefined)
        return { type: 'operator', request: { type: 'move', shard: 1, group, client, number } };
      const key = `k${Math.min(client, SHARDS.length)}`;
      if (number % 2 === 1) return { type: 'read', key };
      return { type: 'write', key, id: `${client}:${number}`, nodes, value: 1_000 * client + number };
    },
  };
}

/** Remembers the newest committed data of each group, also while its nodes are down. */
function ofGroups(
  solution: Solution,
  name: string,
  problemOf: (shard: number, all: readonly Holdings[]) => string | undefined,
): Property<unknown, unknown> {
  const module = raftOf(solution);
  const begin: Property<unknown, unknown>['begin'] = () => {
    const commits: number[] = [];
    const all: Holdings[] = [];
    return ({ up, size }) => {
      let hasChanged = false;
      for (const { id, state } of up) {
        const { commit, data } = module.status(state);
        const place = groupOf(id) - 1;
        if (commit <= (commits[place] ?? -1)) continue;
        commits[place] = commit;
        all[place] = solution.holdings(data, groupOf(id));
        hasChanged = true;
      }
      if (!hasChanged || Object.keys(all).length < groupOf(size)) return true;
      return SHARDS.map((shard) => problemOf(shard, all)).find((problem) => problem !== undefined) ?? true;
    };
  };
  return { type: 'always', name, begin, holds: (cluster) => begin()(cluster) };
}

function groupsThat(field: keyof Holdings, shard: number, all: readonly Holdings[]): readonly number[] {
  return all.flatMap((each, place) => (each[field].includes(shard) ? [place + 1] : []));
}

function inWords(numbers: readonly number[]): string {
  return numbers.length === 0 ? 'no group' : `group ${numbers.join(' and group ')}`;
}

function haveMovesEnded(solution: Solution, { up, size }: Cluster<unknown, unknown>): true | string {
  const newest = up
    .map(({ id, state }) => ({ id, ...raftOf(solution).status(state) }))
    .sort((a, b) => b.commit - a.commit);
  const all = groups(size).map((nodes, place) => {
    const found = newest.find(({ id }) => nodes.includes(id));
    return found === undefined ? { serves: [], keeps: [] } : solution.holdings(found.data, place + 1);
  });
  for (const shard of SHARDS) {
    const [serving, keeping] = [groupsThat('serves', shard, all), groupsThat('keeps', shard, all)];
    if (serving.length !== 1 || keeping.length !== 1)
      return `Shard ${shard} is served by ${inWords(serving)}, and kept by ${inWords(keeping)}`;
  }
  return true;
}

/**
 * A group may answer a read if some move to it began before the answer, and no other move lies wholly between that one and the read.
 * This needs no word of the solution, so it also finds `holdings` that are not true.
 */
function areReadsAtOwners(nodes: number, history: History): true | string {
  const moves = history.flatMap(({ input, invokedAt, answeredAt = Infinity }) =>
    input.type === 'operator' ? [{ ...(input.request as Move), invokedAt, answeredAt }] : [],
  );
  const ms = (us: number): string => `${Math.round(us / 1_000)} ms`;
  for (const { input, node, invokedAt, answeredAt } of history) {
    if (input.type !== 'read' || answeredAt === undefined || node === undefined) continue;
    const shard = shardOf(input.key);
    const begun = moves.filter((move) => move.shard === shard && move.invokedAt <= answeredAt);
    const last = begun.findLast((move) => move.answeredAt < invokedAt);
    const owners = begun
      .filter((move) => move.answeredAt >= (last?.invokedAt ?? 0))
      .map(({ group }) => group);
    if (
      owners.includes(groupOf(node)) ||
      (last === undefined && groupOf(node) === firstOwnerOf(shard, nodes))
    )
      continue;
    const reason =
      last === undefined
        ? 'No move has brought the shard there'
        : `But client ${last.client} had moved the shard to group ${last.group} (number ${last.number}, answered at ${ms(last.answeredAt)}), and no later move has brought it back`;
    return `At ${ms(answeredAt)}, node ${node} of group ${groupOf(node)} answered a read of ${input.key} in shard ${shard}. ${reason}`;
  }
  return true;
}

function checking(own: Checks = () => []) {
  return (solution: Solution): Pick<Given, 'machine' | 'properties' | 'leads' | 'describe'> => ({
    ...viewsOf(solution),
    machine({ node, nodes }) {
      const owners = Object.fromEntries(SHARDS.map((shard) => [shard, firstOwnerOf(shard, nodes)]));
      const service = solution.service({ group: groupOf(node), owners });
      const route = (answer: unknown, random: (n: number) => number): unknown => {
        const { type, group } = { ...(answer as { type?: string; group: number }) };
        if (type !== 'WrongGroup') return answer;
        const next = groups(nodes)[group - 1]?.[random(3)];
        if (next === undefined)
          throw new Error(
            `an answer WrongGroup names the group ${group}, but the groups are 1 to ${groupOf(nodes)}`,
          );
        return { type, group, node: next };
      };
      return nodeOf(solution, service, { node, nodes, groups: groups(nodes), route });
    },
    properties: (make) => [
      ofGroups(solution, 'at most one group serves a shard', (shard, all) => {
        const serving = groupsThat('serves', shard, all);
        return serving.length > 1 ? `Shard ${shard} is served by ${inWords(serving)}` : undefined;
      }),
      ofGroups(solution, 'some group keeps each shard', (shard, all) =>
        groupsThat('keeps', shard, all).length === 0
          ? `No group has shard ${shard} in its committed data`
          : undefined,
      ),
      make.atEnd('a shard is where it was moved', ({ size }, history) => areReadsAtOwners(size, history)),
      make.eventually('each move ends', (cluster) => haveMovesEnded(solution, cluster), { staysForPaces: 0 }),
      make.eventually(
        'the state stays small',
        (cluster) => isSmall(cluster, MAX_STATE_BYTES, (state) => ownPartsOf(solution, state)),
        {
          staysForPaces: 0,
        },
      ),
      ...own(make),
    ],
  });
}

/** All groups have leaders when the clients begin. */
function calmStart(
  drawn: Scenario,
  untilMs: number,
  faults: readonly Fault[] = [],
  network: Partial<Scenario['network']> = {},
): Scenario {
  return withClients(recoveringIn(RECOVERY_MS, until(untilMs, fast(drawn, network), faults)), {
    beginMs: 700,
    thinkMs: 50,
  });
}

const APART = { atMs: 0, untilMs: 4_000 };
const MAX_WAIT_MS = 1_500;

const othersGoOn: Checks = ({ atEnd }) => [
  atEnd('shards that stay are served', (_cluster, history) => {
    const slow = history.find(
      ({ input, invokedAt, answeredAt = Infinity }) =>
        input.type !== 'operator' &&
        shardOf(input.key) !== 1 &&
        invokedAt < 1_000 * APART.untilMs &&
        answeredAt - invokedAt > 1_000 * MAX_WAIT_MS,
    );
    if (slow === undefined) return true;
    return `Only shard 1 moves, but a ${slow.input.type} of ${slow.key} in shard ${shardOf(slow.key)}, which began at ${Math.round(slow.invokedAt / 1_000)} ms, got no answer for ${MAX_WAIT_MS} ms`;
  }),
];

function groupsApart(drawn: Scenario): Scenario {
  const scenario = calmStart(drawn, APART.untilMs, [{ type: 'Split', side: [1, 2, 3], ...APART }]);
  return withClients(scenario, { thinkMs: 150, giveUpChance: 0 });
}

/** The first request to each node of group 1 is late. So a copy of the first move reaches its leader when the shard is back. */
function lateMove(drawn: Scenario): Scenario {
  const list = [1, 2, 3].map((to) => ({ kind: 'Ask', from: 0, to, nth: 1, arriveUs: [2_000_000] }));
  const scenario = calmStart(drawn, 4_000, [], { decisions: { delayUs: 2_000, list } });
  return withClients(scenario, { clients: 1, thinkMs: 100, clientTimeoutMs: 100, giveUpChance: 0 });
}

/** The messages from group 2 to group 1 are late, and group 1 is down when they arrive. Meanwhile the shard goes on to group 3. */
function lostConfirmations(drawn: Scenario): Scenario {
  const faults = [1, 2, 3].flatMap((node): readonly Fault[] => [
    ...[4, 5, 6].map((from): Fault => ({
      type: 'SlowLink',
      from,
      to: node,
      delayMs: 1_400,
      atMs: 700,
      untilMs: 2_050,
    })),
    { type: 'Crash', target: { node }, atMs: 2_000, untilMs: 3_500 },
  ]);
  return withClients(calmStart(drawn, 3_500, faults), { clients: 1, giveUpChance: 0 });
}

/** Some links between the groups are so slow that a message of one move arrives during a later move. */
function lateTransfers(drawn: Scenario): Scenario {
  const links = [1, 2, 3].flatMap((node) => [4, 5, 6].map((other) => [node, other] as const));
  const faults = rounds({ fromMs: 700, everyMs: 400, count: 8 }, (atMs, round) =>
    links.flatMap(([a, b], place): readonly Fault[] => {
      const [from, to] = (round + drawn.seed) % 2 === 0 ? [a, b] : [b, a];
      return [
        { type: 'SlowLink', from, to, delayMs: 100 * (1 + ((place + round) % 7)), atMs, untilMs: atMs + 400 },
      ];
    }),
  );
  return withClients(calmStart(drawn, 4_000, faults, { duplicateChance: 200_000 }), {
    clients: 2,
    thinkMs: 20,
  });
}

/** A commit takes so long that a repeated transfer gets into the log twice, with requests between the copies. */
function slowCommits(drawn: Scenario): Scenario {
  const disks = groups(drawn.nodes)
    .flat()
    .map((node): Fault => ({ type: 'SlowDisk', target: { node }, syncMs: 50, atMs: 700, untilMs: 7_000 }));
  return withClients(calmStart(drawn, 7_000, disks, { duplicateChance: 300_000 }), {
    clients: 5,
    thinkMs: 10,
    clientTimeoutMs: 1_000,
  });
}

/** The leaders of both groups crash in turn, and then all nodes at once. */
function crashes(drawn: Scenario): Scenario {
  const ofLeaders = rounds({ fromMs: 1_000, everyMs: 700, count: 5 }, (atMs, round) => [
    { type: 'Crash', target: { leaderOf: 1 + (round % 2) }, atMs, untilMs: atMs + 200 },
  ]);
  return calmStart(drawn, 5_000, [...ofLeaders, { type: 'Blackout', atMs: 4_800, untilMs: 4_900 }]);
}

const STUCK =
  'Look at the data of both groups at the end. Does the old group repeat its transfer until it is confirmed, also under a new leader? Does the new group confirm a transfer that it has installed before, also if it has passed the shard on?';

export const exercise = defineExercise({
  name: 'shards',
  exports: ['service', 'server', 'holdings'],
  nodes: [6],
  paceMs: 600,
  fixedSeeds: 3,
  profiles: ['calm'],
  assumes: { groups },
  workload: clients({ keys: 1, operators: 1, oneOf: 1 }),
  system: checking(),
  hints: {
    ...UNREADABLE_ANSWER,
    'at most one group serves a shard':
      'The old group must commit the end of its service before the shard leaves. A transfer may arrive again after the shard has moved on: how does a group tell it from a new one, at the moment when it applies it?',
    'some group keeps each shard':
      'A group may drop its copy only when the next group has committed the shard. Does the confirmation belong to this move, or to an earlier one of the same shard? Does `holdings` list the shards that the group has at first?',
    'a shard is where it was moved':
      'Only the group that serves a shard may answer its requests. Was a move answered by another group, or was a repeated move applied twice?',
    'the state stays small':
      'Keep only the last update of each client, and drop a shard when its move has ended.',
    linearizability:
      'Follow the shard from group to group. Did a group apply a request after the move that came before it in its log? Did the sessions travel with the values, so that the next group knows a repeated request? Did a second copy of a transfer replace newer values? Did a server answer a read from `context.raft().data`, which may be old?',
    'shards that stay are served':
      'Give each shard a state of its own. A group that waits for one shard must go on with the others.',
    '*': STUCK,
  },
  stages: [
    {
      name: 'fixed shards',
      points: 2,
      seeds: 1,
      workload: withoutMoves,
      scenario: (drawn) => calmStart(drawn, 2_500),
      hint: {
        linearizability:
          'A group applies only the requests of its own shards, and answers WrongGroup to the others. Each key has its own value.',
      },
    },
    {
      name: 'moves',
      points: 3,
      seeds: 2,
      workload: clients({ keys: 4, operators: 1, oneOf: 2 }),
      scenario: (drawn) => calmStart(drawn, 3_000),
    },
    {
      name: 'lost answers',
      points: 2,
      seeds: 3,
      workload: clients({ keys: 1, operators: 2, oneOf: 2 }),
      scenario: (drawn) =>
        withClients(everyThird(calmStart(drawn, 3_000), 'Answer', 'lost'), { clientTimeoutMs: 150 }),
    },
    {
      name: 'late requests',
      points: 1,
      seeds: 2,
      workload: clients({ keys: 1, operators: 1, oneOf: 4 }),
      scenario: (drawn) => withClients(everyThird(calmStart(drawn, 3_000), 'Ask', 200), { clients: 2 }),
    },
    {
      name: 'late failures',
      points: 1,
      seeds: 4,
      fixedSeeds: 4,
      workload: { ...withoutMoves, next: hopeful },
      scenario: (drawn) => withClients(everyThird(calmStart(drawn, 3_000), 'Ask', 200), { clients: 2 }),
      hint: {
        linearizability:
          'A compareAndSet has failed, and its copy arrives when the value fits. Does the shard remember a request that has changed nothing?',
      },
    },
    {
      name: 'a late move',
      points: 1,
      seeds: 2,
      workload: movingTo(2, 1),
      scenario: lateMove,
      hint: {
        'a shard is where it was moved':
          'A copy of the first move arrives after the second one. Does a move go through the sessions of its shard, as a write does?',
      },
    },
    {
      name: 'slow commits',
      points: 1,
      seeds: 3,
      scenario: slowCommits,
      hint: {
        linearizability:
          'A transfer can be in the log twice, with requests between the copies. Does `apply` install it again, and so undo them? Also, `apply` must decide whether the group serves a shard, because a move may be in the log before the request.',
      },
    },
    { name: 'late transfers', points: 2, seeds: 3, scenario: lateTransfers },
    {
      name: 'crashes',
      points: 2,
      seeds: 4,
      fixedSeeds: 4,
      scenario: crashes,
      hint: {
        linearizability:
          'Did a server answer a read from `context.raft().data`? That data may be old, above all on a new leader, so send reads through the log. Are the values and the sessions all in the data, which survives a crash, and do both travel with the shard?',
      },
    },
    {
      name: 'lost confirmations',
      points: 1,
      seeds: 2,
      nodes: [9],
      workload: movingTo(2, 3),
      scenario: lostConfirmations,
    },
    {
      name: 'a stuck move',
      points: 2,
      seeds: 1,
      workload: movingTo(2),
      system: checking(othersGoOn),
      scenario: groupsApart,
    },
    {
      name: 'a fault that lasts',
      points: 1,
      seeds: 4,
      profiles: ['lasting'],
      assumes: { groups, lastingFaults: ['down', 'mute'] },
      workload: clients({ keys: 3, operators: 1, oneOf: 2 }),
      scenario: lasting,
    },
    {
      name: 'storms',
      points: 2,
      seeds: 6,
      nodes: [6, 9],
      profiles: ['shifting', 'steps', 'rounds'],
      workload: clients({ keys: 2, operators: 2, oneOf: 2 }),
      scenario: (drawn) => recoveringIn(2 * RECOVERY_MS, until(5_000, drawn)),
    },
  ],
});
