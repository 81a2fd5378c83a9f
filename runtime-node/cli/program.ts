/** The `wavetank` command as a whole. A new subcommand is one line in `COMMANDS`. */

import { Command } from 'commander';

import { packageVersion } from '../support/version.js';
import { cleanValues } from './shared/flag-values.js';

/** In the order of the help. */
export const COMMANDS: Readonly<Record<string, () => Promise<Command>>> = {
  new: async () => (await import('./sim/new.js')).newCommand(),
  up: async () => (await import('./cluster/up.js')).upCommand(),
  serve: async () => (await import('./cluster/serve.js')).serveCommand(),
  settings: async () => (await import('./cluster/settings.js')).settingsCommand(),
  status: async () => (await import('./cluster/status.js')).statusCommand(),
  members: async () => (await import('./cluster/members.js')).membersCommand(),
  'transfer-leader': async () => (await import('./cluster/members.js')).transferLeaderCommand(),
  ranges: async () => (await import('./cluster/ranges.js')).rangesCommand(),
  placement: async () => (await import('./cluster/placement.js')).placementCommand(),
  retention: async () => (await import('./cluster/retention.js')).retentionCommand(),
  compact: async () => (await import('./cluster/retention.js')).compactCommand(),
  erase: async () => (await import('./cluster/retention.js')).eraseCommand(),
  backup: async () => (await import('./cluster/backup.js')).backupCommand(),
  restore: async () => (await import('./cluster/restore.js')).restoreCommand(),
  recover: async () => (await import('./cluster/recover.js')).recoverCommand(),
  certs: async () => (await import('./cluster/certs.js')).certsCommand(),
  access: async () => (await import('./cluster/access.js')).accessCommand(),
  upgrade: async () => (await import('./cluster/upgrade.js')).upgradeCommand(),
  get: async () => (await import('./data/get.js')).getCommand(),
  set: async () => (await import('./data/set.js')).setCommand(),
  del: async () => (await import('./data/del.js')).delCommand(),
  exists: async () => (await import('./data/exists.js')).existsCommand(),
  extend: async () => (await import('./data/extend.js')).extendCommand(),
  'get-by-bucket': async () => (await import('./data/rows.js')).getByBucketCommand(),
  scan: async () => (await import('./data/rows.js')).scanCommand(),
  range: async () => (await import('./data/rows.js')).rangeCommand(),
  watch: async () => (await import('./data/watch.js')).watchCommand(),
  lock: async () => (await import('./data/locks.js')).lockCommand(),
  'extend-lock': async () => (await import('./data/locks.js')).extendLockCommand(),
  unlock: async () => (await import('./data/locks.js')).unlockCommand(),
  'get-lock': async () => (await import('./data/locks.js')).getLockCommand(),
  sequence: async () => (await import('./data/sequence.js')).sequenceCommand(),
  hold: async () => (await import('./data/hold.js')).holdCommand(),
  run: async () => (await import('./data/run.js')).runCommand(),
  shell: async () => (await import('./data/shell.js')).shellCommand(),
  sim: async () => (await import('./sim/sim.js')).simCommand(),
  'sim-scale': async () => (await import('./sim/sim-scale.js')).simScaleCommand(),
  merge: async () => (await import('./sim/merge.js')).mergeCommand(),
  replay: async () => (await import('./sim/replay.js')).replayCommand(),
  view: async () => (await import('./sim/view.js')).viewCommand(),
  gallery: async () => (await import('./sim/gallery.js')).galleryCommand(),
  check: async () => (await import('./sim/check.js')).checkCommand(),
  explore: async () => (await import('./sim/explore.js')).exploreCommand(),
  shrink: async () => (await import('./sim/shrink.js')).shrinkCommand(),
  why: async () => (await import('./sim/why.js')).whyCommand(),
};

const AFTER_ERRORS = '(add --help to see what is expected)';

/** @param args what the user typed. Loading takes longer than a request, so only the command that they name is loaded. */
export async function createProgram(args: readonly string[] = []): Promise<Command> {
  const root = new Command('wavetank')
    .description('Run and use a Wavetank cluster, and test distributed systems in a simulator.')
    .version(packageVersion())
    .showHelpAfterError(AFTER_ERRORS)
    .exitOverride()
    .hook('preSubcommand', (_root, command) => cleanValues(command, process.env));
  const [first = ''] = args;
  if (first === '--version' || first === '-V') return root;
  for (const [name, load] of Object.entries(COMMANDS)) {
    if (name !== first && Object.hasOwn(COMMANDS, first)) continue;
    root.addCommand((await load()).showHelpAfterError(AFTER_ERRORS).exitOverride());
  }
  return root;
}
