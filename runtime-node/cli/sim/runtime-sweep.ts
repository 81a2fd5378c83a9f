/**
 * The second part of the store's default sweep, which runs Wavetank's real client and server as simulated programs. Each of its
 * seeds costs more, so it runs fewer.
 */

import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { RUNTIME_SYSTEM } from '../../service/modules/trace-source.js';
import type { SimFlags } from './sim-flags.js';

/** A sweep of the store also tests the real client and server: it runs their seed N if it includes the store's seed 10 * N. */
export const STORE_SEEDS_PER_RUNTIME_SEED = 10;

/** For this many seeds, a second thread or a second run of the first seed would cost nearly as much as all of them. */
const FEW_SEEDS = 4;

/** After a sweep with `--seconds`, the sweep of the real client and server runs for this share of that time. */
const RUNTIME_TIME_SHARE = 0.2;

/** The flags of the runtime's part of a sweep; undefined if it has none. */
export function runtimeFlagsOf(flags: SimFlags): SimFlags | undefined {
  const { system, profile, threads, guided, from, seeds = 1, seconds, shard, report } = flags;
  if (system !== undefined || profile !== ALL_PROFILES || threads !== undefined || guided === true)
    return undefined;
  const first = Math.max(1, Math.ceil(from / STORE_SEEDS_PER_RUNTIME_SEED));
  const count = Math.ceil((from + seeds) / STORE_SEEDS_PER_RUNTIME_SEED) - first;
  if (count < (shard?.index ?? 1)) return undefined;
  return {
    ...flags,
    system: RUNTIME_SYSTEM,
    from: first,
    seeds: count,
    ...(count <= FEW_SEEDS && { jobs: 1, recheck: 0 }),
    ...(seconds !== undefined && { seconds: seconds * RUNTIME_TIME_SHARE }),
    ...(report !== undefined && { report: `${report}.runtime` }),
  };
}
