/** The options of a node that hosts entities in a Node process. */

import type { NodeOptions } from '../../core/settings/options.js';
import { DEFAULT_TUNING, type NodeTuning } from '../../core/settings/tuning.js';
import type { AnyEntity } from '../../core/machine/entity.js';
import { timeLimitOf } from '../host/time-limit.js';

export function hosting(
  types: readonly AnyEntity[] = [],
  tuning: Partial<NodeTuning> = {},
): Pick<NodeOptions, 'entities'> {
  if (types.length === 0) return {};
  return {
    entities: { types, timeLimit: timeLimitOf(tuning.entityTimeLimitMs ?? DEFAULT_TUNING.entityTimeLimitMs) },
  };
}
