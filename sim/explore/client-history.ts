/**
 * The clients of a system in an exploration. Their history is part of every state, so two schedules merge only if the
 * clients saw the same answers in the same order.
 *
 * The clients take turns, and each operation goes to every node that it may go to. A client that begins an operation
 * gives up its previous one, as after a timeout. An answer arrives at the moment when the node sends it: a later arrival
 * would only allow more orders.
 */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { Operation } from '../check/linearizability/history.js';
import type { Roles } from '../scenario/roles.js';
import type { Scenario } from '../scenario/scenario.js';
import { loadOf } from '../system/run-hooks.js';
import type { Client, Drawn } from '../workload/load.js';
import type { Workload } from '../workload/workload.js';
import { streamOf } from '../world/chance.js';
import { put, putValue, type Fingerprint } from './fingerprint.js';
import type { Happened, PossibleRequest } from './machine-spec.js';

/** The maximum number of redirects that a client follows. Nodes may redirect in a circle. */
const MAX_REDIRECTS = 2;

/** @opaque */
export interface ClientHistory<Answer> {
  readonly operations: readonly Operation<unknown, Answer>[];
  /** For each operation: the node that has its request. Undefined once the client no longer waits for the answer. */
  readonly open: readonly (OpenRequest | undefined)[];
  /** The number of invocations and answers so far. Each adds a microsecond to the clock, so that their times show their order. */
  readonly ticks: number;
}

interface OpenRequest {
  readonly node: NodeId;
  readonly redirects: number;
  /** False from a redirect until the client follows it. */
  readonly isSent: boolean;
}

export const NO_HISTORY: ClientHistory<never> = { operations: [], open: [], ticks: 0 };

export interface ExploredClients<Request, Answer> {
  readonly asks: (history: ClientHistory<Answer>) => readonly PossibleRequest<Request>[];
  readonly after: (
    history: ClientHistory<Answer>,
    happened: Happened<unknown, unknown, Request, Answer, unknown>,
    nowMs: number,
  ) => ClientHistory<Answer>;
  readonly fingerprint: (into: Fingerprint, history: ClientHistory<Answer>) => void;
}

