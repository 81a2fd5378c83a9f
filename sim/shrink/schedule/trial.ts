/** Runs a candidate schedule: its steps, and then the fault-free phase if the failure needs it. */

import type { Scenario } from '../../scenario/scenario.js';
import type { ScheduledStep } from '../../scenario/schedule.js';
import type { Trial } from '../../schedule/follow.js';
import { namedMessage, nearestMessage, type ChooseMessage, type Sent } from '../../schedule/mail.js';
import { isSameData } from '../../system/log-views.js';
import { beginRun } from '../../system/run.js';
import type { AnySystem } from '../../system/system.js';
import type { Failure } from '../../world/state.js';
import type { Budget } from '../budget.js';
import { createMemoRun, type Memo } from './memo.js';

/**
 * How a delivery step in a schedule finds its message. `strict` takes only the message that the step names. `loose` falls back to
 * the newest message of the same link and type, and also moves timer steps to when the timer is due. `content` first looks for a
 * message with the same content as in the recorded run.
 */
export type Matching = 'strict' | 'loose' | 'content';

export interface Candidate {
  /** The scenario apart from its steps, and from the time at which its fault-free phase begins. */
  readonly base: Scenario;
  readonly steps: readonly ScheduledStep[];
  readonly messages: ReadonlyMap<number, unknown>;
  readonly memo: Memo;
}

/** A candidate schedule after it has been run. Its steps are those that were really taken, which may differ from the given ones. */
export interface Taken extends Candidate {
  readonly events: number;
  readonly operations: number;
  readonly unanswered: number;
  /** The failure that a step has caused, if any. */
  readonly broken: Failure | undefined;
  /** Judges the history. */
  readonly judge: () => Failure | undefined;
}

export interface Trials {
  takeSteps(candidate: Candidate, matching: Matching): Taken | undefined;
  /** Runs the steps, and then at most `limitMs` of the fault-free phase. */
  takeCalm(
    taken: Candidate,
    limitMs: number,
  ): { readonly isOver: boolean; readonly tookMs: number; readonly failure: Failure | undefined };
}

/** Builds a scenario from a base and a schedule of steps. By default the fault-free phase begins right after the last step. */
export function scenarioOf(
  { base, steps }: Pick<Candidate, 'base' | 'steps'>,
  atMs = Math.floor(((steps.at(-1)?.atUs ?? 0) + 1) / 1_000) + 1,
): Scenario & Required<Pick<Scenario, 'schedule'>> {
  return { ...base, calm: { ...base.calm, atMs }, minimumMs: atMs, schedule: { steps } };
}

/** Creates the functions that run candidate schedules and charge them to `budget`. @param endMs the latest time that a step may have. */
export function createTrials(system: AnySystem, budget: Budget, endMs: number): Trials {
  return {
    takeSteps(candidate, matching) {
      const { base } = candidate;
      const scenario = scenarioOf(candidate, endMs);
      const choose = {
        strict: namedMessage,
        loose: nearestMessage,
        content: equalMessage(candidate, base.network.inOrder),
      }[matching];
      const trial: Trial = { choose, keepsTimes: matching === 'strict', taken: [], messages: new Map() };
      const run = createMemoRun(candidate.memo, base.nodes);
      try {
        const { world, hooks, advance } = beginRun(system, scenario, {
          wrapMachine: run.wrap,
          trial,
          skipsCounts: true,
        });
        advance(endMs * 1_000 - 2);
        const { asked, answered } = hooks.operations();
        return {
          base,
          steps: trial.taken,
          messages: trial.messages,
          memo: run.memo,
          events: world.events,
          operations: asked,
          unanswered: asked - answered,
          broken: world.failure,
          judge: () => hooks.judge().failure,
        };
      } catch {
        // A machine that runs without its checks has thrown. That is a different failure from the one that is being shrunk.
        return undefined;
      } finally {
        budget.spend(run.work);
      }
    },
    takeCalm(taken, limitMs) {
      const scenario = scenarioOf(taken);
      const { atMs } = scenario.calm;
      const run = createMemoRun(taken.memo, scenario.nodes);
      try {
        const { world, advance, report } = beginRun(system, scenario, {
          wrapMachine: run.wrap,
          skipsCounts: true,
        });
        const isOver = advance((atMs + limitMs) * 1_000);
        return { isOver, tookMs: world.nowUs / 1_000 - atMs, failure: isOver ? report().failure : undefined };
      } catch {
        return { isOver: true, tookMs: 0, failure: undefined };
      } finally {
        budget.spend(run.work);
      }
    },
  };
}

/** The maximum number of recent messages of a link and type that are compared with the wanted one. */
const MAX_COMPARED = 200;

/**
 * Makes each delivery step choose a message with the same content as in the recorded run. If links keep the order, the oldest
 * undelivered such message is taken, because delivering a newer one would rule out all older messages.
 */
export function equalMessage({ messages }: Pick<Candidate, 'messages'>, inOrder: boolean): ChooseMessage {
  return (sent, step) => {
    const isEqual = ({ message }: Sent): boolean => isSameData(message, messages.get(step.id));
    const named = namedMessage(sent, step);
    if (named !== undefined && isEqual(named)) return named;
    const recent = sent.slice(-MAX_COMPARED);
    const isNew = (each: Sent): boolean => !each.isDelivered && isEqual(each);
    return (
      (inOrder ? recent.find(isNew) : recent.findLast(isNew)) ??
      recent.findLast(isEqual) ??
      nearestMessage(sent, step)
    );
  };
}
