/**
 * A machine made of actors, for protocols of your own.
 *
 * A turn works as in our own node: events become messages, messages are delivered in order until none waits, actors settle, and
 * the turn makes one write. Outgoing messages wait for that write and all earlier ones, unless their sender says `now`.
 */

import { copyOf } from '../data/copies.js';
import { finish, mixWord } from '../data/digest.js';
import { openDraft, withCloneRemedy, withoutDrafts, type OpenDraft } from '../data/drafts.js';
import { checkDurability, restore, writeChanges, type ListPlaces } from './actor-records.js';
import type { Actor, Addressable, ProtocolContext, SendTime } from './actor.js';
import { problemWithFields } from './definition-fields.js';
import { ANY, type Known } from './known-options.js';
import { FLAG, FUNCTION } from './value-checks.js';
import { offeringLayouts } from './list-layout.js';
import type {
  HostEffect,
  HostEvent,
  InternalMessage,
  Machine,
  Reply,
  Send,
  Step,
  StorageChange,
  InspectedTurn,
} from './machine.js';
import { isPromise } from './promise.js';
import { monotonicMs, nodeId, writeNumber } from './units.js';

/** The state of a machine from `createMachine`. Properties read `actors`; the other fields belong to the machine. */
export interface ActorsState<States, Message, Answer> {
  /** By the name of the actor. */
  readonly actors: States;
  readonly incarnation: string;
  /** The messages that `context.after` has scheduled, the earliest first. */
  readonly timers: readonly { readonly at: number; readonly message: Message }[];
  /** The timers of `context.setTimer`, the earliest first. Absent until an actor sets one. */
  readonly namedTimers?: readonly { readonly at: number; readonly actor: string; readonly name: string }[];
  /** Absent until a durable list is long. @internal */
  readonly lists?: ListPlaces;
  readonly lastWrite: number;
  readonly durableWrite: number;
  readonly held: readonly { readonly write: number; readonly effect: Send<Message> | Reply<Answer> }[];
}

type Actors = Readonly<Record<string, { readonly initial: unknown }>>;
type TypesOf<One> =
  One extends Actor<infer State, infer Message, infer Request, infer Answer, infer Timer>
    ? [State, Message, Request, Answer, Timer]
    : never;
type All<Given extends Actors> = TypesOf<Given[keyof Given]>;

/** The machine that `createMachine` returns. Its state, message, request and answer types are inferred from its actors. */
export type ActorMachine<Given extends Actors> = Machine<
  ActorsState<{ readonly [Name in keyof Given]: Given[Name]['initial'] }, All<Given>[1], All<Given>[3]>,
  All<Given>[1],
  All<Given>[2],
  All<Given>[3],
  unknown
>;

/** The argument of `createMachine`. */
export interface MachineOptions<Given> {
  readonly actors: Given;
  /** This node, and how many nodes there are. Needed where actors use them. */
  readonly node?: number;
  readonly nodes?: number;
  /** For `context.neighbours`. Default: all other nodes. */
  readonly neighbours?: readonly number[] | undefined;
}

type AnyActor = Actor<unknown, Addressable, unknown, unknown, string>;
type AnyState = ActorsState<Readonly<Record<string, unknown>>, Addressable, unknown>;
type AnyEffect = HostEffect<Addressable, unknown, unknown>;
type NamedTimer = NonNullable<AnyState['namedTimers']>[number];
type AnyTurn = InspectedTurn<HostEvent<Addressable, unknown>>;

/** One call of an actor. */
interface Delivery {
  readonly to: string;
  readonly from?: number;
  /** The call is left out if this timer was cancelled or replaced earlier in the turn. */
  readonly timer?: NamedTimer;
  readonly call: (actor: AnyActor, state: unknown, context: ProtocolContext<Addressable, unknown>) => unknown;
}

interface Member {
  readonly actors: ReadonlyMap<string, AnyActor>;
  readonly node: number;
  readonly nodes: readonly number[];
  readonly peers: readonly number[];
  readonly neighbours: readonly number[] | undefined;
  /** The actor that gets requests. */
  readonly front: string | undefined;
  readonly splitsLists: boolean;
}

