/**
 * What the page shows beside the story of a failure, and finds only on demand: the source of the check and of a step, and for a
 * service the request with its changes.
 */

import { copyOf } from '../../core/data/copies.js';
import { reportFormOf } from '../story/form.js';
import type { WatchedRun } from '../story/watch.js';
import { machineAt, momentAt, type Timeline } from '../trace/timeline.js';
import { framesIn, type SourceLine } from '../world/place.js';
import type { Failure } from '../world/state.js';
import type { Account, Evidence } from './account.js';
import { stepsTaken } from './clock.js';
import type { Excerpt, FailureSource, PageRow, Position, RowChoice } from './protocol.js';
import { locate, type RunRecord } from './run.js';
import { isStep, positionOf } from './row-position.js';
import { thrownAt } from './selection.js';
import { excerptOf, excerptsOfStep, lineWithName, MAX_EXCERPTS, type SourceReader } from './source.js';

type Moment = Required<Position> & RowChoice;

/** The lines of this many steps are kept. Beyond that, the search begins anew. */
export const MAX_KEPT_STEPS = 1_000;
/** These steps of the story, and these around the selected one, are taken again together, because each search has a fixed cost. */
const STEPS_AT_ONCE = 150;
const STEPS_AROUND = 40;

/** Tells apart the steps of the user's code within one line. */
export function keyOfStep({ steps = [] }: Partial<Account>, at: Moment): string {
  if ((at.taken ?? 0) > steps.length) return 'thrown';
  const taken = stepsTaken(steps, at);
  return steps[taken - 1]?.line === at.n ? `step ${taken}` : `line ${at.n}`;
}

/** The moments of the story's rows. */
export function momentsOfStory(
  { timeline, endUs }: RunRecord,
  account: Account | undefined,
  which: 'shown rows' | 'all rows' = 'shown rows',
): readonly (Moment & RowChoice)[] {
  const { rows = [], verbose } = account?.report ?? {};
  const further: readonly PageRow[] = (which === 'all rows' && verbose?.rows) || [];
  return [...rows, ...further].filter(isStep).map((row) => ({
    ...locate(timeline.trace.lines, endUs, positionOf(row)),
    request: row.request ?? '',
    taken: row.taken,
  }));
}

const found = new WeakMap<Account | RunRecord, Evidence>();

/** Undefined for a run without a failure. @param account undefined if the replay has not come as far as the failure. */
export function evidenceOf(
  record: RunRecord,
  account: Account | undefined,
  reader: SourceReader | undefined,
): Evidence | undefined {
  if (record.failure === undefined) return undefined;
  const evidence = found.get(account ?? record) ?? createEvidence(record, record.failure, account, reader);
  found.set(account ?? record, evidence);
  return evidence;
}

function createEvidence(
  record: RunRecord,
  failure: Failure,
  account: Account | undefined,
  reader: SourceReader | undefined,
): Evidence {
  const { timeline } = record;
  const run = account?.run;
  const form = reportFormOf(timeline);
  const known = new Map<string, readonly SourceLine[]>();
  let place: { readonly known: ReturnType<typeof placeOfFailure> } | undefined;

  function callAt(at: Moment): () => unknown {
    if (account && thrownAt(account, at)) return run?.facts.thrown?.again ?? (() => undefined);
    const step = account?.steps[stepsTaken(account.steps, at) - 1];
    return step?.line === at.n ? (step.again ?? (() => undefined)) : stepAgain(timeline, at.n);
  }

  function executedAt(at: Moment, from: SourceReader): readonly Excerpt[] {
    const key = (moment: Moment): string => keyOfStep(account ?? {}, moment);
    const story = momentsOfStory(record, account).slice(-STEPS_AT_ONCE);
    if (!known.has(key(at))) {
      if (known.size >= MAX_KEPT_STEPS) known.clear();
      const near = timeline.moments
        .slice(Math.max(0, at.n - STEPS_AROUND), at.n + STEPS_AROUND)
        .map(({ line }) => ({ n: line.n, atUs: line.at }));
      const all = new Map([at, ...story, ...near].map((moment) => [key(moment), moment]));
      const wanted = [...all.values()].filter((moment) => !known.has(key(moment)));
      const surround = timeline.subject.surround ?? ((work) => work());
      surround(() => from.linesOf(wanted.map(callAt))).forEach((lines, i) =>
        known.set(key(wanted[i] as Moment), lines),
      );
    }
    const others = story.map((moment) => known.get(key(moment)) ?? []);
    return excerptsOfStep(from, known.get(key(at)) ?? [], others);
  }

  return {
    failureSource() {
      if (reader === undefined) return undefined;
      const { known: at } = (place ??= { known: placeOfFailure(reader, failure, run) });
      return at && { type: at.type, excerpt: excerptOf(reader, at.line) };
    },
    sourcesAt(at: Moment, request) {
      if (reader === undefined || at.n > timeline.moments.length) return undefined;
      if (at.n === 0 && (at.taken ?? 0) === 0) return [];
      if (form.linesAt === undefined) return executedAt(at, reader);
      return (run && form.linesAt(run, at.n, request))
        ?.slice(0, MAX_EXCERPTS)
        .map((line) => excerptOf(reader, line));
    },
    requestAt: ({ n }, request) => run && form.requestAt?.(run, n, request),
  };
}

/** Where the user's code has thrown, or else the broken check. */
function placeOfFailure(
  reader: SourceReader,
  { property, detail }: Failure,
  run: WatchedRun | undefined,
): { readonly type: FailureSource['type']; readonly line: SourceLine } | undefined {
  // The detail of a saved trace has the paths of the computer that wrote it.
  const [frame] = framesIn(run?.timeline.trace.header.failure?.detail ?? detail).filter(
    ({ file }) => reader.read(file).lines.length > 0,
  );
  if (frame !== undefined) return { type: 'thrown', line: frame };
  if (run === undefined) return undefined;
  const { check } = run.facts;
  // A function of Wavetank or of a package may have got its name from the user.
  const name = check === undefined ? reportFormOf(run.timeline).checkNameOf?.(run, property) : property;
  const line =
    (check && reader.lineOf(check)) ?? (name === undefined ? undefined : lineWithName(reader, name));
  return line && { type: 'check', line };
}

/** A call that takes the step of a line again. A machine is pure, so that changes nothing. */
function stepAgain(timeline: Timeline, n: number): () => unknown {
  const { subject } = timeline;
  const { line, before } = momentAt(timeline, n);
  if ('crash' in line) return () => undefined;
  const machine = machineAt(timeline, n);
  if ('start' in line) return () => machine.start(subject.bootOf(line));
  // With this field, the checks of purity do not repeat the step.
  const turn = { ...subject.turnOf(line), copyForDebugger: copyOf };
  return () => machine.step(before, turn);
}
