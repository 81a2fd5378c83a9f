/** Primary and backup: the requests, the view service that runs on node 1, the stages and their checks. */

import { createMachine, defineExercise, workloads, type Actor } from 'wavetank';
import type { Definition, Fault, Scenario } from 'wavetank/sim';

export type Request = { readonly type: 'append'; readonly value: number } | { readonly type: 'read' };
export type Answer =
  | { readonly type: 'Appended' }
  | { readonly type: 'Values'; readonly values: readonly number[] }
  | { readonly type: 'NotPrimary' };

export type View = { readonly number: number; readonly primary: number; readonly backup: number };
/** `ready` is the number of a view in which the sender is the primary and its backup has the whole list; or 0. */
export type Ping = { readonly to: 'views'; readonly type: 'Ping'; readonly ready: number };
export type CurrentView = { readonly to: 'server'; readonly type: 'CurrentView'; readonly view: View };

/** The view service tells a client whom to ask. */
type AnyAnswer = Answer | { readonly type: 'AskPrimary'; readonly primary: number };

interface Views {
  view: View;
  isReady: boolean;
  /** By server: the time of its last ping. */
  heardAt: Record<number, number>;
}

const VIEW_SERVICE = 1;
const SUSPECT_AFTER_MS = 500;

const views: Actor<Views, Ping | CurrentView, Request, AnyAnswer> = {
  initial: { view: { number: 1, primary: 2, backup: 3 }, isReady: true, heardAt: {} },
  durableFields: ['view', 'isReady'],
  start(state, { nodes, now }) {
    for (const server of nodes.slice(1)) state.heardAt[server] = now.monotonic;
  },
  request: ({ view }, _request, token, { reply }) =>
    reply(token, { type: 'AskPrimary', primary: view.primary }),
  receive(state, message, { from, nodes, now, sendToNode }) {
    if (message.type !== 'Ping') throw new Error('the view service takes only messages of the type Ping');
    state.heardAt[from] = now.monotonic;
    if (from === state.view.primary && message.ready === state.view.number) state.isReady = true;
    const alive = nodes
      .slice(1)
      .filter((server) => now.monotonic - (state.heardAt[server] ?? 0) < SUSPECT_AFTER_MS);
    const next = nextView(state, alive);
    if (next !== undefined) [state.view, state.isReady] = [next, false];
    sendToNode(from, { to: 'server', type: 'CurrentView', view: state.view });
  },
};

/** Only a backup that has the whole list may become the primary. A backup can be replaced at any time. */
function nextView(
  { view: { number, primary, backup }, isReady }: Views,
  alive: readonly number[],
): View | undefined {
  const spare = alive.find((server) => server !== primary && server !== backup);
  if (!alive.includes(primary) && alive.includes(backup) && isReady)
    return { number: number + 1, primary: backup, backup: spare ?? primary };
  if (alive.includes(primary) && !alive.includes(backup) && spare !== undefined)
    return { number: number + 1, primary, backup: spare };
  return undefined;
}

/** The most operations of a client while the faults last. */
const OPERATIONS = 25;

/** After the faults, each node is asked until it answers. Those requests are appends, and the final reads follow them. */
function listClients(mayAskAgain: boolean) {
  const list = workloads.log<Request, AnyAnswer>({
    requests: { append: ({ value }) => ({ type: 'append', value }), read: () => ({ type: 'read' }) },
    results: { read: (answer) => (answer as Extract<Answer, { type: 'Values' }>).values },
    redirect: (answer) =>
      answer.type === 'AskPrimary' ? answer.primary : answer.type === 'NotPrimary' ? VIEW_SERVICE : undefined,
    mayAskAgain,
    workload: {
      clients: 3,
      operationsPerClient: OPERATIONS,
      untilCalm: true,
      thinkMs: 150,
      clientTimeoutMs: 400,
    },
  });
  const next: typeof list.next = (context) => {
    const { client, number, nodes } = context;
    if (number <= OPERATIONS) return list.next(context);
    return { type: 'append', id: `${client}:${number}`, nodes, value: 1_000 * client + number };
  };
  // Reads must be current at once, so the final ones need not be repeated until they agree.
  return { ...list, next, converged: () => true };
}

/** The drawn scenario, with these faults until `atMs`. */
function withFaults(drawn: Scenario, atMs: number, faults: readonly Fault[]): Scenario {
  return {
    ...drawn,
    disk: { ...drawn.disk, minSyncUs: 500, maxSyncUs: 5_000 },
    faults: faults.toSorted((a, b) => a.atMs - b.atMs),
    calm: { atMs, heal: 'all', limitMs: 20_000 },
    minimumMs: atMs,
    linger: { events: 0, untilMs: 0 },
  };
}

/** A server fails for good, and its last messages are lost. */
function fail(node: number, atMs: number): readonly Fault[] {
  return [
    { type: 'Mute', target: { node }, atMs: atMs - 400, untilMs: atMs },
    { type: 'LoseDisk', node, atMs },
  ];
}

