/** A `PlacedCluster` whose nodes have one worker thread each. Posts arrive as copies, as between real threads. */

import { radixGet } from '../../../../core/collections/radix-array.js';
import { groupId, monotonicMs, wallMs } from '../../../../core/machine/units.js';
import type { NodeMessage } from '../../../../core/messages/node-message.js';
import { threadAddress } from '../../../../core/messages/thread-post.js';
import type { NodeEvent } from '../../../../core/node/host.js';
import { threadOfGroup } from '../../../../core/node/threads/main-thread.js';
import { moveEvent } from '../../../../core/node/threads/posts.js';
import { createWorkerThread } from '../../../../core/node/threads/worker-thread.js';
import type { ClientAnswer, ClientCall } from '../../../../core/operations/command.js';
import type { FullNodeOptions } from '../../../../core/settings/options.js';
import { PlacedCluster } from '../placed-cluster.js';
import type { InFlight, TestNode } from '../support.js';
import { deepFreeze, pureStep } from '../../support/pure.js';

function startWorker(node: TestNode) {
  const machine = createWorkerThread(node.options, 1);
  const now = () => ({ monotonic: monotonicMs(node.now), wall: wallMs(node.wall) });
  const worker = {
    state: deepFreeze(
      machine.start({ now: now(), entropy: 1, incarnation: `worker-of-${node.id}`, stored: [] }).state,
    ),
    inbox: [] as NodeEvent[],
    answers: new Map<number, ClientAnswer>(),
    isStalled: false,
    /** Gives its posts. */
    turn(): readonly NodeMessage[] {
      if ((worker.state.timerAt ?? Infinity) <= node.now) worker.inbox.push({ type: 'TimerFired' });
      if (worker.inbox.length === 0) return [];
      const input = { now: now(), entropy: node.now, events: worker.inbox.splice(0) };
      const { state, effects } = pureStep(
        (before, given) => machine.step(before, given),
        worker.state,
        input,
      );
      worker.state = state;
      for (const effect of effects)
        if (effect.type === 'Reply') worker.answers.set(effect.token, effect.answer as ClientAnswer);
      return effects.flatMap((effect) => (effect.type === 'Send' ? effect.messages : []));
    },
  };
  return worker;
}

export function startThreaded(size: number, options: Partial<FullNodeOptions> = {}) {
  const c = new PlacedCluster(size, { quiesceAfterMs: 0, ...options, threads: 2 });
  const workers = new Map(c.cluster.ids.map((id) => [id, startWorker(c.cluster.node(id))]));
  const worker = (id: number) => workers.get(id) as ReturnType<typeof startWorker>;
  const lost = { between: (_one: InFlight) => false };
  c.loses = (one) => {
    if (one.to > 0) return lost.between(one);
    const message = structuredClone(one.message);
    worker(one.from).inbox.push({ type: 'MessageReceived', from: threadAddress(0), message });
    return true;
  };

  const until = c.until.bind(c);
  const runWorkers = (): void => {
    for (let isBusy = true; isBusy; until(() => true)) {
      isBusy = false;
      for (const [id, one] of workers) {
        for (const post of one.isStalled ? [] : one.turn()) {
          isBusy = true;
          c.cluster.turn(id, {
            type: 'MessageReceived',
            from: threadAddress(1),
            message: structuredClone(post),
          });
        }
      }
    }
  };
  c.until = (holds) =>
    until(() => {
      runWorkers();
      return holds();
    });
  c.until(() => c.leaderOf(1) !== undefined);

  const threadOf = (id: number, group = 1) => threadOfGroup(c.cluster.node(id).state, groupId(group));
  return {
    c,
    worker,
    lost,
    threadOf,
    leader: c.leaderOf(1) as number,
    /** The group itself, on whichever thread. */
    group: (id: number, group = 1) => radixGet(worker(id).state.groups, group) ?? c.group(id, group),
    move(id: number, thread: number, group = 1): void {
      c.cluster.turn(id, moveEvent(groupId(group), thread));
      c.until(() => true);
    },
    direct(id: number, token: number, direct: ClientCall): void {
      worker(id).inbox.push({ type: 'RequestReceived', token, request: { direct, group: groupId(1) } });
      c.until(() => true);
    },
    pass(ms: number): void {
      const end = c.cluster.node(1).now + ms;
      c.until(() => c.cluster.node(1).now >= end);
    },
  };
}
