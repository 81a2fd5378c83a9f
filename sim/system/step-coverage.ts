/**
 * Measures the coverage of a machine without help from its author. It counts the kinds of step, what a node did on each kind of
 * input, which input followed which at one node, and under which faults each kind of step occurred.
 */

import { readStepKey } from '../scenario/step-key.js';

export interface StepCoverage {
  /** @param faults the kinds of the faults that are active now. */
  readonly add: (node: number, kinds: readonly string[], faults: readonly string[]) => void;
  /** By feature: how often it was reached. */
  readonly counts: () => readonly (readonly [string, number])[];
}

interface Counted {
  readonly verb: string;
  steps: number;
  /**
   * The counts of what came with an input in the same step (`and`), of the node's next input (`then`), and of the active faults
   * (`under`).
   */
  readonly and: Map<string, number>;
  readonly then: Map<string, number>;
  readonly under: Map<string, number>;
}

/** Creates the counters for one run. */
export function createStepCoverage(): StepCoverage {
  const all = new Map<string, Counted>();
  const lastInputs: (Counted | undefined)[] = [];
  const count = (counts: Map<string, number>, name: string): void =>
    void counts.set(name, (counts.get(name) ?? 0) + 1);
  return {
    add(node, kinds, faults) {
      let input: Counted | undefined;
      for (const kind of kinds) {
        let counted = all.get(kind);
        if (counted === undefined)
          all.set(
            kind,
            (counted = {
              verb: readStepKey(kind).verb,
              steps: 0,
              and: new Map(),
              then: new Map(),
              under: new Map(),
            }),
          );
        counted.steps += 1;
        for (const fault of faults) count(counted.under, fault);
        if (counted.verb === 'starts' || counted.verb === 'gets') {
          const last = lastInputs[node];
          if (last !== undefined) count(last.then, kind);
          lastInputs[node] = input = counted;
        } else if (input !== undefined) count(input.and, kind);
      }
    },
    counts: () =>
      [...all].flatMap(([kind, { steps, and, then, under }]) => [
        [kind, steps] as const,
        ...[...and].map(([other, times]) => [`${kind} and ${other}`, times] as const),
        ...[...then].map(([other, times]) => [`${kind}, then ${other}`, times] as const),
        ...[...under].map(([fault, times]) => [`${kind} · ${fault}`, times] as const),
      ]),
  };
}
