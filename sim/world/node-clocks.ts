/** The clocks and the timer of a node. The timer is due by the node's own clock, so a change of that clock schedules it again. */

import type { NodeId } from '../../core/machine/units.js';
import type { ClockChange } from '../scenario/schedule.js';
import { drawBelow, drawBetween, streamOf } from './chance.js';
import { changeClock, EPOCH_MS, readClocks, whenMonotonic, type NodeClock } from './clock.js';
import { pushEvent } from './event-queue.js';
import type { SimNode, World, WorldSettings } from './state.js';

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
export function restartClock<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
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
  world: World<S, M, Q, A, D>,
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

/** Schedules the node's timer. Call it again when the node's clock is changed. */
export function armTimer<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  node.timer += 1;
  if (node.timerAt === undefined) return;
  const dueUs = whenMonotonic(node.clock, node.timerAt);
  if (dueUs === undefined) return;
  const tickUs = world.calm ? 0 : (world.settings.host.timerTickMs ?? 0) * 1_000;
  const atUs = tickUs === 0 ? dueUs : Math.ceil(dueUs / tickUs) * tickUs;
  const { timer, run } = node;
  pushEvent(world.queue, Math.max(world.nowUs, atUs), { type: 'Timer', node: node.id, run, timer });
}
