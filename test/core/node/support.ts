/**
 * Nodes that a test drives: every turn is checked for purity, and the test acts as the host.
 *
 * A `TestNode` is one node with its disk; `TestCluster` joins several with a network that keeps every message until it is
 * delivered. Writes stay pending until they are completed.
 */

import {
  COLD_PREFIX,
  type HostEffect,
  type StorageChange,
  type StoredRecord,
} from '../../../core/machine/machine.js';
import { monotonicMs, nodeId, revision, wallMs, type WriteNumber } from '../../../core/machine/units.js';
import {
  isAdminAnswer,
  isRangeAnswer,
  isTransactionAnswer,
  type AdminAnswer,
  type NodeAnswer,
  type NodeRequest,
} from '../../../core/messages/admin.js';
import type { InternalLimits } from '../../../core/settings/internal-limits.js';
import type { NodeEffect, NodeEvent } from '../../../core/node/host.js';
import { createNode } from '../../../core/node/node.js';
import { describeNode } from '../../../core/node/status.js';
import { DEFAULT_NODE_OPTIONS, type FullNodeOptions } from '../../../core/settings/options.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { Stored } from '../../../core/messages/disk.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import type { GroupState, NodeState } from '../../../core/node/state.js';
import type { GroupStatus } from '../../../core/node/status.js';
import type {
  ClientAnswer,
  KeyValueOperation,
  ClientCall,
  RequestId,
} from '../../../core/operations/command.js';
import type { TransactionAnswer } from '../../../core/transactions/calls.js';
import { deepFreeze, pureStep } from '../support/pure.js';
import type { RangeAnswer } from '../../../core/messages/range-admin.js';

export const OPTIONS: Omit<FullNodeOptions, 'node' | 'voters'> = {
  ...DEFAULT_NODE_OPTIONS,
  maxClockDriftPercent: 5,
  partitions: 1,
  meta: false,
  heartbeatIntervalMs: 100,
  electionTimeoutMs: 1000,
  quiesceAfterMs: 0,
  requestTimeoutMs: 5000,
  forwardTimeoutMs: 500,
};

export type Effect<Type extends NodeEffect['type']> = Extract<NodeEffect, { readonly type: Type }>;

export interface TestNode {
  readonly id: number;
  readonly state: NodeState;
  readonly options: FullNodeOptions;
  /** Everything on the disk, in order of keys. */
  readonly stored: readonly StoredRecord<Stored>[];
  /** The stored records by key, for tests that damage them. */
  readonly disk: Map<string, Stored>;
  /** Writes that are under way. */
  readonly underWay: readonly Effect<'Persist'>[];
  /** Reads that the disk has not answered yet. */
  readonly reading: readonly Effect<'Read'>[];
  /** When the node asked to be woken. */
  readonly timerAt: number;
  readonly answers: ReadonlyMap<number, ClientAnswer>;
  /** Answers to administrative requests. */
  readonly told: ReadonlyMap<number, AdminAnswer>;
  /** Answers to commands about key ranges. */
  readonly ranged: ReadonlyMap<number, RangeAnswer>;
  /** Answers to calls about transactions. */
  readonly said: ReadonlyMap<number, TransactionAnswer>;
  now: number;
  wall: number;
  turn(...events: NodeEvent[]): readonly NodeEffect[];
  /** Reports the writes under way as durable, up to one of them or all. `background` is as in `WriteCompleted`. */
  complete(through?: WriteNumber, background?: WriteNumber): readonly NodeEffect[];
  /** Answers all reads that are under way with what the disk holds. */
  answerReads(): readonly NodeEffect[];
  group(id?: number): GroupStatus;
}

const START_WALL = 1_700_000_000_000;

export interface NodeSetup {
  readonly wall?: number;
  readonly id?: number;
  readonly voters?: readonly number[];
  readonly options?: Partial<FullNodeOptions>;
  readonly stored?: readonly StoredRecord<Stored>[];
  readonly incarnation?: string;
  readonly now?: number;
}

/** Options with these internal limits. The declared options have no such field. */
export function limited(limits: Partial<InternalLimits>): object {
  return { limits };
}

