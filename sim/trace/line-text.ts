/** Describes the lines of a trace and their causes. */

import type { EventCause } from './causes.js';
import type { TraceLine } from './record.js';
import type { Moment } from './subject.js';
import { hasStates, type Timeline } from './timeline.js';

export const NO_STATES = 'states are unknown here, because the replay has parted from the record';

/** Milliseconds with three digits behind the point. */
export function describeTime(us: number): string {
  return `${(us / 1_000).toFixed(3)} ms`;
}

/** Number, time and node of a line. */
export function describeHead(line: TraceLine): string {
  return `${String(line.n).padStart(6)} ${describeTime(line.at).padStart(13)}  ${describeNode(line)}`;
}

/** Names a node. A host's name is shown together with its number, because the debugger's commands take the number. */
export function describeNode({ node, name }: Pick<TraceLine, 'node' | 'name'>): string {
  return name === undefined ? `node ${node}` : `node ${node} (${name})`;
}

/** Describes the input of a line, without its effects. */
export function describeInput(line: TraceLine): string {
  if (line.says !== undefined) return line.says;
  if ('crash' in line) return 'crashes';
  return 'start' in line ? `starts with ${line.start.stored.length} records` : line.saw.join('; ');
}

/** Describes the effects of a line's step. */
export function describeEffects(
  { subject, parted }: Timeline,
  { line, effects, after }: Moment,
): readonly string[] {
  if (parted !== undefined && line.n >= parted.n && 'did' in line) return line.did;
  const notes = after === undefined ? undefined : subject.notesOf?.(after);
  return [...effects.map((effect) => subject.describeEffect(effect)), ...(notes ?? [])];
}

/** Describes a line in full: its input, and below it the node's effects. */
export function tellMoment(timeline: Timeline, moment: Moment): readonly string[] {
  const [input, ...did] = timeline.wordsOf?.(moment.line.n) ?? [
    describeInput(moment.line),
    ...describeEffects(timeline, moment),
  ];
  const head = `${describeHead(moment.line)}  ${input}`;
  return did.length === 0 ? [head] : [head, `${' '.repeat(30)}-> ${did.join('; ')}`];
}

/** Describes the cause of an event of a line. */
export function describeCause(
  timeline: Timeline,
  { line, events }: Moment,
  event: number,
  cause: EventCause,
): string {
  const happened = events[event];
  switch (cause.type) {
    case 'Sent': {
      const from = timeline.moments[cause.n - 1]?.line;
      const late = from === undefined ? '' : ` ${describeTime(line.at - from.at)} earlier`;
      const message =
        happened?.type === 'MessageReceived' ? timeline.subject.describeMessage(happened.message) : 'it';
      return `line ${cause.n} (node ${from?.node}) sent${late}: ${message}${cause.copy ? ' (this is a copy)' : ''}`;
    }
    case 'TimerSet':
      return `a timer went off that line ${cause.n} set`;
    case 'Read':
      return `line ${cause.n} asked the disk for it`;
    case 'Written':
      return `line ${cause.lines.join(', ')} wrote what is now ${happened?.type === 'WriteFailed' ? 'lost' : 'durable'}`;
    case 'Asked':
      return 'a client asked';
    case 'Unproved':
      return 'one of several equal messages arrived; the record does not say which';
    case 'Unknown':
      if (!hasStates(timeline, line.n)) return 'the record does not give the cause';
      return happened?.type === 'TimerFired'
        ? 'a timer went off that nobody set'
        : 'of something outside of the trace';
  }
}
