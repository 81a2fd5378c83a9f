/** The program's side of facts. The simulator puts a sink on the global object of each process; in production there is none. */

export const SINK = Symbol.for('wavetank.facts');

export interface FactSink {
  note(fact: object): void;
  reach(goal: string): void;
  /** Records the start of a call, and returns the function that records its end. */
  invoke(input: unknown, key: string): (output: unknown) => void;
  probe(value: unknown): void;
}

function sink(): FactSink | undefined {
  return (globalThis as { readonly [SINK]?: FactSink })[SINK];
}

/** Passes a fact to the checks of the system. It is an object of plain data. Faults may be injected right after a fact with a `type`. */
export function note(fact: object): void {
  sink()?.note(fact);
}

/** Passes a value to the program's monitor in the simulator. The value is not copied, so it must never change afterwards. */
export function probe(value: unknown): void {
  sink()?.probe(value);
}

/** Records that the program has reached a goal. A sweep reports the goals of `sometimes` that no run has reached. */
export function reach(goal: string): void {
  sink()?.reach(goal);
}

/**
 * Runs `call`, and adds it to the history that the `judge` of the system gets. A call that throws or never returns may or may not
 * have had its effect. The result `undefined` is recorded as `null`.
 *
 * @param key operations with different keys are checked separately.
 */
export async function record<Output>(
  input: unknown,
  call: () => Output | Promise<Output>,
  key = '',
): Promise<Output> {
  const end = sink()?.invoke(input, key);
  const output = await call();
  end?.(output ?? null);
  return output;
}
