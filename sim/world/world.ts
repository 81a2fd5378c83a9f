/**
 * The world: drives machines of one kind through virtual time.
 *
 * Any machine with the core's contract can be driven, ours or a user's. The world performs effects against simulated
 * disks, clocks and a simulated network, and shows every step to an observer before anything that it sent leaves.
 * Inside a run the world is mutable; from outside a run is a function of its settings.
 */

import { assert, ImpossibleState } from '../../core/machine/assert.js';
import { takeDurable } from '../../core/machine/held-sends.js';
import type {
  Boot,
  HostEffect,
  HostEvent,
  Machine,
  Persist,
  Read,
  Send,
  Step,
  StorageChange,
  Turn,
} from '../../core/machine/machine.js';
import {
  nodeId,
  writeNumber,
  type MonotonicMs,
  type NodeId,
  type WriteNumber,
} from '../../core/machine/units.js';
import { orderOf } from '../../core/wal/write-order.js';
import type { ConflictRow } from '../check/linearizability/report.js';
import type { Fault, FileDamage } from '../scenario/fault.js';
import type { HostKind } from '../scenario/fault-kinds.js';
import type { ManualRequest } from '../scenario/intervention.js';
import { machinesOf, type PlannedOperation, type Scenario } from '../scenario/scenario.js';
import type { ClockChange, OperationName, ScheduledStep } from '../scenario/schedule.js';
import { createBuggifiers, type Buggifiers } from './buggify.js';
import { draw, drawBelow, drawBetween, drawChance, streamOf, type Stream } from './chance.js';
import { changeClock, EPOCH_MS, readClocks, whenMonotonic, type NodeClock } from './clock.js';
import { damageLog, isCold, tearWrite } from './disk-bytes.js';
import { durableInBackground } from './background-lane.js';
import {
  applyWrite,
  beginSync,
  bootRecords,
  createDisk,
  dropUnsynced,
  enqueueWrite,
  finishBackground,
  finishSync,
  readDisk,
  readRecord,
  wipeDisk,
  type Disk,
} from './disk.js';
import { createEventQueue, nextTime, popEvent, pushEvent, type EventQueue } from './event-queue.js';
import { countEffect, type FaultEffects } from './fault-effects.js';
import { mangle } from './mangle.js';
import {
  arrivals,
  clientFate,
  createNetwork,
  linkOf,
  takeLoss,
  type Link,
  type Network,
  type MessageInfo,
} from './network.js';
import { PageFault } from '../../core/collections/tree-node.js';

export type WorldSettings = Pick<
  Scenario,
  'seed' | 'draws' | 'nodes' | 'spares' | 'network' | 'disk' | 'clocks' | 'host' | 'bends' | 'interventions'
> &
  Partial<Pick<Scenario, 'calm' | 'epochMs'>>;

/** @opaque */
export interface World<State, Message, Request, Answer, Stored> {
  readonly settings: WorldSettings;
  readonly nodes: readonly SimNode<State, Message, Request, Answer, Stored>[];
  readonly network: Network;
  readonly queue: EventQueue<Happening<Message, Request, Answer, Stored>>;
  readonly observer: Observer<State, Message, Request, Answer, Stored>;
  readonly machineOf: MachineOf<State, Message, Request, Answer, Stored>;
  /** Whether a key lies in the state store of a node, and not in its log. */
  readonly isState: (key: string) => boolean;
  readonly clientStream: Stream;
  /** The random streams of further simulated clients. They are listed here so that a `Branch` can reseed them. */
  readonly workloadStreams: Stream[];
  /** The remaining random streams that are used during the run, which a `Branch` reseeds too. */
  readonly otherStreams: Stream[];
  readonly bends: Buggifiers | undefined;
  /** How often each fault was injected and took effect, by name. */
  readonly felt: FaultEffects;
  /** The kind of each node's host; empty if all are machines. */
  hosts: readonly HostKind[];
  /** Makes the request that tells a machine whether its disk has little free space; undefined if machines do not need that. */
  reportSpace: ((isLow: boolean) => Request) | undefined;
  /**
   * Makes the request that tells a machine of a fault which the machine applies itself. It returns undefined for a fault that the
   * simulator applies.
   */
  passFault?: ((fault: Fault, isOver: boolean) => Request | undefined) | undefined;
  /** May hand a request to another thread of its node instead of the main one. Returns whether it did. */
  divert?: ((node: NodeId, request: Request, answered: (answer: Answer) => void) => boolean) | undefined;
  /** Sees a step or a start before its effects are performed. If it returns a function, that is called after the effects. */
  onStep?: StepListener<State, Message, Request, Answer, Stored> | undefined;
  /** The tools that follow the run. */
  listeners: readonly WorldListener<Answer>[];
  /** The time from which a `Branch` changes the random choices. A scenario's schedule is followed only until then. */
  branchUs?: number | undefined;
  /** Asked before a fault stops a node. If it returns false, the fault is suppressed. */
  mayStop?: ((node: NodeId, how?: 'only asks') => boolean) | undefined;
  /** Whether a node has yet to recover from a crash. If so, no other node is left faulty when the faults end. */
  hasRecoveringNode?: (() => boolean) | undefined;
  /** The kinds of the active faults, with one entry for each fault. */
  readonly underWay: string[];
  nowUs: number;
  /** The number that the next request of a client gets. */
  nextQuestion: number;
  /** The number of events that machines have been given so far. */
  events: number;
  /** Whether the fault phase is over. The clients' links then lose nothing. */
  calm: boolean;
  /** Set at the first broken property; the run stops there. */
  failure: Failure | undefined;
  /** The chain of faults that is under way. `pass` calls `send` at once, later or never. @internal */
  chain?:
    | {
        readonly cutOff: readonly number[];
        pass(from: number, to: number, message: unknown, send: () => void): void;
      }
    | undefined;
}

