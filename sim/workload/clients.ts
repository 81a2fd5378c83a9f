/**
 * Simulated clients. Each makes one operation after another, on any node. Their operations and answers are the history that the
 * checkers judge.
 */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { PlannedOperation, WorkloadSettings } from '../scenario/scenario.js';
import { drawBelow, streamOf } from '../world/chance.js';
import { callAt, type World } from '../world/state.js';
import { createArrivals } from './arrivals.js';
import { makeFinalRequests } from './final-requests.js';
import { furtherRounds, type FurtherRounds } from './further-rounds.js';
import type { Client, Clients, Load } from './load.js';
import { startManualClients } from './manual-clients.js';
import { drawNode, performOperation, type ClientRun } from './operation.js';

export type { Client, Clients, Drawn, Load } from './load.js';

const MS = 1_000;

export interface StartedClients<I, O> extends Clients<I, O> {
  readonly further: FurtherRounds;
}

/** Starts all clients of a workload in a world. */
export function startClients<S, M, Q, A, D, I, O>(
  world: World<S, M, Q, A, D>,
  settings: WorkloadSettings,
  load: Load<Q, A, I, O>,
): StartedClients<I, O> {
  const { arrivals = [], clientTimeoutMs: timeoutMs } = settings;
  const { run, all, finish } = createClients(world, settings, load, arrivals.length);
  const arrive = createArrivals(run);
  for (const { atMs, untilMs, perSecond } of arrivals) {
    const untilUs = Math.min(untilMs, world.settings.calm?.atMs ?? Infinity) * MS;
    arrive({ fromUs: atMs * MS, untilUs, gapUs: 1_000_000 / perSecond, timeoutMs }, finish);
  }
  schedule(run, all, finish, (client, number, node, done) => {
    if (load.perform?.(client, number, done) === true) return;
    performOperation(run, { client, number, drawn: load.draw(client, number), node }, done);
  });
  startManualClients(world, settings.clients, load, run.clients.history);
  return Object.assign(run.clients, { further: furtherRounds(run, all) });
}

/**
 * Follows only the timing of a workload, for clients that send their requests by themselves: it calls `perform` whenever an
 * operation is due. `finish` is called once for each client, after its last operation.
 */
export function scheduleOperations<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  settings: WorkloadSettings,
  finish: () => void,
  perform: (client: number, number: number, done: () => void) => void,
): void {
  schedule(
    { world, settings },
    clientsOf(settings, world.settings.seed),
    finish,
    (client, number, _node, done) => perform(client.number, number, done),
  );
}

/** Clients that have not begun yet. */
export interface IdleClients<S, M, Q, A, D, I, O> {
  readonly run: ClientRun<S, M, Q, A, D, I, O>;
  readonly all: readonly Client[];
  /** Each client calls this after its last operation. When all have done so, the final requests begin. */
  readonly finish: () => void;
}

/** @param waves the number of waves of arrivals. Each counts as one more client. */
export function createClients<S, M, Q, A, D, I, O>(
  world: World<S, M, Q, A, D>,
  settings: WorkloadSettings,
  load: Load<Q, A, I, O>,
  waves: number = 0,
): IdleClients<S, M, Q, A, D, I, O> {
  const { finalRequests } = settings;
  const hasFinal = finalRequests !== undefined && settings.clients > 0;
  const clients: Clients<I, O> = {
    history: [],
    unfinished: settings.clients + waves + (hasFinal ? 1 : 0),
    replies: new Map(),
  };
  const run = { world, settings, load, clients };
  const all = clientsOf(settings, world.settings.seed);
  const finish = (): void => {
    clients.unfinished -= 1;
    if (hasFinal && clients.unfinished === 1) makeFinalRequests(run, all, () => (clients.unfinished -= 1));
  };
  return { run, all, finish };
}

function clientsOf({ clients, seed }: WorkloadSettings, seedOfRun: number): readonly Client[] {
  return Array.from({ length: clients }, (_, i) => ({
    number: i + 1,
    stream: streamOf(seed ?? seedOfRun, 'client', i + 1),
    alias: 0,
    asked: [],
  }));
}

type Timing<S, M, Q, A, D> = Pick<ClientRun<S, M, Q, A, D, unknown, unknown>, 'world' | 'settings'>;
type Begin = (client: Client, number: number, node: NodeId, done: () => void) => void;

function schedule<S, M, Q, A, D>(
  run: Timing<S, M, Q, A, D>,
  all: readonly Client[],
  finish: () => void,
  perform: Begin,
): void {
  const { world, settings } = run;
  const skipped = new Set(settings.skip);
  const begin: Begin = (client, number, node, done) => {
    for (const listener of world.listeners)
      listener.operationBegun?.({ client: client.number, number, atUs: world.nowUs, node }, false);
    perform(client, number, node, done);
  };
  for (const client of all) {
    const plan = settings.operations?.filter((planned) => planned.client === client.number);
    if (plan !== undefined) followPlan(run, begin, client, plan, finish);
    else if (isInBursts(settings, client.number))
      followPlan(run, begin, client, burstsOf(settings, client.number, skipped), finish);
    else drawOperations(run, begin, client, skipped, finish);
  }
}

export function isInBursts({ burstsAtMs, logins = Infinity }: WorkloadSettings, client: number): boolean {
  return burstsAtMs !== undefined && client > logins;
}

function burstsOf(
  { burstsAtMs = [], operationsPerClient }: WorkloadSettings,
  client: number,
  skipped: ReadonlySet<string>,
): readonly PlannedOperation[] {
  return burstsAtMs
    .slice(0, operationsPerClient)
    .map((atMs, place) => ({ client, number: place + 1, atUs: atMs * MS, node: 1 }))
    .filter(({ number }) => !skipped.has(`${client}:${number}`));
}

function drawOperations<S, M, Q, A, D>(
  run: Timing<S, M, Q, A, D>,
  begin: Begin,
  client: Client,
  skipped: ReadonlySet<string>,
  finish: () => void,
): void {
  const { world, settings } = run;
  const { stream } = client;
  const next = (number: number): void => {
    if (number > settings.operationsPerClient || (settings.untilCalm === true && world.calm)) return finish();
    const goOn = (): void => {
      // After the faults, clients do not pause, so that a long pause does not look like a stuck request. Before that they work in
      // bursts, with a few long pauses and many short ones, so that an isolated leader gets requests.
      const eighths = drawBelow(stream, 4, number, 9) === 0 ? 29 : 1;
      const thinkUs = world.calm
        ? 0
        : Math.floor((drawBelow(stream, 2 * settings.thinkMs * MS, number, 6) * eighths) / 8);
      callAt(world, world.nowUs + thinkUs, () => next(number + 1));
    };
    if (skipped.has(`${client.number}:${number}`)) goOn();
    else begin(client, number, drawNode(world, client, number, 1), goOn);
  };
  callAt(world, (settings.beginMs ?? 0) * MS + drawBelow(stream, settings.thinkMs * MS, 0), () => next(1));
}

function followPlan<S, M, Q, A, D>(
  run: Timing<S, M, Q, A, D>,
  begin: Begin,
  client: Client,
  plan: readonly PlannedOperation[],
  finish: () => void,
): void {
  const next = (place: number): void => {
    const planned = plan[place];
    if (planned === undefined) return callAt(run.world, 0, finish);
    callAt(run.world, planned.atUs, () =>
      begin(client, planned.number, nodeId(planned.node), () => next(place + 1)),
    );
  };
  next(0);
}
