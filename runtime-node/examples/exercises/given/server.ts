/**
 * Builds a node from three layers: a Raft, the service that it replicates, and a server above both. The server gets the clients'
 * requests, and has its own messages and timers. Its state is neither replicated nor stored.
 *
 * Actors cannot read each other's states, but a server must read its Raft's. So both run in one actor, with the name `raft`.
 */

import { createMachine, type Machine, type ProtocolContext } from 'wavetank';
import type { Definition } from 'wavetank/sim';
import type { RaftModule, Service, Status } from './contract.js';
import * as ours from './raft.js';

/** A service as a solution writes it. Each node applies the same commands in the same order. */
export interface ReplicatedService<Data, Command, Answer> {
  readonly initial: Data;
  /** Changes the data in place, and returns the answer. */
  apply(data: Data, command: Command): Answer;
}

/** The last argument of a server's handlers. */
export interface ServerContext<Data, Command, Answer, Message> {
  readonly node: number;
  /** The sender of the message that the server handles. */
  readonly from: number;
  /** The other nodes of this node's Raft group. */
  readonly peers: readonly number[];
  /** This node's group, from 1. */
  readonly group: number;
  readonly nodesOf: (group: number) => readonly number[];
  /** The status of this node's Raft. Only read it. */
  readonly raft: () => Status<Data>;
  /**
   * Gives a command to this node's Raft. With a token, that client gets the answer of `apply`, or a refusal if the node does not lead.
   * The command may be lost without a word.
   */
  readonly propose: (command: Command, token?: number) => void;
  readonly reply: (token: number, answer: Answer) => void;
  /** Sends a message to the server of a node, in any group. */
  readonly sendToNode: (node: number, message: Message) => void;
  readonly setTimer: (name: string, ms: number) => void;
  readonly cancelTimer: (name: string) => void;
}

/** The handlers change the state in place, like those of an actor. After a restart, the state is `initial` again. */
export interface Server<State, Request, Message, Context> {
  readonly initial: State;
  start?(state: State, context: Context): void;
  request(state: State, request: Request, token: number, context: Context): void;
  receive?(state: State, message: Message, context: Context): void;
  timeout?(state: State, name: string, context: Context): void;
}

/** The exports of a solution. Without `raft` and `status`, it runs on our Raft. */
export interface Layers extends Partial<RaftModule> {
  readonly server: Server<object, unknown, object, ServerContext<unknown, unknown, unknown, object>>;
}

interface Place {
  readonly node: number;
  readonly nodes: number;
  readonly groups: readonly (readonly number[])[];
  /** Changes each answer before it leaves. */
  readonly route?: (answer: unknown, random: (n: number) => number) => unknown;
}

type State = { server: object };
type Message = { readonly to: string; readonly isForServer?: true };
type Context = ProtocolContext<Message, unknown>;
type AnyMachine = Machine<unknown, unknown, unknown, unknown, unknown>;

/** The most committed entries in a log. */
const LIMIT = 8;
/** The token of a command for which no client waits. */
const NOBODY = -1;
const SERVER_TIMER = 'server: ';

export function raftOf(solution: Partial<RaftModule>): RaftModule {
  if (solution.raft === undefined && solution.status === undefined) return ours as RaftModule;
  if (typeof solution.raft === 'function' && typeof solution.status === 'function')
    return solution as RaftModule;
  throw new Error(
    "for a Raft of your own, the solution must export both functions: export { raft, status } from './raft.js'",
  );
}

export function nodeOf(
  solution: Layers,
  service: ReplicatedService<unknown, unknown, unknown>,
  { node, nodes, groups, route = (answer) => answer }: Place,
): AnyMachine {
  const [module, { server }] = [raftOf(solution), solution];
  const raft = module.raft(withCopies(service), LIMIT);
  if ('server' in raft.initial)
    throw new Error('the state of the Raft has a field `server`. Rename it: the server needs that name');
  const group = groups.findIndex((members) => members.includes(node)) + 1;
  const nodesOf = (wanted: number): readonly number[] => {
    const members = groups[wanted - 1];
    if (members === undefined)
      throw new Error(`there is no group ${wanted}: the groups are numbered from 1 to ${groups.length}`);
    return members;
  };
  const peers = nodesOf(group).filter((other) => other !== node);
  const ofRaft = (context: Context): Context => ({
    ...context,
    nodes: nodesOf(group),
    peers,
    neighbours: peers,
    reply(token, answer, when) {
      if (token !== NOBODY) context.reply(token, route(answer, context.random), when);
    },
  });
  const ofServer = (state: State, context: Context): ServerContext<unknown, unknown, unknown, object> => ({
    node,
    from: context.from,
    peers,
    group,
    nodesOf,
    raft: () => module.status({ actors: { raft: state } }),
    propose: (command, token = NOBODY) => raft.request?.(state, command, token, ofRaft(context)),
    reply: (token, answer) => context.reply(token, route(answer, context.random)),
    sendToNode: (other, message) => context.sendToNode(other, { ...message, to: 'raft', isForServer: true }),
    setTimer: (name, ms) => context.setTimer(SERVER_TIMER + name, ms),
    cancelTimer: (name) => context.cancelTimer(SERVER_TIMER + name),
  });
  const both = {
    initial: { ...raft.initial, server: server.initial },
    durableFields: raft.durable === true ? Object.keys(raft.initial) : (raft.durableFields ?? []),
    start(state: State, context: Context): void {
      raft.start?.(state, ofRaft(context));
      server.start?.(state.server, ofServer(state, context));
    },
    request(state: State, request: unknown, token: number, context: Context): void {
      server.request(state.server, request, token, ofServer(state, context));
    },
    receive(state: State, message: Message, context: Context): void {
      if (message.isForServer === true) server.receive?.(state.server, message, ofServer(state, context));
      else raft.receive?.(state, message, ofRaft(context));
    },
    timeout(state: State, name: string, context: Context): void {
      if (name.startsWith(SERVER_TIMER))
        server.timeout?.(state.server, name.slice(SERVER_TIMER.length), ofServer(state, context));
      else raft.timeout?.(state, name, ofRaft(context));
    },
    settle: (state: State, context: Context): void => raft.settle?.(state, ofRaft(context)),
  };
  return createMachine({ node, nodes, actors: { raft: both } }) as AnyMachine;
}

/** The parts of a stage that are the same for each solution of three layers. */
export function viewsOf(
  solution: Layers,
): Pick<Definition<unknown, unknown, unknown, unknown, unknown, unknown>, 'leads' | 'describe'> {
  const module = raftOf(solution);
  return { leads: (state) => module.status(state).isLeader };
}

/** The two parts of a node's state that the solution decides. */
export function ownPartsOf(
  solution: Layers,
  state: unknown,
): { readonly data: unknown; readonly server: object } {
  const { server } = (state as { actors: { raft: State } }).actors.raft;
  return { data: raftOf(solution).status(state).data, server };
}

/** A snapshot and the log keep the old data and the command, so `apply` gets copies. */
function withCopies(service: ReplicatedService<unknown, unknown, unknown>): Service {
  return {
    initial: service.initial,
    apply(before, command) {
      const data = copyOf(before);
      const answer = service.apply(data, copyOf(command));
      return [data, answer];
    },
  };
}

/** `structuredClone` cannot copy the drafts of an actor's state. */
function copyOf(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(copyOf);
  if (value instanceof Map) return new Map([...value].map(([key, each]) => [key, copyOf(each)]));
  if (value instanceof Set) return new Set([...value].map(copyOf));
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, copyOf(each)]));
}
