/**
 * The story of programs, whose states cannot be seen: what each host received, logged, noted and sent. Of a long run it has the steps around
 * each fault, the last ones of each host, and those before the failure. Acknowledgements and second copies are left out.
 */

import type { Moment } from '../trace/subject.js';
import { stateBefore, type Timeline } from '../trace/timeline.js';
import { DIVERGES, firstDifferent } from './divergence.js';
import type { RunFacts } from './facts.js';
import { faultStory } from './fault-entries.js';
import { foldHeartbeats } from './heartbeats.js';
import { trafficOf, type Traffic } from './messages.js';
import { repeatsIn, shapeOf, withoutRetries } from './repeats.js';
import { counted, entryAt, FAULT, MAX_STEPS, PIECE, type Entry, type Story } from './rows.js';
import { transactionStory, type SessionEntry } from './transactions.js';
import type { WatchedRun } from './watch.js';

const STEPS = { beforeFault: 4, afterFault: 6, atEnd: 24, ofHost: 3 };
/** The steps around so many of the last rows of faults are told. */
const FAULT_ROWS = 6;

/**
 * From `fromUs` up to and including `endUs`.
 *
 * @param plain the run without the variant. With it, the story marks where the two part.
 */
export function exchangeStory(
  timeline: Timeline,
  facts: RunFacts,
  fromUs: number,
  endUs: number,
  plain?: WatchedRun,
): Story {
  const all = exchangesOf(timeline, facts).filter(({ atUs }) => atUs >= fromUs && atUs <= endUs);
  const faults = faultStory(timeline, facts, { focusUs: endUs, fromUs, endUs });
  // What goes on for ever in a stall is told once, as what the host keeps repeating.
  const endless = new Set(facts.stall === undefined ? [] : repeatsIn(timeline, all).map(shapeOf));
  const finite =
    endless.size === 0 ? withoutRetries(timeline, all) : all.filter((step) => !endless.has(shapeOf(step)));
  const steps = foldHeartbeats(finite);
  const places = faults.entries
    .map(
      (fault) => steps.findLastIndex(({ atUs, place }) => (atUs - fault.atUs || place - fault.place) < 0) + 1,
    )
    .sort((a, b) => a - b)
    .slice(-FAULT_ROWS);
  const lastOfHosts = (timeline.subject.names ?? [])
    .filter((_, i) => timeline.subject.background?.includes(i + 1) !== true)
    .flatMap((name) => steps.filter(({ who }) => who === name).slice(-STEPS.ofHost));
  const senders = new Set(steps.slice(-STEPS.atEnd).flatMap(({ sentIn = [] }) => sentIn));
  const told = steps.filter(
    (step, place) =>
      steps.length <= MAX_STEPS ||
      place >= steps.length - STEPS.atEnd ||
      senders.has(step.place) ||
      lastOfHosts.includes(step) ||
      places.some((at) => place >= at - STEPS.beforeFault && place < at + STEPS.afterFault),
  );
  const sessions = transactionStory(
    sessionEntries(timeline).filter(({ entry }) => entry.atUs >= fromUs && entry.atUs <= endUs),
    faults.entries
      .flatMap(({ who, atUs }) => (who === FAULT ? atUs : []))
      .sort((a, b) => a - b)
      .slice(-FAULT_ROWS),
  );
  const first = plain && firstDifferent(everyEntry({ timeline, facts }), everyEntry(plain));
  return {
    entries: withMark([...faults.entries, ...sessions.entries, ...told], first),
    leftOut: [
      ...faults.leftOut,
      ...sessions.leftOut,
      ...counted(steps.length - told.length, 'step', 'far from the faults and the failure'),
      ...counted(finite.length - steps.length, 'step', 'that recur at a steady rate'),
      ...counted(all.length - finite.length, 'step', 'of the kinds that repeat until the end'),
    ],
  };
}

function everyEntry({ timeline, facts }: WatchedRun): readonly Entry[] {
  return [...sessionEntries(timeline).map(({ entry }) => entry), ...exchangesOf(timeline, facts)];
}

