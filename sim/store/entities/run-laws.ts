/**
 * Checks the guarantees that every execution of a workflow has, whatever an operator does. It uses the simulator's own record of
 * the executions (`run-ledger.ts`).
 */

import { equalBytes } from '../../../core/data/equal-bytes.js';
import { dataCodec, decodeOrThrow } from '../../../core/data/codec.js';
import { isSameInAnyOrder, isSameMessage } from '../../../core/entities/client-message.js';
import { outboxChanges } from '../../../core/entities/outbox-changes.js';
import { LOST, NO_ENTITY_RECORD, type EntityRecord, type Outgoing } from '../../../core/entities/record.js';
import { namesItsKey, type Effect } from '../../../core/machine/effect.js';
import type { Entity } from '../../../core/machine/entity.js';
import type { Result } from '../../../core/machine/target.js';
import { describeEntityKey, isEntityKey, parseEntityKey } from '../../../core/operations/entity-command.js';
import { valuesEqual } from '../../../core/partition/value-reference.js';
import { stepsOfRun } from '../../../core/workflows/run-view.js';
import { showData } from '../../system/plain-subject.js';
import { finding, type Finding } from '../../system/findings/finding.js';
import { PropertyBroken } from '../../world/state.js';
import type { Commit } from './commits.js';
import type { Rerun } from './handler-rules.js';
import { showEncoded } from './handlers.js';
import type { Histories } from './histories.js';
import { createRunLedger, type Answer, type KnownRun, type RunChange, type SentStep } from './run-ledger.js';
import type { UnawaitedSteps } from './unawaited-steps.js';
import { watching, type SeenStep } from './watched-steps.js';

export const OWN_RESULT = 'a step gets only the result of its own target and input';
export const SAME_KEY = 'a step keeps its effect key, and shares only a named one';
export const NO_ORPHAN = 'no run waits for a run that is gone';
export const CLEAN_UP_WAITS = 'a clean-up does not begin while its call may still run';
export const CANCEL_ACTS = 'a cancellation has an effect, or says why not';

export interface RunLaws {
  /** Checks a commit of a workflow. @param rerun undefined if no handler has run. @throws PropertyBroken */
  committed(commit: Commit, before: EntityRecord, item: Outgoing | undefined, rerun?: Rerun): RunChange;
  /** Records that an attempt of a call begins, and may run until `untilUs`. Returns the function to call when it has ended. */
  attempted(key: string, id: string, untilUs: number): () => void;
  /** Prepares for a restore. Then `replay` must be called for each commit in the backup. */
  forget(): void;
  /** The first warning of each kind that the runs of each workflow have got. */
  findings(): readonly Finding[];
  replay(commit: Commit, before: EntityRecord, item: Outgoing | undefined): void;
}

export interface LawSurroundings {
  readonly histories: Histories;
  readonly effects: readonly Effect[];
  readonly unawaited: UnawaitedSteps;
  nowUs(): number;
  isUnderWay(from: string, to: string): boolean;
}

/** Which steps must wait until a call that the workflow has abandoned has ended: all later steps, only later top-level steps, or none. */
type CleanUp = 'all' | 'outermost' | 'none';

/**
 * Checking a workflow's steps costs a replay of its code. So they are checked when it ends, when an operator resumes or cancels
 * it, and after about 8, 16, 32, … messages.
 */
const FIRST_WATCHED = 8;

/** The operator's own bug fails runs and cancels children, so the other warnings of a run say nothing about the user's code. */
const RULES_OF_WARNINGS = [
  ['changedInput', 'the input of a step changes'],
  ['usedAgain', 'a finished step is used again'],
] as const;

