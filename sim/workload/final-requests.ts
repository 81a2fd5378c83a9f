/**
 * The final requests, after the faults and the clients' own operations have ended. Clients ask every healed node until it
 * answers, and then make the final reads. That detects a node that never answers again, and damage that no earlier operation has
 * seen.
 */

import type { NodeId } from '../../core/machine/units.js';
import type { Operation } from '../check/linearizability/history.js';
import { streamOf } from '../world/chance.js';
import { callAt, healedNodes } from '../world/state.js';
import type { Client } from './load.js';
import { nodesToAsk, performOperation, takingRequests, type ClientRun } from './operation.js';

const MS = 1_000;
/** Without final reads, each node must give this number of answers, so that a read is likely among them. */
const ANSWERS_WITHOUT_READS = 3;
/** A node gets this many attempts. After them the client gives up on it, unless the node must answer (see `Load.mustAnswer`). */
const POLITE_TRIES = 3;
/** The timeout of a final request doubles with every attempt, at most this many times. */
const MAX_DOUBLINGS = 5;
/** A node that answers without progress gets this many requests in a row, because some may be reads. */
const PROGRESS_TRIES = 4;

/** Begins when the faults end, or now if they have. Calls `done` when all nodes that must answer have done so. */
export function makeFinalRequests<S, M, Q, A, D, I, O>(
  run: ClientRun<S, M, Q, A, D, I, O>,
  clients: readonly Client[],
  done: () => void,
): void {
  const { atMs = 0, limitMs = 0 } = run.world.settings.calm ?? {};
  callAt(run.world, atMs * MS, () => {
    run.clients.finalFrom = run.clients.history.length;
    finalRound(run, clients, (atMs + limitMs) * MS, done);
  });
}

/** Makes the final requests now. */
export function finalRound<S, M, Q, A, D, I, O>(
  run: ClientRun<S, M, Q, A, D, I, O>,
  clients: readonly Client[],
  limitUs: number,
  done: () => void,
): void {
  const healed = takingRequests(run.world, healedNodes(run.world)).map(({ id }) => id);
  const read = (): void => readFinally(run, healed, limitUs, done);
  if (run.settings.finalRequests === 'reads') read();
  else askHealed(run, clients, read);
}

/** The final requests without the reads. */
export function askHealed<S, M, Q, A, D, I, O>(
  run: ClientRun<S, M, Q, A, D, I, O>,
  clients: readonly Client[],
  done: () => void,
): void {
  const healed = nodesToAsk(run.world, run.load).map(({ id }) => id);
  run.clients.roundFrom = run.clients.history.length;
  askAll(run, clients, healed, (number) =>
    askForProgress(run, clients.at(-1) as Client, healed, number, done),
  );
}

/**
 * Turns the final reads so far into ordinary operations, because the run goes on. A judge expects that a final read shows every
 * write. Each gets a client of its own, because they overlap.
 */
export function retireFinalReads<I, O>(history: Operation<I, O>[]): void {
  history.forEach((operation, id) => {
    if (operation.client.startsWith(FINAL))
      history[id] = { ...operation, client: `${2 * FIRST_READER + id}.0` };
  });
}

const FINAL = 'final ';

function timeoutOf(clientTimeoutMs: number, tries: number): number {
  return clientTimeoutMs * (1 << Math.min(tries, MAX_DOUBLINGS));
}

/**
 * Asks every healed node until it has answered. The nodes are divided among the clients, and each client sends further ordinary
 * operations to its nodes in turn. `done` gets the first number of an operation that no client has used.
 */
function askAll<S, M, Q, A, D, I, O>(
  run: ClientRun<S, M, Q, A, D, I, O>,
  clients: readonly Client[],
  healed: readonly NodeId[],
  done: (number: number) => void,
): void {
  const { world, settings, load } = run;
  // A round under a lasting condition ends with that condition.
  const { lasting } = world;
  const wanted = load.finalReads === undefined ? ANSWERS_WITHOUT_READS : 1;
  const nodes = healed.map((node) => ({ node, answers: 0, failures: 0 }));
  type Asked = (typeof nodes)[number];
  const isInSilentGroup = (node: NodeId): boolean =>
    (load.answeringGroups?.() ?? [healed]).some(
      (group) =>
        group.includes(node) && nodes.every((other) => other.answers === 0 || !group.includes(other.node)),
    );
  const isOpen = ({ node, answers, failures }: Asked): boolean => {
    if (answers >= wanted || world.lasting !== lasting) return false;
    if (failures < POLITE_TRIES) return true;
    const due = load.mustAnswer?.() ?? 'all';
    return answers === 0 && (due === 'all' || (due === 'one' && isInSilentGroup(node)));
  };
  run.clients.silent = healed;
  const first = Math.max(settings.operationsPerClient, world.lasting ? (run.clients.lastNumber ?? 0) : 0) + 1;
  let unused = first;
  const busy = joiner(clients.length, () => done(unused));
  clients.forEach((client, place) => {
    const own = nodes.filter((_, i) => i % clients.length === place);
    const next = (turn: number): void => {
      const open = own.filter(isOpen);
      const asked = open[turn % open.length];
      if (asked === undefined) return busy();
      const { node } = asked;
      const number = first + turn;
      unused = Math.max(unused, number + 1);
      const finalTimeoutMs = timeoutOf(settings.clientTimeoutMs, asked.failures);
      const untilUs = world.nowUs + finalTimeoutMs * MS;
      for (const listener of world.listeners)
        listener.operationBegun?.({ client: client.number, number, atUs: world.nowUs, node }, true);
      performOperation(
        run,
        { client, number, drawn: load.draw(client, number), node, finalTimeoutMs },
        (isAnswered) => {
          asked[isAnswered ? 'answers' : 'failures'] += 1;
          run.clients.silent = nodes.filter(({ answers }) => answers === 0).map((each) => each.node);
          callAt(world, isAnswered ? 0 : untilUs, () => next(turn + 1));
        },
      );
    };
    next(0);
  });
}