export function exploredClients<Settings, Request, Answer>(
  workload: Workload<Settings, Request, Answer>,
  scenario: Scenario<Settings>,
  { clients, requests }: { readonly clients: number; readonly requests: number },
  roles?: Roles,
): ExploredClients<Request, Answer> {
  type History = ClientHistory<Answer>;
  const nodes = Array.from({ length: scenario.nodes }, (_, i) => nodeId(i + 1));
  const load = loadOf(workload, scenario, () => [], roles);

  /** The client of the operation with this id. */
  const clientOf = (id: number): Client => {
    const number = 1 + (id % clients);
    return { number, stream: streamOf(scenario.seed, 'client', number), alias: 0 };
  };
  const earlierOf = ({ operations }: History): History['operations'] =>
    operations.filter(({ id }) => id % clients === operations.length % clients);
  const drawNext = remembered((history: History): Drawn<unknown> => {
    const id = history.operations.length;
    const client = { ...clientOf(id), asked: earlierOf(history).map((earlier) => earlier.id) };
    return loadOf(workload, scenario, () => history.operations).draw(client, 1 + Math.floor(id / clients));
  });
  // A request's token encodes the operation's id and the number of redirects that it has followed.
  const tokenOf = (id: number, redirects: number): number => 1 + id + redirects * requests;
  const idOf = (token: number): number => (token - 1) % requests;
  /**
   * Whether the answer to an operation can affect anything later: a judge sees it, or its client has a further operation. Other
   * answers are left out of the state, so that more states merge.
   */
  const matters = (id: number): boolean => workload.judge !== undefined || id + clients < requests;

  const asks = (history: History): readonly PossibleRequest<Request>[] => {
    const { operations, open } = history;
    const redirected = operations.flatMap((operation, id) => {
      const where = open[id];
      if (where === undefined || where.isSent) return [];
      return [
        { node: where.node, token: tokenOf(id, where.redirects), request: load.toRequest(operation, '') },
      ];
    });
    const id = operations.length;
    if (id >= requests) return redirected;
    const request = load.toRequest(drawNext(history), '');
    const chosen = new Set(nodes.map((drawn) => load.node?.(request, clientOf(id), drawn) ?? drawn));
    return [...redirected, ...[...chosen].map((node) => ({ node, token: tokenOf(id, 0), request }))];
  };

  const invoke = (history: History, node: NodeId, token: number, nowUs: number): History => {
    const { operations, open, ticks } = history;
    const id = idOf(token);
    const redirected = open[id];
    if (redirected !== undefined) return { ...history, open: open.with(id, { ...redirected, isSent: true }) };
    const alias = earlierOf(history).filter(({ answeredAt }) => answeredAt === undefined).length;
    const operation = {
      id,
      client: `${clientOf(id).number}.${alias}`,
      ...drawNext(history),
      invokedAt: nowUs + ticks,
      answeredAt: undefined,
      output: undefined,
    };
    const isHeard = matters(id) || workload.redirect !== undefined;
    return {
      operations: [...operations, operation],
      open: [
        ...(id < clients ? open : open.with(id - clients, undefined)),
        isHeard ? { node, redirects: 0, isSent: true } : undefined,
      ],
      ticks: ticks + (matters(id) ? 1 : 0),
    };
  };

  const hear = (history: History, node: NodeId, token: number, answer: Answer, nowUs: number): History => {
    const { operations, open, ticks } = history;
    const id = idOf(token);
    const [where, operation] = [open[id], operations[id]];
    if (operation === undefined || where?.node !== node || !where.isSent) return history;
    if (token !== tokenOf(id, where.redirects)) return history;
    const other = load.redirect?.(answer);
    if (other !== undefined && where.redirects < MAX_REDIRECTS)
      return {
        ...history,
        open: open.with(id, { node: other, redirects: where.redirects + 1, isSent: false }),
      };
    const closed = open.with(id, undefined);
    const output = other === undefined ? load.hear(operation, answer, node, clientOf(id), 1) : undefined;
    if (output === undefined || !matters(id)) return { ...history, open: closed };
    const answered = { ...operation, answeredAt: nowUs + ticks, output };
    return { operations: operations.with(id, answered), open: closed, ticks: ticks + 1 };
  };

  return {
    asks: remembered(asks),
    after(before, { node, before: state, events, effects }, nowMs) {
      const nowUs = Math.floor(1_000 * nowMs);
      let history = before;
      // When a node restarts, drop the open requests that were sent to it, because their connections are gone.
      const isCut = (where: OpenRequest | undefined): boolean => where?.node === node && where.isSent;
      if (state === undefined && history.open.some(isCut))
        history = { ...history, open: history.open.map((where) => (isCut(where) ? undefined : where)) };
      for (const event of events)
        if (event.type === 'RequestReceived') history = invoke(history, node, event.token, nowUs);
      for (const effect of effects)
        if (effect.type === 'Reply') history = hear(history, node, effect.token, effect.answer, nowUs);
      return history;
    },
    fingerprint(into, { operations, open }) {
      put(into, operations.length);
      for (const operation of operations) {
        const where = open[operation.id];
        putValue(into, where);
        if (matters(operation.id)) putValue(into, operation);
        else if (where !== undefined) putValue(into, operation.input);
      }
    },
  };
}

/** Memoizes `work` by object identity. Equal histories are interned as one object, so it runs once for each distinct history. */
export function remembered<Key extends object, Value extends object>(
  work: (key: Key) => Value,
): (key: Key) => Value {
  const known = new WeakMap<Key, Value>();
  return (key) => {
    const value = known.get(key) ?? work(key);
    known.set(key, value);
    return value;
  };
}