export function groupOf(state: NodeState, id: number): GroupState {
  const group = radixGet(state.groups, id);
  if (group === undefined) throw new Error(`the node has no group ${id}`);
  return group;
}

export function effectsOf<Type extends NodeEffect['type']>(
  effects: readonly NodeEffect[],
  type: Type,
): readonly Effect<Type>[] {
  return effects.filter((effect): effect is Effect<Type> => effect.type === type);
}

export function startNode(setup: NodeSetup = {}): TestNode {
  const id = setup.id ?? 1;
  const options: FullNodeOptions = {
    ...OPTIONS,
    ...setup.options,
    node: nodeId(id),
    voters: (setup.voters ?? [1]).map(nodeId),
  };
  const machine = createNode(options);
  const disk = new Map<string, Stored>((setup.stored ?? []).map(({ key, value }) => [key, value]));
  const answers = new Map<number, ClientAnswer>();
  const told = new Map<number, AdminAnswer>();
  const ranged = new Map<number, RangeAnswer>();
  const said = new Map<number, TransactionAnswer>();
  let underWay: Effect<'Persist'>[] = [];
  let reading: Effect<'Read'>[] = [];
  /** Messages that wait for a write (`Send.after`). */
  let held: Effect<'Send'>[] = [];
  let turns = 0;
  let timerAt = Number.POSITIVE_INFINITY;

  const isHeld = (effect: NodeEffect): effect is Effect<'Send'> =>
    effect.type === 'Send' && underWay.some(({ write }) => write <= (effect.after ?? 0));
  const clocks = () => ({ monotonic: monotonicMs(node.now), wall: wallMs(node.wall) });
  const note = (effects: readonly HostEffect<NodeMessage, NodeAnswer, Stored>[]): void => {
    for (const effect of effects) {
      if (effect.type === 'Persist') underWay.push(effect);
      if (effect.type === 'Read') reading.push(effect);
      if (effect.type === 'SetTimer') timerAt = effect.at;
      if (effect.type === 'Reply') {
        const { token, answer } = effect;
        if (answers.has(token) || told.has(token) || said.has(token) || ranged.has(token))
          throw new Error(`token ${token} was answered twice`);
        if (isRangeAnswer(answer)) ranged.set(token, answer);
        else if (isTransactionAnswer(answer)) said.set(token, answer);
        else if (isAdminAnswer(answer)) told.set(token, answer);
        else answers.set(token, answer);
      }
    }
  };

  const node: TestNode = {
    id,
    options,
    now: setup.now ?? 1000,
    wall: setup.wall ?? START_WALL,
    disk,
    answers,
    told,
    said,
    ranged,
    get state() {
      return state;
    },
    get stored() {
      return [...disk].map(([key, value]) => ({ key, value })).sort((a, b) => (a.key < b.key ? -1 : 1));
    },
    get underWay() {
      return underWay;
    },
    get reading() {
      return reading;
    },
    get timerAt() {
      return timerAt;
    },
    turn(...events) {
      turns += 1;
      if (events.some(({ type }) => type === 'TimerFired')) timerAt = Number.POSITIVE_INFINITY;
      const input = { now: clocks(), entropy: Math.imul(turns * 31 + id, 0x9e3779b1) >>> 0, events };
      const step = pureStep(
        (before: NodeState, given: typeof input) => machine.step(before, given),
        state,
        input,
      );
      state = step.state;
      note(step.effects);
      held.push(...step.effects.filter(isHeld));
      return step.effects.filter((effect) => !held.includes(effect as never));
    },
    complete(through, background) {
      const last = underWay[underWay.length - 1];
      if (last === undefined) return [];
      const write = through ?? last.write;
      for (const persist of underWay.filter((one) => one.write <= write)) applyChanges(disk, persist.changes);
      underWay = underWay.filter((persist) => persist.write > write);
      const released = held.filter((send) => !isHeld(send));
      held = held.filter(isHeld);
      const completed = {
        type: 'WriteCompleted',
        write,
        ...(background !== undefined && { background }),
      } as const;
      return [...released, ...node.turn(completed)];
    },
    answerReads() {
      const answered = reading.map(({ read, key }): NodeEvent => {
        return { type: 'ReadCompleted', read, value: disk.get(key) };
      });
      reading = [];
      return answered.length === 0 ? [] : node.turn(...answered);
    },
    group(group = 1) {
      const status = describeNode(options, state).groups.find((one) => one.group === group);
      if (status === undefined) throw new Error(`node ${id} has no group ${group}`);
      return status;
    },
  };

  const boot = deepFreeze({
    now: clocks(),
    entropy: id * 7919,
    incarnation: setup.incarnation ?? `run-1-of-${id}`,
    stored: node.stored.filter(({ key }) => !key.startsWith(COLD_PREFIX)),
  });
  const started = pureStep((_none: null, given: typeof boot) => machine.start(given), null, boot);
  let { state } = started;
  note(started.effects);
  return node;
}