/** One server after the other is cut off, beginning with the primary. In turn it loses all its links, or only that to the view service. */
function partitioned(drawn: Scenario, others: readonly Fault[] = []): Scenario {
  const cuts = [2, 3, 4, 2].map((node, i): Fault => {
    const window = { atMs: 400 + 1_300 * i, untilMs: 1_600 + 1_300 * i };
    return ((drawn.seed >> i) & 1) === 0
      ? { type: 'Isolate', target: { node }, ...window }
      : { type: 'Partial', pairs: [[VIEW_SERVICE, node]], ...window };
  });
  const network = {
    ...drawn.network,
    minDelayUs: 500,
    maxDelayUs: 10_000,
    slowChance: 100_000,
    slowMaxDelayUs: 300_000,
    lossChance: 30_000,
    duplicateChance: 100_000,
    inOrder: false,
  };
  return { ...withFaults(drawn, 6_000, [...cuts, ...others]), network };
}

/** Short restarts, which the view service does not notice. */
function restarts({ seed, nodes }: Scenario): readonly Fault[] {
  return Array.from({ length: 12 }, (_, i) => {
    const atMs = 300 + 450 * i + ((37 * seed) % 400);
    return { type: 'Crash', target: { node: 1 + ((seed + i) % nodes) }, atMs, untilMs: atMs + 20 };
  });
}

/** The backup is replaced by a spare that the primary cannot reach. The old backup's confirmations come late. Then the primary is cut off. */
function failedTransfer(drawn: Scenario): Scenario {
  return withFaults(fast(drawn), 3_500, [
    { type: 'Partial', pairs: [[VIEW_SERVICE, 3]], atMs: 800, untilMs: 2_000 },
    { type: 'SlowLink', from: 3, to: 2, delayMs: 800, atMs: 800, untilMs: 2_000 },
    { type: 'Partial', pairs: [[2, 4]], atMs: 800, untilMs: 3_500 },
    { type: 'Isolate', target: { node: 2 }, atMs: 2_000, untilMs: 3_500 },
  ]);
}

/** There is no spare, so two servers swap their roles. Each hears of that late. In odd seeds, clients wait until the primary has returned. */
function swapping(drawn: Scenario): Scenario {
  const cuts = [2, 3, 2].map((node, i): Fault => ({
    type: 'Partial',
    pairs: [[VIEW_SERVICE, node]],
    atMs: 300 + 1_800 * i,
    untilMs: 1_600 + 1_800 * i,
  }));
  const workload = {
    ...drawn.workload,
    clients: 5,
    thinkMs: 250,
    ...(drawn.seed % 2 === 1 && { clientTimeoutMs: 4_000 }),
  };
  return { ...withFaults(fast(drawn), 5_500, cuts), workload };
}

/** The primary or the backup restarts again and again, often before its slow disk has synced. Then the backup must take over. */
function losingWrites(drawn: Scenario): Scenario {
  const target = { node: 2 + (drawn.seed % 2) };
  return withFaults(fast(drawn), 3_500, [
    { type: 'SlowDisk', target, syncMs: 80, atMs: 0, untilMs: 2_000 },
    { type: 'CrashLoop', target, upMs: 250, downMs: 5, atMs: 200, untilMs: 2_000 },
    { type: 'Isolate', target: { node: 2 }, atMs: 2_300, untilMs: 3_500 },
  ]);
}

/**
 * The backup's confirmations are slow. In odd seeds, they reach the primary after it was replaced, among later reads. In even seeds, they
 * reach it after a restart, among requests with the same tokens.
 */
function lateConfirmations(drawn: Scenario): Scenario {
  const isReplaced = drawn.seed % 2 === 1;
  const faults: readonly Fault[] = isReplaced
    ? [
        { type: 'SlowLink', from: 3, to: 2, delayMs: 1_500, atMs: 700, untilMs: 3_000 },
        { type: 'Partial', pairs: [[VIEW_SERVICE, 2]], atMs: 800, untilMs: 3_000 },
      ]
    : [
        { type: 'SlowLink', from: 3, to: 2, delayMs: 330, atMs: 0, untilMs: 3_000 },
        { type: 'CrashLoop', target: { node: 2 }, upMs: 250, downMs: 5, atMs: 250, untilMs: 3_000 },
      ];
  const workload = { ...drawn.workload, clients: 5, thinkMs: 60, clientTimeoutMs: 100 };
  return { ...withFaults(fast(drawn), 3_000, faults), workload };
}

function fast(drawn: Scenario): Scenario {
  return { ...drawn, network: { ...drawn.network, minDelayUs: 500, maxDelayUs: 10_000 } };
}

type Machine = Definition<unknown, unknown, unknown, Request, AnyAnswer, unknown>['machine'];

const STEADY = { linkMs: 10, maxDown: 'minority', majorityAnswers: true } as const;

