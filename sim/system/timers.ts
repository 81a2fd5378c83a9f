/** The timers that a user's machine has set. Actors keep theirs in their state, and any other machine has one alarm. */

import type { Moment } from '../trace/subject.js';
import { lastOfNode, type Timeline } from '../trace/timeline.js';

/** The number of a node's steps that are searched for its last `SetTimer`. */
const SEARCHED = 200;

/** A timer as `createMachine` keeps it: with a message, or with a name. */
export interface Timer {
  readonly at: number;
  readonly message?: unknown;
  readonly name?: string;
}

export function isTimer(entry: unknown): entry is Timer {
  return (
    typeof entry === 'object' &&
    entry !== null &&
    'at' in entry &&
    typeof entry.at === 'number' &&
    ('message' in entry || ('actor' in entry && 'name' in entry))
  );
}

/** The names of the actors, for a state of `createMachine`. */
export function actorsOf(state: unknown): readonly string[] | undefined {
  const isOfActors = isRecord(state) && 'actors' in state && 'durableWrite' in state && 'held' in state;
  return isOfActors && isRecord(state.actors) ? Object.keys(state.actors) : undefined;
}

/** The timers that the actors of a state have set. */
export function timersIn(state: unknown): readonly Timer[] {
  return actorsOf(state) === undefined
    ? []
    : Object.values(state as object)
        .flat()
        .filter(isTimer);
}

/** The timers of a node after its step `last`. */
export function timersAfter(timeline: Timeline, last: Moment): readonly Timer[] {
  return actorsOf(last.after) === undefined ? alarmOf(timeline, last) : timersIn(last.after);
}

function alarmOf(timeline: Timeline, last: Moment): readonly Timer[] {
  let moment: Moment | undefined = last;
  for (let steps = 0; moment !== undefined && steps < SEARCHED; steps += 1) {
    const set = moment.effects.findLast((effect) => effect.type === 'SetTimer');
    if (set !== undefined) return [{ at: set.at }];
    if ('start' in moment.line || moment.events.some(({ type }) => type === 'TimerFired')) break;
    moment = lastOfNode(timeline, moment.line.node, moment.line.n - 1);
  }
  return [];
}

function isRecord(value: unknown): value is object {
  return Object.prototype.toString.call(value) === '[object Object]';
}