export function applyChanges(disk: Map<string, Stored>, changes: readonly StorageChange<Stored>[]): void {
  for (const change of changes) {
    if (change.type === 'Put') disk.set(change.key, change.value);
    else if (change.type === 'Drop') disk.delete(change.key);
    else for (const key of [...disk.keys()]) if (key >= change.from && key < change.before) disk.delete(key);
  }
}

/** The same node, started anew from what is on its disk. */
export function restartNode(node: TestNode, incarnation = `run-2-of-${node.id}`): TestNode {
  return startNode({
    id: node.id,
    voters: node.options.voters,
    options: node.options,
    stored: node.stored,
    incarnation,
    now: node.now,
  });
}

export interface InFlight {
  readonly from: number;
  readonly to: number;
  readonly message: NodeMessage;
}

export interface TestCluster {
  readonly ids: readonly number[];
  node(id: number): TestNode;
  /** Messages that are on their way, oldest first. */
  network: InFlight[];
  /** Nodes whose writes and reads do not end. */
  readonly stalled: Set<number>;
  turn(id: number, ...events: NodeEvent[]): readonly NodeEffect[];
  complete(id: number): readonly NodeEffect[];
  /** Hands over everything that is on its way, and completes every write, until nothing is left. */
  settle(filter?: (one: InFlight) => boolean): void;
  /** Lets time pass on all nodes. Timers fire, and their consequences are settled. */
  pass(milliseconds: number, filter?: (one: InFlight) => boolean): void;
  ask(id: number, token: number, request: NodeRequest): readonly NodeEffect[];
  /** The node that believes that it leads the group. */
  leader(group?: number): TestNode;
  /** Lets time pass until another node leads the group. The old leader has not yet reported to its clients that it reaches no majority. */
  succeed(group: number, filter: (one: InFlight) => boolean): void;
  /** The node starts anew, from what is on its disk or from something else. */
  restart(
    id: number,
    stored?: readonly StoredRecord<Stored>[],
    wall?: number,
    changes?: Partial<FullNodeOptions>,
  ): void;
}

