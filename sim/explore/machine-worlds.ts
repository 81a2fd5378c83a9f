/** Applies an action to a whole explored state. */

import { nodeId, type NodeId } from '../../core/machine/units.js';
import type { Observer } from '../world/state.js';
import type { AssumedSpec } from './assumed.js';
import { dropEarlier } from './link-order.js';
import { CRASH, DUPLICATE, LOSS, PASS, type Budgets } from './machine-budgets.js';
import type { Parts } from './machine-parts.js';
import type { Flight, MachineAction, Place, Remembered, World } from './machine-spec.js';
import { breachOf, createLocalStep, type LocalEvent } from './machine-steps.js';
import type { Breach } from './model.js';

interface Worlds<State, Message, Request, Answer, Stored, History> {
  readonly boot: (
    observer: Observer<State, Message, Request, Answer, Stored> | undefined,
  ) => World<State, Message, Stored, History>;
  readonly act: (
    world: World<State, Message, Stored, History>,
    action: MachineAction<Message, Request>,
    observer: Observer<State, Message, Request, Answer, Stored> | undefined,
  ) => World<State, Message, Stored, History>;
}

export function createWorlds<State, Message, Request, Answer, Stored, History>(
  spec: AssumedSpec<State, Message, Request, Answer, Stored, History>,
  parts: Parts<State, Message, Request, Stored, History>,
  { budgets, overflows, timerBudget }: Budgets<State, Message, Stored, History>,
): Worlds<State, Message, Request, Answer, Stored, History> {
  type W = World<State, Message, Stored, History>;
  type P = Place<State, Stored>;
  type Look = Observer<State, Message, Request, Answer, Stored>;
  type Action = MachineAction<Message, Request>;
  const { projection, watch, reduction = true } = spec;
  const { historyOf, placeOf } = parts;
  const ids = Array.from({ length: spec.nodes }, (_, i) => nodeId(i + 1));
  const step = createLocalStep(spec, parts);

  /** A mutable copy of a world, private to one action. */
  interface Draft {
    readonly nodes: P[];
    readonly flights: Flight<Message>[];
    readonly spent: readonly number[];
    asked: number;
    history: Remembered<History>;
    breach: Breach | undefined;
  }

  const draftOf = (world: W, budget?: number): Draft => ({
    nodes: world.nodes.slice(),
    flights: world.flights.slice(),
    spent:
      budget === undefined ? world.spent : world.spent.map((count, i) => (i === budget ? count + 1 : count)),
    asked: world.asked,
    history: world.history,
    breach: undefined,
  });

  const happen = (
    draft: Draft,
    node: NodeId,
    event: LocalEvent<Message, Request>,
    observer: Look | undefined,
  ): void => {
    const known = draft.nodes[node - 1] as P;
    const { place, sends, happened, breach } = step(known, event, observer);
    draft.nodes[node - 1] = place;
    for (const flight of sends) draft.flights.push(flight);
    draft.breach = breach;
    if (happened !== undefined && watch !== undefined && breach === undefined) {
      try {
        const value = watch.after(draft.history.value, draft, happened);
        if (value !== draft.history.value) draft.history = historyOf(value);
      } catch (error) {
        draft.breach = breachOf(error);
      }
    }
    const { pending } = place;
    if (spec.disk === 'instant' && pending.length > 0 && draft.breach === undefined) {
      happen(draft, node, { type: 'Sync', writes: pending.length }, observer);
    }
    if (reduction) dropIgnored(draft, place);
  };

  /** Removes the messages to and from the changed node that their receivers will always ignore. */
  const dropIgnored = (draft: Draft, changed: P): void => {
    if (projection?.ignores === undefined) return;
    for (let i = draft.flights.length - 1; i >= 0; i -= 1) {
      const { from, to, message } = draft.flights[i] as Flight<Message>;
      if (to !== changed.node && from !== changed.node) continue;
      const { state, stored } = draft.nodes[to - 1] as P;
      if (state !== undefined && projection.ignores(state, stored, message)) draft.flights.splice(i, 1);
    }
  };

  /** Moves all clocks until that of `node` shows `until`. A message whose time has passed is lost. */
  const passTime = (
    draft: Draft,
    node: NodeId,
    until: number | undefined,
    observer: Look | undefined,
  ): void => {
    const { now } = draft.nodes[node - 1] as P;
    if (until === undefined || until <= now) return;
    for (const other of draft.nodes.slice())
      happen(draft, other.node, { type: 'SetClock', now: until + (other.now - now) }, observer);
    if (spec.linkMs !== undefined)
      draft.flights.splice(0, Infinity, ...draft.flights.filter(({ dueAt = until }) => dueAt >= until));
  };

  const act = (world: W, action: Action, observer: Look | undefined): W => {
    switch (action.type) {
      case 'Deliver': {
        const draft = draftOf(world);
        const [flight] = draft.flights.splice(action.flight, 1);
        if (spec.linksKeepOrder === true)
          dropEarlier(draft.flights, flight as Flight<Message>, action.flight);
        passTime(draft, action.to, flight?.dueAt, observer);
        happen(draft, action.to, { type: 'Deliver', flight: flight as Flight<Message> }, observer);
        return draft;
      }
      case 'Lose': {
        const draft = draftOf(world, overflows(world) || spec.neverLoses === true ? undefined : LOSS);
        const [flight] = draft.flights.splice(action.flight, 1);
        if (spec.neverLoses === true) passTime(draft, action.to, flight?.dueAt, observer);
        return draft;
      }
      case 'Duplicate': {
        const draft = draftOf(world, DUPLICATE);
        draft.flights.push(draft.flights[action.flight] as Flight<Message>);
        return draft;
      }
      case 'OffsetWall': {
        // For a negative offset, set the other nodes' clocks ahead instead, so that no clock shows less than 0.
        const { node, byMs } = action;
        return boot(observer, (id) => Math.max(0, id === node ? byMs : -byMs));
      }
      case 'FireTimer':
      case 'FireTimerAndSetWall': {
        const { state, timerAt } = world.nodes[action.node - 1] as P;
        const draft = draftOf(world, timerBudget(state as State));
        if (spec.commonClock === true) passTime(draft, action.node, timerAt, observer);
        happen(draft, action.node, { type: action.type }, observer);
        return draft;
      }
      case 'PassTime': {
        const draft = draftOf(world, PASS);
        happen(draft, action.node, { type: 'PassTime' }, observer);
        return draft;
      }
      case 'Sync': {
        const draft = draftOf(world);
        happen(draft, action.node, { type: 'Sync', writes: 1 }, observer);
        return draft;
      }
      case 'Crash': {
        const draft = draftOf(world, CRASH);
        happen(draft, action.node, { type: 'Crash', writes: action.surviving }, observer);
        if (reduction) happen(draft, action.node, { type: 'Start' }, observer);
        return draft;
      }
      case 'Restart': {
        const draft = draftOf(world);
        happen(draft, action.node, { type: 'Start' }, observer);
        return draft;
      }
      case 'Ask': {
        const { node, token, request } = action;
        const draft = draftOf(world);
        draft.asked += 1;
        happen(draft, node, { type: 'Ask', token, request }, observer);
        return draft;
      }
    }
  };

  const boot = (observer: Look | undefined, wallOf: (node: NodeId) => number = () => 0): W => {
    const nowhere = { state: undefined, now: 0, timerAt: undefined, run: 0, stored: [], pending: [] };
    const draft: Draft = {
      nodes: ids.map((node) => placeOf({ node, ...nowhere, wall: spec.wallClocks && { now: wallOf(node) } })),
      flights: [],
      spent: budgets.map(() => 0),
      asked: 0,
      history: historyOf(watch?.initial as History),
      breach: undefined,
    };
    for (const id of ids) if (draft.breach === undefined) happen(draft, id, { type: 'Start' }, observer);
    return draft;
  };

  return { boot, act };
}
