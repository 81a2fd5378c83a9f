/** One operation of a simulated client: its requests, redirects and retries, and its place in the history. */

import type { NodeId } from '../../core/machine/units.js';
import { takesRequests } from '../scenario/roles.js';
import type { WorkloadSettings } from '../scenario/scenario.js';
import { drawChance, drawOne } from '../world/chance.js';
import { ask } from '../world/client-link.js';
import { callAt, healedNodes, nodesInUse, type SimNode, type World } from '../world/state.js';
import type { Client, Clients, Drawn, Load } from './load.js';

export interface ClientRun<S, M, Q, A, D, I, O> {
  readonly world: World<S, M, Q, A, D>;
  readonly settings: WorkloadSettings;
  readonly load: Load<Q, A, I, O>;
  readonly clients: Clients<I, O>;
}

export interface Task<Input> {
  readonly client: Client;
  readonly number: number;
  readonly drawn: Drawn<Input>;
  /** The node that is asked first. */
  readonly node: NodeId;
  /** Set for a final request: no other node is asked, and this is the timeout. */
  readonly finalTimeoutMs?: number;
  /** The name of the client in the history, if that is not its number. */
  readonly asker?: string;
  /** Set if the operation was begun during the scenario's schedule and now continues: its index in the history. */
  readonly resumes?: number;
}

const MS = 1_000;
const RETRY_MS = 20;
/** The maximum number of redirects that one attempt follows, because nodes may redirect in a circle. */
const MAX_REDIRECTS = 8;

/**
 * The nodes that clients ask after the faults: the healed ones. If only a leader answers, they also ask the nodes of a lasting
 * condition, because one of those may rightly still lead.
 */
export function nodesToAsk<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  load: Pick<Load<Q, A, unknown, unknown>, 'mustAnswer'> | undefined,
): readonly SimNode<S, M, Q, A, D>[] {
  const asksAll = world.lasting !== undefined && load?.mustAnswer?.() === 'one';
  return takingRequests(world, asksAll ? nodesInUse(world) : healedNodes(world));
}

export function takingRequests<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  nodes: readonly SimNode<S, M, Q, A, D>[],
): readonly SimNode<S, M, Q, A, D>[] {
  const { roles } = world;
  return roles === undefined ? nodes : nodes.filter(({ id }) => takesRequests(roles, id));
}

/** The node for an attempt. */
export function drawNode<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  { stream }: Client,
  number: number,
  attempt: number,
  load?: Pick<Load<Q, A, unknown, unknown>, 'mustAnswer'>,
): NodeId {
  const nodes = world.calm ? nodesToAsk(world, load) : takingRequests(world, nodesInUse(world));
  const drawWith = (salt: number): NodeId =>
    drawOne(stream, nodes.length > 0 ? nodes : world.nodes, number * 64 + attempt, salt).id;
  const node = drawWith(7);
  // A chain of faults advances with answers, so fewer clients should wait at the nodes that it has cut off.
  return world.chain?.cutOff.includes(node) === true ? drawWith(10) : node;
}

/** Calls `done` once, when the operation is answered or the client gives it up. */
export function performOperation<S, M, Q, A, D, I, O>(
  { world, settings, load, clients }: ClientRun<S, M, Q, A, D, I, O>,
  task: Task<I>,
  done: (isAnswered: boolean) => void,
): void {
  const { client, number, drawn, finalTimeoutMs, asker = `${client.number}.${client.alias}` } = task;
  const request = load.toRequest(drawn, `${client.number}:${number}`);
  const { key, input } = drawn;
  const id = task.resumes ?? clients.history.length;
  const invokedAt = clients.history[id]?.invokedAt ?? world.nowUs;
  if (task.resumes === undefined) client.asked?.push(id);
  if (task.asker === undefined) clients.lastNumber = Math.max(clients.lastNumber ?? 0, number);
  // Use literals of one shape and no spread, because checkers spend most of their time on these records.
  const note = (node: NodeId, answeredAt?: number, output?: O): void =>
    void (clients.history[id] = { id, client: asker, key, input, invokedAt, answeredAt, output, node });
  note(task.node);
  const mayRepeat = load.mayAskAgain && finalTimeoutMs === undefined;
  const begin = mayRepeat ? load.attemptsOf?.(request, client.number) : undefined;
  let attempts = 0;
  let finished = false;

  const giveUp = (): void => {
    client.alias += 1;
    finished = true;
    done(false);
  };
  const send = (node: NodeId, mine: number, redirects: number): void => {
    const sent = { client: client.number, number, isHeard: false };
    const own = begin?.();
    const hear = (answer: A, atUs: number): void => {
      if (finished) return;
      const verdict = sent.isHeard ? undefined : own?.heard(answer);
      sent.isHeard = true;
      if (verdict === 'forgotten') return giveUp();
      if (verdict === 'renewed' && mine === attempts && redirects < MAX_REDIRECTS)
        return send(node, mine, redirects + 1);
      const other = load.redirect?.(answer);
      if (other !== undefined && redirects < MAX_REDIRECTS) return send(other, mine, redirects + 1);
      const output = other === undefined ? load.hear(drawn, answer, node, client, attempts) : undefined;
      if (output === undefined) {
        // The outcome is not known yet. Retry soon, unless a later attempt is already in flight.
        if (mayRepeat && mine === attempts) callAt(world, world.nowUs + RETRY_MS * MS, attempt);
        else if (!mayRepeat && world.settings.draws !== undefined) giveUp();
        return;
      }
      note(node, world.nowUs, output);
      clients.replies?.set(id, { node, atUs });
      finished = true;
      done(true);
    };
    if (clients.history[id]?.node !== node) note(node);
    ask(world, node, own?.request ?? request, hear, sent);
  };
  const attempt = (): void => {
    if (finished) return;
    attempts += 1;
    const mine = attempts;
    const node = mine === 1 ? task.node : drawNode(world, client, number, mine, load);
    send(load.node?.(request, client, node) ?? node, mine, 0);
    callAt(world, world.nowUs + (finalTimeoutMs ?? settings.clientTimeoutMs) * MS, () => {
      if (finished || mine !== attempts) return;
      if (!mayRepeat) return giveUp();
      const givesUp = world.calm
        ? load.mustAnswer?.() === 'none'
        : drawChance(client.stream, settings.giveUpChance, number * 64 + mine, 8);
      if (givesUp) giveUp();
      else attempt();
    });
  };
  attempt();
}
