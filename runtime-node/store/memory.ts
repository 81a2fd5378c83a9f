/** The memory limit of a node, and the settings that follow from it. */

import { DEFAULT_TUNING, type FullTuning } from '../../core/settings/tuning.js';

/** What a node takes before it has any data: code, the young generation, and the buffers of LevelDB. */
const BASE_BYTES = 256 << 20;

/** Keys may be there three times: in the state, in the last checkpoint, and as garbage. Logs and retry tables need room too. */
const SHARE = 1 / 10;
const MIN_BYTES = 8 << 20;

/** Defaults that fit into so much memory. */
export function tuningWithin(limitBytes: number): Partial<FullTuning> {
  const share = Math.max(MIN_BYTES, Math.floor((limitBytes - BASE_BYTES) * SHARE));
  return {
    maxKeyBytesInMemory: Math.min(DEFAULT_TUNING.maxKeyBytesInMemory, share),
    maxValueBytesInMemory: Math.min(DEFAULT_TUNING.maxValueBytesInMemory, share),
  };
}
