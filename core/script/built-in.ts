/** The type of a built-in function, and the context that it gets besides its inputs. */

import type { Failure } from './failure.js';
import type { Meter } from './meter.js';
import type { ScriptValue } from './value.js';

/** The context that a function gets besides its inputs. */
export interface CallContext {
  /** The name of the function, as the script wrote it. */
  readonly name: string;
  readonly line: number;
  readonly meter: Meter;
  /** The node's wall clock, in milliseconds since 1970. */
  readonly wallMs: number;
  /** The reading of the hybrid logical clock, in milliseconds since 1970. It is the same for the whole run of a script. */
  readonly hlcMs: number;
  /** The logical counter of the hybrid clock reading in `hlcMs`. */
  readonly hlcCounter: number;
}

export interface BuiltIn {
  readonly names: readonly string[];
  readonly inputs: number;
  /** Whether one more input may follow. */
  readonly optionalInput?: true;
  /** The caller has checked the number of `inputs`. */
  readonly call: (inputs: readonly ScriptValue[], context: CallContext) => ScriptValue | Failure;
}