const ACTOR_FIELDS: Known<Actor<object, Addressable>> = {
  initial: ANY,
  // `checkDurability` has the remedies for a list in `durable`, and for `durableFields`.
  durable: (given, name) => (Array.isArray(given) ? undefined : FLAG(given, name)),
  durableFields: ANY,
  droppedFields: ANY,
  start: FUNCTION,
  request: FUNCTION,
  receive: FUNCTION,
  timeout: FUNCTION,
  settle: FUNCTION,
};
const MAX_DELIVERIES = 100_000;
const RANDOM_VALUES = 0x1_0000_0000;

/**
 * Builds a machine from actors. It delivers their messages, runs their timers and stores their durable state.
 *
 * @throws TypeError when an actor has an unknown field, several actors take requests, or `durableFields` does not fit an actor.
 */
export function createMachine<Given extends Actors>({
  actors,
  node = 0,
  nodes = 0,
  neighbours,
}: MachineOptions<Given>): ActorMachine<Given> {
  const all: readonly (readonly [string, AnyActor])[] = Object.entries(actors);
  for (const [name, actor] of all) {
    const problem = problemWithFields(actor, ACTOR_FIELDS);
    if (problem !== undefined) throw new TypeError(`createMachine: the actor "${name}": ${problem}`);
  }
  const fronts = all.filter(([, actor]) => actor.request !== undefined).map(([name]) => name);
  if (fronts.length > 1)
    throw new TypeError(
      `createMachine: only one actor may have \`request\`, but ${fronts.join(' and ')} have it`,
    );
  checkDurability(all);
  const everybody = Array.from({ length: nodes }, (_, i) => i + 1);
  const member: Member = {
    actors: new Map(all),
    node,
    nodes: everybody,
    peers: everybody.filter((other) => other !== node),
    neighbours,
    front: fronts[0],
    splitsLists: false,
  };
  const whole = machineOf(member);
  const layouts = offeringLayouts({ whole, byEntry: machineOf({ ...member, splitsLists: true }) });
  return { ...whole, ...layouts } as unknown as ActorMachine<Given>;
}

function machineOf(member: Member): Machine<AnyState, Addressable, unknown, unknown, unknown> {
  const all = [...member.actors];
  return {
    start({ now, entropy, incarnation, stored }) {
      const { states, lists, conversion } = restore(all, stored, member.splitsLists);
      const state = {
        actors: states,
        incarnation,
        timers: [],
        lastWrite: 0,
        durableWrite: 0,
        held: [],
        ...(lists && { lists }),
      };
      const starts = all.map(([to]): Delivery => ({
        to,
        call: (actor, own, context) => actor.start?.(own, context),
      }));
      const output = deliver(member, state, { now, entropy, events: [] }, starts);
      return close(member, state, state, output, conversion);
    },
    step: (state, turn) => step(member, state, turn),
  };
}

function step(member: Member, before: AnyState, turn: AnyTurn): Step<AnyState, AnyEffect> {
  const mail: Delivery[] = [];
  let { timers, durableWrite } = before;
  for (const event of turn.events) {
    if (event.type === 'WriteFailed')
      return { state: before, effects: [{ type: 'Halt', reason: event.reason }] };
    if (event.type === 'WriteCompleted') durableWrite = Math.max(durableWrite, event.write);
    else if (event.type === 'MessageReceived') mail.push({ ...deliveryOf(event.message), from: event.from });
    else if (event.type === 'RequestReceived') {
      if (member.front === undefined)
        throw new Error(
          'a client asks, but no actor has a function `request`. Add one, or give the role `takesRequests: false`',
        );
      mail.push({
        to: member.front,
        call: (actor, own, context) => actor.request?.(own, copyOf(event.request), event.token, context),
      });
    } else if (event.type === 'TimerFired') {
      for (const { at, message } of timers) if (at <= turn.now.monotonic) mail.push(deliveryOf(message));
      for (const timer of before.namedTimers ?? [])
        if (timer.at <= turn.now.monotonic) mail.push(timeoutOf(timer));
      timers = timers.filter(({ at }) => at > turn.now.monotonic);
    }
  }
  const output = deliver(member, before, turn, mail);
  const closed = close(member, before, { timers, durableWrite }, output);
  return turn.isTraced === true ? { ...closed, messages: output.messages } : closed;
}

