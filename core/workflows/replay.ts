/**
 * Brings the code of a run to the point that its records describe: it gives the generators the recorded ends in their order, and checks
 * that they ask for the recorded steps.
 *
 * The result can be kept between messages (`entities/workflow-host.ts`). That only saves time, because the code is pure.
 */

import { lacksCode } from '../entities/errors.js';
import type { Result } from '../machine/target.js';
import {
  cancelMain,
  endStep,
  failureOf,
  noBranches,
  runReady,
  startMain,
  type Branch,
  type Branches,
  type OpenStep,
} from './branches.js';
import { flowOf, type Flow, type FlowStep } from './flow.js';
import { countRequest } from './keys.js';
import { awaitedAgain, otherInput, otherStep, WrongCode, type ChangedInput } from './mismatch.js';
import { RUN_IN_PREVIOUS } from './previous-code.js';
import {
  CANCEL,
  copyOf,
  isCancel,
  stepsInRow,
  type Recorded,
  type Run,
  type Steps,
  type Warnings,
} from './run-state.js';
import {
  describeStep,
  digestOfFingerprint,
  keyOfTarget,
  measureInput,
  type Measured,
} from './step-identity.js';
import { collectTimes } from './volatile.js';
import { cancelledChild, changedInput, USED_AGAIN } from './warnings.js';

export interface WorkflowCode {
  readonly name: string;
  readonly version: number;
  readonly runs: Readonly<
    Record<number, (flow: Flow<unknown, unknown>, input: unknown) => FlowStep<unknown>>
  >;
  readonly keepMs: number | undefined;
  readonly maxBytes: number;
  readonly readInputs: 'whenMade' | 'whenBegun' | undefined;
}

export interface FailedChild {
  readonly branch: Branch;
  /** See `Recorded.order`. */
  readonly order: number;
  /** How many steps the code had reached when it got the failure. */
  readonly reached: number;
}

export interface Replay {
  readonly code: WorkflowCode;
  /** The run, as `NAME/ID`. */
  readonly path: string;
  readonly branches: Branches;
  /** How many rows of the journal were replayed, and whether the newer steps in the run's state were replayed too. */
  rows: number;
  isCurrent: boolean;
  /** The positions in the code (such as `2.1.0`) of all steps that the replay has reached. */
  readonly reached: Set<string>;
  /**
   * Recorded steps that the code has not reached yet. `hasEnded` if the replay has already passed their result, so that they end
   * as soon as they are reached.
   */
  readonly unreached: Map<string, { readonly recorded: Recorded; readonly hasEnded: boolean }>;
  /**
   * Work for `takeSteps`: the steps to begin, the steps that cancelled branches have left, and the calls to stop whose results
   * are still awaited.
   */
  readonly unbegun: Set<OpenStep>;
  readonly left: Map<string, OpenStep>;
  readonly interrupted: OpenStep[];
  /** The children that an error has interrupted. They are cancelled at the end of the message, unless the run fails at once. */
  readonly spared: OpenStep[];
  /** For idempotency keys: the numbers of requests (`keys.ts`), and the times that signals and a client's input have brought. */
  readonly requests: Map<string, number>;
  readonly givenTimes: Set<string>;
  readonly warnings: Warnings;
  /** The entity keys of the children that cancelled branches have left, by place. */
  readonly leftChildren: Map<string, string>;
  /** For `failed-children.ts`: the children that gave no output, by place, and `Run.askedAgain`. */
  readonly failedChildren: Map<string, FailedChild>;
  readonly askedAgain: Readonly<Record<string, number>>;
  /** The open steps that wait for a signal. */
  readonly receivers: Set<OpenStep>;
  /**
   * The steps to which the code gives another input than the recorded one, by place. `checkInputs` removes those that an operator
   * has accepted.
   */
  readonly changed: Map<string, ChangedInput>;
  /** The total size of the step inputs that were fingerprinted since the last step ended. */
  measured: number;
  /** The reason of the newest cancellation. */
  reason: string;
}

/**
 * The total size of the inputs that are fingerprinted as soon as their steps are reached, for each event. Further inputs are
 * fingerprinted when their steps begin.
 */
const MEASURED_AT_ONCE = 256 << 10;

/**
 * Replays all recorded steps of a run. @param known the cached result of an earlier call for this state, if any. @throws
 * WrongCode, and an Error for code that misuses a step.
 */
