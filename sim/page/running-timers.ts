/** The timers that a node of a user's machine has set, for the picture of the cluster. */

import { formOfSubject } from '../system/form-of.js';
import { actorsOf } from '../system/plain-subject.js';
import { oneLine } from '../story/rows.js';
import { timersIn } from '../story/steps.js';
import type { Moment } from '../trace/subject.js';
import { lastOfNode, type Timeline } from '../trace/timeline.js';
import type { RunningTimer } from './protocol.js';

export const MAX_TIMERS = 3;
const MAX_NAME_CHARS = 16;
/** The number of a node's steps that are searched for its last `SetTimer`. */
const SEARCHED = 200;

/** The earliest timers after the node's step `last`. Since that step, its clock is taken to run at the true rate. */
export function runningTimers(timeline: Timeline, last: Moment, atUs: number): readonly RunningTimer[] {
  const { line, after } = last;
  if ('crash' in line || !formOfSubject(timeline.subject).showsTimers) return [];
  const nowMs = ('turn' in line ? line.turn : line.start).monotonic + (atUs - line.at) / 1_000;
  return (actorsOf(after) === undefined ? alarmOf(timeline, last) : timersIn(after))
    .toSorted((a, b) => a.at - b.at)
    .slice(0, MAX_TIMERS)
    .map(({ at, name, message }) => {
      const { type } = Object(message) as { readonly type?: unknown };
      return {
        name: oneLine(name ?? (typeof type === 'string' ? type : 'timer'), MAX_NAME_CHARS),
        leftMs: Math.max(0, Math.round(at - nowMs)),
      };
    });
}

function alarmOf(timeline: Timeline, last: Moment): ReturnType<typeof timersIn> {
  let moment: Moment | undefined = last;
  for (let steps = 0; moment !== undefined && steps < SEARCHED; steps += 1) {
    const set = moment.effects.findLast((effect) => effect.type === 'SetTimer');
    if (set !== undefined) return [{ at: set.at }];
    if ('start' in moment.line || moment.events.some(({ type }) => type === 'TimerFired')) break;
    moment = lastOfNode(timeline, moment.line.node, moment.line.n - 1);
  }
  return [];
}