export function createRunLaws(around: LawSurroundings): RunLaws {
  const { histories, unawaited } = around;
  /** The idempotency keys since the last restore, by `SentStep.name`, and the reverse. Nothing is promised across a restore. */
  const keyOfStep = new Map<string, string>();
  const stepOfKey = new Map<string, string>();
  const effectNamed = (name: string): Effect | undefined =>
    around.effects.find((effect) => effect.name === name);
  const isRun = (key: string): boolean => isEntityKey(key) && histories.codesOf(key)[0]?.isWorkflow === true;
  let ledger = createRunLedger(isRun);
  /**
   * The steps of workflows whose target has received their message. Each is listed under the key of the target and under the key
   * of the sending workflow.
   */
  const waits = new Map<string, Set<SentStep>>();
  /** By caller and id: the attempts that have not ended, with the time until which each may run. */
  const attempts = new Map<string, Set<{ readonly untilUs: number }>>();
  /** For each execution of a workflow: the calls of effects that it has stopped waiting for. */
  const stoppedCalls = new Map<KnownRun, Map<SentStep, CleanUp>>();
  /** The executions whose code has seen its cancellation. Until then, a second cancellation may be merged with the first. */
  const told = new Set<KnownRun>();
  /** For each execution of a workflow: the number of messages after which its steps are checked next. */
  const nextWatch = new Map<KnownRun, number>();

  const findings = new Map<string, Finding>();

  /** The entity whose codec encodes the messages to this target. */
  const codeOf = (to: string): Entity =>
    histories.codesOf(isEntityKey(to) ? to : '').at(-1) ?? ({ codec: dataCodec() } as Entity);
  const describe = (to: string): string => (isEntityKey(to) ? describeEntityKey(to) : to);

  function checkResults(seen: readonly SeenStep[], { answers }: RunChange): void {
    const unused = new Map<string, Answer[]>();
    for (const { method, asked, got } of seen) {
      if (asked === undefined || got === undefined) continue;
      const { to, input } = asked;
      const result = decodeOrThrow(dataCodec<Result<unknown>>(), got, 'a result');
      // Skip a failed child step. The child may have been refused or erased, or its result was too large, so no answer need
      // match.
      if (!result.ok && method === 'child') continue;
      const isGiven = (answer: Answer): boolean =>
        equalBytes(dataCodec().encode(answer.result), got) || isSameInAnyOrder(answer.result, result);
      const code = codeOf(to);
      const left = unused.get(to) ?? [...(answers.get(to) ?? [])];
      unused.set(to, left);
      const found = left.findIndex(
        (answer) => isSameMessage(code, answer.input, input) && (!result.ok || isGiven(answer)),
      );
      if (found >= 0) {
        // A failure matches every answer, so it must not use up the answer of another step.
        if (result.ok) left.splice(found, 1);
        continue;
      }
      const other = left.find(isGiven);
      throw new PropertyBroken(
        OWN_RESULT,
        `the ${method} ${method === 'call' ? 'of ' : ''}${describe(to)} with ${showEncoded(code, input)} got ${showData(result, 160)}, ` +
          (other === undefined
            ? 'but its target never gave that'
            : `which is the result for ${showEncoded(code, other.input)}`),
      );
    }
  }

  function checkKey({ name, place, item }: SentStep): void {
    const { to, message, id, key = id } = item;
    const step = `step ${place}, the call of ${to} with ${showEncoded(codeOf(to), message)},`;
    if ((keyOfStep.get(name) ?? key) !== key)
      throw new PropertyBroken(SAME_KEY, `${step} begins again with another key, so it acts twice`);
    if ((stepOfKey.get(key) ?? name) !== name && !namesItsKey(effectNamed(to) ?? {}))
      throw new PropertyBroken(SAME_KEY, `${step} has the key of another step, so it does not act`);
    keyOfStep.set(name, key);
    stepOfKey.set(key, name);
  }

  function noteWait({ received }: RunChange): void {
    if (received === undefined) return;
    for (const key of [received.item.to, received.run.key])
      waits.set(key, (waits.get(key) ?? new Set<SentStep>()).add(received));
  }

  function checkWaits(key: string): void {
    for (const step of waits.get(key) ?? []) {
      const { run, item, child, place } = step;
      if (child?.status === 'running' || child?.status === 'failed') continue;
      if (around.isUnderWay(item.to, run.key) || around.isUnderWay(run.key, item.to)) continue;
      if (isAwaited(step, histories.of(run.key).at(-1)?.record ?? NO_ENTITY_RECORD))
        throw new PropertyBroken(
          NO_ORPHAN,
          `step ${place} of ${describe(run.key)} waits for ${describe(item.to)}, which is ${child?.status ?? 'gone'}, and no answer is on its way`,
        );
      for (const each of [item.to, run.key]) waits.get(each)?.delete(step);
    }
  }

  /**
   * Checks that a workflow begins no clean-up step while an attempt of a call that it has abandoned may still be running. Calls
   * that lost a `race` are exempt until the workflow is cancelled; then its top-level steps must wait for them too.
   */
  function checkCleanUps(
    { run, begun, message }: RunChange,
    before: EntityRecord,
    { outbox, envelope, state }: EntityRecord,
    hasRaced: () => boolean,
  ): void {
    if (run === undefined) return;
    if (envelope?.kind === 'result' || envelope?.kind === 'failure')
      attempts.delete(`${run.key} ${envelope.id}`);
    for (const { id, kind, deadline } of outboxChanges(before.outbox, outbox).changed) {
      const step = run.steps.get(id);
      if (step === undefined || kind !== 'effect' || deadline === step.item.deadline) continue;
      if (deadline === LOST && effectNamed(step.item.to)?.stopMs !== undefined) continue;
      const known = stoppedCalls.get(run) ?? new Map<SentStep, CleanUp>();
      if (run.status === 'running' && !known.has(step))
        stoppedCalls.set(run, known.set(step, hasRaced() ? 'none' : 'all'));
    }
    const stopped = stoppedCalls.get(run) ?? new Map<SentStep, CleanUp>();
    const isCancelled = message.cancel !== undefined || message.type === 'CancelChild';
    if (isCancelled && run.isCancelling && !valuesEqual(before.state, state))
      for (const [step, cleanUp] of stopped) if (cleanUp === 'none') stopped.set(step, 'outermost');
    for (const [earlier, cleanUp] of begun.length === 0 ? [] : stopped) {
      const { place, item } = earlier;
      if (cleanUp === 'none' || run.steps.get(item.id) !== earlier) continue;
      const isRunning = [...(attempts.get(`${run.key} ${item.id}`) ?? [])].some(
        ({ untilUs }) => untilUs > around.nowUs(),
      );
      const since = cleanUp === 'all' ? place : place.replace(/\..*/, '');
      const next = isRunning ? begun.find((step) => follows(step.place, since)) : undefined;
      if (next !== undefined)
        throw new PropertyBroken(
          CLEAN_UP_WAITS,
          `step ${next.place} begins, but an attempt of step ${place}, the call of ${item.to} with ${showEncoded(codeOf(item.to), item.message)}, has neither ended nor timed out`,
        );
    }
  }

  return {
    committed(commit, before, item, rerun) {
      const { key, record } = commit;
      const change = ledger.committed(commit, before, item);
      const { run, message, hasStopped } = change;
      for (const [kind, rule] of RULES_OF_WARNINGS) {
        const text = run?.warnings?.[kind];
        if (text === undefined) continue;
        const { name } = parseEntityKey(key);
        if (!findings.has(`${name} ${kind}`))
          findings.set(`${name} ${kind}`, finding(rule, `in "${name}", ${text}`, name));
      }
      let seen: SeenStep[] | undefined;
      const watch = (withOrigins: boolean = false): readonly SeenStep[] => {
        if (seen !== undefined) return seen;
        const steps: SeenStep[] = (seen = []);
        rerun?.({ change: (code) => watching(code, steps, withOrigins) });
        return steps;
      };
      // Results are not checked when a workflow ends as cancelled or gone. Code that does not match the recorded steps may see
      // their results, as long as it does not act on them.
      const hasEnded = hasStopped && run?.status !== 'cancelled' && run?.status !== 'gone';
      const isDue =
        run !== undefined &&
        (run.messages >= (nextWatch.get(run) ?? FIRST_WATCHED) ||
          message.resume === true ||
          message.cancel !== undefined);
      const isSampled = hasStopped && unawaited.wants(key);
      if (isSampled) unawaited.saw(key, watch(true), run?.status === 'done' || run?.status === 'running');
      if (run !== undefined && (hasEnded || (isDue && change.begun.length > 0))) {
        nextWatch.set(run, Math.max(FIRST_WATCHED, 2 * run.messages));
        checkResults(watch(), change);
      }
      for (const step of change.begun) if (step.item.kind === 'effect') checkKey(step);
      noteWait(change);
      checkWaits(key);
      checkCleanUps(change, before, record, () => watch().some(({ method }) => method === 'race'));
      if (run?.isCancelling === true && !told.has(run) && hasGotCancellation(watch())) told.add(run);
      const mustAct =
        run?.status === 'failed' || (run?.status === 'running' && (!run.isCancelling || told.has(run)));
      if (message.cancel !== undefined && mustAct && valuesEqual(before.state, record.state))
        checkRefusal(rerun?.({ asClient: true }));
      return change;
    },
    attempted(key, id, untilUs) {
      const [name, attempt] = [`${key} ${id}`, { untilUs }];
      attempts.set(name, (attempts.get(name) ?? new Set<typeof attempt>()).add(attempt));
      return () => void attempts.get(name)?.delete(attempt);
    },
    findings: () => [...findings.values()],
    forget() {
      ledger = createRunLedger(isRun);
      for (const each of [waits, attempts, stoppedCalls, told, nextWatch, keyOfStep, stepOfKey]) each.clear();
    },
    replay: (commit, before, item) => noteWait(ledger.committed(commit, before, item)),
  };
}

