/** Nodes of a replicated state machine whose network, disks and time a test drives by hand. */

import { decodeOrThrow, type DataCodec } from '../../../core/data/codec.js';
import type { HostEvent, Step } from '../../../core/machine/machine.js';
import { monotonicMs, nodeId, wallMs } from '../../../core/machine/units.js';
import { codeIn } from '../../../core/replicated/carried.js';
import { MESSAGE_CODEC, STORED_CODEC } from '../../../core/replicated/codec.js';
import type { HostFacts } from '../../../core/replicated/host-facts.js';
import {
  createReplicatedMachine,
  type ReplicatedMachine,
  type ReplicatedNode,
} from '../../../core/replicated/machine.js';
import type { Answer, Request } from '../../../core/replicated/protocol.js';
import type { Stored } from '../../../core/replicated/records.js';
import type { Effect, Message, ReplicatedState, Tuning } from '../../../core/replicated/state.js';
import type { Interrupted } from '../../../core/replicated/time-limits.js';
import { CLUSTER_VERSION, type ClusterVersion } from '../../../core/versions/cluster-version.js';
import { defineReplicated } from '../../../sim/replicated/define.js';
import { simulatedMember } from '../../../sim/replicated/orders.js';
import { defined } from '../../support/defined.js';

export const map = defineReplicated({
  name: 'map',
  initial: { count: 0, now: 0, values: new Map<string, unknown>() },
  apply(state, [key, value]: readonly [string, unknown?], { now }) {
    if (value === undefined) state.values.delete(key);
    else state.values.set(key, value);
    state.now = now;
    state.count += 1;
    if (key === 'throw') throw value;
    return state.count;
  },
  reads: { count: ({ count }) => count, now: ({ now }) => now, keys: ({ values }) => [...values.keys()] },
});

const through = <Value>(codec: DataCodec<Value>, value: Value) =>
  decodeOrThrow(codec, codec.encode(value), 'it');

export interface NodeOptions extends Partial<ReplicatedNode> {
  /** The sizes of the heaps that differ from that of `host`, by node. */
  readonly heaps?: Record<number, number>;
  readonly create?: typeof createReplicatedMachine | undefined;
}

export function recordsOf(disk: ReadonlyMap<string, Stored>) {
  return [...disk].map(([key, value]) => ({ key, value })).sort((a, b) => (a.key < b.key ? -1 : 1));
}

