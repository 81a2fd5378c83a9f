/**
 * A recorded run. Its events can be shown at once. Its states are then replayed, first those that the user waits for, and are
 * verified last.
 */

import type { Scenario } from '../scenario/scenario.js';
import { formOfSubject, wordingOf } from '../system/form-of.js';
import { plainSubject } from '../system/plain-subject.js';
import type { TraceLine } from '../trace/record.js';
import { createReplayer, createVerifier, doubtAboutEnd, type Parting, type Trace } from '../trace/replay.js';
import type { CommandSubject, TraceSubject } from '../trace/subject.js';
import { reasonOf } from './problems.js';
import { createRecord, locate, type Run, type RunRecord } from './run.js';

/** The trace has its own words for the events, and there are no states to describe. */
const WITHOUT_CODE = plainSubject({
  machineOf() {
    throw new Error('a trace without the code of its system is not replayed');
  },
  leads: () => false,
});

const SLICE = 100;
/** A check decodes the whole state. */
const CHECKED_AT_ONCE = 20;
const BROKEN_BEFORE =
  'It was already broken before this command. "wavetank view --until SECONDS" shows an earlier part.';
/** The number of events after a position that are replayed with it, to learn when its messages arrive. */
const LOOKAHEAD = 300;

/**
 * Opens a trace for the viewer, and replays it on demand.
 *
 * @param subject the system's trace adapter; undefined if its code is missing. Then there are events, but no states.
 * @param isVerifiable false for a trace that has nothing to compare with, such as a redacted recording.
 */
export function replayedRun(
  trace: Trace<Scenario>,
  subject: TraceSubject | undefined,
  isVerifiable = true,
): Run {
  const { header, lines } = trace;
  const record = createRecord(trace, subject ?? WITHOUT_CODE);
  const failure = header.failure ?? undefined;
  Object.assign(record, {
    isOver: true,
    endUs: Math.max(lines.at(-1)?.at ?? 0, failure?.atUs ?? 0),
    failure,
    verdict: failure && 'invalid',
  });
  const cut = doubtAboutEnd(trace);
  if (cut !== undefined) record.doubt = { label: 'Recorded as broken', text: cut };
  if (subject === undefined) return { record, approach: () => false, work: () => undefined };

  const { moments } = record.timeline;
  const surround = subject.surround ?? ((run) => run());
  const replay = createReplayer(subject, header);
  const verify = createVerifier(subject, header);
  let parted: Parting | undefined;
  let verified = 0;
  let isDone = false;

  const replayMore = (): boolean => {
    const next = parted === undefined ? lines.slice(moments.length, moments.length + SLICE) : [];
    for (const line of next) {
      const moment = orParting(line, () => replay(line));
      if ('how' in moment) parted = moment;
      else record.add(moment);
      if (parted !== undefined) break;
    }
    return next.length > 0;
  };
  const verifyMore = (): boolean => {
    for (const moment of moments.slice(verified, verified + SLICE)) {
      verified += 1;
      const difference = orParting(moment.line, () => verify(moment));
      if (difference === undefined) continue;
      parted = difference;
      record.cutAfter(difference.n - 1);
      break;
    }
    return verified < moments.length;
  };
  const checkMore = header.origin === 'recording' ? invariantChecker(record, subject) : () => undefined;
  const percent = (done: number): string => `${Math.floor((100 * done) / lines.length)} %`;
  return {
    record,
    approach(position) {
      const wanted = locate(lines, record.endUs, position).n + LOOKAHEAD;
      return (
        (moments.length < wanted && surround(replayMore)) ||
        (record.causes.ofEvents.length < wanted && record.index(SLICE))
      );
    },
    work() {
      if (isDone) return undefined;
      if (surround(replayMore)) return `Replaying: ${percent(moments.length)}`;
      if (record.index(SLICE)) return `Finding causes: ${percent(record.causes.ofEvents.length)}`;
      if (!isVerifiable) return undefined;
      if (verifyMore()) return `Comparing the states with the record: ${percent(verified)}`;
      const checked = surround(checkMore);
      if (checked !== undefined) return `Checking the invariants: ${percent(checked)}`;
      isDone = true;
      record.notes.push(
        parted === undefined
          ? [`The replay matches the record in all ${lines.length} steps.`, record.changed ?? []]
              .flat()
              .join(' ')
          : describeParting(record, parted),
      );
      return undefined;
    },
  };
}

function describeParting({ timeline, changed }: RunRecord, { n, node, how }: Parting): string {
  const remedy = {
    recording: 'Open it with the version that recorded it.',
    exploration: 'Run "wavetank explore" again.',
    simulation:
      'To see the run of the current code, write a new trace: "npx wavetank sim --scenario FILE --trace NEW.jsonl".',
  }[timeline.trace.header.origin ?? 'simulation'];
  return (
    `The replay differs from the record at step ${n}, on ${wordingOf(timeline.subject).member(node)}: ${how}. From there on the page shows no states. ` +
    `${changed ?? 'The file was changed, or your code or Wavetank has changed since.'} ${remedy}`
  );
}

/**
 * Real nodes check no invariants, so the page does. Each call checks some more steps, and returns how many it has checked so far.
 * It returns undefined at the end, and after the first broken invariant. That one replaces a later failure of a node.
 */
function invariantChecker(record: RunRecord, subject: CommandSubject): () => number | undefined {
  let checked = 0;
  return () => {
    const next = record.timeline.moments.slice(checked, checked + CHECKED_AT_ONCE);
    if (subject.checkStep === undefined || record.breach !== undefined || next.length === 0) return undefined;
    for (const moment of next) {
      const { failure, calls = 0, wasBrokenBefore } = subject.checkStep(moment);
      if (failure === undefined) continue;
      if (failure.atUs > (record.failure?.atUs ?? Infinity)) return undefined;
      const detail = wasBrokenBefore === true ? `${failure.detail}\n${BROKEN_BEFORE}` : failure.detail;
      Object.assign(record, {
        failure: { ...failure, detail },
        verdict: 'invalid',
        breach: { n: moment.line.n, calls },
        check: formOfSubject(subject).checkOf?.(failure.property),
      });
      return undefined;
    }
    return (checked += next.length);
  };
}

/** An edited file can make any code throw. The error is reported as a divergence of the replay. */
function orParting<Result>({ n, node }: TraceLine, run: () => Result): Result | Parting {
  try {
    return run();
  } catch (error) {
    return { n, node, how: reasonOf(error) };
  }
}
