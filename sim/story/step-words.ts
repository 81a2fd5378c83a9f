/** Describes a step of a machine: its inputs, the changes of its state, and its writes, answers and messages. */

import { wordingOf } from '../system/form-of.js';
import { briefData, briefFor } from '../system/plain-subject.js';
import { actorsOf } from '../system/timers.js';
import { BARE, briefEffect, briefEvent, briefInput, briefMessage } from '../trace/brief-words.js';
import { findCauses, linesBehind, requestOf, type Sent } from '../trace/causes.js';
import type { Brief } from '../trace/show.js';
import { declaresFields, type Moment, type TraceSubject } from '../trace/subject.js';
import { momentAt, stateBefore, type Timeline } from '../trace/timeline.js';
import { type StateChange } from './changes.js';
import { describeChanges } from './described.js';
import type { RunFacts } from './facts.js';
import type { Traffic } from './messages.js';
import { atMost, entryAt, describeMs, type Entry, type Traits } from './rows.js';
import { AT_ONCE_US, linesOfStep, type StoryStep } from './steps.js';
import { withoutPlace } from '../../core/machine/list-records.js';

interface StepContext {
  /** Whether a row says where its messages and requests came from, and how long its messages and syncs take. */
  readonly tellsFates: boolean;
  readonly timeline: Timeline;
  readonly traffic: Traffic;
  readonly facts: RunFacts;
  /** Maps each trace line that the report shows to the step number of its row. */
  readonly rows: ReadonlyMap<number, number>;
}

const MAX_TIMER_CHARS = 80;
const [MAX_CHANGES, MAX_INPUTS, MAX_OUTPUTS, MAX_KEYS] = [12, 3, 4, 5];

export function stepEntries(
  timeline: Timeline,
  traffic: Traffic,
  facts: RunFacts,
  steps: readonly StoryStep[],
  detail?: 'no fates',
): readonly Entry[] {
  const rows = new Map(
    steps.flatMap((step) => linesOfStep(step).map((n) => [n, step.moment.line.n] as const)),
  );
  return steps.map((step) => {
    const { n, at, node } = step.moment.line;
    const parts = describeStep({ timeline, traffic, facts, rows, tellsFates: detail === undefined }, step);
    return {
      step: n,
      traits: {
        ...traitsOfRepeat(timeline.subject, step, parts.length),
        senders: step.moment.events.flatMap((event) => (event.type === 'MessageReceived' ? event.from : [])),
      },
      sentIn:
        findCauses(timeline).ofEvents[n - 1]?.flatMap((cause) => (cause.type === 'Sent' ? cause.n : [])) ??
        [],
      cites: citedBy(timeline, facts, step).map((line) => rows.get(line) ?? line),
      ...(step.synced && { syncStep: step.synced.line.n }),
      ...entryAt(at, n, wordingOf(timeline.subject).member(node), parts),
    };
  });
}

/** The lines that the row of a step names: those of its messages, writes and requests. */
export function citedBy(
  timeline: Timeline,
  facts: RunFacts,
  { moment, synced }: StoryStep,
): readonly number[] {
  const causes = findCauses(timeline);
  const { n } = moment.line;
  const inputs = (causes.ofEvents[n - 1] ?? []).filter(({ type }) => type === 'Sent' || type === 'Written');
  const requests = [moment, synced ?? []]
    .flat()
    .flatMap(({ line, effects }) =>
      effects.flatMap((effect) =>
        effect.type === 'Reply' ? (requestOf(causes, line.n, effect.token) ?? []) : [],
      ),
    );
  return [...inputs.flatMap(linesBehind), ...requests, ...(facts.lostWrites?.get(n) ?? [])].filter(
    (line) => line < n,
  );
}

function traitsOfRepeat(
  subject: TraceSubject,
  { moment, synced, timers, changes }: StoryStep,
  parts: number,
): Traits {
  const { events } = moment;
  const effects = [...moment.effects, ...(synced?.effects ?? [])];
  const values = [
    ...events.map((event) =>
      event.type === 'MessageReceived' ? subject.describeMessage(event.message) : event.type,
    ),
    ...requestsIn(subject, moment),
    ...timers.map((timer) => briefData(timer, MAX_TIMER_CHARS)),
    ...changes.map(
      ({ name, value }) => `${name} ${typeof value === 'object' ? '' : briefData(value, MAX_TIMER_CHARS)}`,
    ),
    ...effects.flatMap((effect) => {
      if (effect.type === 'Send') return effect.messages.map((message) => subject.messageType(message));
      if (effect.type === 'Reply') return briefEffect(subject, effect, BARE);
      return effect.type === 'SetTimer' ? [] : effect.type;
    }),
  ];
  return {
    shapes: values,
    isIdleTimer: parts === 1 && timers.length === 0 && events[0]?.type === 'TimerFired',
  };
}

