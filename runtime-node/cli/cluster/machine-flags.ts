/** Refuses the store's flags and settings that a user's machine does not use. */

import type { Command } from 'commander';

import { codeIn } from '../../../core/replicated/carried.js';
import { noEffectOf, problemWithHostSettings } from '../../service/machines/settings.js';
import { machineIn, type Service } from '../../service/modules/service-file.js';
import { refuseArguments } from '../shared/refuse.js';
import type { ForwardedFlags } from './node-flags.js';
import { settingsOf } from './settings.js';

const ONLY_STORE: readonly string[] = [
  '--bootstrap-without',
  '--advertise-client',
  '--partitions',
  '--thread-balancing',
  '--zone',
  '--allow-origin',
];
const ONLY_REPLICATED: readonly string[] = ['--advertise', '--effect-memory'];

export function checkMachineFlags(
  service: Service | undefined,
  flags: ForwardedFlags,
  command: Command,
): void {
  const machine = machineIn(service);
  if (machine === undefined) return;
  const isReplicated = codeIn(machine) !== undefined;
  if (flags.backupStore !== undefined && !isReplicated)
    refuseArguments(
      command,
      '--backup-store is not for a machine of your own: stop its nodes, and copy their folders.',
    );
  if (flags.restoreRoot !== undefined)
    refuseArguments(command, `${noEffectOf('--restore-root', isReplicated)}, and use \`wavetank restore\`.`);
  const unused = isReplicated ? ONLY_STORE : [...ONLY_STORE, ...ONLY_REPLICATED];
  const stray = firstGiven(command, unused);
  if (stray !== undefined) refuseArguments(command, `${noEffectOf(stray, isReplicated)}.`);
  const memory = firstGiven(command, ['--memory']);
  if (memory !== undefined)
    refuseArguments(
      command,
      `${noEffectOf(memory, isReplicated)}, and size the heap with NODE_OPTIONS=--max-old-space-size=MB.`,
    );
  const problem = problemWithHostSettings(settingsOf(flags), {
    isReplicated,
    isRecorded: flags.record !== undefined,
  });
  if (problem !== undefined) refuseArguments(command, `${problem}.`);
}

/** For `restore` and `recover` of a replicated service. */
export function refuseStoreFlags(command: Command, flags: readonly string[]): void {
  const stray = firstGiven(command, flags);
  if (stray !== undefined) refuseArguments(command, `${noEffectOf(stray, true)}.`);
}

/** The first of these flags that the user has given, with its variable if that has set it. */
function firstGiven(command: Command, flags: readonly string[]): string | undefined {
  for (const option of command.options) {
    const flag = `--${option.name()}`;
    const source = command.getOptionValueSource(option.attributeName()) ?? 'default';
    if (source !== 'default' && flags.includes(flag))
      return source === 'env' ? `${flag} (${option.envVar})` : flag;
  }
  return undefined;
}
