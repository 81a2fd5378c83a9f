/**
 * The rows for a run that fails to serve under a lasting condition. Such a run is long, and nearly all of it is a loop. So the
 * story shows how the condition begins, and then each kind of step of the loop once, with its count.
 */

import type { LastingRecord } from '../scenario/lasting.js';
import type { Moment, TraceSubject } from '../trace/subject.js';
import { lastLine, type Timeline } from '../trace/timeline.js';
import type { RunFacts } from './facts.js';
import { faultStory } from './fault-entries.js';
import { describeHidden } from './hidden-fields.js';
import { trafficOf } from './messages.js';
import { MIN_REPEATS } from './repeats.js';
import { counted, entryAt, type Story } from './rows.js';
import { stepEntries } from './step-words.js';
import { stepsOf } from './steps.js';

const MAX_ONCE = 10;
const MAX_LOOP = 20;
/** The plot tells how a spike begins, and only the most frequent steps keep a node busy. */
const MAX_LOOP_OF_SPIKE = 10;

/** The steps of one node with the same types of input and output. */
interface Kind {
  readonly moments: Moment[];
  readonly changesLeader: boolean;
}

export function lastingStory(timeline: Timeline, facts: RunFacts, lasting: LastingRecord): Story {
  const { spike } = lasting;
  const sinceUs = spike?.fromUs ?? lasting.sinceUs;
  const { moments, subject } = timeline;
  const endUs = timeline.trace.header.failure?.atUs ?? sinceUs;
  const middleUs = (sinceUs + endUs) / 2;
  const during = moments.filter(({ line }) => line.at >= sinceUs);
  const kinds = kindsOf(subject, during);
  const lateOf = (kind: Kind): Moment | undefined => kind.moments.find(({ line }) => line.at >= middleUs);
  const repeats = (kind: Kind): boolean => kind.moments.length >= MIN_REPEATS && lateOf(kind) !== undefined;
  const leadersFirst = (a: Kind, b: Kind): number => Number(b.changesLeader) - Number(a.changesLeader);
  const loop = kinds
    .filter(repeats)
    .sort((a, b) => leadersFirst(a, b) || b.moments.length - a.moments.length)
    .slice(0, spike === undefined ? MAX_LOOP : MAX_LOOP_OF_SPIKE);
  const counts = new Map(loop.map((kind) => [(lateOf(kind) as Moment).line.n, kind.moments.length]));
  const once = kinds
    .filter((kind) => !repeats(kind))
    .flatMap((kind) => ((kind.moments[0]?.line.at ?? 0) < middleUs ? kind : []))
    .sort(leadersFirst)
    .slice(0, spike === undefined ? MAX_ONCE : 0)
    .flatMap((kind) => kind.moments.slice(0, 1));
  const election = moments.findLast(
    (moment) => moment.line.at < sinceUs && leadershipOf(subject, moment).includes('+'),
  );
  const lines = [...[election ?? [], once].flat().map(({ line }) => line.n), ...counts.keys()];
  const traffic = trafficOf(timeline);
  const steps = lines.flatMap((n) => stepsOf(timeline, n, n, 'every field'));
  const entries = stepEntries(timeline, traffic, facts, steps).map((entry) => {
    const count = counts.get(entry.step ?? 0);
    return count === undefined ? entry : { ...entry, parts: [...entry.parts, `(${count} times)`] };
  });
  const faults = faultStory(timeline, facts, { focusUs: sinceUs, endUs: Infinity, traffic });
  const remark = `these steps repeat; each is shown once, with its count since the ${spike === undefined ? 'condition' : 'spike'} began`;
  return {
    entries: [
      ...faults.entries,
      ...entries,
      ...(loop.length > 0 ? [entryAt(middleUs, 0, '', [remark])] : []),
    ],
    leftOut: [
      ...faults.leftOut,
      ...counted(lastLine(timeline) - during.length - (election ? 1 : 0), 'step', 'before the condition'),
      ...counted(during.length - once.length - loop.length, 'step', 'that repeat others or are rare'),
      ...describeHidden(timeline),
    ],
  };
}

/** In the order of their first steps. */
function kindsOf(subject: TraceSubject, moments: readonly Moment[]): readonly Kind[] {
  const kinds = new Map<string, Kind>();
  for (const moment of moments) {
    const { line, events, effects } = moment;
    const inputs = events.map((event) =>
      event.type === 'MessageReceived' ? `${subject.messageType(event.message)} ${event.from}` : event.type,
    );
    const outputs = effects.flatMap((effect) => {
      if (effect.type === 'Send') return effect.messages.map((message) => subject.messageType(message));
      return effect.type === 'SetTimer' ? [] : effect.type;
    });
    const leadership = leadershipOf(subject, moment);
    // How a node comes to lead varies, but it is one kind of step to a reader.
    const parts =
      leadership === '' ? ['start' in line, ...new Set(inputs), '>', ...new Set(outputs)] : [leadership];
    const key = `${line.node} ${parts.join()}`;
    if (!kinds.has(key)) kinds.set(key, { moments: [], changesLeader: leadership !== '' });
    kinds.get(key)?.moments.push(moment);
  }
  return [...kinds.values()];
}

/** The groups that the node begins (`+1`) or ceases (`-1`) to lead in this step. */
function leadershipOf(subject: TraceSubject, { line, before, after }: Moment): string {
  const leads = (state: unknown, group: number): boolean =>
    state !== undefined && subject.leads(state, group, line.node);
  const state = after ?? before;
  return (state === undefined ? [] : [...new Set([1, ...subject.groupsOf(state)])])
    .filter((group) => leads(before, group) !== leads(after, group))
    .map((group) => `${leads(after, group) ? '+' : '-'}${group}`)
    .join();
}
