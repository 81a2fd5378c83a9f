/**
 * A spike of load, and the law that overload ends when its cause ends. Clients arrive at a steady rate throughout:
 *
 * 1. The events of the nodes are counted. Each event then gets the cost with which the busiest node works half of the time.
 * 2. The successes are counted, as the earlier rate.
 * 3. The rate of arrivals is several times higher for a short time.
 * 4. The successes are counted again and again, until half of the earlier rate is back, or the time to adapt is over.
 *
 * That time must be long enough for a node that refuses nothing to work off the spike. Then only a system that makes more work
 * out of late work, or that never resumes, breaks the law.
 */

import type { Operation } from '../check/linearizability/history.js';
import type { LastingSettings, Spike, SpikeRecord } from '../scenario/lasting.js';
import type { FurtherRounds } from '../workload/further-rounds.js';
import { callAt, nodesInUse, type World } from '../world/state.js';

export const RATE_RETURNS = 'the earlier rate returns';

/** How a spike has ended. */
export type SpikeResult =
  | { readonly type: 'Returned' }
  /** The system served too little before the spike for a comparison, or the cost of events alone took a third of its successes. */
  | { readonly type: 'Unjudged' }
  | { readonly type: 'Lost'; readonly words: string; readonly isQueueGrowing: boolean };

export interface SpikeSetup<S, M, Q, A, D> {
  readonly world: World<S, M, Q, A, D>;
  readonly settings: LastingSettings;
  readonly spike: Spike;
  readonly clients: FurtherRounds;
  readonly isSuccess: (answered: Operation<unknown, unknown>) => boolean;
}

const MS = 1_000;
/** With fewer successes, chance decides. */
const ENOUGH = 12;
/** The plot has this many points for each measured time. */
const POINTS = 4;
/** A node with this many waiting events is overloaded. At half load, it seldom has more than a few. */
const LONG_QUEUE = 20;

/** Calls `then` once, with the nodes still under load. */
export function runSpike<S, M, Q, A, D>(
  setup: SpikeSetup<S, M, Q, A, D>,
  then: (result: SpikeResult) => void,
): void {
  const { world, settings, spike, clients } = setup;
  const { gapUs, times, timeoutMs } = spike;
  const measureUs = settings.measureMs * MS;
  const startUs = world.nowUs;
  const fromUs = startUs + 2 * measureUs;
  const untilUs = fromUs + spike.forMs * MS;
  const lastUs = untilUs + settings.adaptMs * MS + measureUs;
  clients.arrive({ fromUs: startUs, untilUs: fromUs, gapUs, timeoutMs });
  clients.arrive({ fromUs, untilUs, gapUs: Math.ceil(gapUs / times), timeoutMs });
  clients.arrive({ fromUs: untilUs, untilUs: lastUs, gapUs, timeoutMs });

  let eventUs = 0;
  let withoutCost = 0;
  /** The waiting events of all nodes, at each count after the spike. */
  const queued: number[] = [];
  const note = (): void => {
    const served = servedSince(setup, startUs + measureUs, Math.ceil(measureUs / POINTS));
    if (world.lasting !== undefined)
      world.lasting = { ...world.lasting, spike: { eventUs, fromUs, untilUs, ...served } };
  };
  const lastSuccesses = (): number =>
    successesOf(setup).filter((atUs) => atUs > world.nowUs - measureUs).length;
  const awaitReturn = (earlier: number): void => {
    note();
    const now = lastSuccesses();
    queued.push(nodesInUse(world).reduce((sum, { inbox }) => sum + inbox.length, 0));
    if (2 * now >= earlier) return then({ type: 'Returned' });
    if (world.nowUs + measureUs <= lastUs)
      return callAt(world, world.nowUs + measureUs, () => awaitReturn(earlier));
    const [longest] = nodesInUse(world).toSorted((a, b) => b.inbox.length - a.inbox.length);
    const { id = 0, inbox = [] } = longest ?? {};
    const isLong = inbox.length >= LONG_QUEUE;
    const isQueueGrowing = isLong && (queued.at(-1) ?? 0) > (queued[queued.length >>> 1] ?? 0);
    const words =
      `${earlier} operations succeeded in ${settings.measureMs} ms before a spike of load, ` +
      `but only ${now} do ${(world.nowUs - untilUs) / MS} ms after it` +
      (isLong ? `. ${inbox.length} events wait at node ${id}` : '');
    then({ type: 'Lost', words, isQueueGrowing });
  };

  const busiest = countEvents(world);
  callAt(world, startUs + measureUs, () => {
    withoutCost = lastSuccesses();
    eventUs = Math.ceil(measureUs / (2 * Math.max(1, busiest())));
    for (const node of world.nodes) node.eventUs = eventUs;
    note();
  });
  callAt(world, fromUs, () => {
    const earlier = lastSuccesses();
    if (earlier < ENOUGH || 3 * earlier < 2 * withoutCost) return then({ type: 'Unjudged' });
    callAt(world, untilUs + measureUs, () => awaitReturn(earlier));
  });
}

/** Lets the nodes work without any cost. The result ends the count, and gives the most events that one node has taken. */
function countEvents<S, M, Q, A, D>(world: World<S, M, Q, A, D>): () => number {
  for (const node of world.nodes) Object.assign(node, { turnUs: 0, eventUs: 0 });
  const counts = new Map<number, number>();
  const { onStep } = world;
  world.onStep = (node, before, events, step) => {
    counts.set(node, (counts.get(node) ?? 0) + events.length);
    return onStep?.(node, before, events, step);
  };
  return () => {
    world.onStep = onStep;
    return Math.max(0, ...counts.values());
  };
}

/** The times at which the successes reached their clients. */
function successesOf<S, M, Q, A, D>({ clients, isSuccess }: SpikeSetup<S, M, Q, A, D>): readonly number[] {
  // The other clients have finished before anything is counted.
  return clients.history.flatMap((each) =>
    each.answeredAt !== undefined && isSuccess(each) ? each.answeredAt : [],
  );
}

function servedSince<S, M, Q, A, D>(
  setup: SpikeSetup<S, M, Q, A, D>,
  firstUs: number,
  stepUs: number,
): Pick<SpikeRecord, 'firstUs' | 'stepUs' | 'arrivals' | 'successes'> {
  const length = Math.floor((setup.world.nowUs - firstUs) / stepUs);
  const byStep = (times: readonly number[]): readonly number[] =>
    Array.from(
      { length },
      (_, step) => times.filter((us) => Math.floor((us - firstUs) / stepUs) === step).length,
    );
  const arrivals = byStep(setup.clients.history.map(({ invokedAt }) => invokedAt));
  return { firstUs, stepUs, arrivals, successes: byStep(successesOf(setup)) };
}