/** Node 1 leads. */
export function handCluster(
  system: unknown = map,
  tuning: Partial<Tuning> = {},
  size = 3,
  more: NodeOptions = {},
) {
  const nodes = new Map<number, { machine: ReplicatedMachine; state: ReplicatedState }>();
  const disks = new Map<number, Map<string, Stored>>();
  const answers = new Map<number, Answer>();
  let queue: { at: number; node: number; event: HostEvent<Message, Request, Stored> }[] = [];
  let [time, counter] = [0, 0];
  const turnOf = (node: number) => ({
    now: { monotonic: monotonicMs(time), wall: wallMs(time + (cluster.clockErrors.get(node) ?? 0)) },
    entropy: (counter += 1),
  });

  function perform(
    node: number,
    machine: ReplicatedMachine,
    { state, effects }: Step<ReplicatedState, Effect>,
  ) {
    nodes.set(node, { machine, state });
    const disk = defined(disks.get(node));
    for (const effect of effects) {
      if (effect.type === 'Reply') answers.set(effect.token, effect.answer);
      if (effect.type === 'Send')
        for (const message of through(MESSAGE_CODEC, effect.messages))
          for (const ms of cluster.delays(node, effect.to, message))
            queue.push({
              at: time + ms,
              node: effect.to,
              event: { type: 'MessageReceived', from: nodeId(node), message },
            });
      if (effect.type !== 'Persist') continue;
      for (const change of effect.changes) {
        if (change.type === 'Put') disk.set(change.key, through(STORED_CODEC, change.value));
        else if (change.type === 'DropRange')
          for (const key of disk.keys()) if (key >= change.from && key < change.before) disk.delete(key);
      }
      queue.push({
        at: time + cluster.syncMs(node),
        node,
        event: { type: 'WriteCompleted', write: effect.write },
      });
    }
  }

  const cluster = {
    disks,
    clockErrors: new Map<number, number>(),
    /** One for each copy that arrives. */
    delays: (_from: number, _to: number, _message: Message): number[] => [0],
    syncMs: (_node: number) => 0,
    interrupted: {} as Interrupted,
    /** A node that takes no turn. Its events wait. */
    blocked: 0,
    time: () => time,
    /** Lets time pass in which no node takes a turn. */
    pause: (ms: number) => void (time += ms),
    state: (node: number) => defined(nodes.get(node)).state,
    leader: () => [...nodes].findLast(([, { state }]) => state.raft.role === 'leader')?.[0] ?? 0,
    stop(node: number) {
      nodes.delete(node);
      queue = queue.filter((each) => each.node !== node);
    },
    start(node: number, own = system) {
      cluster.stop(node);
      disks.set(node, disks.get(node) ?? new Map());
      const founders = Array.from({ length: node <= size ? size : 0 }, (_, i) => simulatedMember(i + 1));
      const { heaps, create = createReplicatedMachine, host = hostAt(), ...others } = more;
      const heap = { limitBytes: heaps?.[node] ?? host.heap.limitBytes };
      const machine = create({
        code: defined(codeIn(own)),
        node,
        founders,
        tuning,
        host: { ...host, heap },
        ...others,
      });
      const stored = recordsOf(defined(disks.get(node)));
      perform(node, machine, machine.start({ ...turnOf(node), incarnation: `run-${counter}`, stored }));
    },
    run(ms: number, isDone = () => false) {
      for (const end = time + ms; time < end && !isDone(); time += 5) {
        const isDue = ({ at, node }: (typeof queue)[number]) => at <= time && node !== cluster.blocked;
        const due = queue.filter(isDue);
        queue = queue.filter((each) => !isDue(each));
        for (const [node, { machine, state }] of nodes) {
          if (node === cluster.blocked) continue;
          const events = due.filter((each) => each.node === node).map(({ event }) => event);
          if ((state.timerAt ?? Infinity) <= time) events.push({ type: 'TimerFired' });
          if (events.length > 0)
            perform(node, machine, machine.step(state, { ...turnOf(node), ...cluster.interrupted, events }));
        }
      }
    },
    /** Returns a function that gives the answer so far. */
    begin(request: Request, node?: number): () => Answer | undefined {
      const token = (counter += 1);
      queue.push({
        at: time,
        node: node ?? cluster.leader(),
        event: { type: 'RequestReceived', token, request },
      });
      return () => answers.get(token);
    },
    ask(request: Request, node?: number): Answer | undefined {
      const answer = cluster.begin(request, node);
      cluster.run(10_000, () => answer() !== undefined);
      return answer();
    },
  };
  for (let node = 1; node <= size; node += 1) cluster.start(node);
  cluster.run(3_000);
  return cluster;
}

export type Cluster = ReturnType<typeof handCluster>;

export const ALL = [1, 2, 3];
export const done = (value: unknown) => ({ type: 'Done', value });

export function hostAt(clusterVersion: ClusterVersion = CLUSTER_VERSION): HostFacts {
  return { clusterVersion, heap: { limitBytes: 1 << 30 }, leastLimitMs: 0 };
}

/** Restarts nodes, and runs until a leader has applied its log. */
export function restart(cluster: Cluster, nodes: readonly number[], system?: unknown): void {
  for (const node of nodes) cluster.start(node, system);
  cluster.run(
    20_000,
    () => cluster.leader() > 0 && cluster.state(cluster.leader()).lead?.clock !== undefined,
  );
}

export function isolate(cluster: Cluster, node: number): void {
  cluster.delays = (from, to) => (from === node || to === node ? [] : [0]);
}
