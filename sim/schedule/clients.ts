/**
 * The clients of a scheduled run. They keep the rules of simulated clients: one operation at a time, drawn from the answers so far, and
 * a second request only after a redirect or with `mayAskAgain`. An answer arrives at once, or never.
 */

import { readValue } from '../../core/data/tagged-json.js';
import { nodeId } from '../../core/machine/units.js';
import type { OperationName, StepOf } from '../scenario/schedule.js';
import type { IdleClients } from '../workload/clients.js';
import type { Client, Drawn } from '../workload/load.js';
import { drawNode, performOperation } from '../workload/operation.js';

export interface ScheduledClients<Request, Answer> {
  /** False if the client cannot begin this operation now. */
  begin(step: StepOf<'Begin'>): boolean;
  /** Undefined if the client would not send this request to this node. */
  ask(
    step: StepOf<'Ask'>,
  ): { readonly request: Request; readonly answered: (answer: Answer) => void } | undefined;
  /** The requests that clients could send next: a retry of an open operation, and a new one of each type. */
  possible(): readonly PossibleRequest<Request>[];
  /** Whether a client still waits for the answer to its last operation. */
  isWaiting(client: number): boolean;
  /** Ends the schedule's control of the clients, which then continue as ordinary simulated clients. */
  release(): void;
}

export interface PossibleRequest<Request> extends OperationName {
  readonly request: Request;
  readonly isOpen: boolean;
  readonly nodes: readonly number[];
}

/** The number of operations that are drawn ahead to find one of each type. A schedule may skip operations. */
const DRAWN_AHEAD = 8;

interface Begun<Request> {
  /** The operation's index in the history. */
  readonly id: number;
  readonly number: number;
  readonly drawn: Drawn<unknown>;
  readonly request: Request;
  /** The nodes to which answers have sent the client, and which it has not asked since. */
  readonly redirects: number[];
  attempts: number;
  isOpen: boolean;
}

export function scheduleClients<S, M, Q, A, D>({
  run,
  all,
  finish,
}: IdleClients<S, M, Q, A, D, unknown, A>): ScheduledClients<Q, A> {
  const { world, load, settings } = run;
  const { history, replies } = run.clients;
  const operations = all.map((): Begun<Q>[] => []);
  const insists = load.mayAskAgain && settings.giveUpChance === 0;
  let lastUs = -1;
  // Gives strictly increasing times for the history. Checkers treat equal times as concurrent, but the steps of a schedule have
  // an order.
  const stamp = (): number => (lastUs = Math.max(lastUs + 1, world.nowUs));

  const giveUp = (client: Client, operation: Begun<Q>): void => {
    client.alias += 1;
    operation.isOpen = false;
  };
  const begin = (step: StepOf<'Begin' | 'Ask'>): Begun<Q> | undefined => {
    const [client, own, { number }] = [all[step.client - 1], operations[step.client - 1], step];
    const last = own?.at(-1);
    if (client === undefined || own === undefined || number <= (last?.number ?? 0)) return undefined;
    if (last?.isOpen === true && insists && !(step.type === 'Begin' && step.givesUp)) return undefined;
    const drawn =
      step.operation === undefined ? load.draw(client, number) : load.withKey?.(readValue(step.operation));
    if (drawn === undefined) return undefined;
    const request = load.toRequest(drawn, `${client.number}:${number}`);
    if (step.type === 'Ask' && !mayGoTo(step.node, request, client)) return undefined;
    if (last?.isOpen === true) giveUp(client, last);
    const id = history.length;
    client.asked?.push(id);
    const asker = `${client.number}.${client.alias}`;
    history.push({
      id,
      client: asker,
      key: drawn.key,
      input: drawn.input,
      invokedAt: stamp(),
      answeredAt: undefined,
      output: undefined,
      node: step.node,
    });
    own.push({ id, number, drawn, request, redirects: [], attempts: 0, isOpen: true });
    return own.at(-1);
  };
  const mayGoTo = (node: number, request: Q, client: Client): boolean =>
    world.nodes.some(({ id }) => (load.node?.(request, client, id) ?? id) === node);
  const mayRepeat = ({ attempts, request }: Begun<Q>, node: number, client: Client): boolean =>
    (attempts === 0 || load.mayAskAgain) && mayGoTo(node, request, client);
  const hear = (client: Client, operation: Begun<Q>, node: number, answer: A): void => {
    const { id, drawn, attempts } = operation;
    const open = history[id];
    if (!operation.isOpen || open === undefined) return;
    const other = load.redirect?.(answer);
    if (other !== undefined) return void operation.redirects.push(other);
    const output = load.hear(drawn, answer, nodeId(node), client, attempts);
    if (output === undefined) return load.mayAskAgain ? undefined : giveUp(client, operation);
    history[id] = { ...open, answeredAt: stamp(), output, node };
    replies?.set(id, { node, atUs: world.nowUs });
    operation.isOpen = false;
  };

  return {
    begin: (step) => begin(step) !== undefined,
    ask(step) {
      const client = all[step.client - 1];
      const operation =
        operations[step.client - 1]?.findLast(({ number }) => number === step.number) ?? begin(step);
      if (client === undefined || operation === undefined) return undefined;
      const { request, redirects } = operation;
      if (redirects.includes(step.node)) redirects.splice(redirects.indexOf(step.node), 1);
      else if (mayRepeat(operation, step.node, client)) operation.attempts += 1;
      else return undefined;
      const open = operation.isOpen ? history[operation.id] : undefined;
      if (open !== undefined) history[open.id] = { ...open, node: step.node };
      return {
        request,
        answered: (answer) =>
          step.answerLost === true ? undefined : hear(client, operation, step.node, answer),
      };
    },
    possible: () =>
      all.flatMap((client, i) => {
        const last = operations[i]?.at(-1);
        const ids = world.nodes.map(({ id }) => id);
        const byType = new Map<unknown, PossibleRequest<Q>>();
        for (let ahead = 1; ahead <= DRAWN_AHEAD && !(last?.isOpen === true && insists); ahead += 1) {
          const number = (last?.number ?? 0) + ahead;
          const drawn = load.draw(client, number);
          const request = load.toRequest(drawn, `${client.number}:${number}`);
          const type = (drawn.input as { readonly type?: unknown } | null | undefined)?.type;
          const nodes = ids.filter((node) => mayGoTo(node, request, client));
          if (!byType.has(type)) byType.set(type, { client: i + 1, number, request, isOpen: false, nodes });
        }
        if (last?.isOpen !== true) return [...byType.values()];
        const { number, request } = last;
        const nodes = ids.filter((node) => last.redirects.includes(node) || mayRepeat(last, node, client));
        const again = { client: i + 1, number, request, isOpen: true, nodes };
        return [...(nodes.length === 0 ? [] : [again]), ...byType.values()];
      }),
    isWaiting: (client) => operations[client - 1]?.at(-1)?.isOpen === true,
    release() {
      all.forEach((client, i) => {
        const last = operations[i]?.at(-1);
        if (last?.isOpen !== true) return finish();
        const { id, number, drawn } = last;
        if (load.mayAskAgain)
          return performOperation(
            run,
            { client, number, drawn, node: drawNode(world, client, number, 1), resumes: id },
            finish,
          );
        giveUp(client, last);
        finish();
      });
    },
  };
}
