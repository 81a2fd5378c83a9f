/** Ends work on a value as soon as it is known to be far beyond its limit, so that the refusal costs no more than a value that fits. */

/** Work goes on up to this far beyond a limit, so that the refusal of a near miss has its exact size. */
export const COUNTED_EXCESS: number = 256 << 10;

export interface Budget {
  left: number;
}

export class OverBudget extends Error {}

export function budgetFor(maxBytes: number): Budget {
  return { left: maxBytes + COUNTED_EXCESS };
}

/** @throws OverBudget */
export function spend(budget: Budget, bytes: number): void {
  if ((budget.left -= bytes) < 0) throw new OverBudget();
}

/** For a refusal. @param bytes undefined if the budget for `maxBytes` did not suffice. */
export function sizeAndLimit(bytes: number | undefined, maxBytes: number): string {
  return `${bytes ?? `more than ${maxBytes + COUNTED_EXCESS}`} bytes, and the limit is ${maxBytes}`;
}
