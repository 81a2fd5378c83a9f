/** Executes one event on one node of an explored state. */

import { ImpossibleState } from '../../core/machine/assert.js';
import type { HostEffect, HostEvent, Machine, Send, Step, Turn } from '../../core/machine/machine.js';
import { monotonicMs, nodeId, wallMs, type NodeId } from '../../core/machine/units.js';
import {
  performStep,
  stoppedNode,
  survivingRecords,
  syncWrites,
  type HostedNode,
} from '../schedule/executor.js';
import { PropertyBroken, type Observer } from '../world/state.js';
import type { AssumedSpec } from './assumed.js';
import type { Parts } from './machine-parts.js';
import type { Flight, Happened, Place } from './machine-spec.js';
import type { Breach } from './model.js';

/** Converts an error of a step to a violation, if it is an error of the system and not of the model. */
export function breachOf(error: unknown): Breach {
  if (error instanceof PropertyBroken)
    return {
      property: error.property,
      detail: error.message,
      ...(error.place !== undefined && { place: error.place }),
    };
  if (error instanceof ImpossibleState) return { property: 'assertions hold', detail: error.message };
  throw error;
}

type Times = Pick<Place<unknown, unknown>, 'now' | 'wall' | 'timerAt'>;

function clocksAt({ now, wall }: Times): Turn<never>['now'] {
  return { monotonic: monotonicMs(now), wall: wallMs(wall?.now ?? now) };
}

/** The reading of a jumping wall clock when the timer fires, unless the clock catches up. */
export function wallAtTimer({ now, wall }: Times): number {
  return Math.max(wall?.now ?? now, wall?.timerAt ?? 0);
}

/** The wall clock after a step that leaves the timer at `at`. */
function withTimer({ now, wall, timerAt }: Times, at: number | undefined): Times['wall'] {
  if (wall === undefined || at === timerAt) return wall;
  return { now: wall.now, timerAt: at === undefined ? undefined : wall.now + at - now };
}

/** Something that happens to one node. */
export type LocalEvent<Message, Request> =
  | { readonly type: 'Deliver'; readonly flight: Flight<Message> }
  | { readonly type: 'Ask'; readonly token: number; readonly request: Request }
  | { readonly type: 'SetClock'; readonly now: number }
  | { readonly type: 'Sync' | 'Crash'; readonly writes: number }
  | { readonly type: 'FireTimer' | 'FireTimerAndSetWall' | 'PassTime' | 'Start' };

interface Outcome<State, Message, Request, Answer, Stored> {
  readonly place: Place<State, Stored>;
  readonly sends: readonly Flight<Message>[];
  /** The step that the machine took, or undefined if it took none. */
  readonly happened: Happened<State, Message, Request, Answer, Stored> | undefined;
  readonly breach: Breach | undefined;
}

/** Applies an event to one node. The outcome is cached, unless an observer is given, which must see the step being taken. */
type LocalStep<State, Message, Request, Answer, Stored> = (
  known: Place<State, Stored>,
  event: LocalEvent<Message, Request>,
  observer: Observer<State, Message, Request, Answer, Stored> | undefined,
) => Outcome<State, Message, Request, Answer, Stored>;

