/** `entitySystem`, with the time limit that only Node can give. */

import { fieldsOf } from '../../core/machine/definition-fields.js';
import type { AnyEntity } from '../../core/machine/entity.js';
import {
  entitySystem as pureEntitySystem,
  type EntitySystem,
  type EntitySystemOptions,
} from '../../sim/store/entities/system.js';
import { timeLimitOf } from '../adapter/host/time-limit.js';
import type { AnyEffect } from '../../core/machine/effect.js';

/** The time limit of a handler in simulation. It is far above what a correct handler takes, so that a busy computer changes no verdict. */
const SIMULATED_LIMIT_MS = 1_000;

/** Makes a system that runs entities on a simulated cluster, with all checks. A handler that does not return fails the run. */
export function entitySystem(
  entities: readonly (AnyEntity | AnyEffect)[],
  options: EntitySystemOptions = {},
): EntitySystem {
  return pureEntitySystem(entities, {
    timeLimit: timeLimitOf(SIMULATED_LIMIT_MS),
    ...fieldsOf(options),
  });
}
