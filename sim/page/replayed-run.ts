/**
 * A recorded run. Its events can be shown at once. Its states are then replayed, first those that the user waits for, and are
 * verified last.
 */

import type { Scenario } from '../scenario/scenario.js';
import { wordingOf } from '../system/form-of.js';
import { plainSubject } from '../system/plain-subject.js';
import type { TraceLine } from '../trace/record.js';
import { createReplayer, createVerifier, type Parting, type Trace } from '../trace/replay.js';
import type { TraceSubject } from '../trace/subject.js';
import { reasonOf } from './problems.js';
import { createRecord, locate, type Run } from './run.js';

/** The trace has its own words for the events, and there are no states to describe. */
const WITHOUT_CODE = plainSubject({
  machineOf() {
    throw new Error('a trace without the code of its system is not replayed');
  },
  leads: () => false,
});

const SLICE = 100;
/** The number of events after a position that are replayed with it, to learn when its messages arrive. */
const LOOKAHEAD = 300;

/**
 * Opens a trace for the viewer, and replays it on demand.
 *
 * @param subject the system's trace adapter; undefined if its code is missing. Then there are events, but no states.
 * @param isVerifiable false for a redacted recording, which has nothing to compare with.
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
      isDone = true;
      record.notes.push(
        parted === undefined
          ? `The replay matches the record in all ${lines.length} steps.`
          : `The replay differs from the record at step ${parted.n}, on ${wordingOf(subject).member(parted.node)}: ${parted.how}. From there on the page shows no states. ` +
              'The file was changed, or your code or Wavetank has changed since. Open it with the version that recorded it' +
              (subject.differenceAt === undefined
                ? ', or run its scenario: "npx wavetank sim --scenario FILE --trace NEW.jsonl".'
                : '.'),
      );
      return undefined;
    },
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
