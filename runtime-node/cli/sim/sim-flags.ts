/** The flags of `wavetank sim`, and the system that they choose. */

import type { Command } from 'commander';
import { profileOfSeed } from '../../../sim/store/profiles/default-sweep.js';
import type { Shard } from '../../../sim/sweep/report.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { refuseCaught } from '../shared/refuse.js';
import { loadSystem } from '../../store/simulated/load-system.js';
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

/** The profile of a seed, if it has one. Undefined for a scenario from a file, which already contains the profile's choices. */
export function profileUsed(seed: number, { profile, system, scenario }: SimFlags): string | undefined {
  if (scenario !== undefined) return undefined;
  if (profile !== ALL_PROFILES) return profile;
  return system === undefined ? profileOfSeed(seed) : undefined;
}
