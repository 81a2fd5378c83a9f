/** Chooses the hint for a broken property. */

import { checkOf } from '../../../sim/system/properties.js';
import { LIVENESS } from '../../../sim/system/stall.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { STEPS_END } from '../../service/sweep/step-limit.js';
import { ENDLESS_HINT, MESSAGES_END } from './endless-messages.js';
import type { ExerciseStage } from './exercise.js';

/**
 * Hints for general mistakes. They take the place of the stage's own default hint, which is about the stage's subject and would
 * mislead.
 */
export const GENERAL_HINTS: ExerciseStage['hints'] = {
  [MESSAGES_END]: ENDLESS_HINT,
  [STEPS_END]:
    'A handler must return. It cannot wait in a loop: keep what it waits for in the state, and go on in a later handler.',
  'steps are pure':
    'Keep all data in the state, and none in a variable of the module. In an actor, take chance from context.random(n) and the time from context.now.',
  'the machine throws nothing': 'A handler has thrown an error. Begin with its message and its place.',
};

/** @param properties those of the stage. The hint for `liveness` also serves each `eventually` that has none. */
export function hintFor(
  { hints }: Pick<ExerciseStage, 'hints'>,
  property: string,
  properties: AnySystem['properties'] = [],
): string | undefined {
  const all = new Map(Object.entries({ ...GENERAL_HINTS, ...hints }));
  const isAwaited = properties.some((each) => each.name === property && checkOf(each).kind === 'eventually');
  return all.get(property) ?? (isAwaited ? all.get(LIVENESS) : undefined) ?? all.get('*');
}