/** Gets the events of a run that an observer cannot see. */
export interface WorldListener<Answer> {
  /** A client begins an operation. */
  operationBegun?(operation: PlannedOperation, isFinal: boolean): void;
  /**
   * A client has sent a request. `answered` is the callback that the node will keep in `waiting`, by which the request can be
   * recognized later.
   */
  asked?(answered: (answer: Answer) => void, attempt: Attempt): void;
  /** An answer reaches the client of an intervention. */
  answered?(ask: ManualRequest, answer: Answer): void;
  /** A fault has been injected. `node` is the node to which the fault's target resolved. */
  faultInjected?(fault: Fault, node: number | undefined): void;
  /** A step of the scenario's schedule has been taken. Steps that are not possible are skipped without this call. */
  stepTaken?(step: ScheduledStep): void;
  clockChanged?(node: NodeId, change: ClockChange): void;
  /** A node has got another disk. `copiedUs` is the time at which the older copy was made; undefined for an empty disk. */
  diskSwapped?(node: NodeId, copiedUs: number | undefined): void;
}

/** One request of a client's operation. */
export interface Attempt extends OperationName {
  /** The answer has reached the client in time. */
  isHeard: boolean;
}

/**
 * A callback for each step of a node, with the state `before` it, which is undefined for a start. It may return a function to be
 * called after the step's effects.
 */
type StepListener<State, Message, Request, Answer, Stored> = (
  node: NodeId,
  before: State | undefined,
  events: readonly HostEvent<Message, Request, Stored>[],
  step: Step<State, HostEffect<Message, Answer, Stored>>,
) => (() => void) | undefined;

/** A broken property: what went wrong, and where. */
export interface Failure {
  /** Which property, in a few words; the same bug gives the same property. */
  readonly property: string;
  readonly detail: string;
  /** Tells different bugs apart that break one property: a source line, a host or a request. */
  readonly place?: string;
  readonly atUs: number;
  /** For a history without a valid order: the operations that show it. */
  readonly operations?: readonly ConflictRow[];
  /** For a wrong answer: which node gave it, and when. */
  readonly answer?: { readonly node: number; readonly atUs: number };
}

/** Builds the machine of a node, in one of the versions that the system has. */
export type MachineOf<State, Message, Request, Answer, Stored> = (
  node: NodeId,
  version: number,
) => Machine<State, Message, Request, Answer, Stored>;

export interface SimNode<State, Message, Request, Answer, Stored> {
  /**
   * The number of client requests since the node's last start, which is also the newest token. As on a real host, tokens begin
   * again with every start.
   */
  requests: number;
  /** The callback that waits for the answer to each token. */
  readonly waiting: Map<number, (answer: Answer) => void>;
  readonly id: NodeId;
  machine: Machine<State, Message, Request, Answer, Stored>;
  version: number;
  readonly disk: Disk<Stored>;
  readonly entropy: Stream;
  readonly diskStream: Stream;
  readonly readStream: Stream;
  /** Undefined while the node is down. */
  state: State | undefined;
  /** Counts starts; events meant for an earlier run are dropped. */
  run: number;
  clock: NodeClock;
  /** The drift of the node's clock while no fault changes it. */
  readonly driftPpm: number;
  /** The drifts that active faults give its clock. The newest applies. */
  readonly drifts: number[];
  turns: number;
  /** The counter from which the random draws of the node's last turn were derived. */
  turnKey?: number;
  syncs: number;
  /** The number of reads that the node has issued. The next field has those that wait because the disk is stuck. */
  reads: number;
  readonly stuckReads: Read[];
  inbox: HostEvent<Message, Request, Stored>[];
  /** The inbox has an event that may not wait (`Machine.mayWait`). */
  needsTurn: boolean;
  /** The sends that wait until a write is durable. `durableWrite` is the newest durable write since the node's start. */
  readonly heldSends: Send<Message>[];
  durableWrite: WriteNumber;
  /** The time until which the node is busy or paused, and takes no turn. */
  busyUntilUs: number;
  /** The time until which a fault pauses all threads of the node. */
  pausedUntilUs: number;
  readyScheduled: boolean;
  /** The number of the newest timer. Older timers that are still in the event queue are ignored. */
  timer: number;
  /** The due time of the newest timer; undefined once it has fired. */
  timerAt: MonotonicMs | undefined;
  /** How long one turn takes now. */
  turnUs: number;
  crashAtWrite: (() => void) | undefined;
  /** Whether the node's disk has failed, so that it may halt. */
  mayHalt: boolean;
  /** Why the node can never start again; undefined if it can. */
  refuses: string | undefined;
  /** Whether the node is healed, and gets no more faults. */
  calm: boolean;
  /** Whether this is a spare node that has not been started yet. */
  idle: boolean;
}

/** An event that is scheduled for a virtual time. */
type Happening<Message, Request, Answer, Stored> =
  | {
      readonly type: 'Event';
      readonly node: NodeId;
      readonly event: HostEvent<Message, Request, Stored>;
      /** The link on which a message travels, and the number of the link's connection when it was sent. Undefined for other events. */
      readonly link?: Link;
      readonly connection?: number;
    }
  | { readonly type: 'Timer'; readonly node: NodeId; readonly run: number; readonly timer: number }
  | { readonly type: 'Ready'; readonly node: NodeId; readonly run: number }
  | { readonly type: 'Synced'; readonly node: NodeId; readonly run: number }
  | { readonly type: 'BackgroundSynced'; readonly node: NodeId; readonly run: number }
  | { readonly type: 'Read'; readonly node: NodeId; readonly run: number; readonly effect: Read }
  | {
      readonly type: 'Request';
      readonly node: NodeId;
      readonly request: Request;
      readonly answered: (answer: Answer) => void;
    }
  | { readonly type: 'Call'; readonly call: () => void };

