/**
 * The story of programs, whose states cannot be seen: what each host received, logged, noted and sent. It has the steps around each fault and
 * those before the failure. Acknowledgements and second copies are left out.
 */

import type { Moment } from '../trace/subject.js';
import { stateBefore, type Timeline } from '../trace/timeline.js';
import type { RunFacts } from './facts.js';
import { faultEntries } from './fault-entries.js';
import { withNames } from './fault-words.js';
import { trafficOf, type Traffic } from './messages.js';
import { rowsOf, type Entry } from './rows.js';

const STEPS = { beforeFault: 4, afterFault: 6, atEnd: 20 };
const MAX_FAULT_ROWS = 8;

/** From `fromUs` up to and including `untilUs`. */
export function tellExchanges(
  timeline: Timeline,
  facts: RunFacts,
  fromUs: number,
  untilUs: number,
): readonly string[] {
  const { moments, subject } = timeline;
  const traffic = trafficOf(timeline);
  const isInside = ({ atUs }: { readonly atUs: number }): boolean => atUs >= fromUs && atUs <= untilUs;
  const seen = new Set<string>();
  const steps = moments
    .map((moment): Entry => {
      const { n, at, node } = moment.line;
      const name = subject.names?.[node - 1];
      return { atUs: at, place: n, n, nodes: [node], name, parts: tellStep(timeline, traffic, moment, seen) };
    })
    .filter((step) => step.parts.length > 0 && isInside(step));
  const faults = faultEntries(timeline, traffic, facts, moments.length)
    .flat()
    .filter(isInside)
    .map(({ atUs, afterLine = 0, text }): Entry => ({
      atUs,
      place: afterLine + 0.5,
      nodes: [],
      parts: [withNames(text, subject.names)],
    }))
    .sort((a, b) => a.atUs - b.atUs)
    .slice(-MAX_FAULT_ROWS);
  const all = [...steps, ...faults].sort((a, b) => a.atUs - b.atUs || a.place - b.place);
  const places = faults.map((fault) => all.indexOf(fault));
  const isShown = (place: number): boolean =>
    place >= all.length - STEPS.atEnd ||
    places.some((at) => place >= at - STEPS.beforeFault && place <= at + STEPS.afterFault);
  const nameRoom = Math.max(6, ...(subject.names ?? []).map(({ length }) => length));
  let skipped = 0;
  return all.flatMap((entry, place) => {
    if (!isShown(place)) {
      skipped += 1;
      return [];
    }
    const gap = skipped === 0 ? [] : [`${' '.repeat(22)}… ${skipped} more`];
    skipped = 0;
    return [...gap, ...rowsOf(entry, nameRoom)];
  });
}

/** @param seen the contents that were sent or received before. */
function tellStep(
  timeline: Timeline,
  traffic: Traffic,
  moment: Moment,
  seen: Set<string>,
): readonly string[] {
  const { subject } = timeline;
  const { line, events, effects, after } = moment;
  if ('crash' in line) return [];
  const nameOf = (node: number): string => subject.names?.[node - 1] ?? `node ${node}`;
  const isNew = (how: string, message: unknown): boolean => {
    const content = subject.contentOf?.(message);
    return content !== undefined && !seen.has(`${how} ${content}`) && seen.add(`${how} ${content}`).size > 0;
  };
  const isBackground = (node: number): boolean => subject.background?.includes(node) === true;
  const isTold = (other: number): boolean => !isBackground(line.node) || !isBackground(other);
  const inputs = events.flatMap((event, i) => {
    if (event.type === 'WriteFailed') return 'the sync fails';
    if (event.type !== 'MessageReceived' || !isTold(event.from) || !isNew('gets', event.message)) return [];
    const how = traffic.arrivalOf(line.n, i);
    return `gets ${subject.describeMessage(event.message)} from ${nameOf(event.from)}${how === undefined ? '' : ` (${how})`}`;
  });
  const sends = traffic.sentBy(line.n).flatMap((sent) => {
    if (!isTold(sent.to) || !isNew('sends', sent.message)) return [];
    const fate = traffic.fateOf(sent);
    return `sends ${subject.describeMessage(sent.message)} to ${nameOf(sent.to)}${fate === undefined ? '' : ` (${fate})`}`;
  });
  const hasType = (type: string): boolean => [...events, ...effects].some((one) => one.type === type);
  const tellsSyncs = !isBackground(line.node);
  return [
    ...('start' in line && stateBefore(timeline, line.node, line.n) !== undefined ? ['has power again'] : []),
    ...(tellsSyncs && hasType('WriteCompleted') ? ['the disk has synced'] : []),
    ...inputs,
    ...(subject.notesOf?.(after) ?? []),
    ...sends,
    ...(tellsSyncs && hasType('Persist') ? ['begins to sync'] : []),
    ...(hasType('Halt') ? ['the host stops'] : []),
  ];
}
