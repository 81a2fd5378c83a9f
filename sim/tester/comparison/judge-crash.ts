/** Judges the crash of a process in a trial. Whatever data it leaves, that is a failure, with the name that it has in a seed. */

import type { Trial } from '../../scenario/comparison.js';
import type { Outcome } from './outcome.js';
import type { Reference, Verdict } from './verdict.js';

export function judgeCrash(
  trial: Trial,
  outcome: Outcome,
  references: readonly Reference[],
): Verdict | undefined {
  const serial = references.find((each) => each.outcome.crash !== undefined);
  const { crash, exception } = outcome.crash === undefined ? (serial?.outcome ?? {}) : outcome;
  if (crash === undefined) return undefined;
  const when =
    serial !== undefined
      ? `also without an overlap or a fault (${serial.name})`
      : trial.type === 'fault'
        ? 'after a fault'
        : 'only when they overlap';
  const text = `the service throws ${when}: ${exception}`;
  return { property: 'no program throws', tables: [], text, place: crash.place };
}
