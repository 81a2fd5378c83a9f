/** Lists the operations and nodes that still wait at the end of a stalled run, and what they wait for. */

import { formOfSubject } from '../system/form-of.js';
import { wordingOf } from '../system/form-of.js';
import { timersIn } from '../system/timers.js';
import { lastLine, momentAt, type Timeline } from '../trace/timeline.js';
import type { Failure } from '../world/state.js';
import { stalledUnder } from './facts.js';
import { unanswered } from './focus.js';
import { trafficOf } from './messages.js';
import { repeatsIn, withoutFates } from './repeats.js';
import { atMost, oneLine, describeMs, type Entry } from './rows.js';
import { requestsIn, stepEntries, describeTimers } from './step-words.js';
import { stepsOf } from './steps.js';
import type { WatchedRun } from './watch.js';

const [MAX_WAITS, MAX_OPEN, MAX_REPEATS] = [40, 2, 4];
/** The number of last lines that are searched for repeating steps. */
const LAST_LINES = 300;

export function waitsOf(run: WatchedRun, failure: Failure): readonly string[] {
  const { stall, narration } = run.facts;
  // Around a spike, some clients always wait.
  if (stall === undefined || failure.lasting?.spike !== undefined) return [];
  const waits =
    narration?.waits() ?? formOfSubject(run.timeline.subject).waitsOf?.(run) ?? ofNodes(run, failure);
  return atMost(waits, MAX_WAITS, 'of these').map((text) => oneLine(text));
}

function ofNodes({ timeline, facts }: WatchedRun, { atUs }: Failure): readonly string[] {
  // The story of a lasting condition shows the repeated steps itself.
  if (stalledUnder(timeline.trace.header.failure) !== undefined)
    return timeline.nodes.flatMap((node) => ofNode(timeline, node, undefined, atUs));
  const last = lastLine(timeline);
  const steps = stepsOf(timeline, Math.max(1, last - LAST_LINES), last, 'no bookkeeping');
  const repeats = repeatsIn(timeline, stepEntries(timeline, trafficOf(timeline), facts, steps, 'no fates'));
  const since = facts.unlevelSince ?? Infinity;
  return [
    ...(since > last
      ? []
      : [`what must hold in the end has been false since step ${since}; the cause may be another step`]),
    ...timeline.nodes.flatMap((node) => ofNode(timeline, node, repeats, atUs)),
  ];
}

function ofNode(
  timeline: Timeline,
  node: number,
  repeats: readonly Entry[] | undefined,
  endUs: number,
): readonly string[] {
  const who = wordingOf(timeline.subject).member(node);
  const own = (timeline.linesOf.get(node) ?? []).map((n) => momentAt(timeline, n));
  const last = own.at(-1);
  if (last === undefined) return [];
  if (last.after === undefined) return [`${who} is down since step ${last.line.n}`];
  const run = own.slice(own.findLastIndex(({ line }) => 'start' in line));
  const open = [...new Set(unanswered(run))].map(
    (moment) => `${requestsIn(timeline.subject, moment).join(', ')} (step ${moment.line.n})`,
  );
  const repeated = describeRepeats(who, repeats ?? []);
  const timers = timersIn(last.after).map(({ message, name }) => message ?? name);
  const hasTimer =
    run.findLastIndex(({ effects }) => effects.some(({ type }) => type === 'SetTimer')) >=
    Math.max(
      0,
      run.findLastIndex(({ events }) => events.some(({ type }) => type === 'TimerFired')),
    );
  const awaited =
    timers.length > 0 ? `waits for ${describeTimers(timers)}` : hasTimer ? 'has a timer' : 'has no timer';
  const state = timeline.subject.stateInWords?.(last.after, node);
  return [
    ...(state === undefined ? [] : [`${who} is: ${state}`]),
    ...(open.length === 0
      ? []
      : [`${who} has not answered ${atMost(open, MAX_OPEN, 'requests').join(', ')}`]),
    ...(repeated.length > 0 || repeats === undefined
      ? repeated
      : [
          `${who} has been idle for ${describeMs((endUs - last.line.at) / 1_000)}, since step ${last.line.n}, and ${awaited}`,
        ]),
  ];
}

export function describeRepeats(
  who: string,
  repeats: readonly Entry[],
  most: number = MAX_REPEATS,
): readonly string[] {
  const own = repeats.filter((entry) => entry.who === who);
  return atMost(
    own
      .filter(({ traits }) => traits?.isIdleTimer !== true || own.length === 1)
      .map((entry) => withoutFates(entry).join('; ')),
    most,
    'kinds of step',
  ).map((text) => `${who} repeats: ${text}`);
}
