/** How a simulated process has ended. */

/** It has neither field after an uncaught error or a broken property. */
export interface ExitStatus {
  readonly code?: number;
  readonly signal?: string;
}

/** The `how` of the notice `Ended`. Traces have that notice, so it gets no field for the code. */
export function exitedWith(code: number): string {
  return `exit code ${code}`;
}
