/**
 * Finds the form of a system or a trace. Only this file reads the `ToolHints` of a system, and a test checks
 * that. They stay members of the system, because released programs copy systems and replace them.
 */

import { inUnits, type Wording } from '../scenario/wording.js';
import type { CommandSubject, TraceSubject } from '../trace/subject.js';
import { FORMS, STORE_SYSTEM, type Form } from './forms.js';
import type { System, ToolHints } from './system.js';

/** Each of these members must be named, also if the system lacks it. */
type Listed<From, Name extends keyof From> = { readonly [Each in Name & string]: From[Each] };

/** A form, with the plans that one system of it has for the tools. */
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
    'sweepStorm' | 'flavours' | 'firstProfile' | 'withoutPurityChecks' | 'remarks' | 'machineCode'
  > & {
    /** Whether steps call the user's code without a time limit of their own. */
    readonly timesSteps: boolean;
  };
  readonly shrinking: Listed<
    ToolHints<Settings, S, M, Q, A, D>,
    'uncheckedMachineOf' | 'smallStorms' | 'extraWork'
  >;
  readonly exploring: Listed<ToolHints<Settings, S, M, Q, A, D>, 'abstraction' | 'leftOutOfExploration'>;
  readonly showing: Listed<ToolHints<Settings, S, M, Q, A, D>, 'subjectFor' | 'hintFor'>;
}

export function formOf<Settings, S, M, Q, A, D>(
  system: Partial<System<Settings, S, M, Q, A, D>>,
): SystemForm<Settings, S, M, Q, A, D> {
  const { name, subject, timeLimit, isState, listenerOf, variables, flavours, firstProfile, machineCode } =
    system;
  const { uncheckedMachineOf, smallStorms, extraWork, abstraction, leftOutOfExploration, hintFor } = system;
  const ofSubject = subject === undefined ? FORMS.store : formOfSubject(subject);
  return {
    // A system that is written by hand may have no adapter, or one like the store's.
    ...(ofSubject.type === 'store' && name !== STORE_SYSTEM ? FORMS.machine : ofSubject),
    toolHooks: system.toolHooks ?? {},
    surround: (run) => (system.surround === undefined ? run() : system.surround(run)),
    running: { timeLimit, isState, listenerOf, variables },
    sweeping: {
      sweepStorm: system.sweepStorm?.bind(system),
      withoutPurityChecks: system.withoutPurityChecks?.bind(system),
      remarks: system.remarks?.bind(system),
      flavours,
      firstProfile,
      machineCode,
      timesSteps: system.deployment !== undefined,
    },
    shrinking: { uncheckedMachineOf, smallStorms, extraWork },
    exploring: { abstraction, leftOutOfExploration },
    showing: { subjectFor: system.subjectFor?.bind(system), hintFor },
  };
}

/** A copy of the system with further hooks. It keeps those that it has. */
export function withToolHooks<Settings, S, M, Q, A, D>(
  system: System<Settings, S, M, Q, A, D>,
  hooks: object,
): System<Settings, S, M, Q, A, D> {
  return { ...system, toolHooks: { ...system.toolHooks, ...hooks } };
}

/** An adapter need not name its form, because users and earlier releases make adapters too. */
export function formOfSubject(subject: CommandSubject): Form {
  if (subject.form !== undefined) return FORMS[subject.form];
  if (subject.names !== undefined) return FORMS.programs;
  if (subject.callsIn !== undefined) return FORMS.replicated;
  return subject.learn === undefined ? FORMS.store : FORMS.machine;
}

/** @param timeScale the milliseconds that pass for the user's code in one millisecond of the run. */
export function wordingOf(subject: TraceSubject, timeScale: number = 1): Wording {
  const wording = formOfSubject(subject).wording(subject);
  return timeScale === 1 ? wording : { ...wording, ms: (length) => inUnits(Math.round(length * timeScale)) };
}
