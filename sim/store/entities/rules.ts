/**
 * All rules of a run of entities. Each commit is checked by the rules for answers, messages, timers and handlers, and then by the
 * user's properties.
 */

import { hasRunHandler } from '../../../core/entities/call-results.js';
import { CheckRunner } from '../../system/check-runner.js';
import type { Check } from '../../system/checks.js';
import { createFakes, type FakeAttempt, type FakeSurroundings } from '../../system/fakes.js';
import { withSteps } from '../../system/narration.js';
import { createCancellations } from './cancellations.js';
import type { Effect } from '../../../core/machine/effect.js';
import type { TimeLimit } from '../../../core/machine/entity.js';
import { describeEntityKey, plainEnvelope, type Envelope } from '../../../core/operations/entity-command.js';
import { addOutcomes, type Outcome } from '../../system/outcome.js';
import type { ToolContext } from '../../system/run-listener.js';
import { SharedKeys } from '../../system/shared-keys.js';
import { LIVENESS } from '../../system/stall.js';
import type { RunContext, Verdict } from '../../system/system.js';
import { failureBy, PropertyBroken, type Failure } from '../../world/state.js';
import { createAnswerRules, type AnswerRules } from './answer-rules.js';
import { createApplication, worldChecksIn, type Application, type WorldChecks } from './application.js';
import { createCallerRules, type CallerRules } from './caller-rules.js';
import { createCallers, type Callers } from './callers.js';
import type { Commit } from './commits.js';
import { createCoverage } from './coverage.js';
import { createHandlerRules, type HandlerRules, type HandlerSettings } from './handler-rules.js';
import { invariantsOf, PURE, showStep, SUCCEEDS } from './handlers.js';
import { createHistories, STEPS_SHOWN, type Histories } from './histories.js';
import { createLostCalls, type LostCalls } from './lost-calls.js';
import { createMailRules, sentBy, type MailRules } from './mail-rules.js';
import { createNarrator } from './narrator.js';
import { createOperator, type HostAction, type Operator } from './operator.js';
import type { OperatorAction } from './operator-plan.js';
import type { KnownRun } from './run-ledger.js';
import { createRunLaws } from './run-laws.js';
import { createUnawaitedSteps } from './unawaited-steps.js';
import { createTimerRules, type TimerRules, type TimerSettings } from './timer-rules.js';

export interface EntityRuleSettings
  extends HandlerSettings, TimerSettings, Pick<FakeSurroundings, 'seed' | 'isCalm' | 'later'> {
  readonly effects: readonly Effect[];
  readonly actions: readonly OperatorAction[];
  /** Sends an operator's message to a workflow, without delay if `isAtOnce`. It may be lost. */
  readonly tell: (key: string, message: Uint8Array, envelope: Envelope, isAtOnce: boolean) => void;
  readonly perform: (type: HostAction, key: string) => void;
  readonly options: WorldChecks & {
    readonly mayFail?: boolean;
    readonly timeLimit?: TimeLimit;
    readonly cancels?: boolean;
  };
}

export interface EntityRules {
  readonly histories: Histories;
  readonly answers: AnswerRules;
  readonly operator: Pick<Operator, 'isDisturbed' | 'hasGivenUp' | 'terminate'>;
  readonly outsideAt: LostCalls['outsideAt'];
  readonly line: MailRules['line'];
  readonly callers: Callers;
  readonly refused: CallerRules['refused'];
  readonly stuck: MailRules['stuck'];
  readonly failed: HandlerRules['failed'];
  readonly awaitedTimer: TimerRules['awaited'];
  committed(commit: Commit): void;
  /**
   * Passes an attempt of an effect to its fake service, and returns what `Fakes.attempt` returns. @param call the calling entity,
   * the id of its call, and the time for which the attempt certainly does not time out.
   */
  attempt(
    attempt: FakeAttempt,
    call: { readonly key: string; readonly id: string; readonly ms: number },
  ): boolean;
  /** Records an action of the operator that appears in no commit. */
  operated(type: HostAction, key: string): void;
  /** Resets the rules to the state after these commits, for a restored backup. The fake outside services keep their state. */
  restore(commits: readonly Commit[]): void;
  /** Describes a message, a call or an attempt that the run still waits for. */
  unfinished(): string | undefined;
  stall(): Failure | undefined;
  /** Checks the user's properties at the end of the run: `always`, `atEnd`, and `eventually` if the application is idle. */
  judge(): { readonly verdict: Verdict; readonly failure: Failure | undefined };
  checked(): Readonly<Record<string, boolean>>;
  outcome(): Outcome;
}

