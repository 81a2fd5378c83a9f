/** The store's flags that a user's machine does not use. */

import type { Command } from 'commander';

import { codeIn } from '../../../core/replicated/carried.js';
import { hostSettingsOf, noEffectOf } from '../../machines/settings.js';
import { machineIn, type Service } from '../../modules/service-file.js';
import { refuseArguments } from '../shared/refuse.js';
import type { ForwardedFlags } from './node-flags.js';
import { settingsOf } from './settings.js';

/** Releases have accepted these, so they only get a warning. */
const UNUSED: readonly string[] = [
  '--bootstrap-without',
  '--advertise-client',
  '--partitions',
  '--thread-balancing',
  '--zone',
  '--allow-origin',
];
const ONLY_REPLICATED: readonly string[] = ['--advertise', '--effect-memory'];
/** Settings of the store that no release has accepted for a machine. */
const REFUSED_SETTINGS: readonly string[] = ['entityReserveBytes'];

/** Ends the command for a flag that must not be given. Returns the warnings for the other unused flags. */
export function checkMachineFlags(
  service: Service | undefined,
  flags: ForwardedFlags,
  command: Command,
): readonly string[] {
  const machine = machineIn(service);
  if (machine === undefined) return [];
  const isReplicated = codeIn(machine) !== undefined;
  if (flags.backupStore !== undefined && !isReplicated)
    refuseArguments(
      command,
      '--backup-store is not for a machine of your own: stop its nodes, and copy their folders.',
    );
  if (flags.restoreRoot !== undefined)
    refuseArguments(command, `${noEffectOf('--restore-root', isReplicated)}, and use \`wavetank restore\`.`);
  const refused = REFUSED_SETTINGS.find((name) => name in flags.set);
  if (refused !== undefined)
    refuseArguments(command, `${noEffectOf(`the setting ${refused}`, isReplicated)}.`);
  const given = givenFlags(command);
  const unused = given.filter(
    (flag) => UNUSED.includes(flag) || (ONLY_REPLICATED.includes(flag) && !isReplicated),
  );
  return [
    ...unused.map((flag) => noEffectOf(flag, isReplicated)),
    ...(given.includes('--memory')
      ? [
          '--memory does not limit the state of this node: size its heap with NODE_OPTIONS=--max-old-space-size=MB',
        ]
      : []),
  ];
}

/** What each node will log about its settings. */
export function warningsOfSettings(service: Service | undefined, flags: ForwardedFlags): readonly string[] {
  const machine = machineIn(service);
  if (machine === undefined) return [];
  const host = { isReplicated: codeIn(machine) !== undefined, isRecorded: flags.record !== undefined };
  return hostSettingsOf(settingsOf(flags), host).warnings;
}

/** For `restore` and `recover` of a replicated service. */
export function refuseStoreFlags(command: Command, flags: readonly string[]): void {
  const stray = givenFlags(command).find((flag) => flags.includes(flag));
  if (stray !== undefined) refuseArguments(command, `${noEffectOf(stray, true)}.`);
}

function givenFlags(command: Command): readonly string[] {
  return command.options
    .filter((option) => (command.getOptionValueSource(option.attributeName()) ?? 'default') !== 'default')
    .map((option) => `--${option.name()}`);
}
