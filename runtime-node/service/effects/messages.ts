/** The messages between a node and its effect processes. */

import type { Outcome, Task } from '../../adapter/host/effect-executor.js';

/** The settings of an effect process. It gets them as JSON in its only command-line argument. */
export interface ChildSettings {
  /** The absolute path of the `--system` file. */
  readonly file: string;
  /** The absolute path of the node's data folder. */
  readonly dataFolder: string;
  readonly nodePid: number;
  /** The limit of resident memory. */
  readonly memoryBytes: number;
  /** The longest time for which the event loop may be blocked. */
  readonly blockedMs: number;
}

/**
 * The attempts that an effect process is to start and to abort. The node sends the next batch only after the process has
 * acknowledged this one. So waiting attempts stay in the node, which can still withdraw them.
 */
export interface Batch {
  readonly start: readonly (readonly [number: number, task: Task])[];
  readonly abort: readonly number[];
}

export type FromChild =
  | { readonly type: 'Loaded' }
  /** Acknowledges a batch, before any of its attempts begins. Until then, the node can give the batch to another process. */
  | { readonly type: 'Taken' }
  | { readonly type: 'Ended'; readonly outcomes: readonly (readonly [number: number, outcome: Outcome])[] }
  | ({ readonly type: 'Stray'; readonly leftOut: number } & Trouble);

/** The effect attempt in whose async context some code runs. That attempt may already have ended. */
export interface Origin extends Pick<Task, 'effect' | 'caller'> {
  readonly number: number;
}

export interface Trouble {
  readonly reason: string;
  readonly stack?: string | undefined;
  readonly origin?: Origin | undefined;
}

/**
 * The file descriptor of the pipe to which an ending process writes its `Trouble`, as a line of JSON. Any thread can write it,
 * even while the main thread is blocked.
 */
export const LAST_WORDS_FD = 4;

/**
 * The name of a global function in the effect process that returns the running attempt and the stack. The watchdog calls it to
 * locate an endless loop.
 */
export const WHERE = 'wavetank.where';
