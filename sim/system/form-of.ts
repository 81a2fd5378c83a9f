/**
 * Finds the form of a system or a trace. Only this file reads the `ToolHints` of a system, and a test checks
 * that.
 */

import { inUnits, OF_NODES, type Wording } from '../scenario/wording.js';
import type { TraceSubject } from '../trace/subject.js';
import type { Form } from './forms.js';
import { HOSTS_FORM } from './hosts-form.js';
import { MACHINE_FORM } from './machine-form.js';
import type { HintedSystem, ToolHints } from './system.js';

/** Each of these members must be named, also if the system lacks it. */
type Listed<From, Name extends keyof From> = { readonly [Each in Name & string]: From[Each] };

/** A form, with the hooks and plans that one system of it has for the tools. */
export interface SystemForm<Settings, S, M, Q, A, D> extends Form {
  readonly toolHooks: object;
  /** Wraps a whole run. */
  readonly surround: <Result>(run: () => Result) => Result;
  readonly running: Listed<
    ToolHints<Settings, S, M, Q, A, D>,
    'timeLimit' | 'isState' | 'listenerOf' | 'variables'
  >;
  readonly sweeping: Listed<
    ToolHints<Settings, S, M, Q, A, D>,
    | 'sweepStorm'
    | 'extraProfiles'
    | 'hasBudget'
    | 'flavours'
    | 'firstProfile'
    | 'withoutPurityChecks'
    | 'remarks'
    | 'machineCode'
  > & {
    /** Whether steps call the user's code without a time limit of their own. */
    readonly timesSteps: boolean;
  };
  readonly shrinking: Listed<
    ToolHints<Settings, S, M, Q, A, D>,
    'uncheckedMachineOf' | 'smallStorms' | 'extraWork'
  >;
  readonly exploring: Listed<
    ToolHints<Settings, S, M, Q, A, D>,
    'abstraction' | 'leftOutOfExploration' | 'ownJudge' | 'machinesCheckedBy'
  >;
  readonly showing: Listed<ToolHints<Settings, S, M, Q, A, D>, 'subjectFor' | 'hintFor'>;
}

export function formOf<Settings, S, M, Q, A, D>(
  system: Partial<HintedSystem<Settings, S, M, Q, A, D>>,
): SystemForm<Settings, S, M, Q, A, D> {
  const { subject, timeLimit, isState, listenerOf, variables, flavours, firstProfile, machineCode } = system;
  const { uncheckedMachineOf, smallStorms, extraWork, abstraction, leftOutOfExploration, hintFor } = system;
  const { ownJudge, machinesCheckedBy } = system;
  return {
    ...(subject === undefined ? MACHINE_FORM : formOfSubject(subject)),
    toolHooks: system.toolHooks ?? {},
    surround: (run) => (system.surround === undefined ? run() : system.surround(run)),
    running: { timeLimit, isState, listenerOf, variables },
    sweeping: {
      sweepStorm: system.sweepStorm?.bind(system),
      extraProfiles: system.extraProfiles?.bind(system),
      hasBudget: system.hasBudget,
      withoutPurityChecks: system.withoutPurityChecks?.bind(system),
      remarks: system.remarks?.bind(system),
      flavours,
      firstProfile,
      machineCode,
      timesSteps: system.deployment !== undefined,
    },
    shrinking: { uncheckedMachineOf, smallStorms, extraWork },
    exploring: { abstraction, leftOutOfExploration, ownJudge, machinesCheckedBy },
    showing: { subjectFor: system.subjectFor?.bind(system), hintFor },
  };
}

/** A copy of the system with further hooks. It keeps those that it has. */
export function withToolHooks<Settings, S, M, Q, A, D>(
  system: HintedSystem<Settings, S, M, Q, A, D>,
  hooks: object,
): HintedSystem<Settings, S, M, Q, A, D> {
  return { ...system, toolHooks: { ...system.toolHooks, ...hooks } };
}

/** The form that replaces no step of a tool. */
export const PLAIN_FORM: Form = { name: 'plain' };

/** An adapter that a user has written carries no form. Its public members then say what the tools may assume. */
export function formOfSubject(subject: TraceSubject): Form {
  if (subject.form !== undefined) return subject.form;
  if (subject.names !== undefined) return HOSTS_FORM;
  return subject.learn === undefined ? PLAIN_FORM : MACHINE_FORM;
}

/** @param timeScale the milliseconds that pass for the user's code in one millisecond of the run. */
export function wordingOf(subject: TraceSubject, timeScale: number = 1): Wording {
  const wording = formOfSubject(subject).wording?.(subject) ?? OF_NODES;
  return timeScale === 1 ? wording : { ...wording, ms: (length) => inUnits(Math.round(length * timeScale)) };
}
