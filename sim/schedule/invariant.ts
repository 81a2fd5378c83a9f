/**
 * Assertions for the code that executes schedules. They do not use the core's `assert`, because a broken one would then be
 * reported as a failure of the user's machine.
 */

export const OWN_FAULT = 'no verdict: this is a fault of Wavetank, not of your program.';
/** The commands recognize a bug in Wavetank itself by this code of an error. */
export const OWN_FAULT_CODE = 'WAVETANK_OWN_FAULT';

/** @param explain gives a sentence without its full stop. */
export function invariant(holds: boolean, explain: () => string): asserts holds {
  if (holds) return;
  const message = `${OWN_FAULT}\n${explain()}.\nPlease report it, with this message and the scenario.`;
  throw Object.assign(new Error(message), { code: OWN_FAULT_CODE });
}