export function replayed(
  code: WorkflowCode,
  id: string,
  run: Run,
  journal: readonly Uint8Array[],
  known: unknown,
): Replay {
  const replay = replayedRows(code, id, run, journal, known);
  if (replay.isCurrent) return replay;
  feed(replay, copyOf(run.steps ?? {}));
  // Code that throws does not reach its later steps. Report that error, which says more than a missing step.
  const failure = failureOf(replay.branches);
  if (failure !== undefined && replay.unreached.size > 0) throw failure.thrown;
  for (const [place, { recorded }] of replay.unreached) throw otherStep(place, recorded.what, undefined);
  // Interrupted calls were already stopped when their branches were first cancelled. Stop them now only if the sibling's error is
  // new: it came from results that were recorded without running the code.
  for (const step of replay.interrupted.splice(0))
    if (run.hasUnseenEnds && step.stoppedBy === 'error' && replay.branches.open.has(step.place))
      replay.interrupted.push(step);
  replay.isCurrent = true;
  return replay;
}

/** @throws WrongCode if a recorded step has another input, and no operator has accepted that one. */
export function checkInputs(replay: Replay, run: Run): void {
  const [first, ...others] = unacceptedInputs(replay, run);
  if (first !== undefined) throw otherInput(replay.path, first, others.length);
}

export function unacceptedInputs({ changed }: Replay, { accepted = {} }: Run): readonly ChangedInput[] {
  for (const { place, now, whole } of changed.values())
    if ([now, whole].some((each) => accepted[place] === digestOfFingerprint(each))) changed.delete(place);
  return [...changed.values()];
}

/** Like `replayed`, but replays only these rows of the journal, and not the newer steps in the run's state. */
export function replayedRows(
  code: WorkflowCode,
  id: string,
  run: Run,
  rows: readonly Uint8Array[],
  known: unknown,
): Replay {
  const earlier = known as Replay | undefined;
  const replay = earlier?.code === code && earlier.rows <= rows.length ? earlier : started(code, id, run);
  for (; replay.rows < rows.length; replay.rows += 1)
    feed(replay, stepsInRow(rows[replay.rows] as Uint8Array));
  return replay;
}

function started(code: WorkflowCode, id: string, run: Run): Replay {
  const { version = 0, startedAt = 0, input, caller, rules = 1, readsLate = false } = run;
  const body = code.runs[version];
  if (body === undefined)
    throw new WrongCode(lacksCode(`this run began with version ${version}: keep its ${RUN_IN_PREVIOUS}`));
  const replay: Replay = {
    code,
    path: `${code.name}/${id}`,
    branches: noBranches(startedAt, rules, {
      reached: (step) => reached(replay, step),
      left(step) {
        replay.receivers.delete(step);
        if (!replay.unbegun.delete(step)) replay.left.set(step.place, step);
        const child = step.wanted.step === 'child' ? keyOfTarget(step.wanted.to) : undefined;
        if (child !== undefined) replay.leftChildren.set(step.place, child);
      },
      interrupted: (step) => void replay.interrupted.push(step),
    }),
    rows: 0,
    isCurrent: false,
    reached: new Set(),
    unreached: new Map(),
    unbegun: new Set(),
    left: new Map(),
    interrupted: [],
    spared: [],
    requests: new Map(),
    givenTimes: new Set(),
    warnings: {},
    leftChildren: new Map(),
    failedChildren: new Map(),
    askedAgain: run.askedAgain ?? {},
    receivers: new Set(),
    changed: new Map(),
    measured: 0,
    reason: '',
  };
  const { branches, warnings } = replay;
  if (run.origin === undefined) collectTimes(input, replay.givenTimes);
  const flow = flowOf(id, copyOf(caller), branches, {
    rules,
    readsLate,
    onChangedInput:
      code.readInputs === 'whenMade'
        ? undefined
        : (wanted) => void (warnings.changedInput ??= changedInput(describeStep(wanted))),
    onUsedAgain: () => void (warnings.usedAgain = USED_AGAIN),
  });
  startMain(branches, body(flow, copyOf(input)));
  runReady(branches);
  return replay;
}

