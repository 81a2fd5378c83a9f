/** The flags of `wavetank sim`, and the system that they choose. */

import type { Command } from 'commander';
import type { Shard } from '../../../sim/sweep/report.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { refuseCaught } from '../shared/refuse.js';
import { loadSystem } from '../../tools/systems/load-system.js';
import type { AnySystem } from '../../../sim/system/system.js';

export interface SimFlags {
  readonly seed?: number;
  readonly seeds?: number;
  readonly seconds?: number;
  readonly scenario?: string;
  readonly schema?: boolean;
  readonly system?: string;
  readonly variant?: string;
  readonly profile: string;
  readonly profiles?: boolean;
  readonly threads?: number;
  readonly from: number;
  readonly jobs: number;
  readonly shard?: Shard;
  readonly report?: string;
  readonly since?: string;
  readonly sarif?: string;
  readonly resume?: boolean;
  readonly recheck: number;
  readonly guided?: boolean;
  readonly keepGoing?: boolean;
  readonly shrinkSeconds?: number;
  readonly coverage?: boolean;
  readonly trace?: string;
  readonly save?: string;
  readonly verbose?: boolean;
  /** This is not a command-line flag; the gallery sets it. */
  readonly marksVariant?: boolean;
  /** This is no flag either: see `SweepOptions`. */
  readonly mayGoOn?: boolean;
  readonly json?: boolean;
}

/** The system that the flags name. */
export async function systemOf(flags: SimFlags, command: Command): Promise<AnySystem> {
  try {
    return await loadSystem(flags.system, flags.profile, flags.threads, flags.variant);
  } catch (error) {
    return refuseCaught(command, error);
  }
}

/** Gives the profile of a seed, if it has one. A scenario from a file has none, because it already contains the profile's choices. */
export async function profilesUsed({
  profile,
  system,
  scenario,
}: SimFlags): Promise<(seed: number) => string | undefined> {
  if (scenario !== undefined) return () => undefined;
  if (profile !== ALL_PROFILES) return () => profile;
  if (system !== undefined) return () => undefined;
  return (await import('../../../sim/store/profiles/default-sweep.js')).profileOfSeed;
}