/** Sees each start, step, disk sync and crash of the nodes when it happens. If it throws `PropertyBroken`, the run fails. @opaque */
export interface Observer<State, Message, Request, Answer, Stored> {
  /** @param version which version of the machine it is that starts. */
  started(
    node: NodeId,
    boot: Boot<Stored>,
    step: Step<State, HostEffect<Message, Answer, Stored>>,
    version: number,
  ): void;
  /**
   * Called before the effects of the step are performed.
   *
   * @param bent the buggify points that were taken in this turn.
   */
  stepped(
    node: NodeId,
    before: State,
    turn: Turn<HostEvent<Message, Request, Stored>>,
    step: Step<State, HostEffect<Message, Answer, Stored>>,
    bent: readonly string[],
  ): void;
  /** These writes are now durable. */
  synced(node: NodeId, writes: readonly Persist<Stored>[]): void;
  crashed(node: NodeId): void;
}

/** Throw it from an observer when a property does not hold. It ends the run as `invalid`. */
export class PropertyBroken extends Error {
  override readonly name = 'PropertyBroken';
  constructor(
    readonly property: string,
    detail: string,
    readonly place?: string,
  ) {
    super(detail);
  }
}

const PLAIN_MESSAGE_INFO: MessageInfo = { kindOf: () => 'message', bytesOf: () => 100 };

export function createWorld<State, Message, Request, Answer, Stored>(
  settings: WorldSettings,
  machineOf: MachineOf<State, Message, Request, Answer, Stored>,
  observer: Observer<State, Message, Request, Answer, Stored>,
  parcels: MessageInfo = PLAIN_MESSAGE_INFO,
  isState: (key: string) => boolean = isCold,
): World<State, Message, Request, Answer, Stored> {
  const { seed } = settings;
  const ids = Array.from({ length: machinesOf(settings) }, (_, i) => nodeId(i + 1));
  const faultEffects: FaultEffects = new Map();
  return {
    settings,
    nodes: ids.map((id) => ({
      id,
      requests: 0,
      waiting: new Map(),
      machine: machineOf(id, 0),
      version: 0,
      disk: createDisk(),
      entropy: streamOf(seed, 'entropy', id),
      diskStream: streamOf(seed, 'disk', id),
      readStream: streamOf(seed, 'disk reads', id),
      state: undefined,
      run: 0,
      clock: drawClock(settings, id),
      driftPpm: drawClock(settings, id).driftPpm,
      drifts: [],
      turns: 0,
      turnKey: 0,
      syncs: 0,
      reads: 0,
      stuckReads: [],
      inbox: NOTHING,
      needsTurn: false,
      heldSends: [],
      durableWrite: writeNumber(0),
      busyUntilUs: 0,
      pausedUntilUs: 0,
      readyScheduled: false,
      timer: 0,
      timerAt: undefined,
      turnUs: settings.host.turnUs,
      crashAtWrite: undefined,
      mayHalt: false,
      refuses: undefined,
      calm: false,
      idle: id > settings.nodes,
    })),
    network: createNetwork(seed, machinesOf(settings), settings.network, parcels, faultEffects),
    queue: createEventQueue(),
    observer,
    machineOf,
    isState,
    clientStream: streamOf(seed, 'client link'),
    workloadStreams: [],
    otherStreams: [],
    bends: createBuggifiers(seed, settings.bends, faultEffects),
    felt: faultEffects,
    hosts: [],
    reportSpace: undefined,
    passFault: undefined,
    divert: undefined,
    chain: undefined,
    onStep: undefined,
    listeners: NOTHING,
    branchUs: undefined,
    mayStop: undefined,
    hasRecoveringNode: undefined,
    underWay: [],
    nowUs: 0,
    nextQuestion: 1,
    events: 0,
    calm: false,
    failure: undefined,
  };
}

type AnyWorld<S, M, Q, A, D> = World<S, M, Q, A, D>;

export function nodeOf<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, id: number): SimNode<S, M, Q, A, D> {
  return world.nodes[id - 1] as SimNode<S, M, Q, A, D>;
}

/** The nodes that have ever been started: all but the spares that nobody needed yet. */
export function nodesInUse<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>): readonly SimNode<S, M, Q, A, D>[] {
  return (world.settings.spares ?? 0) === 0 ? world.nodes : world.nodes.filter(({ idle }) => !idle);
}

/** Runs `call` at a virtual time; for clients, faults and whatever else stands outside the machines. */
export function callAt<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, atUs: number, call: () => void): void {
  pushEvent(world.queue, Math.max(atUs, world.nowUs), { type: 'Call', call });
}

/** Goes on until `done` or a failure, or until nothing more will happen. */
export function runWorld<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, done: () => boolean): void {
  while (world.failure === undefined && !done()) {
    const at = nextTime(world.queue);
    const happening = popEvent(world.queue);
    if (at === undefined || happening === undefined) return;
    assert(at >= world.nowUs, () => `virtual time would go back from ${world.nowUs} to ${at} us`);
    world.nowUs = at;
    try {
      happen(world, happening);
    } catch (error) {
      world.failure = failureOf(error, at);
    }
  }
}