/** @param joiners run beside the cluster, and know nobody. */
export function startCluster(
  size: number,
  options: Partial<FullNodeOptions> = {},
  joiners: readonly number[] = [],
): TestCluster {
  const voters = Array.from({ length: size }, (_, i) => i + 1);
  const ids = [...voters, ...joiners];
  const nodes = new Map(
    ids.map((id) => [id, startNode({ id, voters: voters.includes(id) ? voters : [], options })]),
  );

  const note = (from: number, effects: readonly NodeEffect[]): readonly NodeEffect[] => {
    for (const { to, messages } of effectsOf(effects, 'Send')) {
      for (const message of messages) cluster.network.push({ from, to, message });
    }
    return effects;
  };

  let restarts = 1;
  const cluster: TestCluster = {
    ids,
    network: [],
    stalled: new Set(),
    node: (id) => {
      const node = nodes.get(id);
      if (node === undefined) throw new Error(`there is no node ${id}`);
      return node;
    },
    turn: (id, ...events) => note(id, cluster.node(id).turn(...events)),
    complete: (id) => note(id, cluster.node(id).complete()),
    settle(filter = () => true) {
      for (let rounds = 0; rounds < 500; rounds += 1) {
        const arriving = cluster.network.filter(filter);
        cluster.network = [];
        for (const { from, to, message } of arriving) {
          cluster.turn(to, { type: 'MessageReceived', from: nodeId(from), message });
        }
        const sound = ids.filter((id) => !cluster.stalled.has(id));
        const writing = sound.filter((id) => cluster.node(id).underWay.length > 0);
        for (const id of writing) cluster.complete(id);
        const reading = sound.filter((id) => cluster.node(id).reading.length > 0);
        for (const id of reading) note(id, cluster.node(id).answerReads());
        if (arriving.length === 0 && writing.length === 0 && reading.length === 0) return;
      }
      throw new Error('the nodes never came to rest');
    },
    pass(milliseconds, filter) {
      for (let passed = 0; passed < milliseconds; passed += 10) {
        for (const id of ids) {
          const node = cluster.node(id);
          node.now += 10;
          node.wall += 10;
          if (node.timerAt <= node.now) cluster.turn(id, { type: 'TimerFired' });
        }
        cluster.settle(filter);
      }
    },
    ask: (id, token, request) => cluster.turn(id, { type: 'RequestReceived', token, request }),
    leader(group = 1) {
      const leaders = ids.filter((id) => cluster.node(id).group(group).role === 'leader');
      const [id] = leaders.sort(
        (a, b) => cluster.node(b).group(group).term - cluster.node(a).group(group).term,
      );
      if (id === undefined) throw new Error(`nobody leads group ${group}`);
      return cluster.node(id);
    },
    succeed(group, filter) {
      const { id } = cluster.leader(group);
      const { electionTimeoutMs } = cluster.node(id).options;
      const others = ids.filter((other) => other !== id);
      const isLed = (): boolean => others.some((other) => cluster.node(other).group(group).role === 'leader');
      for (let passed = 0; !isLed(); passed += 10) {
        if (passed >= 2 * electionTimeoutMs) throw new Error(`nobody succeeds node ${id} in time`);
        cluster.pass(10, filter);
      }
    },
    restart(id, stored = cluster.node(id).stored, wall = START_WALL, changes = {}) {
      restarts += 1;
      const { now } = cluster.node(id);
      const options = { ...cluster.node(id).options, ...changes };
      const incarnation = `run-${restarts}-of-${id}`;
      nodes.set(id, startNode({ id, voters: options.voters, options, stored, incarnation, now, wall }));
    },
  };
  return cluster;
}

/** A cluster whose leaders are elected, and which is at rest. */
export function startReadyCluster(size: number, options: Partial<FullNodeOptions> = {}): TestCluster {
  const cluster = startCluster(size, options);
  cluster.pass(3000);
  return cluster;
}

/** A single node that leads all its groups, with nothing under way. */
export function startReadyNode(options: Partial<FullNodeOptions> = {}): TestNode {
  const node = startNode({ options });
  node.now += 2000;
  node.turn({ type: 'TimerFired' });
  while (node.underWay.length > 0) node.complete();
  return node;
}

export function set(key: string, text: string, requestId?: string, flags = 1): ClientCall {
  return withId(
    {
      type: 'Set',
      key,
      value: Uint8Array.from(text, (character) => character.charCodeAt(0)),
      flags,
      compareValue: null,
      compareRevision: revision(0),
    },
    requestId,
  );
}

export function remove(key: string, requestId?: string): ClientCall {
  return withId({ type: 'Delete', key }, requestId);
}

export function get(key: string, requestId?: string): ClientCall {
  return withId({ type: 'Get', key }, requestId);
}

function withId(operation: KeyValueOperation, requestId: string | undefined): ClientCall {
  return requestId === undefined ? { operation } : { requestId: requestId as RequestId, operation };
}

/** The revision that an answer of the key/value store names. */
export function revisionOf(answer: ClientAnswer | undefined): number | undefined {
  return answer !== undefined && 'revision' in answer ? answer.revision : undefined;
}

/** The value in an answer, as text. */
export function textOf(answer: ClientAnswer | undefined): string | null | undefined {
  if (answer === undefined || !('value' in answer)) return undefined;
  return answer.value === null ? null : String.fromCharCode(...answer.value);
}
