/** The scenario that `shrink` and `why` start from: that of a file, or of a seed. */

import { CommanderError, type Command } from 'commander';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { pinFaults } from '../../../sim/system/pin.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import { readScenario } from './scenario-file.js';
import { loadSystem } from '../../tools/systems/load-system.js';
import { variantOption } from './system-file.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { scenarioOfSeed } from '../../../sim/system/choose-profile.js';

/** The exit code when the scenario does not fail. */
export const NOTHING_FAILS: number = 4;

export interface InputFlags {
  readonly seed?: number;
  readonly profile?: string;
  readonly threads?: number;
  readonly system?: string;
  readonly variant?: string;
}

export function withInputOptions(command: Command): Command {
  return command
    .argument('[file]', 'a scenario as JSON, or a trace as written by `wavetank sim`')
    .option('--seed <number>', 'instead of a file: the scenario of this seed', wholeNumber('--seed', 0))
    .option('--profile <name>', 'with --seed: the profile of the scenario')
    .option('--threads <count>', 'with --seed: as for `wavetank sim`', wholeNumber('--threads', 2))
    .option('--system <file>', 'the system that this .ts, .js or .mjs file exports, instead of ours')
    .addOption(variantOption());
}

export async function inputOf(
  file: string | undefined,
  flags: InputFlags,
  command: Command,
): Promise<{ readonly system: AnySystem; readonly scenario: Scenario }> {
  if ((file === undefined) === (flags.seed === undefined)) {
    refuseArguments(
      command,
      `say either a FILE or --seed NUMBER, for example \`wavetank ${command.name()} --seed 42\``,
    );
  }
  for (const name of ['profile', 'threads'] as const) {
    if (flags[name] !== undefined && flags.seed === undefined)
      refuseArguments(command, `--${name} needs --seed: a file holds its scenario already`);
  }
  try {
    const system = await loadSystem(flags.system, flags.profile, flags.threads, flags.variant);
    const scenario =
      file === undefined
        ? scenarioOfSeed(system, flags.seed ?? 0)
        : readScenario(file, system, command, flags.variant);
    if (scenario.comparison !== undefined)
      refuseArguments(
        command,
        `${file} is a finding of the comparison. It has only two requests or one fault, so there is nothing to leave out. \`wavetank sim --scenario\` shows its report`,
      );
    return { system, scenario: pinFaults(system, scenario) };
  } catch (error) {
    if (error instanceof CommanderError) throw error;
    return refuseCaught(command, error);
  }
}