/** Runs a check, and returns its failure; undefined if it passes. */
export function failureBy(check: () => void, atUs: number): Failure | undefined {
  try {
    check();
    return undefined;
  } catch (error) {
    return failureOf(error, atUs);
  }
}

/** A broken property or assertion is the run's failure; anything else is a fault of the simulator itself. */
export function failureOf(error: unknown, atUs: number): Failure {
  if (error instanceof PropertyBroken) {
    const { property, message: detail, place } = error;
    return { property, detail, ...(place !== undefined && { place }), atUs };
  }
  if (error instanceof ImpossibleState || error instanceof PageFault) {
    return { property: 'assertion of the machine', detail: error.message, atUs };
  }
  throw error;
}

function happen<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, happening: Happening<M, Q, A, D>): void {
  switch (happening.type) {
    case 'Event':
      if (happening.link !== undefined && happening.link.connection !== happening.connection) return;
      return arrive(world, nodeOf(world, happening.node), happening.event);
    case 'Timer': {
      const node = nodeOf(world, happening.node);
      if (node.run !== happening.run || node.timer !== happening.timer) return;
      node.timerAt = undefined;
      arrive(world, node, TIMER_FIRED);
      return;
    }
    case 'Ready': {
      const node = nodeOf(world, happening.node);
      if (node.run !== happening.run) return;
      node.readyScheduled = false;
      takeTurnIfFree(world, node);
      return;
    }
    case 'Synced':
      return syncFinished(world, nodeOf(world, happening.node), happening.run);
    case 'BackgroundSynced':
      return backgroundFinished(world, nodeOf(world, happening.node), happening.run);
    case 'Read':
      return readFinished(world, nodeOf(world, happening.node), happening.run, happening.effect);
    case 'Request':
      return receiveRequest(world, nodeOf(world, happening.node), happening.request, happening.answered);
    case 'Call':
      return happening.call();
  }
}

/** A shared empty list. Nothing may ever be pushed to it. */
const NOTHING: never[] = [];
const NOT_BUGGIFIED: readonly string[] = [];
const TIMER_FIRED = { type: 'TimerFired' } as const;

/** Hands an event to a node, which takes it when it is free. */
export function arrive<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  event: HostEvent<M, Q, D>,
): void {
  if (node.state === undefined) return;
  // The inbox is a shared empty list until an event comes. A literal avoids the spare capacity that a first `push` would
  // allocate.
  if (node.inbox.length === 0) node.inbox = [event];
  else node.inbox.push(event);
  // Any event for a paused node schedules a turn, even one that could wait. The messages that the node holds back during the
  // pause are sent in that turn.
  node.needsTurn ||= world.nowUs < node.pausedUntilUs || node.machine.mayWait?.(node.state, event) !== true;
  takeTurnIfFree(world, node);
}

/** Gives a client's request to a node, with a new token. The request is dropped if the node is down. */
export function receiveRequest<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  request: Q,
  answered: (answer: A) => void,
): void {
  if (node.state === undefined || world.divert?.(node.id, request, answered) === true) return;
  node.requests += 1;
  const token = node.requests;
  node.waiting.set(token, answered);
  arrive(world, node, { type: 'RequestReceived', token, request });
}

function takeTurnIfFree<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (!node.needsTurn || node.readyScheduled) return;
  if (world.nowUs < node.busyUntilUs) {
    node.readyScheduled = true;
    pushEvent(world.queue, node.busyUntilUs, { type: 'Ready', node: node.id, run: node.run });
    return;
  }
  takeTurn(world, node);
}

function takeTurn<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (node.state === undefined) return;
  sendDurable(world, node);
  const events = node.inbox;
  node.inbox = NOTHING;
  node.needsTurn = false;
  node.busyUntilUs = Math.max(node.busyUntilUs, world.nowUs + node.turnUs);
  takeTurnWith(world, node, events);
}

/** Takes a turn with these events, regardless of the inbox and of whether the node is busy. This is the turn of another thread. */
export function takeTurnWith<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  events: readonly HostEvent<M, Q, D>[],
): void {
  const before = node.state;
  if (before === undefined) return;
  const key = countTurn(world, node);
  world.events += events.length;
  const now = readClocks(node.clock, world.nowUs);
  const entropy = draw(node.entropy, key);
  if (world.bends === undefined || node.calm) {
    step(world, node, before, { now, entropy, events }, NOT_BUGGIFIED);
    return;
  }
  const bent: string[] = [];
  step(world, node, before, { now, entropy, events, bend: world.bends(node.id, key, bent) }, bent);
}

/** A node may take this number of turns in one microsecond without changing the draws of the next microsecond. */
const TURNS_AT_ONCE = 16;

/** Counts a new turn, and returns the counter from which its random draws are derived. No two turns of a node get the same counter. */
function countTurn<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): number {
  node.turns += 1;
  if (world.settings.draws === undefined) return node.turns;
  node.turnKey = Math.max((node.turnKey ?? 0) + 1, world.nowUs * TURNS_AT_ONCE);
  return node.turnKey;
}

/**
 * The counter from which the random draws for an event are derived: the current time if the scenario has `draws: 'by time'`, and
 * otherwise `count`.
 */
function keyOf<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, count: number): number {
  return world.settings.draws === undefined ? count : world.nowUs;
}

function step<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  before: S,
  turn: Turn<HostEvent<M, Q, D>>,
  bent: readonly string[],
): void {
  const taken = node.machine.step(before, turn);
  node.state = taken.state;
  world.observer.stepped(node.id, before, turn, taken, bent);
  const afterwards = world.onStep?.(node.id, before, turn.events, taken);
  perform(world, node, taken.effects);
  afterwards?.();
}