const ID_DIGITS = 9;

export function createEntityRules(settings: EntityRuleSettings, context: RunContext): EntityRules {
  const { versions, effects, speedUp } = settings;
  const { mayFail = false } = settings.options;
  const always = worldChecksIn('always', settings.options.always);
  const eventually = worldChecksIn('eventually', settings.options.eventually);
  const goals = worldChecksIn('sometimes', settings.options.sometimes);
  const atEnd = worldChecksIn('atEnd', settings.options.atEnd);
  const ofWorld = [...always, ...eventually, ...atEnd];
  const invariants = (versions.at(-1) ?? []).flatMap(invariantsOf);
  const { accept, listener } = context as ToolContext;
  const runner = new CheckRunner(context);
  const histories = createHistories(versions, speedUp, listener);
  const { codeOf } = histories;
  const answers = createAnswerRules(histories);
  let commands = 0;
  const command = (key: string, message: Uint8Array, isAtOnce: boolean): string => {
    const id = String((commands += 1)).padStart(ID_DIGITS, '0');
    settings.tell(key, message, plainEnvelope('send', id), isAtOnce);
    return id;
  };
  const operator = createOperator(settings.actions, {
    command: (key, message) => command(key, message, true),
    perform: settings.perform,
    hasLostCalls: () => lostCalls.hasSome(),
  });
  const isDisturbed = (): boolean => operator.isDisturbed();
  const handlers = createHandlerRules(settings, histories, isDisturbed, runner, (again) =>
    narrator?.repeatsBy(again),
  );
  const callers = createCallers(versions, settings.seed);
  const access = createCallerRules(callers, histories, settings.options, (feature) => context.reach(feature));
  let timers = createTimerRules(settings, () => context.nowUs());
  let mail = createMailRules();
  const mayCancel = createCancellations(
    settings,
    (key, message) => void command(key, message, false),
    (feature) => context.reach(feature),
  );
  const unawaited = createUnawaitedSteps();
  const laws = createRunLaws({
    histories,
    effects,
    unawaited,
    nowUs: () => context.nowUs(),
    isUnderWay: (from, to) => mail.line(from, to).length > 0,
  });
  const keys = new SharedKeys(effects, accept);
  const coverage = createCoverage((feature) => context.reach(feature));
  /** The newest steps of all entities and fakes. */
  const recent: (Commit | string)[] = [];
  const narrator = createNarrator(context, settings, histories);
  const fakes = createFakes(effects, {
    properties: { pure: PURE, succeeds: SUCCEEDS },
    ...settings,
    narrator,
    reach: (feature) => context.reach(feature),
    changed: noteStep,
  });
  const lostCalls = createLostCalls(histories, fakes);
  const newApplication = (): Application =>
    createApplication(versions.at(-1) ?? [], (name) => fakes.stateOf(name), effects);
  let application = newApplication();
  const isQuiet = (): boolean => mail.isQuiet() && fakes.isQuiet();

  function noteStep(step: Commit | string): void {
    if (recent.push(step) > STEPS_SHOWN) recent.shift();
    checkWorld(always);
    if (!isDisturbed()) runner.pursue(goals, application.view(isQuiet(), timers.hasTimers()));
  }

  /**
   * Checks the user's properties over all entities. A failure's text gets the last steps of all entities.
   *
   * @param isRepeat no handler and no fake has run since the last check.
   */
  function checkWorld(checks: readonly Check[], isRepeat = false): void {
    if (isDisturbed() || checks.length === 0) return;
    try {
      runner.demand(checks, { ...application.view(isQuiet(), timers.hasTimers()), isRepeat });
    } catch (error) {
      if (!(error instanceof PropertyBroken)) throw error;
      const steps = recent.map((step) =>
        typeof step === 'string'
          ? `  ${step}`
          : `  ${describeEntityKey(step.key)}: ${showStep(codeOf(step.key, step.record), step.record)}`,
      );
      throw new PropertyBroken(error.property, withSteps(listener, error.message, steps));
    }
  }

  const unfinished = (): string | undefined =>
    operator.hasGivenUp()
      ? undefined
      : (mail.unfinished(mayFail || isDisturbed()) ??
        (fakes.isQuiet() ? undefined : 'an attempt of an effect is on its way'));

  return {
    histories,
    answers,
    operator,
    callers,
    outsideAt: (cut) => lostCalls.outsideAt(cut),
    line: (from, to) => mail.line(from, to),
    unfinished,
    refused(asked, reason) {
      narrator?.refused(asked.key, asked.message, asked.caller);
      histories.about(asked.key, () => access.refused(asked, reason));
    },
    stuck: (key, id, reason) => mail.stuck(key, id, reason),
    failed(key, before, record) {
      narrator?.handled(key, before, record);
      handlers.failed(key, before, record);
      if (record.envelope?.kind === 'send' && record.envelope.from === '') operator.refused(key);
    },
    awaitedTimer: (untilUs) => (operator.hasGivenUp() ? undefined : timers.awaited(untilUs)),
    attempt(attempt, { key, id, ms }) {
      // After an erasure or a restore, an id is used again with another input.
      if (!isDisturbed()) keys.see(attempt);
      const ended = laws.attempted(key, id, context.nowUs() + ms * settings.usPerMs);
      return fakes.attempt({
        ...attempt,
        caller: { key, id },
        isSlow: operator.changesLeader(key),
        end(outcome) {
          ended();
          attempt.end(outcome);
        },
      });
    },
    operated: (type, key) => narrator?.operated(type, key),
    restore(commits) {
      histories.clear();
      laws.forget();
      lostCalls.restored(commits.length);
      application = newApplication();
      mail = createMailRules();
      timers = createTimerRules(settings, () => context.nowUs());
      for (const commit of commits) {
        const before = histories.add(commit);
        const item = mail.committed(commit, before);
        if (hasRunHandler(commit.record) || commit.isErasure === true) timers.committed(commit, before);
        const code = codeOf(commit.key, commit.record);
        if (hasRunHandler(commit.record)) application.committed(code, commit.key, commit.record);
        if (code.isWorkflow) laws.replay(commit, before, item);
      }
    },
    committed(commit) {
      const { key, record, isErasure = false } = commit;
      if (histories.codesOf(key).length === 0) throw new PropertyBroken(SUCCEEDS, record.error);
      const before = histories.add(commit);
      lostCalls.committed(commit);
      operator.notice(before, record);
      const hasMessage = hasRunHandler(record);
      if (hasMessage || record.failure !== undefined) narrator?.handled(key, before, record);
      const code = codeOf(key, record);
      if (hasMessage && !isDisturbed()) coverage.committed(code, key, before, record);
      let status: KnownRun['status'] | undefined;
      histories.about(key, () => {
        answers.committed(commit);
        const item = mail.committed(commit, before);
        if (hasMessage || isErasure || record.timersSet > before.timersSet) timers.committed(commit, before);
        const rerun = handlers.committed(commit, before, item);
        if (code.isWorkflow) status = laws.committed(commit, before, item, rerun).run?.status;
        if (hasMessage) access.committed(key, before, record);
      });
      if (hasMessage) {
        application.committed(code, key, record);
        noteStep(commit);
        mayCancel(code, key, record);
      } else checkWorld(always, true);
      if (settings.actions.length === 0) return;
      for (const item of sentBy(before, record)) operator.sent(item);
      if (code.isWorkflow && (hasMessage || isErasure)) operator.handled(key, status);
    },
    stall() {
      const detail = unfinished();
      return detail === undefined ? undefined : { property: LIVENESS, detail, atUs: context.nowUs() };
    },
    judge() {
      const failure = failureBy(() => {
        const isIdle = !isDisturbed() && isQuiet() && application.isFinished();
        checkWorld(always, true);
        checkWorld([...(isIdle ? eventually : []), ...atEnd]);
      }, context.nowUs());
      return { verdict: failure === undefined ? 'valid' : 'invalid', failure };
    },
    checked: () => ({
      'the invariants and replies of the entities': histories.all.size > 0,
      ...(!isDisturbed() && {
        ...runner.checked([...invariants, ...ofWorld]),
        ...coverage.timers(),
      }),
    }),
    outcome: () =>
      addOutcomes(
        { judged: runner.judged([...invariants, ...ofWorld]), doubts: coverage.doubts() },
        { actions: operator.counts(), doubts: unawaited.doubts(), findings: laws.findings() },
        keys.outcome(),
        isDisturbed()
          ? {
              unjudged: Object.fromEntries(ofWorld.map(({ name }) => [name, 1])),
            }
          : {},
      ),
  };
}
