/** The state of a run: an immutable record of plain data, which can be stored, copied and resumed anywhere. */

import type { OrderedMap } from '../collections/ordered-map.js';
import type { Clocks } from '../machine/machine.js';
import type { MonotonicMs } from '../machine/units.js';
import type { Answer, Effect, Entry, ScriptCode, StoreOperation } from './effects.js';
import type { Guards } from './guards.js';
import type { ScriptLimits } from './limits.js';
import type { Plan } from './plan.js';
import type { StoreStatement } from './syntax.js';
import type { ArrayValue, ScriptValue } from './value.js';

/** @opaque */
export interface Evaluation {
  readonly plan: Plan;
  readonly limits: ScriptLimits;
  readonly parameters: OrderedMap<ScriptValue>;
  /** The reading of the hybrid logical clock, in milliseconds since 1970. It is the same for the whole run of the script. */
  readonly hlcMs: number;
  readonly hlcCounter: number;
  readonly phase: Phase;
  /** The index of the next instruction; beyond the last one when the script has ended. */
  readonly at: number;
  readonly variables: OrderedMap<ScriptValue>;
  readonly loops: Loop | undefined;
  readonly guards: Guards;
  readonly result: Result | undefined;
  /** The number of steps so far. */
  readonly steps: number;
  /** The memory of variables, loops, parameters and the result. */
  readonly heldBytes: number;
  /** When the transaction must be over; absent before it has begun, and without one. */
  readonly deadline: MonotonicMs | undefined;
}

/** The event that a run waits for. */
export type Phase =
  | { readonly type: 'Beginning' }
  | { readonly type: 'Asking'; readonly asked: readonly Asked[] }
  | { readonly type: 'Sleeping' }
  /** The run has used up its steps for this turn. */
  | { readonly type: 'Paused' }
  | { readonly type: 'Committing' }
  | { readonly type: 'Discarding'; readonly outcome: ScriptOutcome };

/** A statement whose operation is under way. */
export interface Asked {
  readonly statement: StoreStatement;
  readonly operation: StoreOperation;
}

/** A running loop of a script. `outer` is the enclosing loop. */
export interface Loop {
  readonly items: ArrayValue;
  readonly next: number;
  readonly outer: Loop | undefined;
}

/** The result of the latest statement that had one. */
export type Result =
  | {
      readonly type: 'Told';
      readonly code: ScriptCode;
      readonly entries: readonly Entry[];
      readonly reason?: string;
    }
  | { readonly type: 'Value'; readonly value: ScriptValue };

/** The outcome of a run. */
export interface ScriptOutcome {
  readonly code: ScriptCode;
  readonly entries: readonly Entry[];
  /** The reason, if the code is 99 or more. */
  readonly reason?: string;
}

/** The event since the last step. */
export type ScriptInput =
  /** All effects of the last step are answered, in their order. */
  | { readonly type: 'Answered'; readonly now: Clocks; readonly answers: readonly Answer[] }
  /** Time has passed. Sent to a paused run, and when a deadline is reached while answers are still missing. */
  | { readonly type: 'Elapsed'; readonly now: Clocks };

/** The result of a step: the effects that the script needs next, or its outcome. */
export type ScriptStep =
  /**
   * The run waits. The host performs all effects, possibly concurrently, and then sends `Answered`; or `Elapsed` if the deadline
   * comes first. Without effects, those of an earlier step are still awaited. Answers to the effects of a step before a Rollback
   * are ignored.
   */
  | {
      readonly type: 'Needs';
      readonly evaluation: Evaluation;
      readonly effects: readonly Effect[];
      readonly deadline: MonotonicMs | undefined;
    }
  /** The run only yields. Send it `Elapsed` when others have had their turn. */
  | { readonly type: 'Paused'; readonly evaluation: Evaluation }
  | { readonly type: 'Ended'; readonly outcome: ScriptOutcome; readonly steps: number };