/** The report row for the step that threw an exception. Empty if no step threw. */
export function thrownEntries({ subject, trace }: Timeline, { thrown }: RunFacts): readonly Entry[] {
  if (thrown === undefined) return [];
  const inputs = thrown.events.map((event) => {
    if (event.type === 'MessageReceived')
      return `gets ${briefMessage(subject, event.message, BARE)} from ${event.from}`;
    const text = briefEvent(subject, event, BARE);
    return event.type === 'RequestReceived' ? `is asked ${text}` : text;
  });
  const parts = inputs.length === 0 ? ['starts'] : inputs;
  return [
    {
      ...entryAt(trace.header.failure?.atUs ?? 0, Infinity, wordingOf(subject).member(thrown.node), parts),
      taken: 1,
      mark: 'this step fails',
    },
  ];
}

function describeStep(context: StepContext, step: StoryStep): readonly string[] {
  const { moment, synced } = step;
  const inputs = describeInputs(context, step);
  const results = [
    ...formatChanges(context.timeline, step),
    ...describeOutputs(context, moment),
    ...describeWrites(context, moment, synced),
    ...(synced === undefined
      ? []
      : [...describeOutputs(context, synced), ...describeWrites(context, synced)]),
  ];
  return [...inputs, ...results];
}

function describeInputs(context: StepContext, { moment, timers }: StoryStep): readonly string[] {
  const { timeline, traffic, facts } = context;
  const { line, events } = moment;
  if ('crash' in line) {
    const lost = facts.lostWrites?.get(line.n) ?? [];
    return [
      lost.length === 0 ? 'CRASHES' : `CRASHES, and loses what it wrote in ${describeSteps(context, lost)}`,
    ];
  }
  if ('start' in line) {
    const { version: number } = line.start;
    const version =
      number === undefined ? '' : ` ${timeline.subject.describeVersion?.(number) ?? `as version ${number}`}`;
    if (stateBefore(timeline, line.node, line.n) === undefined) return [`starts${version}`];
    return [
      `restarts${version} with ${describeKeys(
        line.start.stored.map(([key]) => key),
        moment.after,
      )} on its disk`,
    ];
  }
  const brief = briefFor(moment.after);
  const inputs = events.map((event, i) => {
    const cause = findCauses(timeline).ofEvents[line.n - 1]?.[i];
    const origin = describeSteps(context, cause === undefined ? [] : linesBehind(cause));
    if (event.type === 'TimerFired' && timers.length > 0) return describeTimers(timers, brief);
    if (event.type === 'RequestReceived') return `is asked ${briefInput(timeline.subject, moment, i, brief)}`;
    if (event.type === 'WriteCompleted' && origin !== '') return `syncs what it wrote in ${origin}`;
    if (event.type !== 'MessageReceived') return briefInput(timeline.subject, moment, i, brief);
    const how = [origin || 'no step sent it in this form', traffic.arrivalOf(line.n, i) ?? []]
      .flat()
      .join(', ');
    return `gets ${briefMessage(timeline.subject, event.message, brief)} from ${event.from}${context.tellsFates || (origin === '' && timeline.subject.nodes === undefined) ? ` (${how})` : ''}`;
  });
  return [
    ...atMost(inputs, MAX_INPUTS, 'inputs'),
    ...(line.turn.bent ?? []).map((point) => `takes the rare branch "${point}"`),
  ];
}

function formatChanges(timeline: Timeline, { moment, changes }: StoryStep): readonly string[] {
  const { line, after } = moment;
  const { words, rest } = describeChanges(
    timeline.subject,
    line.node,
    stateBefore(timeline, line.node, line.n),
    after,
    changes,
  );
  const texts = rest.flatMap((change) => {
    const time = asTime(change, moment);
    if (time === '') return change.text();
    const same = rest.filter(({ value }) => value === change.value);
    return same[0] === change
      ? `${same.map(({ name }) => name).join(', ')} → ${String(change.value)}${time}`
      : [];
  });
  return [...(words === undefined ? [] : [`is now ${words}`]), ...atMost(texts, MAX_CHANGES, 'changes')];
}

/**
 * A number in a state is shown as a time if it is within `NEAR_MS` of a clock's reading. The reading must be at least
 * `LEAST_CLOCK_MS`, so that small counters are not mistaken for times.
 */
const [NEAR_MS, LEAST_CLOCK_MS] = [60_000, 100_000];

/** Shows a time relative to the node's clock. Each clock has its own zero, so an absolute reading means nothing. */
function asTime({ value }: StateChange, { line, effects }: Moment): string {
  if (typeof value !== 'number' || 'crash' in line) return '';
  const { monotonic, wall } = 'turn' in line ? line.turn : line.start;
  const [name, now] = Math.abs(value - wall) <= NEAR_MS ? ['wall clock', wall] : ['clock', monotonic];
  const isAlarm = effects.some((effect) => effect.type === 'SetTimer' && effect.at === value);
  if (!isAlarm && !(now >= LEAST_CLOCK_MS && Math.abs(value - now) <= NEAR_MS)) return '';
  return value === now
    ? ` (its ${name})`
    : ` (its ${name} ${value > now ? '+' : '-'} ${Math.abs(value - now)})`;
}

