/** The report of a failure for a reader who sees one for the first time. It accounts for each step, and ties the check's words to the steps. */

import { isDeepStrictEqual } from 'node:util';
import type { Operation } from '../../../sim/check/linearizability/history.js';
import { retellingIn, shortDetail } from '../../../sim/story/detail.js';
import type { FailureReport } from '../../../sim/story/report.js';
import { counted, type StoryRow } from '../../../sim/story/rows.js';
import { partOfRequest } from '../../../sim/story/step-words.js';
import type { WatchedRun } from '../../../sim/story/watch.js';
import { isLimit } from '../../../sim/system/cost-limits.js';
import type { Moment } from '../../../sim/trace/subject.js';
import { momentAt } from '../../../sim/trace/timeline.js';
import { MESSAGES_END } from './endless-messages.js';

type History = readonly Operation<unknown, unknown>[];

export function studentReport(report: FailureReport, run: WatchedRun): FailureReport {
  // The detail of this failure already has the path of the messages. A few of a thousand equal steps add nothing.
  if (report.property === MESSAGES_END) return { ...report, rows: [], leftOut: [], conditions: [] };
  const { failure } = run.timeline.trace.header;
  if (failure === null || isLimit(report.property)) return report;
  const history = run.facts.history ?? [];
  const named = (retellingIn(run, failure)?.ids ?? []).flatMap((id) => history[id] ?? []);
  const ids = new Map(named.map((operation) => [stepOf(operation, history, run), operation.id]));
  const repeats = repeatedFinalReads(report.rows, history, run);
  const rows = report.rows.filter((row) => !repeats.has(row) || ids.has(row.step));
  return {
    ...report,
    detail: shortDetail(run, failure, (id) => labelOf(id, history)),
    rows: [
      ...startsOf(rows, run),
      ...rows.map((row) => withId(row, row.step === undefined ? undefined : ids.get(row.step), run)),
    ],
    leftOut: [
      ...counted(report.rows.length - rows.length, 'final read', 'with the same answer as before'),
      ...report.leftOut,
    ],
  };
}

/** Names the node that was asked, and not the client, because the report's steps name only nodes. */
function labelOf(id: number, history: History): string | undefined {
  const node = history[id]?.node;
  return node === undefined ? undefined : `#${id} at node ${node}`;
}

function withId(row: StoryRow, id: number | undefined, { timeline }: WatchedRun): StoryRow {
  if (id === undefined || row.step === undefined) return row;
  const asked = partOfRequest(momentAt(timeline, row.step));
  return {
    ...row,
    parts: row.parts.map((part, place) => (place === asked ? `${part} (#${id})` : part)),
  };
}

/** The step in which the node got the request. Undefined unless that is certain. */
function stepOf(operation: History[number], history: History, { timeline }: WatchedRun): number | undefined {
  const { node, invokedAt, answeredAt = -1 } = operation;
  const requests = timeline.moments
    .filter(({ line }) => line.node === node && line.at >= invokedAt)
    .flatMap((moment) => requestsOf(moment).map(() => moment));
  // In a shrunk run, a request reaches its node at the very time of its invocation, so match by time first.
  const atOnce = requests.filter(({ line }) => line.at === invokedAt);
  const together = history.filter((other) => other.node === node && other.invokedAt === invokedAt);
  const meanwhile = requests.filter(({ line }) => line.at <= answeredAt);
  const only = meanwhile.length === 1 ? meanwhile[0] : undefined;
  const found = atOnce.length === together.length ? atOnce[together.indexOf(operation)] : only;
  return found !== undefined && requestsOf(found).length === 1 ? found.line.n : undefined;
}

function requestsOf({ events }: Moment): readonly unknown[] {
  return events.flatMap((event) => (event.type === 'RequestReceived' ? [event.request] : []));
}

/**
 * The report rows of final reads that only repeat their node's previous answer. They arise because the nodes are read until they
 * agree or the time is over.
 */
function repeatedFinalReads(
  rows: readonly StoryRow[],
  history: History,
  { timeline }: WatchedRun,
): ReadonlySet<StoryRow> {
  const fromUs = history.find(({ client }) => client.startsWith('final '))?.invokedAt ?? Infinity;
  const last = new Map<string, unknown>();
  return new Set(
    rows.filter(({ step, who, parts, mark }) => {
      if (step === undefined || parts.length !== 2) return false;
      const moment = momentAt(timeline, step);
      const answers = moment.effects.flatMap((effect) => (effect.type === 'Reply' ? [effect.answer] : []));
      if (moment.line.at < fromUs || answers.length === 0) return false;
      const [before, now] = [last.get(who), [requestsOf(moment), answers]];
      last.set(who, now);
      return mark === undefined && isDeepStrictEqual(before, now);
    }),
  );
}

/**
 * The report rows for the nodes' first starts. An ordinary report leaves out a start in which nothing happens, which would leave
 * a gap in the step numbers.
 */
function startsOf(rows: readonly StoryRow[], { timeline }: WatchedRun): readonly StoryRow[] {
  const told = new Set(rows.map(({ step }) => step));
  const starts = timeline.moments
    .filter(({ line, before }) => 'start' in line && line.at === 0 && before === undefined)
    .map(({ line }) => line)
    .filter(({ n }) => !told.has(n));
  const [first, last] = [starts[0], starts.at(-1)];
  if (first === undefined || last === undefined) return [];
  const steps = last.n - first.n + 1 === starts.length ? `${first.n} to ${last.n}` : starts.map(({ n }) => n);
  const text =
    first === last
      ? `node ${first.node} starts (step ${first.n})`
      : `${starts.length} nodes start (steps ${[steps].flat().join(', ')})`;
  return [{ atMs: 0, who: '', parts: [text] }];
}
