/**
 * A model for exploring every schedule of a few nodes, which run unchanged machines.
 *
 * Each random decision of the simulator is a choice here, and all choices are explored: which message is delivered, lost or
 * duplicated next; which timer fires; when a write becomes durable; which node crashes, and how many of its pending writes
 * survive. The network keeps no order, unless `linksKeepOrder` is set. Budgets, which are part of a state, bound the actions that
 * could repeat for ever.
 *
 * Every node has its own clock. The clock stands still, except that it jumps to the timer's time when the timer fires, and to
 * `passTo` when time matters to a machine without a timer (a lease that expires). These two actions model that any time may pass
 * before any step. A timer that fires late is not covered. With `commonClock` all clocks jump together, so the timers of the
 * other nodes may be late. `assumed.ts` has the wall clocks of a system. Entropy is constant. Times and write numbers in states
 * grow without bound, although behaviour does not depend on their absolute values. A `Projection` selects the parts of a state
 * that decide its future, so that states which behave alike are merged.
 *
 * These reductions are sound for properties of the states of single nodes and of the messages and answers sent so far (`Always`
 * properties, and checks of a `Watch`):
 *
 * - A crashed node restarts at once. While down, a node does nothing, and losing a message to it is equivalent to leaving the
 *   message in flight. So a crash can be moved to just before the restart. A node that stays down is one that takes no more
 * steps.
 * - A message that its receiver will always ignore (`Projection.ignores`) is removed at once. Its delivery commutes with
 *   everything and changes nothing, so it is an ample set of one in partial order reduction.
 * - A loss is an action only if `losses` allows it. Otherwise a message that is never delivered counts as lost.
 */

import { ofRoles } from '../scenario/wording.js';
import type { Assumed, AssumedSpec } from './assumed.js';
import { put, putText, type Fingerprint } from './fingerprint.js';
import { isFirstOfLink, printsInOrder } from './link-order.js';
import { CRASH, createBudgets, DUPLICATE, LOSS, PASS } from './machine-budgets.js';
import { createParts } from './machine-parts.js';
import type { MachineAction, MachineModel, MachineSpec, Place, World } from './machine-spec.js';
import { wallAtTimer } from './machine-steps.js';
import { createWorlds } from './machine-worlds.js';

/**
 * Makes a model for `explore` from a machine: every order of its messages, timers, writes and crashes within bounds.
 *
 * @throws Error when the settings contradict each other.
 */
