/** The faults of a scenario that wait for a step of the store (`strikes.ts`), and the shape that validates them. */

import { milliseconds } from '../scenario/fault-shapes.js';
import type { Shape } from '../scenario/shape.js';

const VICTIMS = ['actor', 'driver', 'all'] as const;

/** A coordinator has sent the prepares of a commit with several members, has heard that a partition is prepared, or has told a member its result. */
export const COMMIT_STEPS = ['begun', 'voted', 'decided'] as const;
export type CommitStep = (typeof COMMIT_STEPS)[number];

/** A fault that waits for a step. */
export interface Strike<Step> {
  /** The earliest time of the fault. It is injected at the first step of the kind `after` from this time on. */
  readonly atMs: number;
  readonly after: Step;
  readonly how: 'crash' | 'pause';
  /** The node that did the step, the leader of the meta partition, or every node. */
  readonly victim: (typeof VICTIMS)[number];
  readonly downMs: number;
}

/** @param of what the steps belong to. */
export function strikesShape(of: string, steps: readonly string[]): Shape {
  const fields: Readonly<Record<keyof Strike<string>, Shape>> = {
    atMs: milliseconds('It is injected at the first such step from this time on.'),
    after: { type: 'choice', about: `A step of ${of}.`, of: steps },
    how: { type: 'choice', about: 'What happens to the victim.', of: ['crash', 'pause'] },
    victim: {
      type: 'choice',
      about: 'The node that did the step, the leader of the meta partition, or every node.',
      of: VICTIMS,
    },
    downMs: milliseconds('How long the victim stays away.'),
  };
  return {
    type: 'list',
    about: `Faults between two steps of ${of}.`,
    of: { type: 'record', about: 'A fault that waits for a step.', fields },
  };
}