function perform<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  effects: readonly HostEffect<M, A, D>[],
): void {
  let wrote = false;
  for (const effect of effects) {
    switch (effect.type) {
      case 'Send':
        if ((effect.after ?? 0) > node.durableWrite) node.heldSends.push(effect);
        else for (const message of effect.messages) sendMessage(world, node.id, effect.to, message);
        break;
      case 'Persist':
        enqueueWrite(node.disk, effect);
        wrote = true;
        break;
      case 'Read':
        startRead(world, node, effect);
        break;
      case 'SetTimer':
        node.timerAt = effect.at;
        armTimer(world, node);
        break;
      case 'Reply': {
        const answered = node.waiting.get(effect.token);
        node.waiting.delete(effect.token);
        answered?.(effect.answer);
        break;
      }
      case 'Halt':
        halt(world, node, effect.reason);
        return;
    }
  }
  if (!wrote) return;
  const { crashAtWrite } = node;
  if (crashAtWrite === undefined) startSync(world, node);
  else {
    node.crashAtWrite = undefined;
    crashAtWrite();
  }
}

function sendDurable<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (node.heldSends.length === 0) return;
  for (const { to, messages } of takeDurable(node.heldSends, node.durableWrite))
    for (const message of messages) sendMessage(world, node.id, to, message);
}

/**
 * Sends a message over the simulated network. @param sentUs is earlier than now for a message that was sent during a schedule and
 * was still in flight at its end.
 */
export function sendMessage<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  from: NodeId,
  to: NodeId,
  message: M,
  sentUs = world.nowUs,
): void {
  const isLost = takeLoss(linkOf(world.network, from, to));
  if (world.chain === undefined) transmit(world, from, to, message, sentUs, isLost);
  else world.chain.pass(from, to, message, () => transmit(world, from, to, message, world.nowUs, isLost));
}

function transmit<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  from: NodeId,
  to: NodeId,
  message: M,
  sentUs: number,
  isLost: boolean,
): void {
  const { network } = world;
  const link = linkOf(network, from, to);
  const { connection } = link;
  // A message that an intervention drops still goes through the network's draws, so that the delays of the other messages do not
  // change.
  for (const { atUs, corrupt } of arrivals(network, from, to, message, sentUs)) {
    if (isLost) continue;
    if (corrupt !== undefined && network.settings.checksums) continue;
    const arriving =
      corrupt === undefined
        ? message
        : mangle(message, streamOf(network.seed, 'damage', `${from}>${to}`), corrupt);
    const event = { type: 'MessageReceived', from, message: arriving } as const;
    pushEvent(world.queue, atUs, { type: 'Event', node: to, event, link, connection });
  }
}

/** Schedules the node's timer. Call it again when the node's clock is changed. */
export function armTimer<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  node.timer += 1;
  if (node.timerAt === undefined) return;
  const dueUs = whenMonotonic(node.clock, node.timerAt);
  if (dueUs === undefined) return;
  const tickUs = world.calm ? 0 : (world.settings.host.timerTickMs ?? 0) * 1_000;
  const atUs = tickUs === 0 ? dueUs : Math.ceil(dueUs / tickUs) * tickUs;
  const { timer, run } = node;
  pushEvent(world.queue, Math.max(world.nowUs, atUs), { type: 'Timer', node: node.id, run, timer });
}

/** Handles a node that halts itself. After a disk fault, the node is restarted. Any other halt fails the run. */
function halt<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  reason: string,
): void {
  if (!node.mayHalt) throw new PropertyBroken('a node halted', `node ${node.id} halted: ${reason}`);
  crashNode(world, node.id);
  callAt(world, world.nowUs + world.settings.host.restartMs * 1_000, () => startNode(world, node.id));
}

function startSync<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (node.disk.stuck > 0 && node.disk.syncing === 0 && node.disk.pending.length > 0) {
    countEffect(world.felt, 'StuckDisk');
    return;
  }
  if (!beginSync(node.disk)) return;
  node.syncs += 1;
  const { disk } = world.settings;
  const key = keyOf(world, node.syncs);
  const slow = !node.calm && drawChance(node.diskStream, disk.slowChance, key);
  if (slow) countEffect(world.felt, 'sync slow');
  if (node.disk.slowUs > 0) countEffect(world.felt, 'SlowDisk');
  const most = slow ? disk.slowMaxSyncUs : disk.maxSyncUs;
  const takesUs = drawBetween(node.diskStream, disk.minSyncUs, most, key, 1) + node.disk.slowUs;
  pushEvent(world.queue, world.nowUs + takesUs, { type: 'Synced', node: node.id, run: node.run });
}

function syncFinished<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  run: number,
): void {
  if (node.run !== run || node.state === undefined) return;
  const { disk } = node;
  const { failChance } = world.settings.disk;
  const drawn = !node.calm && drawChance(node.diskStream, failChance, keyOf(world, node.syncs), 3);
  if ((disk.full > 0 || disk.failNext || drawn) && world.mayStop?.(node.id) !== false) {
    failSync(world, node, disk.full > 0 ? 'FullDisk' : disk.failNext ? 'FailSync' : 'sync failed');
    return;
  }
  const done = finishSync(disk);
  world.observer.synced(node.id, done);
  startSync(world, node);
  const last = done[done.length - 1];
  if (last === undefined) return;
  node.durableWrite = last.write;
  if (world.nowUs >= node.pausedUntilUs) sendDurable(world, node);
  reportDurable(world, node);
}

