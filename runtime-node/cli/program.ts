/** The `wavetank` command as a whole. A new subcommand is one import and one line in a list of commands. */

import { Command } from 'commander';

import { packageVersion } from '../observe/version.js';
import { membersCommand, transferLeaderCommand } from './members.js';
import { newCommand } from './new.js';
import { serveCommand } from './serve.js';
import { SERVICE_COMMANDS } from './services.js';
import { settingsCommand } from './settings.js';
import { shellCommand } from './shell.js';
import { statusCommand } from './status.js';
import { upCommand } from './up.js';

const CLUSTER_COMMANDS: readonly (() => Command)[] = [
  newCommand,
  upCommand,
  serveCommand,
  settingsCommand,
  statusCommand,
  membersCommand,
  transferLeaderCommand,
  ...SERVICE_COMMANDS.map((make) => () => make()),
  shellCommand,
];

const AFTER_ERRORS = '(add --help to see what is expected)';

/**
 * @param args what the user typed. The simulator takes longer to load than a request takes, so it is loaded only when no other command is
 * named.
 */
export async function createProgram(args: readonly string[] = []): Promise<Command> {
  const root = new Command('wavetank')
    .description('Run and use a Wavetank cluster, and test distributed systems in a simulator.')
    .version(packageVersion())
    .showHelpAfterError(AFTER_ERRORS);
  const add = (makers: readonly (() => Command)[]): void => {
    for (const make of makers) root.addCommand(make().showHelpAfterError(AFTER_ERRORS));
  };
  add(CLUSTER_COMMANDS);
  if (!root.commands.some((command) => command.name() === args[0])) {
    add((await import('./simulation-commands.js')).SIMULATION_COMMANDS);
  }
  for (const command of [root, ...root.commands]) command.exitOverride();
  return root;
}