function reached(replay: Replay, step: OpenStep): void {
  const { place, wanted } = step;
  replay.reached.add(place);
  replay.unbegun.add(step);
  if (wanted.step === 'receive') replay.receivers.add(step);
  // If the input was not copied, take its fingerprint now. Another branch may change it before the step begins, and a replay
  // would not see it at the same moment.
  if (!('isCopy' in wanted) && replay.measured < MEASURED_AT_ONCE) replay.measured += inputOf(step).size;
  const { recorded, hasEnded } = replay.unreached.get(place) ?? {};
  if (recorded === undefined) return;
  replay.unreached.delete(place);
  match(replay, step, recorded);
  if (hasEnded) close(replay, step, recorded);
}

export function inputOf(step: OpenStep): Measured {
  return (step.measured ??= measureInput(step.wanted));
}

function match(replay: Replay, step: OpenStep, recorded: Recorded): void {
  const { what, input, request, key, digest, startedAt } = recorded;
  const { place, wanted } = step;
  if (what !== undefined && what !== describeStep(wanted)) throw otherStep(place, what, describeStep(wanted));
  if (input !== undefined) {
    const { fingerprint: whole = { input: 'a value that cannot be stored' }, frameless: now = whole } =
      inputOf(step);
    const was = digest === undefined ? { input } : { input, digest };
    if (![now, whole].some((each) => each.input === input && each.digest === digest))
      replay.changed.set(place, { place, what: describeStep(wanted), was, now, whole });
  }
  step.request ??= request;
  if (key !== undefined) step.key = key;
  step.startedAt ??= startedAt;
  step.isBegun = true;
  replay.unbegun.delete(step);
}

function feed(replay: Replay, steps: Steps): void {
  const entries = Object.entries(steps);
  for (const [place, recorded] of entries) {
    if (recorded.request !== undefined) countRequest(replay.requests, recorded.request);
    const step = replay.branches.open.get(place);
    if (step !== undefined) match(replay, step, recorded);
    else if (!isCancel(place) && !replay.reached.has(place))
      replay.unreached.set(place, {
        recorded: { ...replay.unreached.get(place)?.recorded, ...recorded },
        hasEnded: false,
      });
  }
  const ends = entries.filter(([, { endedAt }]) => endedAt !== undefined);
  ends.sort(([, a], [, b]) => (a.endedAt ?? 0) - (b.endedAt ?? 0) || (a.order ?? 0) - (b.order ?? 0));
  for (const [place, recorded] of ends) giveEnd(replay, place, recorded);
}

/**
 * Gives the code the result of a step, or a cancellation, and executes it until it waits again. @param recorded is handed to the
 * code, which may change it.
 */
export function giveEnd(replay: Replay, place: string, recorded: Recorded): void {
  const { branches, unreached } = replay;
  const step = branches.open.get(place);
  const early = unreached.get(place);
  const isTakenBack = (recorded.order ?? Infinity) <= (replay.askedAgain[place] ?? 0);
  replay.measured = 0;
  if (isCancel(place)) {
    replay.reason = String(recorded.value);
    cancelMain(branches, recorded.endedAt ?? 0, place === CANCEL ? 'cancel' : 'again');
  } else if (step !== undefined && (recorded.isRepeatable || isTakenBack) && step.stoppedBy === undefined) {
    step.isBegun = false;
    replay.unbegun.add(step);
  } else if (step !== undefined && recorded.isCancelled) throw awaitedAgain(place);
  else if (step !== undefined) close(replay, step, recorded);
  // Release 0.2.0 does not record the order of results, so a step's result may be replayed before the code reaches that step.
  else if (early !== undefined) unreached.set(place, { ...early, hasEnded: true });
  else replay.left.delete(place);
  runReady(branches);
}

function close(replay: Replay, step: OpenStep, { value, endedAt = 0, order, isAbandoned }: Recorded): void {
  const hasFailed = step.wanted.step === 'child' && (value as Result<unknown> | undefined)?.ok === false;
  if (hasFailed && !isAbandoned && order !== undefined)
    replay.failedChildren.set(step.place, { branch: step.branch, order, reached: replay.reached.size });
  if (replay.receivers.delete(step)) collectTimes(value, replay.givenTimes);
  if (isAbandoned && step.stoppedBy === undefined)
    replay.warnings.cancelledChild ??= cancelledChild(step.place);
  endStep(replay.branches, step, value, endedAt);
}
