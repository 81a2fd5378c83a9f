/** The lines that an export shows, and the messages and leaderships among them. */

import { findCauses } from '../causes.js';
import type { Moment } from '../subject.js';
import { lastLine, lastOfNode, type Timeline } from '../timeline.js';

/** A range of trace lines. Both ends are included, and both lie within the timeline. */
export interface Range {
  readonly from: number;
  readonly to: number;
}

/**
 * The requested range of lines, limited to those that exist. A missing end is chosen so that the range has `most` lines; by
 * default it is the end of the trace.
 */
export function rangeOf(timeline: Timeline, asked: Partial<Range>, most = Number.MAX_SAFE_INTEGER): Range {
  const last = lastLine(timeline);
  const to = Math.min(asked.to ?? (asked.from === undefined ? last : asked.from + most - 1), last);
  return { from: Math.max(1, asked.from ?? to - most + 1), to };
}

export function momentsIn(timeline: Timeline, { from, to }: Range): readonly Moment[] {
  return timeline.moments.slice(from - 1, to);
}

/** A message that left and arrived, or was lost, within the range. */
export interface Arrow {
  readonly from: number;
  readonly to: number;
  readonly message: unknown;
  readonly sentIn: number;
  /** Undefined when it never arrived. */
  readonly receivedIn: number | undefined;
  /** One more copy of a message that had arrived before. */
  readonly copy: boolean;
}

/** The messages that are sent within a range of lines, in the order of sending. A message that arrives only after the range is left out. */
export function arrowsIn(timeline: Timeline, range: Range): readonly Arrow[] {
  return findCauses(timeline)
    .sent.filter(({ n }) => n >= range.from && n <= range.to)
    .flatMap(({ n, from, to, message, receipts }): readonly Arrow[] => {
      const base = { from, to, message, sentIn: n };
      if (receipts.length === 0) return [{ ...base, receivedIn: undefined, copy: false }];
      return receipts
        .map((receipt, i) => ({ ...base, receivedIn: receipt, copy: i > 0 }))
        .filter(({ receivedIn }) => receivedIn <= range.to);
    });
}

/** A range of lines during which a condition holds for a node. */
export interface Period {
  readonly node: number;
  readonly group: number;
  /** The trace line at which the period began; the first line of the exported range if it began earlier. */
  readonly from: number;
  /** The trace line at which the period ended; undefined if it lasts beyond the exported range. */
  readonly until: number | undefined;
  readonly what: string;
}

/** The ranges of lines in which each node led each group, with a label. */
export function leaderships(
  timeline: Timeline,
  range: Range,
  word: (state: unknown, group: number) => string,
): readonly Period[] {
  const { subject } = timeline;
  return periods(timeline, range, (state, _isDown, node) =>
    state === undefined
      ? new Map()
      : new Map(
          subject
            .groupsOf(state)
            .filter((group) => subject.leads(state, group, node))
            .map((group) => [group, word(state, group)]),
        ),
  );
}

/** The ranges of lines in which each node was down: before its first start, and after crashes. */
export function downtimes(timeline: Timeline, range: Range): readonly Period[] {
  return periods(timeline, range, (_, isDown) => (isDown ? new Map([[0, 'down']]) : new Map()));
}

function periods(
  timeline: Timeline,
  range: Range,
  holds: (state: unknown, isDown: boolean, node: number) => ReadonlyMap<number, string>,
): readonly Period[] {
  const found: Period[] = [];
  for (const node of timeline.nodes) {
    const open = new Map<number, Omit<Period, 'until'>>();
    const look = (moment: Moment | undefined, n: number): void => {
      const now = holds(moment?.after, moment === undefined || 'crash' in moment.line, node);
      for (const [group, period] of open) {
        if (now.get(group) === period.what) continue;
        open.delete(group);
        found.push({ ...period, until: n });
      }
      for (const [group, what] of now) if (!open.has(group)) open.set(group, { node, group, from: n, what });
    };
    look(lastOfNode(timeline, node, range.from - 1), range.from);
    for (const moment of momentsIn(timeline, range))
      if (moment.line.node === node) look(moment, moment.line.n);
    for (const period of open.values()) found.push({ ...period, until: undefined });
  }
  return found;
}
