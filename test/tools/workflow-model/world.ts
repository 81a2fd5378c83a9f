/** What the reference and the engine have in common: the things that can happen to runs, and what one can see of them. */

export type Command =
  | { readonly start: 0 }
  | { readonly signal: number }
  | { readonly cancel: ''; readonly again?: true }
  | { readonly terminate: '' };

/** `stopped`: no further attempt begins. `lost`: the running attempt is aborted too. */
export type WaitState = 'open' | 'stopped' | 'lost';

export interface RunView {
  readonly status: string;
  readonly output: unknown;
  /** The calls and timers by the id of their part: the state, and the input of an effect. */
  readonly waits: Readonly<Record<number, string>>;
  readonly events: readonly unknown[];
  /** The run warns that its cancellation has undone nothing. */
  readonly isNotUndone: boolean;
}

export interface World {
  /** @returns false if the command is refused. */
  command(run: string, command: Command): boolean;
  /** Deploys the fixed code for this run, and resumes it. If that is refused, the old code comes back. */
  resume(run: string): boolean;
  /** Fires a timer, or ends a call. A call without a value has an unknown outcome. */
  end(run: string, part: number, value: number | undefined): void;
  erase(run: string): void;
  /** Delivers all messages between runs, sorted by sender and target. */
  deliver(): void;
  /** @returns the function that restores the backup. */
  backUp(): () => void;
  view(): Readonly<Record<string, RunView>>;
  /** The idempotency key of an open call of an effect. */
  keyOf(run: string, part: number): string | undefined;
}
