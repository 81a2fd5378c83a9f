/** The `wavetank` command as a whole. A new subcommand is one line in `COMMANDS`. */

import { Command } from 'commander';

import { packageVersion } from '../observe/version.js';
import { cleanValues } from './flag-values.js';

/** In the order of the help. */
export const COMMANDS: Readonly<Record<string, () => Promise<Command>>> = {
  new: async () => (await import('./new.js')).newCommand(),
  up: async () => (await import('./up.js')).upCommand(),
  serve: async () => (await import('./serve.js')).serveCommand(),
  settings: async () => (await import('./settings.js')).settingsCommand(),
  status: async () => (await import('./status.js')).statusCommand(),
  members: async () => (await import('./members.js')).membersCommand(),
  'transfer-leader': async () => (await import('./members.js')).transferLeaderCommand(),
  ranges: async () => (await import('./ranges.js')).rangesCommand(),
  placement: async () => (await import('./placement.js')).placementCommand(),
  retention: async () => (await import('./retention.js')).retentionCommand(),
  compact: async () => (await import('./retention.js')).compactCommand(),
  erase: async () => (await import('./retention.js')).eraseCommand(),
  backup: async () => (await import('./backup.js')).backupCommand(),
  restore: async () => (await import('./restore.js')).restoreCommand(),
  recover: async () => (await import('./recover.js')).recoverCommand(),
  certs: async () => (await import('./certs.js')).certsCommand(),
  access: async () => (await import('./access.js')).accessCommand(),
  upgrade: async () => (await import('./upgrade.js')).upgradeCommand(),
  get: async () => (await import('./get.js')).getCommand(),
  set: async () => (await import('./set.js')).setCommand(),
  del: async () => (await import('./del.js')).delCommand(),
  exists: async () => (await import('./exists.js')).existsCommand(),
  extend: async () => (await import('./extend.js')).extendCommand(),
  'get-by-bucket': async () => (await import('./rows.js')).getByBucketCommand(),
  scan: async () => (await import('./rows.js')).scanCommand(),
  range: async () => (await import('./rows.js')).rangeCommand(),
  watch: async () => (await import('./watch.js')).watchCommand(),
  lock: async () => (await import('./locks.js')).lockCommand(),
  'extend-lock': async () => (await import('./locks.js')).extendLockCommand(),
  unlock: async () => (await import('./locks.js')).unlockCommand(),
  'get-lock': async () => (await import('./locks.js')).getLockCommand(),
  sequence: async () => (await import('./sequence.js')).sequenceCommand(),
  hold: async () => (await import('./hold.js')).holdCommand(),
  run: async () => (await import('./run.js')).runCommand(),
  shell: async () => (await import('./shell.js')).shellCommand(),
  sim: async () => (await import('./sim.js')).simCommand(),
  'sim-scale': async () => (await import('./sim-scale.js')).simScaleCommand(),
  merge: async () => (await import('./merge.js')).mergeCommand(),
  replay: async () => (await import('./replay.js')).replayCommand(),
  view: async () => (await import('./view.js')).viewCommand(),
  gallery: async () => (await import('./gallery.js')).galleryCommand(),
  check: async () => (await import('./check.js')).checkCommand(),
  explore: async () => (await import('./explore.js')).exploreCommand(),
  shrink: async () => (await import('./shrink.js')).shrinkCommand(),
  why: async () => (await import('./why.js')).whyCommand(),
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