/** A handler gets a copy, which it may change and keep. The message itself may be part of a turn, a timer or the sender's state. */
function deliveryOf(message: Addressable): Delivery {
  return { to: message.to, call: (actor, own, context) => actor.receive?.(own, copyOf(message), context) };
}

function timeoutOf(timer: NamedTimer): Delivery {
  return { to: timer.actor, timer, call: (actor, own, context) => actor.timeout?.(own, timer.name, context) };
}

/** The output of the actors in a turn. */
interface Output {
  readonly opened: Map<string, OpenDraft>;
  readonly leaving: Record<SendTime, (Send<Addressable> | Reply<unknown>)[]>;
  readonly timers: AnyState['timers'][number][];
  /** All timers that are set now. */
  namedTimers: readonly NamedTimer[] | undefined;
  readonly messages: InternalMessage[];
}

function draftOf(actor: string, state: unknown, { copyForDebugger }: AnyTurn): OpenDraft {
  const copy = copyForDebugger?.(state);
  if (copy !== undefined) return { draft: copy as object, finish: () => copy };
  if (typeof state === 'object' && state !== null) return openDraft(state);
  throw new TypeError(
    `the state of the actor "${actor}" is ${String(state)}, but handlers can only change an object. Write \`initial: { value: … }\``,
  );
}

function deliver(
  { actors, node, nodes, peers, neighbours }: Member,
  state: AnyState,
  turn: AnyTurn,
  mail: Delivery[],
): Output {
  const { now, entropy } = turn;
  const output: Output = {
    opened: new Map(),
    leaving: { now: [], durable: [] },
    timers: [],
    namedTimers: state.namedTimers,
    messages: [],
  };
  const { opened, leaving, timers, messages } = output;
  let draws = 0;
  const random = (n: number): number => {
    if (!Number.isInteger(n) || n < 1 || n > RANDOM_VALUES)
      throw new RangeError(`an actor calls random(${n}): give a whole number from 1 to ${RANDOM_VALUES}`);
    draws += 1;
    return Math.floor((finish(mixWord(mixWord(0, entropy), draws)) / RANDOM_VALUES) * n);
  };
  const run = ({ to, from = node, call }: Delivery): void => {
    const actor = actors.get(to);
    if (actor === undefined)
      throw new Error(
        `a message is for the actor "${to}", but \`to\` must be one of ${[...actors.keys()].join(', ')}`,
      );
    if (!opened.has(to)) opened.set(to, draftOf(to, state.actors[to], turn));
    const context: ProtocolContext<Addressable, unknown> = {
      node,
      nodes,
      peers,
      neighbours: neighbours ?? peers,
      from,
      now,
      entropy,
      incarnation: state.incarnation,
      send(given) {
        const message = withoutDrafts(given);
        messages.push({ from: to, to: message.to, message });
        mail.push(deliveryOf(message));
      },
      sendToNode: (other, message, when = 'durable') =>
        void leaving[when].push({ type: 'Send', to: nodeId(other), messages: [withoutDrafts(message)] }),
      reply: (token, answer, when = 'durable') =>
        void leaving[when].push({ type: 'Reply', token, answer: withoutDrafts(answer) }),
      after: (ms, message) =>
        void timers.push({ at: now.monotonic + Math.ceil(ms), message: withoutDrafts(message) }),
      setTimer(name, ms) {
        if (actor.timeout === undefined)
          throw new Error(`the actor "${to}" sets the timer "${name}", but has no function \`timeout\``);
        if (!Number.isFinite(ms) || ms < 0)
          throw new RangeError(
            `the actor "${to}" calls setTimer("${name}", ${ms}): give 0 or more milliseconds`,
          );
        const timer = { at: now.monotonic + Math.ceil(ms), actor: to, name };
        output.namedTimers = [...(without(output.namedTimers, to, name) ?? []), timer].sort(
          (a, b) => a.at - b.at,
        );
      },
      cancelTimer: (name) => void (output.namedTimers = without(output.namedTimers, to, name)),
      hasTimer: (name) =>
        output.namedTimers?.some((timer) => timer.actor === to && timer.name === name) === true,
      random,
    };
    if (node === 0) refuse(context, 'node');
    if (nodes.length === 0) refuse(context, 'nodes');
    if (node === 0 || nodes.length === 0) {
      refuse(context, 'peers');
      if (neighbours === undefined) refuse(context, 'neighbours');
    }
    let returned: unknown;
    try {
      returned = call(actor, opened.get(to)?.draft, context);
    } catch (thrown) {
      throw withCloneRemedy(thrown);
    }
    if (isPromise(returned))
      throw new Error(
        `a handler of the actor "${to}" returned a promise, but it cannot wait. Remove \`async\`, and go on after a message or a timer`,
      );
  };
  const unsettled = new Set<string>();
  for (const [place, delivery] of mail.entries()) {
    if (place === MAX_DELIVERIES)
      throw new Error(
        `actors sent each other ${place} messages in one turn, the last one to "${delivery.to}"`,
      );
    const { timer } = delivery;
    if (timer === undefined || output.namedTimers?.includes(timer) === true) {
      if (timer !== undefined) output.namedTimers = without(output.namedTimers, timer.actor, timer.name);
      run(delivery);
      unsettled.add(delivery.to);
    }
    if (place < mail.length - 1) continue;
    for (const to of unsettled) run({ to, call: (actor, own, context) => actor.settle?.(own, context) });
    unsettled.clear();
  }
  return output;
}

