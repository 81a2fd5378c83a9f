/**
 * A script that is ready to run: its mode, its options, the keys that it may lock, and its statements as a flat list of
 * instructions.
 *
 * A plan depends only on the text, so it is made once and shared by all runs. Branches and loops are jumps, so the position of a
 * run is one number, and an evaluation can be a plain record.
 */

import type { TransactionOptions } from './effects.js';
import type { Failure } from './failure.js';
import type { Expression, Key, StoreStatement } from './syntax.js';

/** @opaque */
export interface Plan {
  readonly mode: Mode;
  readonly code: readonly Instruction[];
  /**
   * Every key that a store statement names, each once and in the order of the script, with the lock that a pessimistic
   * transaction takes for it.
   */
  readonly keys: readonly PlannedKey[];
  /** Whether the script may call `hlc()` or `hlc_counter()`. */
  readonly mayReadClock?: true;
}

export type Mode =
  /** One store statement: without a transaction. */
  | { readonly type: 'Direct' }
  | {
      readonly type: 'Transaction';
      readonly options: TransactionOptions;
      /** Whether the transaction commits automatically at the end of the script and at a RETURN. */
      readonly autoCommit: boolean;
    }
  /** Cannot run, whatever the parameters. */
  | { readonly type: 'Invalid'; readonly failure: Failure };

export interface PlannedKey {
  readonly key: Key;
  readonly ephemeral: boolean;
  readonly lock: 'key' | 'bucket' | 'none';
  /** Whether any statement sets, deletes or extends it. */
  readonly isWritten: boolean;
  readonly line: number;
}

export type Instruction =
  | StoreInstruction
  | SwitchInstruction
  | { readonly type: 'Let'; readonly name: string; readonly value: Expression; readonly line: number }
  /** Continues with the next instruction if the condition is true, and jumps to `otherwise` if not. */
  | {
      readonly type: 'Branch';
      readonly condition: Expression;
      readonly otherwise: number;
      readonly line: number;
    }
  | { readonly type: 'Jump'; readonly to: number; readonly line: number }
  /** Begins a loop: the next instruction is its `Next`. */
  | { readonly type: 'Loop'; readonly items: Expression; readonly line: number }
  /** Gives the variable the next item; past the last, ends the loop and goes to `exit`. */
  | { readonly type: 'Next'; readonly name: string; readonly exit: number; readonly line: number }
  | { readonly type: 'Return'; readonly value?: Expression; readonly line: number }
  | { readonly type: 'Throw'; readonly value: Expression; readonly line: number }
  | { readonly type: 'Sleep'; readonly ms: bigint; readonly line: number }
  | { readonly type: 'Commit' | 'Rollback' | 'NestedBegin'; readonly line: number };

/** Goes to the first target whose value equals the subject. */
export interface SwitchInstruction {
  readonly type: 'Switch';
  readonly subject: Expression;
  readonly targets: readonly { readonly value: Expression; readonly to: number }[];
  readonly otherwise: number;
  readonly line: number;
}

export interface StoreInstruction {
  readonly type: 'Store';
  readonly statement: StoreStatement;
  readonly needs: OperandNeeds;
  readonly line: number;
}

/** The data that a statement needs before it can be issued. This decides which statements may run concurrently. */
export interface OperandNeeds {
  /** Variables that its operands read. */
  readonly variables: readonly string[];
  /** Whether an operand has a guard such as `not set`. */
  readonly outcome: boolean;
}