function reportDurable<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  const { durableWrite: write } = node;
  const background = durableInBackground(node.disk.lane);
  if (background === undefined) return arrive(world, node, { type: 'WriteCompleted', write });
  startBackground(world, node);
  arrive(world, node, { type: 'WriteCompleted', write, background });
}

/** The chance, per million, that a sync of the background lane takes as long as the slowest syncs. */
const SLOW_BACKGROUND = 250_000;

function startBackground<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  const { lane, stuck, slowUs } = node.disk;
  if (stuck > 0 || lane.syncing > 0 || lane.writes.length === 0) return;
  lane.syncing = lane.writes.length;
  lane.syncs += 1;
  const { minSyncUs, maxSyncUs, slowMaxSyncUs } = world.settings.disk;
  const slow = !node.calm && drawChance(node.readStream, SLOW_BACKGROUND, lane.syncs, -1);
  const most = slow ? Math.max(maxSyncUs, slowMaxSyncUs) : maxSyncUs;
  const takesUs = drawBetween(node.readStream, minSyncUs, most, lane.syncs, -2) + slowUs;
  pushEvent(world.queue, world.nowUs + takesUs, { type: 'BackgroundSynced', node: node.id, run: node.run });
}

function backgroundFinished<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  run: number,
): void {
  const { syncing } = node.disk.lane;
  if (node.run !== run || syncing === 0) return;
  world.observer.synced(node.id, finishBackground(node.disk, syncing));
  reportDurable(world, node);
}

/** At a crash or a failed sync: makes a random prefix of the disk's background writes durable, and loses the rest. */
function dropBackground<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  const { lane } = node.disk;
  if (lane.writes.length === 0) return;
  const kept = drawBelow(node.diskStream, lane.writes.length + 1, node.run, 5);
  world.observer.synced(node.id, finishBackground(node.disk, kept));
  if (lane.writes.length > 0) countEffect(world.felt, 'unsynced write lost');
  lane.writes = NOTHING;
}

/** Fails all writes that are not durable yet. A prefix of them may still have reached the disk. */
function failSync<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  cause: string,
): void {
  const { disk } = node;
  const first = disk.pending[0];
  if (first === undefined) return;
  countEffect(world.felt, cause);
  disk.failNext = false;
  node.mayHalt = true;
  const kept = cause === 'FullDisk' ? 0 : drawBelow(node.diskStream, disk.pending.length + 1, node.syncs, 4);
  world.observer.synced(node.id, dropUnsynced(disk, kept));
  dropBackground(world, node);
  arrive(world, node, { type: 'WriteFailed', write: first.write, reason: cause });
}

/** The chance, per million, that a read takes as long as the slowest syncs. */
const SLOW_READS = 100_000;

/** Reads run concurrently with syncs, each with its own delay, so they overtake one another. */
function startRead<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  effect: Read,
): void {
  node.reads += 1;
  const { minSyncUs, maxSyncUs, slowMaxSyncUs } = world.settings.disk;
  // Reads are scattered over the disk, so some wait behind many others.
  const slow = !node.calm && drawChance(node.readStream, SLOW_READS, node.reads, 1);
  const most = slow ? Math.max(maxSyncUs, slowMaxSyncUs) : maxSyncUs;
  const takesUs = drawBetween(node.readStream, minSyncUs, most, node.reads) + node.disk.slowUs;
  pushEvent(world.queue, world.nowUs + takesUs, { type: 'Read', node: node.id, run: node.run, effect });
}

/** The disk returns the record that is durable by now. If the scenario says so, it may fail or return other data. */
function readFinished<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  run: number,
  effect: Read,
): void {
  if (node.run !== run || node.state === undefined) return;
  if (node.disk.stuck > 0) {
    node.stuckReads.push(effect);
    return;
  }
  const { read, key } = effect;
  const value = readRecord(node.disk, key);
  if (value === undefined && node.disk.durable.get(key) !== undefined)
    return arrive(world, node, { type: 'ReadFailed', read, reason: 'its checksum does not match' });
  const { readFailChance = 0 } = world.settings.disk;
  // After the faults no read fails, not even on an unhealed node. A node that halts again and again, and is back in time to lead
  // each time, would keep the others from ever converging.
  if (world.calm || !drawChance(node.readStream, readFailChance, read, node.run)) {
    arrive(world, node, { type: 'ReadCompleted', read, value });
    return;
  }
  node.mayHalt = true;
  if (value === undefined || drawBelow(node.readStream, 2, read, node.run + 1) === 0) {
    countEffect(world.felt, 'read failed');
    arrive(world, node, { type: 'ReadFailed', read, reason: 'the disk gave nothing' });
    return;
  }
  countEffect(world.felt, 'record rotten');
  const rotten = mangle(value, node.readStream, read);
  // Damaged bytes that do not decode as a record of the same kind count as a failed read.
  if (kindOf(rotten) !== kindOf(value)) {
    arrive(world, node, { type: 'ReadFailed', read, reason: 'the record is of no kind that there is' });
  } else arrive(world, node, { type: 'ReadCompleted', read, value: rotten });
}

/** The kind of a record, if records have one. */
function kindOf(record: unknown): unknown {
  return typeof record === 'object' && record !== null && 'type' in record ? record.type : undefined;
}

/** Lets a disk that was stuck go on. */
export function resumeDisk<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
): void {
  if (node.state === undefined) return;
  startSync(world, node);
  startBackground(world, node);
  for (const effect of node.stuckReads.splice(0)) startRead(world, node, effect);
}

/**
 * Ends a node's process: it loses its memory, and of its unsynced writes all but a drawn prefix.
 *
 * @param torn the first write that is lost leaves its first half, on disks where that can be.
 */