export function machineModel<State, Message, Request, Answer, Stored, History = undefined>(
  spec: MachineSpec<State, Message, Request, Answer, Stored, History>,
): MachineModel<State, Message, Request, Answer, Stored, History> {
  type W = World<State, Message, Stored, History>;
  type Action = MachineAction<Message, Request>;

  const { bounds, projection } = spec;
  const { linksKeepOrder = false, neverLoses = false, linkMs, mayCrash, wallClocks } = spec as Assumed;
  const requests = spec.requests ?? [];
  if (spec.symmetry === true && projection === undefined) {
    throw new Error('symmetry needs a projection: only that knows where a state names nodes');
  }
  if (spec.commonClock === true && (projection !== undefined || spec.passTo !== undefined)) {
    throw new Error('a common clock cannot go with a projection or `passTo`: both treat each clock alone');
  }
  const parts = createParts(spec);
  const limits = createBudgets(spec);
  const { namings } = parts;
  const { left, overflows, timerBudget } = limits;
  const { act, boot } = createWorlds(spec, parts, limits);

  const actions = (world: W): readonly Action[] => {
    if (world.breach !== undefined) return [];
    const enabled: Action[] = [];
    const full = overflows(world);
    const latest = linkMs === undefined ? Infinity : nextDeadline(world, neverLoses);
    world.flights.forEach((waiting, flight) => {
      // Equal messages have the same successors, so only the first of them gets actions.
      if (world.flights.indexOf(waiting) < flight) return;
      const { from, to, message, dueAt = 0 } = waiting;
      const isUp = world.nodes[to - 1]?.state !== undefined;
      if (neverLoses) {
        if (full || dueAt > latest || (linksKeepOrder && !isFirstOfLink(world.flights, flight))) return;
        enabled.push({ type: isUp ? 'Deliver' : 'Lose', flight, from, to, message });
        return;
      }
      if (full) {
        enabled.push({ type: 'Lose', flight, from, to, message });
        return;
      }
      if (isUp && dueAt <= latest) enabled.push({ type: 'Deliver', flight, from, to, message });
      if (left(world, LOSS)) enabled.push({ type: 'Lose', flight, from, to, message });
      if (!linksKeepOrder && left(world, DUPLICATE))
        enabled.push({ type: 'Duplicate', flight, from, to, message });
    });
    if (full) return enabled;
    const crashed = mayCrash === undefined ? [] : world.nodes.filter(hasCrashed).map(({ node }) => node);
    for (const place of world.nodes) {
      const { node, state, now, timerAt, pending, run } = place;
      if (state === undefined) {
        enabled.push({ type: 'Restart', node });
        continue;
      }
      if (pending.length > 0) enabled.push({ type: 'Sync', node });
      if (timerAt !== undefined && timerAt <= latest && left(world, timerBudget(state))) {
        enabled.push({ type: 'FireTimer', node });
        if (wallClocks?.type === 'Jumping' && wallAtTimer(place) < Math.max(now, timerAt))
          enabled.push({ type: 'FireTimerAndSetWall', node });
      }
      if (left(world, PASS) && spec.passTo?.(state, now) !== undefined)
        enabled.push({ type: 'PassTime', node });
      if (left(world, CRASH) && (run > 1 || mayCrash?.([...crashed, node]) !== false)) {
        for (let surviving = 0; surviving <= pending.length; surviving += 1) {
          enabled.push({ type: 'Crash', node, surviving });
        }
      }
      const request = requests[world.asked];
      if (request !== undefined && (spec.accepts?.(state, request) ?? true)) {
        enabled.push({ type: 'Ask', node, token: world.asked + 1, request });
      }
    }
    for (const ask of spec.asks?.(world.history.value) ?? []) {
      if (world.nodes[ask.node - 1]?.state !== undefined) enabled.push({ type: 'Ask', ...ask });
    }
    if (world === initial && wallClocks?.type === 'Steady' && wallClocks.apartMs > 0 && spec.nodes > 1) {
      for (const { node } of world.nodes)
        for (const byMs of [wallClocks.apartMs, -wallClocks.apartMs])
          enabled.push({ type: 'OffsetWall', node, byMs });
    }
    return enabled;
  };

  const fingerprint = (world: W, into: Fingerprint): void => {
    const history = world.history.prints;
    const flights = linksKeepOrder ? printsInOrder(world.flights) : world.flights;
    let low = 0;
    let high = 0;
    for (let i = 0; i < namings.length * 2; i += 2) {
      let sumLow = history[i] as number;
      let sumHigh = history[i + 1] as number;
      for (const { prints } of world.nodes) {
        sumLow = (sumLow + (prints[i] as number)) | 0;
        sumHigh = (sumHigh + (prints[i + 1] as number)) | 0;
      }
      for (const { prints } of flights) {
        sumLow = (sumLow + (prints[i] as number)) | 0;
        sumHigh = (sumHigh + (prints[i + 1] as number)) | 0;
      }
      if (i === 0 || sumHigh < high || (sumHigh === high && sumLow < low)) {
        low = sumLow;
        high = sumHigh;
      }
    }
    put(into, low);
    put(into, high);
    put(into, world.flights.length);
    for (const count of world.spent) put(into, count);
    put(into, world.asked);
    if (world.breach !== undefined) putText(into, world.breach.property);
  };

  const initial = boot(undefined);
  return {
    initial: [initial],
    actions,
    next: (world, action) => act(world, action, undefined),
    fingerprint,
    properties: [
      { type: 'Always', name: 'nothing is broken', breach: ({ breach }) => breach },
      ...(spec.properties ?? []),
    ],
    withinBound: (world) =>
      (bounds.overflow === 'lose' || !overflows(world)) && (spec.withinBound?.(world) ?? true),
    describe: (action) => describeAction(spec, action),
    walk: (steps, observer) => {
      // If the first action is `OffsetWall`, that action starts the nodes, so they are not started here.
      let world = steps[0]?.type === 'OffsetWall' ? initial : boot(observer);
      for (const action of steps) world = act(world, action, observer);
      return world;
    },
  };
}

/**
 * For links with a fixed delay: the time beyond which the clock cannot advance, because a pending write, a timer, or a message
 * that must arrive is due then.
 */
function nextDeadline(
  { nodes, flights }: World<unknown, unknown, unknown, unknown>,
  neverLoses: boolean,
): number {
  return Math.min(
    ...nodes.map(({ now, pending, timerAt = Infinity }) =>
      pending.length > 0 ? now : Math.max(now, timerAt),
    ),
    ...(neverLoses ? flights.map(({ dueAt = Infinity }) => dueAt) : []),
  );
}

function hasCrashed({ state, run }: Place<unknown, unknown>): boolean {
  return state === undefined || run > 1;
}

function describeAction<State, Message, Request, Answer, Stored, History>(
  { describeMessage, describeRequest, roles }: AssumedSpec<State, Message, Request, Answer, Stored, History>,
  action: MachineAction<Message, Request>,
): string {
  const { member } = ofRoles(roles);
  switch (action.type) {
    case 'Deliver':
    case 'Lose':
    case 'Duplicate': {
      const said = describeMessage?.(action.message) ?? JSON.stringify(action.message);
      const verb = { Deliver: 'gets', Lose: 'loses', Duplicate: 'will get twice' }[action.type];
      return `${member(action.to)} ${verb}, from ${action.from}: ${said}`;
    }
    case 'FireTimer':
      return `${member(action.node)}: timer`;
    case 'FireTimerAndSetWall':
      return `${member(action.node)}: timer, and its wall clock catches up`;
    case 'OffsetWall':
      return `${member(action.node)}: its wall clock is ${Math.abs(action.byMs)} ms ${action.byMs > 0 ? 'ahead of' : 'behind'} the others`;
    case 'PassTime':
      return `${member(action.node)}: time passes`;
    case 'Restart':
      return `${member(action.node)} starts again`;
    case 'Sync':
      return `${member(action.node)}: its oldest write is durable`;
    case 'Crash':
      return `${member(action.node)} crashes; of the writes under way ${action.surviving} survive`;
    case 'Ask':
      return `${member(action.node)} is asked: ${describeRequest?.(action.request) ?? JSON.stringify(action.request)}`;
  }
}