export function createLocalStep<State, Message, Request, Answer, Stored, History>(
  spec: AssumedSpec<State, Message, Request, Answer, Stored, History>,
  { numberOfAsk, flightOf, placeOf }: Parts<State, Message, Request, Stored, History>,
): LocalStep<State, Message, Request, Answer, Stored> {
  type P = Place<State, Stored>;
  type Hosted = HostedNode<State, Message, Stored>;
  type Look = Observer<State, Message, Request, Answer, Stored>;
  type Event = LocalEvent<Message, Request>;
  type Result = Outcome<State, Message, Request, Answer, Stored>;
  const machines = Array.from({ length: spec.nodes }, (_, i) => spec.machineOf(nodeId(i + 1)));

  const wallClocksJump = spec.wallClocks?.type === 'Jumping';

  const keyOf = (event: Event): number => {
    switch (event.type) {
      case 'Deliver':
        return event.flight.number * 8;
      case 'Ask':
        return numberOfAsk(event.token, event.request) * 8 + 1;
      case 'SetClock':
        return -1 - event.now;
      case 'Sync':
        return event.writes * 8 + 2;
      case 'Crash':
        return event.writes * 8 + 3;
      case 'FireTimer':
        return 4;
      case 'PassTime':
        return 5;
      case 'Start':
        return 6;
      case 'FireTimerAndSetWall':
        return 7;
    }
  };

  const outcomeOf = (known: P, event: Event): Result => {
    const key = keyOf(event);
    let outcome = known.outcomes.get(key) as Result | undefined;
    if (outcome === undefined) known.outcomes.set(key, (outcome = workOut(known, event, undefined)));
    return outcome;
  };

  const workOut = (known: P, event: Event, observer: Look | undefined): Result => {
    const { node, stored, pending } = known;
    const quiet = { sends: [], happened: undefined, breach: undefined };
    switch (event.type) {
      case 'Deliver': {
        const { from, message } = event.flight;
        return turn(known, { type: 'MessageReceived', from, message }, observer);
      }
      case 'Ask':
        return turn(known, { type: 'RequestReceived', token: event.token, request: event.request }, observer);
      case 'FireTimer':
      case 'FireTimerAndSetWall': {
        const now = Math.max(known.now, known.timerAt ?? 0);
        const wall = wallClocksJump
          ? { now: event.type === 'FireTimer' ? wallAtTimer(known) : now }
          : known.wall;
        return turn({ ...known, now, wall, timerAt: undefined }, { type: 'TimerFired' }, observer);
      }
      case 'SetClock': {
        const { now } = event;
        const wall = wallClocksJump ? known.wall : known.wall && { now: known.wall.now + now - known.now };
        return { place: placeOf({ ...known, now, wall }), ...quiet };
      }
      case 'PassTime': {
        const now = spec.passTo?.(known.state as State, known.now) ?? known.now;
        return { place: placeOf({ ...known, now }), ...quiet };
      }
      case 'Sync': {
        observer?.synced(node, pending.slice(0, event.writes));
        const { hosted, write, sends } = syncWrites(known as Hosted, event.writes);
        const told = turn({ ...known, ...hosted }, { type: 'WriteCompleted', write }, observer);
        return { ...told, sends: [...sends.flatMap((send) => flightsOf(known, send)), ...told.sends] };
      }
      case 'Crash':
        observer?.synced(node, pending.slice(0, event.writes));
        observer?.crashed(node);
        return { place: stopped(known, event.writes), ...quiet };
      case 'Start': {
        const run = known.run + 1;
        const now = spec.commonClock === true && spec.wallClocks === undefined ? known.now : 0;
        const wall = wallClocksJump ? { now: 0 } : known.wall;
        const fresh = { ...known, now, wall, timerAt: undefined, run, pending: [] };
        const boot = { now: clocksAt(fresh), entropy: 0, incarnation: `${node}.${run}`, stored };
        return perform(fresh, undefined, [], () => {
          const step = machineAt(node).start(boot);
          observer?.started(node, boot, step, 0);
          return step;
        });
      }
    }
  };

  const turn = (
    known: Omit<P, 'prints' | 'outcomes'>,
    event: HostEvent<Message, Request, Stored>,
    observer: Look | undefined,
  ): Result => {
    const before = known.state as State;
    const input: Turn<HostEvent<Message, Request, Stored>> = {
      now: clocksAt(known),
      entropy: 0,
      events: [event],
    };
    return perform(known, before, input.events, () => {
      const step = machineAt(known.node).step(before, input);
      observer?.stepped(known.node, before, input, step, []);
      return step;
    });
  };

  const machineAt = (node: NodeId): Machine<State, Message, Request, Answer, Stored> =>
    machines[node - 1] as Machine<State, Message, Request, Answer, Stored>;

  const flightsOf = (
    { node, now }: Pick<P, 'node' | 'now'>,
    { to, messages }: Send<Message>,
  ): readonly Flight<Message>[] =>
    messages.map((message) =>
      flightOf(node, to, message, spec.linkMs === undefined ? undefined : now + spec.linkMs),
    );

  const stopped = (known: Omit<P, 'prints' | 'outcomes'>, kept: number): P =>
    placeOf({ ...known, ...stoppedNode<State, Message, Stored>(survivingRecords(known, kept)) });

  /** Takes the step, and performs its effects. */
  const perform = (
    known: Omit<P, 'prints' | 'outcomes'>,
    before: State | undefined,
    events: readonly HostEvent<Message, Request, Stored>[],
    take: () => Step<State, HostEffect<Message, Answer, Stored>>,
  ): Result => {
    let step: Step<State, HostEffect<Message, Answer, Stored>>;
    try {
      step = take();
    } catch (error) {
      const breach = breachOf(error);
      return { place: placeOf(known), sends: [], happened: undefined, breach };
    }
    const { state, effects } = step;
    const { hosted, outputs, halt } = performStep(known as Hosted, step);
    const sends = outputs.flatMap((effect) => {
      if (effect.type === 'Read')
        throw new Error(`node ${known.node} reads ${effect.key}: machines that read are not explored`);
      return effect.type === 'Send' ? flightsOf(known, effect) : [];
    });
    const wall = wallClocksJump ? withTimer(known, hosted.timerAt) : known.wall;
    const place = halt === undefined ? placeOf({ ...known, ...hosted, wall }) : stopped(known, 0);
    return {
      place,
      sends,
      happened: { node: known.node, before, after: state, events, effects },
      breach: undefined,
    };
  };

  return (known, event, observer) =>
    observer === undefined ? outcomeOf(known, event) : workOut(known, event, observer);
}