export const exercise = defineExercise({
  name: 'primary-backup',
  nodes: [4],
  paceMs: SUSPECT_AFTER_MS,
  fixedSeeds: 2,
  profiles: ['calm'],
  seeds: 16,
  workload: listClients(false),
  describe: { hide: ['heardAt'] },
  system: (solution: { readonly machine: Machine }) => ({
    machine: (member) =>
      member.node === VIEW_SERVICE
        ? createMachine({ ...member, actors: { views } })
        : solution.machine(member),
  }),
  properties: ({ atEnd }) => [
    atEnd('an append is answered with Appended', (_cluster, history) =>
      history.every(
        ({ input, output }) => input.type !== 'append' || output === undefined || output.type === 'Appended',
      ),
    ),
    atEnd('a read is answered after the faults', (_cluster, history) =>
      history.some(({ client, output }) => String(client).startsWith('final') && output !== undefined),
    ),
  ],
  hints: {
    'an append is answered with Appended': 'See the table of requests and answers in the task.',
    liveness:
      'After the faults, something still waits for a message that was lost. Who sends it again? Check the copy for a new backup, too.',
  },
  stages: [
    {
      name: 'no faults',
      points: 1,
      seeds: 4,
      assumes: { linkMs: 10, linksLose: false, maxDown: 0 },
      scenario: (drawn) => withFaults(drawn, 2_000, []),
      hint: 'Clients ask any server. Only the primary of the view may serve them, and the others answer NotPrimary.',
    },
    {
      name: 'a server fails',
      points: 2,
      seeds: 24,
      assumes: STEADY,
      scenario: (drawn) => withFaults(drawn, 3_000, fail(drawn.seed % 4 === 0 ? 3 : 2, 1_000)),
      hint: {
        liveness:
          'Does every server keep pinging, and take the role that the newest view gives it? Does the primary still wait for a backup that has been replaced?',
        '*': 'The new primary lacks something that a client was told. What must the old primary know before it answers?',
      },
    },
    {
      name: 'two primaries fail',
      points: 2,
      seeds: 8,
      nodes: [5],
      assumes: STEADY,
      scenario: (drawn) => ({
        ...withFaults(drawn, 4_500, [...fail(2, 1_000), ...fail(3, 3_500)]),
        // No request makes the second primary talk to its backup.
        ...(drawn.seed % 4 === 0 && { workload: { ...drawn.workload, beginMs: 3_500 } }),
      }),
      hint: {
        liveness:
          'The view service promotes a backup only after the primary has pinged with `ready` set to the number of that view. Does that ping come, also while no client asks?',
        '*': 'The last primary was a spare at first. How does it get the values from before it became the backup?',
      },
    },
    {
      name: 'partitions',
      points: 3,
      assumes: { maxDown: 0 },
      scenario: (drawn) => partitioned(drawn),
      hint: 'A primary that is cut off does not know that it has been replaced, and clients still ask it. Which server could tell it, also before a read? Look also for a message that comes late or twice.',
    },
    {
      name: 'failed transfer',
      points: 1,
      seeds: 4,
      assumes: { maxDown: 0 },
      scenario: failedTransfer,
      hint: 'The new backup never got the list. What must the primary have heard, and in which view, before it pings with `ready`?',
    },
    {
      name: 'very late messages',
      points: 1,
      assumes: { maxDown: 0 },
      scenario(drawn) {
        const scenario = partitioned(drawn);
        return {
          ...scenario,
          network: { ...scenario.network, slowChance: 300_000, slowMaxDelayUs: 2_000_000 },
        };
      },
      hint: 'Look for a copy, a confirmation or a view that arrives after a newer one. How can its receiver tell that it is old?',
    },
    {
      name: 'late confirmations',
      points: 1,
      seeds: 8,
      fixedSeeds: 4,
      answeredPercent: 0,
      // Reads go to the first primary, and appends to whichever server the view service names.
      workload: { ...listClients(false), node: ({ type }) => (type === 'read' ? 2 : VIEW_SERVICE) },
      scenario: lateConfirmations,
      hint: 'Find the confirmation for which the primary has answered. Was it sent for this request, or for one before it or before a restart?',
    },
    {
      name: 'a primary returns',
      points: 1,
      seeds: 8,
      nodes: [3],
      assumes: { maxDown: 0 },
      scenario: swapping,
      hint: 'A replaced primary has values and waiting requests that its successor never saw. When does it drop them? May it take a copy while it still acts as the primary?',
    },
    {
      name: 'retries',
      points: 1,
      seeds: 8,
      fixedSeeds: 8,
      assumes: { maxDown: 0 },
      workload: listClients(true),
      scenario: (drawn) => partitioned(drawn),
      hint: 'A client without an answer sends the same request again, perhaps to a new primary. How can that server tell whether the first attempt took effect?',
    },
    {
      name: 'restarts',
      points: 2,
      workload: listClients(true),
      scenario: (drawn) => partitioned(drawn, restarts(drawn)),
      hint: 'A server that restarts quickly keeps its role, but only its durable state. What has it acknowledged before? Could it now believe an older view than the one in which it has acted?',
    },
    {
      name: 'lost writes',
      points: 1,
      seeds: 8,
      scenario: losingWrites,
      hint: 'Find the crash that loses a write. Had the server sent a copy or a confirmation of that value before?',
    },
  ],
});