export function crashNode<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, id: NodeId, torn = false): void {
  const node = nodeOf(world, id);
  if (node.state === undefined) return;
  node.state = undefined;
  node.inbox = NOTHING;
  node.needsTurn = false;
  node.heldSends.length = 0;
  node.durableWrite = writeNumber(0);
  node.readyScheduled = false;
  node.timerAt = undefined;
  node.crashAtWrite = undefined;
  node.stuckReads.length = 0;
  node.requests = 0;
  node.waiting.clear();
  const { pending } = node.disk;
  const kept = drawBelow(node.diskStream, pending.length + (torn ? 0 : 1), node.run, 2);
  if (kept < pending.length) countEffect(world.felt, torn ? 'write torn' : 'unsynced write lost');
  const { atomicWrites } = world.settings.disk;
  const next = pending[kept];
  const survivors = dropUnsynced(node.disk, kept, torn && !atomicWrites);
  world.observer.synced(id, survivors);
  dropBackground(world, node);
  if (next !== undefined && atomicWrites) world.observer.synced(id, cutOff(world, node, next, torn));
  world.observer.crashed(id);
}

/**
 * Decides which parts of a write that a crash cut off are on the disk. A write may go partly to the log and partly to the state
 * store, in stages (see `orderOf`), so only its first stages may be durable.
 */
function cutOff<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  write: Persist<D>,
  torn: boolean,
): readonly Persist<D>[] {
  const { isState } = world;
  const below = (n: number, salt: number): number => drawBelow(node.diskStream, n, node.run, 16 + salt);
  const { first, log, last } = orderOf(write.changes, isState);
  const steps = [first, log, last].filter(({ length }) => length > 0);
  if (steps.length < 2 && !torn) return NOTHING;
  const done: StorageChange<D>[] = [];
  // `begun` is the stage that the crash interrupts. The stages before it are durable, so at least the last stage never is. A torn
  // write is interrupted in its log stage.
  const isTorn = torn && log.length > 0;
  const begun = isTorn ? steps.indexOf(log) : below(steps.length, 8);
  for (const step of steps.slice(0, begun)) done.push(...step);
  // Once the log stage is durable, single keys of the last stage count as deleted too, because the log records them. Ranges that
  // were to be deleted may remain.
  if (log.length > 0 && done.length >= first.length + log.length)
    done.push(...last.filter(({ type }) => type === 'Drop'));
  const persist = (changes: readonly StorageChange<D>[]): Persist<D> => ({ ...write, changes });
  applyWrite(node.disk, done);
  if (!isTorn) return [persist(done)];
  const { isWhole, damage } = tearWrite(node.disk, persist(log), isState, below);
  if (damage !== undefined) {
    throw new PropertyBroken('a write that was cut off is no damage', `node ${node.id}: ${damage}`);
  }
  return [persist(isWhole ? [...done, ...log] : done)];
}

/** Everything that the node had on its disk is gone, and it will not start again. */
export function destroyDisk<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, id: NodeId, why: string): void {
  crashNode(world, id);
  const node = nodeOf(world, id);
  node.refuses = why;
  wipeDisk(node.disk);
}

/** Crashes the node, and replaces the contents of its disk by `records`. */
export function swapDisk<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  id: NodeId,
  records: ReadonlyMap<string, D>,
): void {
  crashNode(world, id);
  const { disk } = nodeOf(world, id);
  wipeDisk(disk);
  for (const [key, value] of records) disk.durable.set(key, value);
}

/**
 * Damages the node's stored data. With checksums that is detected, and the node will not start again. Otherwise it reads the
 * damaged data.
 *
 * @param how the kind of damage to the files of its log.
 */
export function rotDisk<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  id: NodeId,
  how: FileDamage = 'flip',
): void {
  crashNode(world, id);
  const node = nodeOf(world, id);
  const records = readDisk(node.disk);
  if (records.length === 0) return;
  countEffect(world.felt, 'BitRot');
  if (world.settings.disk.checksums) {
    countEffect(world.felt, `log damaged: ${how}`);
    const below = (n: number, salt: number): number => drawBelow(node.diskStream, n, node.run, 32 + salt);
    node.refuses = damageLog(node.disk, how, world.isState, below);
    if (node.refuses === undefined) {
      throw new PropertyBroken(
        'damage is noticed',
        `node ${id} does not notice that its log is damaged (${how})`,
      );
    }
    return;
  }
  const record = records[drawBelow(node.diskStream, records.length, node.run, 5)];
  if (record !== undefined)
    node.disk.durable.set(record.key, mangle(record.value, node.diskStream, node.run));
}

/** Starts a spare node for the first time, with an empty disk. From then on it restarts like any other node. */
export function startSpare<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, id: NodeId): void {
  nodeOf(world, id).idle = false;
  startNode(world, id);
}

/** Starts a node that is down, from what its disk holds, unless that cannot be trusted. */
export function startNode<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, id: NodeId): void {
  const node = nodeOf(world, id);
  if (node.state !== undefined || node.idle) return;
  if (node.refuses !== undefined) {
    countEffect(world.felt, 'start refused');
    return;
  }
  const boot = beginBoot(world, node);
  const step = node.machine.start(boot);
  node.state = step.state;
  world.observer.started(id, boot, step, node.version);
  const afterwards = world.onStep?.(id, undefined, NOTHING, step);
  perform(world, node, step.effects);
  afterwards?.();
  if (node.disk.low > 0) reportSpace(world, node);
}

