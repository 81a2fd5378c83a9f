/**
 * A check's message for the report. A failure's detail also quotes the states of nodes and the last steps, for callers that print
 * no report. The report lists the steps itself, so it leaves the quotes out. It shortens our own texts, but never the user's.
 */

import { retellingOf, type HistoryWords, type Retelling } from '../check/retelling.js';
import { formOfSubject, wordingOf } from '../system/form-of.js';
import { quoteStates } from '../system/properties.js';
import { lastLine, stateAt } from '../trace/timeline.js';
import type { Failure } from '../world/world.js';
import { atMost, oneLine, describeMs } from './rows.js';
import type { WatchedRun } from './watch.js';

const MAX_LINES = 20;
const MAX_LINE_CHARS = 600;

/** The caller's failure may come from a file. That of the watched run has the retelling. */
export function retellingIn({ timeline }: WatchedRun, failure: Failure): Retelling | undefined {
  const own = timeline.trace.header.failure;
  return retellingOf(own?.detail === failure.detail ? own : failure);
}

export function shortDetail(
  run: WatchedRun,
  failure: Failure,
  label: HistoryWords['label'] = () => undefined,
): readonly string[] {
  const { subject } = run.timeline;
  const { narration, message } = run.facts;
  const known = message !== undefined && failure.detail.startsWith(message.detail) ? message : undefined;
  const time = (us: number): string => describeMs((us * (narration?.timeScale ?? 1)) / 1_000);
  const text =
    retellingIn(run, failure)?.tell({ time, label }) ??
    (known?.detail === failure.detail
      ? known.words?.(wordingOf(subject, narration?.timeScale))
      : undefined) ??
    readSavedDetail(run, failure);
  const { details } = formOfSubject(subject);
  const isOfUser =
    failure.operations === undefined && (known?.isOfUser ?? details === 'messages of the user');
  const lines = text.split('\n').map((line) => oneLine(line, isOfUser ? Infinity : MAX_LINE_CHARS).trimEnd());
  if (isOfUser) return lines.slice(0, lines.findLastIndex((line) => line !== '') + 1);
  const filled = lines.filter((line) => line !== '');
  return atMost(
    details === 'printed errors' ? withoutInnards(filled) : filled,
    MAX_LINES,
    'lines with --verbose',
  );
}

/** A saved trace has only the detail. So this builds the quote of a machine's states again, and takes it off. */
function readSavedDetail({ timeline }: WatchedRun, { detail }: Failure): string {
  if (!formOfSubject(timeline.subject).quotesStates) return detail;
  const last = lastLine(timeline);
  const quote = quoteStates(timeline.nodes.map((id) => ({ id, state: stateAt(timeline, id, last) })));
  const end = [`. ${quote}`, quote].find((each) => detail.endsWith(each)) ?? '';
  return detail.slice(0, detail.length - end.length);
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
