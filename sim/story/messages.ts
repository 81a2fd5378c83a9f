/** Finds the messages whose delivery was unusual: lost, late, duplicated or overtaken. */

import { formOfSubject } from '../system/form-of.js';
import { findCauses, type Sent } from '../trace/causes.js';
import { lastLine, momentAt, type Timeline } from '../trace/timeline.js';

export interface Traffic {
  /** The messages that the step in trace line `n` sent. */
  sentBy(n: number): readonly Sent[];
  /** Describes how a message arrived, if it was late, overtaken or a duplicate. The message is event number `event` of trace line `n`. */
  arrivalOf(n: number, event: number): string | undefined;
  isLost(sent: Sent): boolean;
  /** Returns `lost`, or the delay of a late message. Undefined for a message that arrived in the usual time. */
  fateOf(sent: Sent): string | undefined;
  /** The messages that were sent in this interval and never arrived. */
  lostBetween(fromUs: number, untilUs: number): readonly Sent[];
}

/**
 * A message counts as late if its delay is more than `LATE_TIMES` times the median delay, and also exceeds the median by more
 * than `LATE_US`.
 */
const [LATE_TIMES, LATE_US] = [4, 10_000];

export function trafficOf(timeline: Timeline): Traffic {
  const { sent, ofEvents } = findCauses(timeline);
  const timeOf = (n: number): number => momentAt(timeline, n).line.at;
  const delayOf = ({ n, receipts }: Sent): number => timeOf(receipts[0] ?? n) - timeOf(n);
  const delays = sent.filter(({ receipts, from, to }) => receipts.length > 0 && from !== to).map(delayOf);
  const medianUs = delays.sort((a, b) => a - b)[(delays.length - 1) >> 1] ?? 0;
  const lateUs = Math.max(LATE_TIMES * medianUs, medianUs + LATE_US);
  const endUs = timeline.moments.at(-1)?.line.at ?? 0;
  const { scenario } = timeline.trace.header;
  // In a schedule, a message that no step delivers is lost.
  const scheduledUs = scenario.schedule !== undefined ? scenario.calm.atMs * 1_000 : 0;
  const { linkUs, neverLoses } = scenario.network;
  const [minDelayUs, maxDelayUs] = [
    linkUs ?? scenario.network.minDelayUs,
    linkUs ?? scenario.network.maxDelayUs,
  ];
  // Comparing with the median delay fails in two cases, so the scenario's own delays are used too. In a schedule (an explicit
  // list of steps), any message that waits longer than the minimum was delayed on purpose. And if most messages of state machines
  // are late, the median is late too.
  const alwaysLateUs =
    formOfSubject(timeline.subject).lateAfterUs?.(maxDelayUs) ?? LATE_TIMES * maxDelayUs + LATE_US;
  const isLate = (sentUs: number, delayUs: number): boolean =>
    sentUs < scheduledUs ? delayUs > minDelayUs + LATE_US : delayUs > Math.min(lateUs, alwaysLateUs);
  // Around a spike, no link loses anything. A message that no step has taken waits in a queue.
  const queuedUs = timeline.trace.header.failure?.lasting?.spike?.firstUs ?? Infinity;
  const isLost = ({ n, receipts, isUncertain }: Sent): boolean =>
    receipts.length === 0 &&
    !isUncertain &&
    timeOf(n) < queuedUs &&
    neverLoses !== true &&
    (endUs - timeOf(n) > lateUs || (timeOf(n) < scheduledUs && n < lastLine(timeline)));
  const lost = sent.filter(isLost);
  const byLine = new Map<number, Sent[]>();
  for (const one of sent) byLine.set(one.n, [...(byLine.get(one.n) ?? []), one]);
  const overtaken = overtakenIn(timeline);
  return {
    sentBy: (n) => byLine.get(n) ?? [],
    arrivalOf(n, event) {
      const cause = ofEvents[n - 1]?.[event];
      if (cause?.type !== 'Sent') return undefined;
      const delayUs = timeOf(n) - timeOf(cause.n);
      const isOvertaken = overtaken.has(`${n} ${event}`);
      if (!cause.copy && !isOvertaken && !isLate(timeOf(cause.n), delayUs)) return undefined;
      const how = cause.copy ? 'a second copy' : isOvertaken ? 'overtaken by a later one' : 'late';
      return `${how}, sent ${describeLength(delayUs)} ago`;
    },
    isLost,
    fateOf(one) {
      if (isLost(one)) return 'lost';
      return isLate(timeOf(one.n), delayOf(one)) ? `takes ${describeLength(delayOf(one))}` : undefined;
    },
    lostBetween: (fromUs, untilUs) => lost.filter(({ n }) => timeOf(n) >= fromUs && timeOf(n) < untilUs),
  };
}

/**
 * Finds the messages that arrived after a message which was sent later on the same link. Each is named by its trace line and
 * event index.
 */
function overtakenIn(timeline: Timeline): ReadonlySet<string> {
  const newest = new Map<string, number>();
  const overtaken = new Set<string>();
  findCauses(timeline).ofEvents.forEach((causes, i) =>
    causes.forEach((cause, event) => {
      if (cause.type !== 'Sent') return;
      const link = `${momentAt(timeline, cause.n).line.node}>${momentAt(timeline, i + 1).line.node}`;
      if (cause.n < (newest.get(link) ?? 0)) overtaken.add(`${i + 1} ${event}`);
      else newest.set(link, cause.n);
    }),
  );
  return overtaken;
}

function describeLength(us: number): string {
  return `${us < 10_000 ? us / 1_000 : Math.round(us / 1_000)} ms`;
}