/** Begins a new run of a node, and returns the boot input of its machine. */
export function beginBoot<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
): Boot<D> {
  node.run += 1;
  node.busyUntilUs = world.nowUs;
  node.pausedUntilUs = 0;
  node.mayHalt = false;
  node.clock = restartClock(world, node);
  return {
    now: readClocks(node.clock, world.nowUs),
    entropy: draw(node.entropy, countTurn(world, node)),
    incarnation: `${node.id}.${node.run}`,
    stored: bootRecords(node.disk).map(({ key, value }) => ({
      key,
      value: readRecord(node.disk, key) ?? value,
    })),
  };
}

/** The host of a node that is up tells it how much free space the disk has, as a real one does at each start and change. */
export function reportSpace<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
): void {
  if (world.reportSpace === undefined || node.state === undefined) return;
  const isLow = node.disk.low > 0;
  if (isLow) countEffect(world.felt, 'LowDisk');
  receiveRequest(world, node, world.reportSpace(isLow), () => undefined);
}

/** The clock with which a node begins. */
export function drawClock({ seed, clocks, epochMs = EPOCH_MS }: WorldSettings, id: NodeId): NodeClock {
  const stream = streamOf(seed, 'clock', id);
  const { maxDriftPpm, maxWallOffsetMs } = clocks;
  return {
    driftPpm: drawBetween(stream, -maxDriftPpm, maxDriftPpm, 0),
    frozen: false,
    sinceUs: 0,
    monotonicMs: 0,
    wallMs: epochMs + drawBetween(stream, -maxWallOffsetMs, maxWallOffsetMs, 0, 2),
  };
}

/** A clock's rate and its error survive a restart, but its monotonic zero changes with every start of the process. */
function restartClock<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  { clock, id, run }: SimNode<S, M, Q, A, D>,
): NodeClock {
  const zero = drawBelow(streamOf(world.settings.seed, 'clock', id), 1_000_000, run, 1);
  if (world.settings.draws === undefined)
    return { ...changeClock(clock, world.nowUs, {}), monotonicMs: zero };
  // Only shift the zero. `changeClock` rounds the clocks down to milliseconds, and many restarts would add up to more error than
  // a system assumes.
  return { ...clock, monotonicMs: clock.monotonicMs + zero - readClocks(clock, world.nowUs).monotonic };
}

/** Changes the clocks of a node, and reschedules its timer to match. */
export function setClock<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  change: ClockChange,
): void {
  for (const listener of world.listeners) listener.clockChanged?.(node.id, change);
  const { addWallMs, addMonotonicMs = 0, driftPpm, frozen } = change;
  const isWallOnly =
    addWallMs !== undefined && addMonotonicMs === 0 && driftPpm === undefined && frozen === undefined;
  // Shift only the wall clock. `changeClock` would also round the monotonic clock, and so move every later timer, even of a
  // machine that never reads the wall clock.
  if (isWallOnly && world.settings.draws !== undefined) {
    node.clock = { ...node.clock, wallMs: node.clock.wallMs + addWallMs };
    return;
  }
  node.clock = changeClock(node.clock, world.nowUs, change);
  armTimer(world, node);
}

/** Pauses a process. Its inputs wait, and are handled in one turn when it resumes. */
export function pauseNode<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, id: NodeId, untilUs: number): void {
  const node = nodeOf(world, id);
  node.busyUntilUs = Math.max(node.busyUntilUs, untilUs);
  node.pausedUntilUs = Math.max(node.pausedUntilUs, untilUs);
}

/** Lets a process that is paused or busy go on at once. */
export function wakeNode<S, M, Q, A, D>(world: AnyWorld<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  node.busyUntilUs = Math.min(node.busyUntilUs, world.nowUs);
  node.pausedUntilUs = 0;
  pushEvent(world.queue, world.nowUs, { type: 'Ready', node: node.id, run: node.run });
}

/**
 * A client asks a node, over a link that delays and loses like the others. `onAnswer` is called when the answer
 * arrives, unless the request or the answer is lost or the node crashes: then it never is.
 *
 * @returns a number that no other request of the run has.
 */
export function ask<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  id: NodeId,
  request: Q,
  onAnswer: (answer: A, repliedAtUs: number) => void,
  attempt?: Attempt,
): number {
  const question = world.nextQuestion;
  world.nextQuestion += 1;
  const key = keyOf(world, question);
  const thereUs = clientDelay(world, key, { from: 0, to: id, kind: 'Ask' }, 0);
  if (thereUs === undefined) return question;
  const answered = (answer: A): void => {
    const repliedAtUs = world.nowUs;
    const backUs = clientDelay(world, key, { from: id, to: 0, kind: 'Answer' }, 4);
    if (takeLoss(linkOf(world.network, id, 0))) return;
    if (backUs !== undefined) callAt(world, world.nowUs + backUs, () => onAnswer(answer, repliedAtUs));
  };
  if (attempt !== undefined) for (const listener of world.listeners) listener.asked?.(answered, attempt);
  pushEvent(world.queue, world.nowUs + thereUs, { type: 'Request', node: id, request, answered });
  return question;
}

/** How long a client's request or answer takes; undefined when it is lost. */
function clientDelay<S, M, Q, A, D>(
  world: AnyWorld<S, M, Q, A, D>,
  question: number,
  info: Parameters<typeof clientFate>[1],
  salt: number,
): number | undefined {
  const { network } = world.settings;
  const stream = world.clientStream;
  return clientFate(world.network, info, () =>
    !world.calm && drawChance(stream, network.lossChance, question, salt)
      ? undefined
      : drawBetween(stream, network.minDelayUs, network.maxDelayUs, question, salt + 1),
  );
}
