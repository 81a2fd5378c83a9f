/** The `wavetank` command as a whole. A new subcommand is one line in `GROUPS`. */

import { Command } from 'commander';

import { packageVersion } from '../adapter/support/version.js';
import { cleanValues } from './shared/flag-values.js';
import { limitHelpWidth } from './shared/help-width.js';

type Loaders = Readonly<Record<string, (mayShowHelp: boolean) => Promise<Command>>>;

/** The commands under the headings of the help, in its order. */
const GROUPS: Readonly<Record<string, Loaders>> = {
  'Find bugs:': {
    init: async () => (await import('./sim/init/command.js')).initCommand(),
    async sim(mayShowHelp) {
      const { simCommand } = await import('./sim/sim.js');
      return simCommand(mayShowHelp ? (await import('./sim/profile-help.js')).profileHelp() : '');
    },
    explore: async () => (await import('./sim/explore.js')).exploreCommand(),
    check: async () => (await import('./sim/check.js')).checkCommand(),
  },
  'Understand a failure:': {
    shrink: async () => (await import('./sim/shrink.js')).shrinkCommand(),
    replay: async () => (await import('./sim/replay.js')).replayCommand(),
    why: async () => (await import('./sim/why.js')).whyCommand(),
    view: async () => (await import('./sim/view.js')).viewCommand(),
    reproduce: async () => (await import('./sim/reproduce.js')).reproduceCommand(),
  },
  'Measure and report:': {
    merge: async () => (await import('./sim/merge.js')).mergeCommand(),
    costs: async () => (await import('./sim/costs.js')).costsCommand(),
    'sim-scale': async () => (await import('./sim/sim-scale.js')).simScaleCommand(),
  },
  'Learn:': {
    gallery: async () => (await import('./sim/gallery.js')).galleryCommand(),
    grade: async () => (await import('./sim/grade.js')).gradeCommand(),
  },
  'Start a project or a local cluster:': {
    new: async () => (await import('./sim/new.js')).newCommand(),
    up: async () => (await import('./cluster/up.js')).upCommand(),
    shell: async () => (await import('./data/shell.js')).shellCommand(),
    completion: async () => (await import('./completion.js')).completionCommand(createProgram),
  },
  'Read and write keys:': {
    get: async () => (await import('./data/get.js')).getCommand(),
    set: async () => (await import('./data/set.js')).setCommand(),
    del: async () => (await import('./data/del.js')).delCommand(),
    exists: async () => (await import('./data/exists.js')).existsCommand(),
    extend: async () => (await import('./data/extend.js')).extendCommand(),
    'get-by-bucket': async () => (await import('./data/rows.js')).getByBucketCommand(),
    scan: async () => (await import('./data/rows.js')).scanCommand(),
    range: async () => (await import('./data/rows.js')).rangeCommand(),
    watch: async () => (await import('./data/watch.js')).watchCommand(),
    run: async () => (await import('./data/run.js')).runCommand(),
    hold: async () => (await import('./data/hold.js')).holdCommand(),
  },
  'Use locks and sequences:': {
    lock: async () => (await import('./data/locks.js')).lockCommand(),
    'extend-lock': async () => (await import('./data/locks.js')).extendLockCommand(),
    unlock: async () => (await import('./data/locks.js')).unlockCommand(),
    'get-lock': async () => (await import('./data/locks.js')).getLockCommand(),
    sequence: async () => (await import('./data/sequence.js')).sequenceCommand(),
  },
  'Run a cluster:': {
    serve: async () => (await import('./cluster/serve.js')).serveCommand(),
    status: async () => (await import('./cluster/status.js')).statusCommand(),
    'may-stop': async () => (await import('./cluster/may-stop.js')).mayStopCommand(),
    settings: async () => (await import('./cluster/settings.js')).settingsCommand(),
    members: async () => (await import('./cluster/members.js')).membersCommand(),
    'transfer-leader': async () => (await import('./cluster/members.js')).transferLeaderCommand(),
    'reset-clock': async () => (await import('./cluster/reset-clock.js')).resetClockCommand(),
    ranges: async () => (await import('./cluster/ranges.js')).rangesCommand(),
    entity: async () => (await import('./cluster/entity.js')).entityCommand(),
    workflow: async () => (await import('./cluster/workflow.js')).workflowCommand(),
    placement: async () => (await import('./cluster/placement.js')).placementCommand(),
    upgrade: async () => (await import('./cluster/upgrade.js')).upgradeCommand(),
  },
  'Secure a cluster:': {
    certs: async () => (await import('./cluster/certs.js')).certsCommand(),
    access: async () => (await import('./cluster/access.js')).accessCommand(),
  },
  'Back up, restore and free space:': {
    backup: async () => (await import('./cluster/backup.js')).backupCommand(),
    restore: async () => (await import('./cluster/restore.js')).restoreCommand(),
    recover: async () => (await import('./cluster/recover.js')).recoverCommand(),
    retention: async () => (await import('./cluster/retention.js')).retentionCommand(),
    compact: async () => (await import('./cluster/retention.js')).compactCommand(),
    erase: async () => (await import('./cluster/retention.js')).eraseCommand(),
  },
};

export const COMMANDS: readonly string[] = Object.values(GROUPS).flatMap(Object.keys);

const AFTER_ERRORS = '(add --help to see what is expected)';

/** @param args the user's arguments. Loading takes longer than a request, so only the command that they name is loaded. */
export async function createProgram(args: readonly string[] = []): Promise<Command> {
  const root = new Command('wavetank')
    .description('Test distributed systems in a deterministic simulator, and run them on real nodes.')
    .version(packageVersion())
    .showHelpAfterError(AFTER_ERRORS)
    .exitOverride()
    .commandsGroup('Get help:')
    .helpCommand('help [command]', 'show the help of a command')
    .hook('preSubcommand', (_root, command) => cleanValues(command, process.env));
  const [first = ''] = args;
  if (first === '--version' || first === '-V') return root;
  // `workflow list` has a `--version` of its own.
  root.enablePositionalOptions(first === 'workflow');
  const mayShowHelp = !COMMANDS.includes(first) || args.some((arg) => arg === '--help' || arg === '-h');
  for (const [heading, loaders] of Object.entries(GROUPS)) {
    for (const [name, load] of Object.entries(loaders)) {
      if (name !== first && COMMANDS.includes(first)) continue;
      root.addCommand(
        (await load(mayShowHelp)).helpGroup(heading).showHelpAfterError(AFTER_ERRORS).exitOverride(),
      );
    }
  }
  limitHelpWidth(root);
  return root;
}