function without(timers: Output['namedTimers'], actor: string, name: string): Output['namedTimers'] {
  return timers?.filter((timer) => timer.actor !== actor || timer.name !== name);
}

/**
 * Makes reading `context[option]` throw, for an option that `createMachine` was not given. Getters make a context slow, so only
 * such a machine has them.
 */
function refuse(context: object, option: string): void {
  Object.defineProperty(context, option, {
    enumerable: false,
    get() {
      throw new Error(`an actor uses context.${option}: write createMachine({ node, nodes, actors })`);
    },
  });
}

/** @param left the timers that the events have left, and the write that they have confirmed. */
function close(
  member: Member,
  state: AnyState,
  left: Pick<AnyState, 'timers' | 'durableWrite'>,
  output: Output,
  conversion: readonly StorageChange<unknown>[] = [],
): Step<AnyState, AnyEffect> {
  const actors = { ...state.actors };
  const changes = [...conversion];
  let { lists } = state;
  for (const [key, opened] of output.opened) {
    const value = opened.finish();
    if (value !== actors[key])
      lists = writeChanges(changes, [key, member.actors.get(key) ?? {}], {
        before: actors[key],
        after: value,
        lists,
        splitsLists: member.splitsLists,
      });
    actors[key] = value;
  }
  const effects: AnyEffect[] = [];
  const lastWrite = state.lastWrite + (changes.length > 0 ? 1 : 0);
  if (changes.length > 0) effects.push({ type: 'Persist', write: writeNumber(lastWrite), changes });
  const waiting = [...state.held, ...output.leaving.durable.map((effect) => ({ write: lastWrite, effect }))];
  const held = waiting.filter(({ write }) => write > left.durableWrite);
  for (const { effect } of waiting.slice(0, waiting.length - held.length)) effects.push(effect);
  for (const effect of output.leaving.now) effects.push(effect);
  const timers =
    output.timers.length === 0 ? left.timers : [...left.timers, ...output.timers].sort((a, b) => a.at - b.at);
  const { namedTimers } = output;
  // V8 copies an object quickly only if the literal has nothing but the spread.
  const next: { -readonly [Field in keyof AnyState]: AnyState[Field] } = { ...state };
  next.actors = actors;
  next.timers = timers;
  next.lastWrite = lastWrite;
  next.durableWrite = left.durableWrite;
  next.held = held;
  if (lists !== undefined) next.lists = lists;
  if (namedTimers !== undefined) next.namedTimers = namedTimers;
  const first = earliestOf(next);
  if (first !== undefined && (left.timers !== state.timers || first !== earliestOf(state)))
    effects.push({ type: 'SetTimer', at: monotonicMs(first.at) });
  return { state: next, effects };
}

function earliestOf({ timers: [plain], namedTimers }: AnyState): { readonly at: number } | undefined {
  const named = namedTimers?.[0];
  return named !== undefined && (plain === undefined || named.at < plain.at) ? named : plain;
}
