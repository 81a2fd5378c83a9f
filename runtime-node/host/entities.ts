/** The options of a node that hosts entities in a Node process. */

import { DEFAULT_TUNING, type AnyEntity, type NodeOptions, type NodeTuning } from '../../core/index.js';
import { timeLimitOf } from './time-limit.js';

export function hosting(
  types: readonly AnyEntity[] = [],
  tuning: Partial<NodeTuning> = {},
): Pick<NodeOptions, 'entities'> {
  if (types.length === 0) return {};
  return {
    entities: { types, timeLimit: timeLimitOf(tuning.entityTimeLimitMs ?? DEFAULT_TUNING.entityTimeLimitMs) },
  };
}