function describeWrites(
  { timeline: { subject }, tellsFates }: StepContext,
  { line, effects, after }: Moment,
  synced?: Moment,
): readonly string[] {
  const keys = effects
    .flatMap((effect) => (effect.type === 'Persist' ? effect.changes : []))
    .map((change) =>
      change.type === 'Put' || (change.type === 'Drop' && withoutPlace(change.key) !== change.key)
        ? change.key
        : 'a removal',
    );
  if (keys.length === 0) return [];
  const what = declaresFields(subject) ? '' : ` ${describeKeys([...new Set(keys)], after)}`;
  if (synced === undefined) return [`writes${what} (not synced yet)`];
  const tookUs = synced.line.at - line.at;
  return [`syncs${what}${tellsFates && tookUs > AT_ONCE_US ? ` (takes ${describeMs(tookUs / 1_000)})` : ''}`];
}

function describeKeys(keys: readonly string[], state: unknown): string {
  const prefix = `${actorsOf(state)?.join()}.`;
  const names = [...new Set(keys.map(withoutPlace))].map((key) =>
    key.startsWith(prefix) ? key.slice(prefix.length) : key,
  );
  return atMost(names, MAX_KEYS, 'records').join(', ') || 'nothing';
}

function describeOutputs(context: StepContext, { line, effects, after }: Moment): readonly string[] {
  const { timeline, traffic, rows } = context;
  const { subject } = timeline;
  const alike = new Map<string, readonly Sent[]>();
  for (const sent of traffic.sentBy(line.n)) {
    const text = briefMessage(subject, sent.message, briefFor(after));
    alike.set(text, [...(alike.get(text) ?? []), sent]);
  }
  const sends = [...alike].map(([text, all]) => {
    const isTold = ({ receipts }: Sent): boolean => receipts.some((n) => rows.has(n));
    const fates = all.map((sent) => {
      if (traffic.isLost(sent))
        return isThrownAt(context.facts, sent) ? undefined : (['never arrives', 'at'] as const);
      const fate = isTold(sent) || !context.tellsFates ? undefined : traffic.fateOf(sent);
      return fate === undefined ? undefined : ([fate, 'to'] as const);
    });
    // A remark after a list of nodes would seem to be about all of them.
    const targets = all.map(({ to }, i) => {
      const [fate, preposition] = fates[i] ?? [];
      if (fate === undefined) return to;
      return i > 0 && fates[i - 1] === undefined ? `${to} (${fate} ${preposition} ${to})` : `${to} (${fate})`;
    });
    const isHeld = effects.some(
      (effect) =>
        effect.type === 'Send' && effect.after !== undefined && effect.messages.includes(all[0]?.message),
    );
    // If the report shows the row that receives a message, that row has the contents, and the sender's row has only the type.
    return `sends ${all.some(isTold) ? subject.messageType(all[0]?.message) : text} to ${targets.join(', ')}${isHeld ? ' once synced' : ''}`;
  });
  const others = effects.flatMap((effect) => {
    if (effect.type !== 'Reply') return effect.type === 'Halt' ? subject.describeEffect(effect) : [];
    const answer = briefEffect(subject, effect, briefFor(after));
    const asked = requestOf(findCauses(timeline), line.n, effect.token);
    if (asked === undefined) return `answers ${answer}`;
    const request = momentAt(timeline, asked);
    if (asked === rows.get(line.n) && request.events.length === 1) return `answers ${answer}`;
    return `answers ${requestsIn(subject, request, effect.token).join()}${context.tellsFates ? ` (step ${asked})` : ''} with ${answer}`;
  });
  return [...atMost(others, MAX_OUTPUTS, 'answers'), ...atMost(sends, MAX_OUTPUTS, 'messages')];
}

/** The step that has thrown has no line in the trace, so its messages have no receipt. */
function isThrownAt({ thrown }: RunFacts, { from, to, message }: Sent): boolean {
  return (
    thrown?.node === to &&
    thrown.events.some(
      (event) => event.type === 'MessageReceived' && event.from === from && event.message === message,
    )
  );
}

/** The place of a step's first request among the parts of its row; -1 if the row does not show it. */
export function partOfRequest({ events }: Moment): number {
  return atMost(
    events.map(({ type }) => type),
    MAX_INPUTS,
    'inputs',
  ).indexOf('RequestReceived');
}

/** The requests of a step, or only the one with this token. */
export function requestsIn(subject: TraceSubject, moment: Moment, token?: number): readonly string[] {
  return moment.events.flatMap((event, i) =>
    event.type === 'RequestReceived' && event.token === (token ?? event.token)
      ? briefInput(subject, moment, i, briefFor(moment.after))
      : [],
  );
}

export function describeTimers(timers: readonly unknown[], brief?: Brief): string {
  return ['timer', timers.map((timer) => briefData(timer, MAX_TIMER_CHARS, brief)).join(', ') || []]
    .flat()
    .join(' ');
}

function describeSteps({ rows }: StepContext, lines: readonly number[]): string {
  const steps = [...new Set(lines.map((n) => rows.get(n) ?? n))];
  return steps.length === 0 ? '' : `${steps.length === 1 ? 'step' : 'steps'} ${steps.join(', ')}`;
}
