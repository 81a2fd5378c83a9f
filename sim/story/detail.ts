/**
 * A check's message for the report. A failure's detail also quotes the states of nodes and the last steps, for callers that print
 * no report. The report lists the steps itself, so it leaves the quotes out. It shortens our own texts, but never the user's.
 */

import { retellingOf, type HistoryWords, type Retelling } from '../check/retelling.js';
import { formOfSubject, wordingOf } from '../system/form-of.js';
import { messageLines } from '../system/message-lines.js';
import type { Failure } from '../world/state.js';
import { describeMs } from './rows.js';
import type { WatchedRun } from './watch.js';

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
  const form = formOfSubject(subject);
  const { narration, message } = run.facts;
  const known = message !== undefined && failure.detail.startsWith(message.detail) ? message : undefined;
  const time = (us: number): string => describeMs((us * (narration?.timeScale ?? 1)) / 1_000);
  const text =
    retellingIn(run, failure)?.tell({ time, label }) ??
    (known?.detail === failure.detail
      ? known.words?.(wordingOf(subject, narration?.timeScale))
      : undefined) ??
    form.messageIn?.(failure.detail, run.timeline) ??
    failure.detail;
  const isOfUser = failure.operations === undefined ? known?.isOfUser : false;
  return (form.messageLines ?? messageLines)(text, isOfUser);
}