/** The marked entry is told even if the story has left it out. */
function withMark(entries: readonly Entry[], marked: Entry | undefined): readonly Entry[] {
  if (marked === undefined) return entries;
  const place = entries.findIndex(
    ({ step, who, parts }) => step === marked.step && who === marked.who && parts[0] === marked.parts[0],
  );
  const entry = { ...(entries[place] ?? marked), mark: DIVERGES };
  return place < 0 ? [...entries, entry] : entries.with(place, entry);
}

function sessionEntries({ subject, moments }: Timeline): readonly SessionEntry[] {
  const rowsOf = subject.createSessionRows?.();
  if (rowsOf === undefined) return [];
  return moments.flatMap(({ line: { n, at }, after }) =>
    (after === undefined ? [] : rowsOf(after)).map((row) => ({
      row,
      entry: { step: n, ...entryAt(at, n, row.who, row.parts) },
    })),
  );
}

/** All steps that have something to tell. */
export function exchangesOf(timeline: Timeline, { lostWrites }: RunFacts): readonly Entry[] {
  const traffic = trafficOf(timeline);
  const seen = new Map<string, number>();
  const describe =
    timeline.subject.createMessageWords?.() ?? ((message) => timeline.subject.describeMessage(message));
  return timeline.moments.flatMap((moment) => {
    const { n, at, node } = moment.line;
    const lost = lostWrites?.get(n) ?? [];
    const before = 'crash' in moment.line ? stateBefore(timeline, node, n) : undefined;
    const parts =
      before !== undefined
        ? (timeline.subject.lossOf?.(before, lost.length > 0) ?? [])
        : tellStep(timeline, traffic, moment, seen, describe);
    const sentIn = moment.events.flatMap((event) =>
      event.type === 'MessageReceived'
        ? (seen.get(`sends ${timeline.subject.contentOf?.(event.message)}`) ?? [])
        : [],
    );
    return parts.length === 0
      ? []
      : { step: n, sentIn, ...entryAt(at, n, timeline.subject.names?.[node - 1] ?? '', parts) };
  });
}

/** @param seen the contents that were sent or received before, with their lines. */
function tellStep(
  timeline: Timeline,
  traffic: Traffic,
  moment: Moment,
  seen: Map<string, number>,
  describe: (message: unknown) => string,
): readonly string[] {
  const { subject } = timeline;
  const { line, events, effects, after } = moment;
  if ('crash' in line) return [];
  const nameOf = (node: number): string => subject.names?.[node - 1] ?? `node ${node}`;
  const isNew = (how: string, message: unknown): boolean => {
    const content = subject.contentOf?.(message);
    return (
      content !== undefined &&
      !seen.has(`${how} ${content}`) &&
      seen.set(`${how} ${content}`, line.n).size > 0
    );
  };
  const isBackground = (node: number): boolean => subject.background?.includes(node) === true;
  const isTold = (other: number): boolean => !isBackground(line.node) || !isBackground(other);
  const inputs = events.flatMap((event, i) => {
    if (event.type === 'WriteFailed') return 'a write to the disk fails';
    if (event.type !== 'MessageReceived' || !isTold(event.from) || !isNew('gets', event.message)) return [];
    const sent = seen.get(`sends ${subject.contentOf?.(event.message)}`);
    const how = [sent === undefined ? [] : `step ${sent}`, traffic.arrivalOf(line.n, i) ?? []]
      .flat()
      .join(', ');
    return `gets ${describe(event.message)} from ${nameOf(event.from)}${how === '' ? '' : ` (${how})`}`;
  });
  const sends = traffic.sentBy(line.n).flatMap((sent, i, all) => {
    if (!isTold(sent.to) || !isNew('sends', sent.message)) return [];
    const fate = traffic.fateOf(sent);
    // The next piece tells the whole frame, also at the receiver.
    if (
      describe(sent.message) === PIECE &&
      fate === undefined &&
      all[i + 1]?.to === sent.to &&
      isNew('gets', sent.message)
    )
      return [];
    return `sends ${describe(sent.message)} to ${nameOf(sent.to)}${fate === undefined ? '' : ` (${fate})`}`;
  });

  return [
    ...('start' in line && stateBefore(timeline, line.node, line.n) !== undefined ? ['has power again'] : []),

    ...inputs,
    ...(subject.notesOf?.(after, true) ?? []),
    ...sends,

    ...(effects.some(({ type }) => type === 'Halt') ? ['the host stops'] : []),
  ];
}
