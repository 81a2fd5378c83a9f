/**
 * The resource limits of a script, so that none can stall a node or fill its memory.
 *
 * The parser checks depth and size before anything runs. Steps, memory and time are checked during the run. A step is one
 * instruction, one node of an expression, or `BYTES_PER_STEP` bytes read or produced. So a loop over long texts is charged for
 * its real work.
 */

export interface ScriptLimits {
  /** The longest script, in UTF-16 units. */
  readonly maxSourceLength: number;
  /** How deep blocks, parentheses, calls, lists and `not` may nest, all together; also how deep arrays may. */
  readonly maxDepth: number;
  /** Steps of one run, from its begin to its end. */
  readonly maxSteps: number;
  /** Steps after which a run pauses, so that its host can do something else; a statement is never cut in two. */
  readonly maxStepsPerTurn: number;
  /** The approximate memory limit for variables, loops, parameters, the last result and the current statement, in bytes. */
  readonly maxMemoryBytes: number;
  /** Elements of one array that the script makes: a range, a list, a split. */
  readonly maxArrayItems: number;
  /** Operations that may be under way at once. */
  readonly maxConcurrent: number;
}

export const DEFAULT_SCRIPT_LIMITS: ScriptLimits = {
  maxSourceLength: 131_072,
  maxDepth: 256,
  maxSteps: 2_000_000,
  maxStepsPerTurn: 10_000,
  maxMemoryBytes: 16 << 20,
  maxArrayItems: 100_000,
  maxConcurrent: 64,
};

/** How many bytes cost as much as one instruction. */
export const BYTES_PER_STEP = 64;

/** A bucket or a scan with more entries fails the script. A node uses its limit `listingRows`. */
export const MAX_PAGE_ENTRIES = 4_096;

/** The longest `sleep`, in milliseconds. */
export const MAX_SLEEP_MS = 300_000;

/** The default and the maximum timeout of a transaction, in milliseconds. */
export const DEFAULT_TIMEOUT_MS = 5_000;
export const MAX_TIMEOUT_MS = 300_000;

/** The longest that a script may wait to be admitted, in milliseconds. */
export const MAX_ADMISSION_WAIT_MS = 30_000;
