/** The options of every call. */

/** The options that every method of a client takes. */
export interface CallOptions {
  /** How long to try, retries included. */
  readonly timeoutMs?: number;
  /** Ends the operation early, with the code `cancelled`. */
  readonly signal?: AbortSignal;
}
