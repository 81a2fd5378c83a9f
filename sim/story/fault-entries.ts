/** The rows of a story that are no steps: faults that begin and end, and the calm. */

import { ailmentOf } from '../faults/calm.js';
import type { Fault } from '../scenario/fault.js';
import { lastLine, momentAt, type Timeline } from '../trace/timeline.js';
import type { RunFacts, InjectedFault } from './facts.js';
import { tellFault, tellFaultEnd } from './fault-words.js';
import type { Traffic } from './messages.js';
import { tally } from './weights.js';

export interface FaultEntry {
  readonly atUs: number;
  /** It stands after this line; without it, before the lines of its time. */
  readonly afterLine?: number | undefined;
  readonly text: string;
}

/** One list for each fault that began by the time of line `until`, and one for the calm. */
export function faultEntries(
  timeline: Timeline,
  traffic: Traffic,
  { strikes, unhealed }: RunFacts,
  until: number,
): readonly (readonly FaultEntry[])[] {
  const { calm, seed } = timeline.trace.header.scenario;
  const endUs = momentAt(timeline, Math.min(until, lastLine(timeline))).line.at;
  const calmUs = calm.atMs * 1_000;
  const faulty = unhealed.map((node) => `node ${node} stays ${ailmentOf(seed, node)}`);
  const healing =
    faulty.length === 0 ? [] : [[{ atUs: calmUs, text: `the faults end, but ${faulty.join(' and ')}` }]];
  return [...strikes.map((strike) => entriesOf(timeline, traffic, strike, calmUs)), ...healing]
    .map((entries) => entries.filter(({ atUs }) => atUs <= endUs))
    .filter((entries) => entries.length > 0);
}

/** The end of a shorter fault gets no row of its own. */
const SHORT_US = 2_000;
const MAX_TYPES = 4;
const CUTS: readonly Fault['type'][] = [
  'Isolate',
  'Deafen',
  'Mute',
  'Split',
  'Partial',
  'Bridge',
  'Flap',
  'Crash',
];

function entriesOf(
  timeline: Timeline,
  traffic: Traffic,
  strike: InjectedFault,
  calmUs: number,
): readonly FaultEntry[] {
  const { fault, node, atUs, afterLine } = strike;
  const untilUs = 'untilMs' in fault ? Math.min(calmUs, fault.untilMs * 1_000) : atUs;
  const lost = (losesMessages(fault) ? traffic.lostBetween(atUs, untilUs) : []).filter(
    ({ from, to }) => node === undefined || from === node || to === node,
  );
  const types = [...tally(lost.map(({ message }) => timeline.subject.messageType(message)))];
  const counted = types.slice(0, MAX_TYPES).map(([type, count]) => `${count} ${type}`);
  const losses =
    lost.length === 0
      ? ''
      : `; lost meanwhile: ${counted.join(', ')}${types.length > MAX_TYPES ? ', …' : ''}`;
  const begin = { atUs, afterLine, text: `${tellFault(fault, node)}${losses}` };
  const end = tellFaultEnd(fault, node);
  return end === undefined || untilUs - atUs <= SHORT_US ? [begin] : [begin, { atUs: untilUs, text: end }];
}

function losesMessages(fault: Fault): boolean {
  if (fault.type === 'Crash' && fault.signal !== undefined) return false;
  return fault.type === 'Squall' ? fault.lossChance + fault.corruptChance > 0 : CUTS.includes(fault.type);
}

/** Whether a fault that loses messages lasts at this time. Then its row counts them. */
export function isCutAt({ strikes }: RunFacts, atUs: number): boolean {
  return strikes.some(
    ({ fault, atUs: fromUs }) =>
      losesMessages(fault) && atUs >= fromUs && 'untilMs' in fault && atUs < fault.untilMs * 1_000,
  );
}
