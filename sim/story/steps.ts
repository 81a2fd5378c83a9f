/** The steps of a run as a story tells them: what the node got, what that changed, and what it sent and answered. */

import { findCauses } from '../trace/causes.js';
import { showData } from '../system/plain-subject.js';
import type { TraceLine } from '../trace/record.js';
import type { Moment } from '../trace/subject.js';
import { momentAt, stateBefore, type Timeline } from '../trace/timeline.js';
import { bookkeepingFields } from './bookkeeping.js';
import { changesOf, declaresFields, isTimer, type StateChange } from './changes.js';
import type { Traffic } from './messages.js';

export interface StoryStep {
  readonly moment: Moment;
  /** Without bookkeeping. */
  readonly changes: readonly StateChange[];
  /** The messages or names of the timers that fired, where the state holds them. */
  readonly timers: readonly unknown[];
  /** The node's next step, if that only heard that this step's write is durable. */
  readonly synced?: Moment | undefined;
}

export interface Steps {
  readonly steps: readonly StoryStep[];
  readonly bookkeeping: ReadonlySet<string>;
}

/** The lines from `first` to `last`. Those of `apart` stay steps of their own. */
export function stepsOf(timeline: Timeline, first: number, last: number, apart: readonly number[]): Steps {
  const all = timeline.moments.slice(first - 1, last).map((moment) => {
    const { line, before, after } = moment;
    const was = 'start' in line ? stateBefore(timeline, line.node, line.n) : before;
    return { moment, changes: changesOf(timeline.subject, was, after) };
  });
  const bookkeeping = declaresFields(timeline.subject) ? new Set<string>() : bookkeepingFields(all);
  const steps: StoryStep[] = [];
  const latest = new Map<number, number>();
  for (const { moment, changes: every } of all) {
    const { line, events } = moment;
    const changes = every.filter((change) => !bookkeeping.has(change.field) && !isOfTheHost(change, line));
    const place = latest.get(line.node) ?? -1;
    const writer = steps[place];
    const isSync = events.length === 1 && events[0]?.type === 'WriteCompleted' && !apart.includes(line.n);
    if (isSync && changes.length === 0 && writer !== undefined && waitsForSync(writer)) {
      steps[place] = { ...writer, synced: moment };
    } else {
      latest.set(line.node, steps.length);
      const lost = every.flatMap(({ how, value }) => (how === 'loses' ? (value as readonly unknown[]) : []));
      steps.push({
        moment,
        changes,
        timers: lost
          .filter(isTimer)
          .filter(({ at }) => 'turn' in line && at <= line.turn.monotonic)
          .map(({ message, name }) => message ?? name),
      });
    }
  }
  return { steps, bookkeeping };
}

/** Timers that come and go, and the name of a new run. */
function isOfTheHost({ value }: StateChange, line: TraceLine): boolean {
  return (
    (Array.isArray(value) && value.some(isTimer)) || ('start' in line && value === line.start.incarnation)
  );
}

function waitsForSync({ moment, synced }: StoryStep): boolean {
  return synced === undefined && moment.effects.some(({ type }) => type === 'Persist');
}

const TIMER_ROOM = 80;
const [MAX_CHANGES, MAX_OF_RESTART, MAX_INPUTS, MAX_OUTPUTS] = [7, 12, 3, 3];

/** The parts of the sentence for a step. Of many changes the first are told. */
export function tellStep(timeline: Timeline, traffic: Traffic, step: StoryStep): readonly string[] {
  const { moment, synced } = step;
  const later = synced === undefined ? [] : tellOutputs(timeline, traffic, synced);
  return [
    ...tellInputs(timeline, traffic, step),
    ...tellChanges(timeline, step),
    ...tellOutputs(timeline, traffic, moment),
    ...later.map((text, i) => (i === 0 ? `after the sync ${text}` : text)),
  ].map(withTypesInFront);
}

function tellInputs(timeline: Timeline, traffic: Traffic, { moment, timers }: StoryStep): readonly string[] {
  const { line, events } = moment;
  if ('crash' in line) return ['crashes'];
  if ('start' in line) {
    if (stateBefore(timeline, line.node, line.n) === undefined) return ['starts'];
    const keys = line.start.stored.map(([key]) => key);
    const stored = keys.length > MAX_OF_RESTART ? `${keys.length} records` : keys.join(', ') || 'nothing';
    return [`restarts with ${stored} on its disk`];
  }
  const inputs = events.map((event, i) => {
    if (event.type === 'TimerFired' && timers.length > 0)
      return `timer ${timers.map((message) => showData(message, TIMER_ROOM)).join(', ')}`;
    if (event.type !== 'MessageReceived') return line.saw[i] ?? '';
    const how = traffic.arrivalOf(line.n, i);
    const message = timeline.subject.describeMessage(event.message);
    return `gets ${message} from ${event.from}${how === undefined ? '' : ` (${how})`}`;
  });
  return [
    ...atMost(inputs, MAX_INPUTS, 'inputs'),
    ...(line.turn.bent ?? []).map((point) => `bends ${point}`),
  ];
}

/** Where the author describes states, the description stands for the changes, except for what is lost, falls or repeats. */
function tellChanges(timeline: Timeline, { moment, changes }: StoryStep): readonly string[] {
  const { line, before, after } = moment;
  const [was, is] = [before, after].map((state) =>
    state === undefined ? undefined : timeline.subject.stateInWords?.(state),
  );
  const isDescribed = was !== undefined && is !== undefined && was !== is;
  const told = isDescribed
    ? changes.filter(({ how }) => how === 'loses' || how === 'falls' || how === 'repeats')
    : changes;
  const texts = told.map((change) => change.text());
  return [
    ...(isDescribed ? [`is now ${is}`] : []),
    ...atMost(texts, 'start' in line ? MAX_OF_RESTART : MAX_CHANGES, 'changes'),
  ];
}

function tellOutputs(timeline: Timeline, traffic: Traffic, { line, effects }: Moment): readonly string[] {
  const { subject } = timeline;
  const receivers = new Map<string, string[]>();
  for (const sent of traffic.sentBy(line.n)) {
    const text = subject.describeMessage(sent.message);
    const fate = traffic.fateOf(sent);
    receivers.set(text, [
      ...(receivers.get(text) ?? []),
      `${sent.to}${fate === undefined ? '' : ` (${fate})`}`,
    ]);
  }
  const sends = [...receivers].map(([text, to]) => `sends ${text} to ${to.join(', ')}`);
  const others = effects.flatMap((effect) =>
    effect.type === 'Reply' || effect.type === 'Halt' ? subject.describeEffect(effect) : [],
  );
  return [...atMost(others, MAX_OUTPUTS, 'answers'), ...atMost(sends, MAX_OUTPUTS, 'messages')];
}

function atMost(texts: readonly string[], most: number, what: string): readonly string[] {
  return texts.length <= most + 1 ? texts : [...texts.slice(0, most), `${texts.length - most} more ${what}`];
}

/** `{type: "Vote", term: 2}` reads as `Vote {term: 2}`. */
export function withTypesInFront(text: string): string {
  return text
    .replaceAll(/\{type: "(\w+)"\}/g, '$1')
    .replaceAll(/\{((?:\w+: "\w+", )?)type: "(\w+)", /g, '$2 {$1');
}

/** Whether each line up to `n` happened before it: through the order of a node's steps, or through messages. */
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