/**
 * Whether the workflow's code has certainly seen its cancellation. With `all` or `race` that is unknown, because branches also
 * get `Cancelled` for other reasons.
 */
function hasGotCancellation(seen: readonly SeenStep[]): boolean {
  return (
    seen.some(({ isCancelled }) => isCancelled) &&
    !seen.some(({ method }) => method === 'all' || method === 'race')
  );
}

function checkRefusal(answer: EntityRecord | undefined): void {
  if (answer?.error === '' && answer.warning === undefined)
    throw new PropertyBroken(CANCEL_ACTS, 'the cancellation changes nothing, and is answered as done');
}

function isAwaited(step: SentStep, record: EntityRecord): boolean {
  const { run, item, isChild, place } = step;
  if ((run.status !== 'running' && run.status !== 'failed') || run.steps.get(item.id) !== step) return false;
  return isChild
    ? stepsOfRun(record).some((each) => each.place === place && each.endedAt === undefined)
    : record.outbox?.some(({ id, next, result }) => id === item.id && next !== null && !result) === true;
}

/**
 * Whether the first step comes after the second in the code, and not in a parallel branch. A place is a path of alternating steps
 * and branches.
 */
function follows(later: string, earlier: string): boolean {
  const [these, those] = [later.split('.'), earlier.split('.')];
  const first = these.findIndex((number, i) => number !== those[i]);
  return first % 2 === 0 && Number(these[first]) > Number(those[first]);
}
