/** The default limits of Kahuna 1.15.0, the server whose API the store implements, where they are stricter than Wavetank's. */

import type { NodeTuning } from '../../core/settings/tuning.js';
import type { ClientLimits } from '../service/http/limits.js';

/** Kahuna's stricter limits, as options of `startServer`. They are the same as `--set limits=kahuna`. */
export const KAHUNA_LIMITS: { readonly limits: Partial<ClientLimits>; readonly tuning: Partial<NodeTuning> } =
  {
    limits: {
      maxKeyBytes: 16 << 10,
      maxValueBytes: 4 << 20,
      maxBatchItems: 20_000,
      maxPageRows: 4_096,
      maxFrameItems: 256,
      maxScriptBytes: 64 << 10,
      maxHoldLeaseMs: 86_400_000,
    },
    tuning: { maxTransactionMutations: 20_000, maxHoldsPerHolder: 4_096 },
  };
