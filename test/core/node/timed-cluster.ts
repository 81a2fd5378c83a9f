/** Three nodes with a server's default settings, on a network and disks with fixed delays. Every run counts the same work. */

import { setImmediate } from 'node:timers/promises';
import {
  createNode,
  DEFAULT_NODE_OPTIONS,
  monotonicMs,
  nodeId,
  wallMs,
  type NodeAnswer,
  type NodeOptions,
  type NodeRequest,
} from '../../../core/index.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import type { NodeState } from '../../../core/node/state.js';
import type { NodeEvent, NodeMachine } from '../../../core/node/host.js';

type Effect = ReturnType<NodeMachine['step']>['effects'][number];
type Send = Extract<Effect, { type: 'Send' }>;

const HOP_US = 150;
const SYNC_US = 500;
const STEP_US = 200;
const voters = [1, 2, 3].map(nodeId);

export interface TimedCluster {
  readonly counts: { us: number; steps: number; syncs: number };
  ask(node: number, request: NodeRequest): Promise<NodeAnswer>;
  /** Lets time pass until the clients' work is done. */
  run<T>(work: Promise<T>): Promise<T>;
  pass(ms: number): void;
  leaderOf(group: number): number;
}

export function startTimedCluster(settings: Partial<NodeOptions> = {}): TimedCluster {
  const counts = { us: 0, steps: 0, syncs: 0 };
  const queue: { us: number; call: () => void }[] = [];
  const waiting: ((answer: NodeAnswer) => void)[] = [];
  const at = (us: number, call: () => void) =>
    void queue.splice(queue.findLastIndex((one) => one.us <= us) + 1, 0, { us, call });
  const inputs = (node: number) => {
    const ms = Math.floor(counts.us / 1_000);
    const entropy = Math.imul(3 * counts.steps + node, 0x9e3779b1) >>> 0;
    return { now: { monotonic: monotonicMs(ms), wall: wallMs(1.7e12 + ms) }, entropy };
  };

  function startNode(node: (typeof voters)[number]): { happen(event: NodeEvent): void; state(): NodeState } {
    const machine = createNode({ ...DEFAULT_NODE_OPTIONS, checksIdentity: true, voters, node, ...settings });
    const started = machine.start({ ...inputs(node), incarnation: `run${node}`, stored: [] });
    const own = {
      state: started.state,
      freeAt: 0,
      timer: 0,
      issued: 0,
      durable: 0,
      isDue: false,
      isSyncing: false,
    };
    const inbox: NodeEvent[] = [];
    const held: Send[] = [];

    function happen(event: NodeEvent): void {
      inbox.push(event);
      if (own.isDue || machine.mayWait?.(own.state, event) === true) return;
      own.isDue = true;
      at(Math.max(counts.us, own.freeAt), () => {
        const { state, effects } = machine.step(own.state, { ...inputs(node), events: inbox.splice(0) });
        Object.assign(own, { state, isDue: false, freeAt: counts.us + STEP_US });
        counts.steps += 1;
        at(own.freeAt, () => effects.forEach(perform));
      });
    }

    function sync(): void {
      const write = own.issued;
      if (own.isSyncing || write === own.durable) return;
      own.isSyncing = true;
      counts.syncs += 1;
      at(counts.us + SYNC_US, () => {
        Object.assign(own, { isSyncing: false, durable: write });
        held.splice(0).forEach(perform);
        happen({ type: 'WriteCompleted', write } as NodeEvent);
        sync();
      });
    }

    function perform(effect: Effect): void {
      if (effect.type === 'Send' && (effect.after ?? 0) > own.durable) held.push(effect);
      else if (effect.type === 'Send') {
        at(counts.us + HOP_US, () => {
          for (const message of effect.messages)
            nodes[effect.to - 1]?.happen({ type: 'MessageReceived', from: node, message });
        });
      } else if (effect.type === 'Persist') {
        own.issued = effect.write;
        sync();
      } else if (effect.type === 'SetTimer') {
        const timer = (own.timer += 1);
        at(
          Math.max(counts.us, effect.at * 1_000),
          () => timer === own.timer && happen({ type: 'TimerFired' }),
        );
      } else if (effect.type === 'Reply') waiting[effect.token - 1]?.(effect.answer);
      else throw new Error(`node ${node} has the unexpected effect ${JSON.stringify(effect)}`);
    }

    started.effects.forEach(perform);
    return { happen, state: () => own.state };
  }

  const nodes = voters.map(startNode);
  let hasAnswered = false;
  const cluster: TimedCluster = {
    counts,
    ask: (node, request) =>
      new Promise((resolve) => {
        const token = waiting.push((answer) => {
          hasAnswered = true;
          resolve(answer);
        });
        at(counts.us + 2 * HOP_US, () =>
          nodes[node - 1]?.happen({ type: 'RequestReceived', token, request }),
        );
      }),
    async run(work) {
      const progress = { isDone: false };
      void Promise.allSettled([work]).then(() => (progress.isDone = true));
      while (!progress.isDone) {
        for (hasAnswered = false; !hasAnswered;) next();
        // The answered client goes on before any time passes.
        await setImmediate();
      }
      return work;
    },
    pass(ms) {
      const until = counts.us + 1_000 * ms;
      at(until, () => undefined);
      while (counts.us < until) next();
    },
    leaderOf: (group) =>
      1 + nodes.findIndex((node) => radixGet(node.state().groups, group)?.raft.role === 'leader'),
  };

  function next(): void {
    const { us, call } = queue.shift() as (typeof queue)[number];
    counts.us = us;
    call();
  }

  cluster.pass(15_000);
  return cluster;
}
