/** The steps of a run for a failure report, each with its state changes and with the disk sync that completes its write. */

import { actorsOf, isTimer, timersIn } from '../system/timers.js';
import { findCauses } from '../trace/causes.js';
import type { TraceLine } from '../trace/record.js';
import { declaresFields, type Moment } from '../trace/subject.js';
import { momentAt, stateBefore, type Timeline } from '../trace/timeline.js';
import { bookkeepingFields } from './bookkeeping.js';
import { changesOf, type StateChange } from './changes.js';
import { isHidden } from './hidden-fields.js';

export interface StoryStep {
  readonly moment: Moment;
  readonly changes: readonly StateChange[];
  /** The messages or names of the timers that fired, where the state holds them. */
  readonly timers: readonly unknown[];
  /** The node's next step, if it followed at once and only received the completion of this step's write. */
  readonly synced?: Moment | undefined;
}

/** The completion of a write is shown in the row of the writing step if it is the next trace line, or comes within this time. */
export const AT_ONCE_US = 2_000;

/**
 * The steps in the trace lines from `first` to `last`, with their state changes. Even with `every field`, the changes leave out
 * timers, the numbers of disk writes, and output that waits for a disk write.
 */
export function stepsOf(
  timeline: Timeline,
  first: number,
  last: number,
  fields: 'all but timers' | 'every field' | 'no bookkeeping',
): readonly StoryStep[] {
  const all = timeline.moments.slice(first - 1, last).map((moment) => {
    const { line, before, after } = moment;
    const was = 'start' in line ? stateBefore(timeline, line.node, line.n) : before;
    return { moment, changes: changesOf(timeline.subject, was, after) };
  });
  const hasActors = all.some(({ moment }) => actorsOf(moment.after) !== undefined);
  const isEvery = fields === 'every field';
  const hidden =
    declaresFields(timeline.subject) || (hasActors && isEvery) || fields === 'all but timers'
      ? new Set<string>()
      : bookkeepingFields(all, isEvery);
  const steps: StoryStep[] = [];
  const latest = new Map<number, number>();
  for (const { moment, changes: every } of all) {
    const { line } = moment;
    const changes = every.filter(
      (change) =>
        !hidden.has(change.field) &&
        !isHidden(timeline.subject, moment.after, change.keys) &&
        (hasActors ? change.keys[0] === 'actors' : !isOfTheHost(change, line)),
    );
    const place = latest.get(line.node) ?? -1;
    const writer = steps[place];
    if (changes.length === 0 && writer !== undefined && isSyncOf(writer, moment)) {
      steps[place] = { ...writer, synced: moment };
    } else {
      latest.set(line.node, steps.length);
      const lost = every.flatMap(({ how, value }) => (how === 'loses' ? (value as readonly unknown[]) : []));
      steps.push({
        moment,
        changes,
        timers: (hasActors ? timersIn(moment.before) : lost.filter(isTimer))
          .filter(({ at }) => 'turn' in line && at <= line.turn.monotonic)
          .map(({ message, name }) => message ?? name),
      });
    }
  }
  return steps;
}

export function linesOfStep({ moment, synced }: StoryStep): readonly number[] {
  return synced === undefined ? [moment.line.n] : [moment.line.n, synced.line.n];
}

/** Whether the change is only the framework's bookkeeping: a timer that is set or removed, or the incarnation after a start. */
function isOfTheHost({ value }: StateChange, line: TraceLine): boolean {
  return (
    (Array.isArray(value) && value.some(isTimer)) || ('start' in line && value === line.start.incarnation)
  );
}

function isSyncOf({ moment, synced }: StoryStep, { line, events: [event, ...more] }: Moment): boolean {
  return (
    synced === undefined &&
    event?.type === 'WriteCompleted' &&
    more.length === 0 &&
    moment.effects.findLast((effect) => effect.type === 'Persist')?.write === event.write &&
    (line.n === moment.line.n + 1 || line.at - moment.line.at <= AT_ONCE_US)
  );
}

/** Returns a predicate that tells whether a trace line is in the causal past of line `n` (Lamport's happened-before). */
export function causalPast(timeline: Timeline, n: number): (line: number) => boolean {
  const { ofEvents } = findCauses(timeline);
  const reach = new Map([[momentAt(timeline, n).line.node, n]]);
  const isPast = (line: number): boolean => line <= (reach.get(momentAt(timeline, line).line.node) ?? 0);
  for (let line = n; line >= 1; line -= 1) {
    if (!isPast(line)) continue;
    for (const cause of ofEvents[line - 1] ?? []) {
      if (cause.type === 'Sent' && !isPast(cause.n))
        reach.set(momentAt(timeline, cause.n).line.node, cause.n);
    }
  }
  return isPast;
}
