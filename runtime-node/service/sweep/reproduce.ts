/** Builds the command line that reproduces a run, with everything that the outcome depends on. */

import { COMPARISON } from '../../../sim/sweep/comparison-summary.js';
import { SAME_TWICE, type SweepFailure } from '../../../sim/sweep/report.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { STORE_NAME } from '../modules/trace-source.js';
import { isInUsersProject } from '../modules/users-project.js';
import { quoted } from '../../adapter/support/quoted.js';

/** The flags of a command that choose the system and its scenarios. */
export interface Tried {
  /** The file of the system; undefined for the store. */
  readonly system?: string;
  readonly variant?: string | undefined;
  readonly profile: string;
  readonly threads?: number | undefined;
}

/** The command for one seed. */
export function againBySeed(
  failure: Pick<SweepFailure, 'seed' | 'property' | 'profile' | 'isBehindThrow' | 'extra'>,
  tried: Tried,
): string {
  const { profile = tried.profile, seed: number } = failure.extra ?? failure;
  // Until its scenario is saved, a failure that the comparison found can be reproduced only by running the comparison again.
  if (profile === COMPARISON)
    return commandOf(['--from', String(failure.seed), '--seeds', '1', '--keep-going'], tried);
  const seed = String(number);
  const run =
    failure.isBehindThrow === true ? ['--from', seed, '--seeds', '1', '--keep-going'] : ['--seed', seed];
  return commandOf([...run, ...drawing({ ...tried, profile }), ...comparison(failure)], tried);
}

/** The command for a scenario in a file, which already contains the choices of its profile. */
export function againByFile(file: string, failure: Pick<SweepFailure, 'property'>, tried: Tried): string {
  return commandOf(['--scenario', file, ...comparison(failure)], tried);
}

/** The command for a guided sweep until its `number`th scenario. */
export function againByGuide(number: number, from: number, tried: Tried): string {
  const guide = ['--guided', '--from', String(from), '--seeds', String(number), '--keep-going'];
  return commandOf([...guide, ...drawing(tried)], tried);
}

/** The options that decide which scenario a seed has. */
function drawing({ system, profile, threads }: Tried): readonly string[] {
  return [
    ...(system === undefined && isInUsersProject() ? ['--system', STORE_NAME] : []),
    ...(profile === ALL_PROFILES ? [] : ['--profile', profile]),
    ...(threads === undefined ? [] : ['--threads', String(threads)]),
  ];
}

/** Reproducing nondeterminism needs every seed to run twice. */
function comparison({ property }: Pick<SweepFailure, 'property'>): readonly string[] {
  return property === SAME_TWICE ? ['--recheck', '100'] : [];
}

/** The command that looks for a smaller scenario which fails in the same way. */
export function shrinkOf(file: string, tried: Tried): string {
  return commandOf([file, '--out', 'small.json', '--trace', 'small.jsonl'], tried, 'shrink');
}

function commandOf(words: readonly string[], { system, variant }: Tried, command = 'sim'): string {
  const all = [
    ...words,
    ...(system === undefined ? [] : ['--system', system]),
    ...(variant === undefined ? [] : ['--variant', variant]),
  ];
  return [`npx wavetank ${command}`, ...all.map(quoted)].join(' ');
}
