/** Finds the line of a trace that a failure is about. It is seldom the last one, because most failures are found when the run is over. */

import { findCauses, requestOf } from '../trace/causes.js';
import type { Moment } from '../trace/subject.js';
import { lastLine, momentAt, type Timeline } from '../trace/timeline.js';
import type { Failure } from '../world/state.js';
import type { RunFacts } from './facts.js';

export interface Focus {
  readonly n: number;
  /**
   * The role of trace line `n` in the failure, such as `the wrong answer`, which the report prints under its row. Absent if `n`
   * is simply the last line. It is also absent for a stall, because the step that has caused a stall is not known.
   */
  readonly what?: string;
  /** The numbers of further trace lines that the report must show. */
  readonly also: readonly number[];
  /** The number of the last trace line that the report shows. */
  readonly until: number;
}

/** Finds the trace line that the failure is about. The timeline must not be empty. */
export function focusOf(timeline: Timeline, { stall, unlevelSince, unhealed, thrown }: RunFacts): Focus {
  const last = lastLine(timeline);
  const { failure } = timeline.trace.header;
  const found =
    stall === 'clients'
      ? silentNode(timeline, unhealed)
      : stall === undefined && failure !== null && thrown === undefined
        ? wrongAnswer(timeline, failure)
        : undefined;
  if (found !== undefined) return found;
  return { n: Math.min(unlevelSince ?? last, last), also: [], until: last };
}

function wrongAnswer(timeline: Timeline, { answer, operations = [], atUs }: Failure): Focus | undefined {
  const { moments } = timeline;
  const blocked = operations.flatMap(({ isBlocked, answeredAt }) => (isBlocked ? (answeredAt ?? []) : []));
  const byUs = answer?.atUs ?? Math.min(atUs, blocked.length === 0 ? atUs : Math.max(...blocked));
  // A step that breaks a property ends the run, so the last line is the focus.
  if (answer === undefined && byUs >= (moments.at(-1)?.line.at ?? 0)) return undefined;
  const found = moments.findLast(
    ({ line, effects }) =>
      line.at <= byUs &&
      line.node === (answer?.node ?? line.node) &&
      effects.some(({ type }) => type === 'Reply'),
  );
  if (found === undefined) return undefined;
  const { n } = found.line;
  // The story goes on to the last operation that the check's text cites.
  const citedUs = Math.max(0, ...operations.map(({ invokedAt }) => invokedAt));
  const also = found.effects.flatMap((effect) =>
    effect.type === 'Reply' ? (requestOf(findCauses(timeline), n, effect.token) ?? []) : [],
  );
  return {
    n,
    what: answer === undefined ? 'the last answer before the failure' : 'the wrong answer',
    also,
    until: Math.max(n, moments.findIndex(({ line }) => line.at >= citedUs) + 1),
  };
}

/**
 * For a run in which clients still wait: finds the healed node with the most unanswered requests since the faults ended, and
 * returns the first of those requests.
 */
function silentNode(timeline: Timeline, unhealed: readonly number[]): Focus | undefined {
  const calmUs = timeline.trace.header.scenario.calm.atMs * 1_000;
  const [silent] = timeline.nodes
    .filter((node) => !unhealed.includes(node))
    .map((node) => {
      const own = (timeline.linesOf.get(node) ?? []).map((n) => momentAt(timeline, n));
      const run = own.slice(
        Math.max(
          0,
          own.findLastIndex(({ line }) => 'start' in line),
        ),
      );
      const open = unanswered(run);
      return { start: run[0]?.line.n ?? 0, open, late: open.filter(({ line }) => line.at >= calmUs) };
    })
    .sort((a, b) => b.late.length - a.late.length || b.open.length - a.open.length);
  const request = silent?.late[0] ?? silent?.open[0];
  if (silent === undefined || request === undefined) return undefined;
  return { n: request.line.n, also: [silent.start], until: lastLine(timeline) };
}

export function unanswered(run: readonly Moment[]): readonly Moment[] {
  const open = new Map<number, Moment>();
  for (const moment of run) {
    for (const event of moment.events) if (event.type === 'RequestReceived') open.set(event.token, moment);
    for (const effect of moment.effects) if (effect.type === 'Reply') open.delete(effect.token);
  }
  return [...open.values()];
}
