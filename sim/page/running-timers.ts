/** The timers that a node of a user's machine has set, for the picture of the cluster. */

import { formOfSubject } from '../system/form-of.js';
import { oneLine } from '../story/rows.js';
import type { Moment } from '../trace/subject.js';
import type { Timeline } from '../trace/timeline.js';
import type { RunningTimer } from './protocol.js';

export const MAX_TIMERS = 3;
const MAX_NAME_CHARS = 16;

/** The earliest timers after the node's step `last`. Since that step, its clock is taken to run at the true rate. */
export function runningTimers(timeline: Timeline, last: Moment, atUs: number): readonly RunningTimer[] {
  const { line } = last;
  if ('crash' in line) return [];
  const nowMs = ('turn' in line ? line.turn : line.start).monotonic + (atUs - line.at) / 1_000;
  return (formOfSubject(timeline.subject).timersAfter?.(timeline, last) ?? [])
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
