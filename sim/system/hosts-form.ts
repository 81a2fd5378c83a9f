/**
 * The form of an adapter that has `names`. Its members are hosts, whose states are whole processes, so the tools show what a host
 * does and not how its state changes. A user can write such an adapter. The tester's programs extend this form.
 */

import { ofHosts } from '../scenario/wording.js';
import { atMost, describeMs, type StoryRow } from '../story/rows.js';
import { show } from '../trace/show.js';
import type { Form, Listing, StalledRun, StoryPlace } from './forms.js';
import { messageLines } from './message-lines.js';

const MAX_OPEN = 2;
const MAX_CALL_CHARS = 120;

export const HOSTS_FORM: Form = {
  name: 'hosts',
  wording: ({ names = [] }) => ofHosts(names),

  messageLines: (text, isOfUser) => messageLines(text, isOfUser, withoutInnards),
  conditionsOf: () => ['settings', 'clocks'],
  // A connection holds its messages back for as long as it must, so only the other messages say what is late.
  lateAfterUs: () => Infinity,
  // Hosts have no states that must become equal.
  differSince: () => undefined,
  waitsOf(run) {
    const { names = [], background = [] } = run.timeline.subject;
    return names.flatMap((name, place) => (background.includes(place + 1) ? [] : openCallsOf(name, run)));
  },

  // A host names itself. Only the debugger needs its number.
  summaryOf: (subject, state) =>
    subject.stateInWords === undefined ? undefined : [subject.stateInWords(state) ?? ''],
  exportedState: (n) => ({ event: n }),
  // The requests to a host come from the simulator, such as faults.
  isFromClient: () => false,
  textsOfLine: actionsIn,
  listAt: lastActions,

  // Nothing checks that the steps of a host are pure.
  firstRecheckPercent: (percent) => (percent > 0 ? 100 : 0),
  // A run is slow, and a worker finishes its whole task.
  seedsPerTask: () => 1,
  // The report selects its rows, however well the run was shrunk.
  shrinkingOf: (done) => ({ ...done, unfinished: false }),
  cautionOfExport: () =>
    'the file holds the requests, rows and log lines of the run. Read it before you share it.',
};

/** Lists the unanswered calls newest first, because older ones may belong to a process that has ended. */
export function openCallsOf(
  host: string,
  { timeline, facts: { history = [] } }: StalledRun,
): readonly string[] {
  const open = history
    .filter(({ client, answeredAt }) => client === host && answeredAt === undefined)
    .map(
      ({ input, invokedAt }) =>
        `${show(input, timeline.subject.unfold, MAX_CALL_CHARS)} (since ${describeMs(invokedAt / 1_000)})`,
    )
    .reverse();
  return open.length === 0 ? [] : [`${host} has no result of ${atMost(open, MAX_OPEN, 'calls').join(', ')}`];
}

export function actionsIn(rows: readonly StoryRow[], n: number): readonly string[] {
  return rows.filter(({ step }) => step === n).map(({ who, parts }) => `${who} ${parts.join('; ')}`);
}

export function lastActions({ rows, n }: Pick<StoryPlace, 'rows' | 'n'>): Listing {
  const entries = rows.flatMap(({ who, step = Infinity, parts }) =>
    step <= n ? { who, step, text: () => parts.join('; ') } : [],
  );
  return { type: 'last actions', entries };
}

/** Shortens a printed error. It keeps only the fields `code`, `detail` and `cause`, and only the first stack frame in a package. */
function withoutInnards(lines: readonly string[]): readonly string[] {
  const isOfPackage = (line: string): boolean => /^ +at .*(node_modules\/|\bnode:)/.test(line);
  const start = lines.findIndex((line) => /(^ +at .*|\]) \{$/.test(line));
  const end = start < 0 ? -1 : lines.indexOf('}', start);
  return lines
    .filter(
      (line, place) =>
        place <= start || place > end || /^ {2}(code|detail|\[cause\]): (?!undefined)/.test(line),
    )
    .map((line, place) => (place === start && end > 0 ? line.slice(0, -2) : line))
    .filter((line, place, all) => !isOfPackage(line) || place === all.findIndex(isOfPackage));
}