/** Asks the healed nodes in turn until an answer shows progress in each group. If none does, the run stalls. */
function askForProgress<S, M, Q, A, D, I, O>(
  run: ClientRun<S, M, Q, A, D, I, O>,
  client: Client,
  healed: readonly NodeId[],
  firstNumber: number,
  done: () => void,
): void {
  const { world, settings, load } = run;
  const pauseUs = Math.ceil((settings.clientTimeoutMs * MS) / PROGRESS_TRIES);
  const next = (number: number, turn: number, tries: number): void => {
    const node = healed[turn % healed.length];
    if (node === undefined || !healed.some((each) => load.lacksProgress?.(each) === true)) return done();
    if (load.lacksProgress?.(node) !== true) return next(number, turn + 1, 1);
    const finalTimeoutMs = settings.clientTimeoutMs * (1 + Math.floor(turn / healed.length));
    for (const listener of world.listeners)
      listener.operationBegun?.({ client: client.number, number, atUs: world.nowUs, node }, true);
    performOperation(
      run,
      { client, number, drawn: load.draw(client, number), node, finalTimeoutMs },
      (isAnswered) =>
        callAt(world, world.nowUs + pauseUs, () =>
          isAnswered && tries < PROGRESS_TRIES
            ? next(number + 1, turn, tries + 1)
            : next(number + 1, turn + 1, 1),
        ),
    );
  };
  next(firstNumber, 0, 1);
}

/**
 * Sends the final reads to all healed nodes, and repeats them until the results agree. It stops halfway to the time limit, so
 * that the judge can report what is missing and the run does not merely stall.
 */
function readFinally<S, M, Q, A, D, I, O>(
  run: ClientRun<S, M, Q, A, D, I, O>,
  healed: readonly NodeId[],
  limitUs: number,
  done: () => void,
): void {
  const { world, settings, load, clients } = run;
  const reads = load.finalReads?.() ?? [];
  if (reads.length === 0 || healed.length === 0) return done();
  const lastUs = Math.floor((world.nowUs + limitUs) / 2);
  // A system may recognize a repeated request by its client and number.
  let number = world.lasting === undefined ? 0 : clients.history.length;
  const round = (rounds: number): void => {
    const waitMs = timeoutOf(settings.clientTimeoutMs, rounds);
    const finish = joiner(healed.length * reads.length, () => {
      const isLast = world.nowUs + 2 * waitMs * MS >= lastUs;
      if (
        isLast ||
        ((failures === 0 || rounds + 1 >= POLITE_TRIES) && load.converged?.(clients.history) !== false)
      )
        done();
      else callAt(world, world.nowUs + waitMs * MS, () => round(rounds + 1));
    });
    let failures = 0;
    for (const node of healed) {
      const reader = settings.clients + FIRST_READER + node;
      const client: Client = {
        number: reader,
        stream: streamOf(world.settings.seed, 'client', reader),
        alias: 0,
      };
      for (const drawn of reads) {
        number += 1;
        performOperation(
          run,
          { client, number, drawn, node, finalTimeoutMs: 2 * waitMs, asker: `${FINAL}${node}` },
          (isAnswered) => {
            if (!isAnswered) failures += 1;
            finish();
          },
        );
      }
    }
  };
  round(0);
}

/** The clients that make the final reads get numbers above this, so that they do not collide with the clients of interventions. */
const FIRST_READER = 1_000_000;

/** Returns a function that calls `done` on its `count`th call. */
function joiner(count: number, done: () => void): () => void {
  let left = count;
  return () => {
    left -= 1;
    if (left === 0) done();
  };
}
