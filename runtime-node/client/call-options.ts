/** The options of every call. */

/** What every method of a client takes. */
export interface CallOptions {
  /** How long to try, repetitions included. */
  readonly timeoutMs?: number;
  /** Ends the operation early, with the code `cancelled`. */
  readonly signal?: AbortSignal;
}
