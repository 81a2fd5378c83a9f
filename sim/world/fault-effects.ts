/**
 * The effects of faults, counted where they occur: a fault that leaves nothing here did nothing, and a run whose faults
 * did nothing proves nothing.
 */

export type FaultEffects = Map<string, number>;

export function countEffect(felt: FaultEffects, what: string): void {
  felt.set(what, (felt.get(what) ?? 0) + 1);
}
