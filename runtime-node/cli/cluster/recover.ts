/** `wavetank recover`: a new cluster from the data folders that are left of an old one. */

import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join, resolve, sep } from 'node:path';
import { createInterface } from 'node:readline';

import { Command, Option } from 'commander';

import { NODE_TUNING } from '../../../core/settings/tuning.js';
import { MAX_MEMBERS } from '../../../core/placement/roster.js';
import { codeIn } from '../../../core/replicated/carried.js';
import type { Code } from '../../../core/replicated/code.js';
import { MAX_NODE } from '../../../core/replicated/limits.js';
import { formatAddress, type Address } from '../../adapter/support/address.js';
import type { Recovery } from '../../store/recovery/recovery.js';
import { peerList } from '../shared/addresses.js';
import { ExitCode } from '../shared/exit-codes.js';
import { refuse, refuseArguments } from '../shared/refuse.js';
import { lockWaitOption, skipOption } from './counter-flags.js';
import { refuseStoreFlags } from './machine-flags.js';
import { serviceOf } from './serve.js';
import { parseSettings, settingTexts, type Settings } from './settings.js';
import { shellLine } from './up-plan.js';

interface RecoverFlags {
  readonly system?: string;
  readonly to?: string;
  readonly peers?: ReadonlyMap<number, Address>;
  readonly cluster?: string;
  readonly skip?: number;
  readonly lockWait?: number;
  readonly atomic?: boolean;
  readonly allowTornTransactions?: boolean;
  readonly allowLostPartitions?: boolean;
  readonly set: Settings;
  readonly yes?: boolean;
  readonly json?: boolean;
}

export function recoverCommand(): Command {
  return new Command('recover')
    .description(
      'rebuild a cluster from its remaining data folders, after the loss of a majority or of all addresses, or if a log entry stops all nodes',
    )
    .argument('<folders...>', 'every data folder that is left; their nodes must be stopped')
    .option(
      '--to <folder>',
      'where to make the new data folders, node-ID; without it there is only the report',
    )
    .option(
      '--peers <list>',
      'the nodes of the new cluster: ID=HOST:PORT, with commas between',
      peerList('--peers'),
    )
    .option(
      '--cluster <name>',
      'a new name, which keeps the old nodes out (default: the old one with a random suffix)',
    )
    .addOption(skipOption('how many values each sequence skips'))
    .addOption(lockWaitOption())
    .option('--atomic', 'without a majority: drop the newest entries until no transaction is cut in half')
    .option('--allow-torn-transactions', 'without a majority: keep the surviving half of a transaction')
    .option(
      '--allow-lost-partitions',
      'continue although no folder has a replica of some partitions: they begin empty',
    )
    .addOption(
      new Option(
        '--set <name=number>',
        'settings for the new nodes. A log of release 0.8.0 or earlier needs the `retryWindow` of the old nodes',
      )
        .env('WAVETANK_SET')
        .argParser(parseSettings)
        .default({}, 'none'),
    )
    .option('--system <file>', 'for a replicated service: the file that its nodes ran')
    .option('--yes', 'do not ask before the new folders are written')
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
The old folders are only read. With a majority of them, no acknowledged write is lost.
If LevelDB's manifest or CURRENT is damaged, a copy of the database is rebuilt and verified.

Exit codes: 0 reported or written, 1 refused or not confirmed, 2 bad arguments.

Examples:
  wavetank recover data/node-1
  wavetank recover data/node-1 --to recovered --peers "1=10.0.1.1:2075,2=10.0.1.2:2075,3=10.0.1.3:2075"`,
    )
    .action(recover);
}

async function recover(paths: readonly string[], flags: RecoverFlags, command: Command): Promise<void> {
  checkFlags(paths, flags, command);
  const code = await codeOf(flags, command);
  // Loaded here, so that the other commands start without LevelDB and the core.
  const [{ openRecovery }, { openServiceRecovery }, { RecoveryRefused }, { BackupError }, { checkTarget }] =
    await Promise.all([
      import('../../store/recovery/recovery.js'),
      import('../../store/replicated/recovery.js'),
      import('../../../core/recovery/survivors.js'),
      import('../../../core/backup/outcome.js'),
      import('../../store/backups/new-cluster.js'),
    ]);
  const {
    retryWindow = NODE_TUNING.retryWindow.default,
    separateValuesFrom = NODE_TUNING.separateValuesFrom.default,
    hotRevisions = NODE_TUNING.hotRevisions.default,
  } = flags.set;
  const tuning = { retryWindow, separateValuesFrom, hotRevisions };
  let recovery: Recovery | undefined;
  try {
    if (flags.to !== undefined) await checkTarget(flags.to);
    recovery =
      code === undefined
        ? await openRecovery(paths, workFolder(), {
            tuning,
            skip: flags.skip,
            isAtomic: flags.atomic === true,
            lockWaitMs: flags.lockWait,
          })
        : await openServiceRecovery(paths, workFolder(), { code, peers: flags.peers });
    await reportAndWrite(recovery, flags, command);
  } catch (error) {
    if (error instanceof RecoveryRefused || error instanceof BackupError) refuse(error.message);
    throw error;
  } finally {
    await recovery?.close();
  }
}

/** Undefined for the store. */
async function codeOf({ system, peers }: RecoverFlags, command: Command): Promise<Code | undefined> {
  if (system === undefined) return undefined;
  const code = codeIn((await serviceOf(system, command))?.system);
  if (code === undefined)
    refuseArguments(
      command,
      `${system} exports no replicated service. For the store and its entities, leave out --system.`,
    );
  refuseStoreFlags(command, [
    '--skip',
    '--lock-wait',
    '--atomic',
    '--allow-torn-transactions',
    '--allow-lost-partitions',
  ]);
  if (Math.max(...(peers?.keys() ?? [])) > MAX_NODE)
    refuseArguments(
      command,
      `the nodes of a replicated service have ids from 1 to ${MAX_NODE}: change --peers.`,
    );
  return code;
}

function checkFlags(
  paths: readonly string[],
  { to, peers, cluster, yes }: RecoverFlags,
  command: Command,
): void {
  if (to === undefined) {
    if (peers !== undefined || cluster !== undefined || yes === true)
      refuseArguments(command, '--peers, --cluster and --yes need --to: where to make the new data folders.');
    return;
  }
  if (peers === undefined)
    refuseArguments(
      command,
      '--to needs --peers: the nodes of the new cluster, such as --peers "1=10.0.1.1:2075".',
    );
  if (peers.size > MAX_MEMBERS)
    refuseArguments(command, `--peers names ${peers.size} nodes; a cluster has at most ${MAX_MEMBERS}.`);
  if (cluster?.trim() === '')
    refuseArguments(command, '--cluster is empty: give a name, or leave the flag out.');
  const around = paths.find((path) => `${realPath(to)}${sep}`.startsWith(`${realPath(path)}${sep}`));
  if (around !== undefined)
    refuseArguments(
      command,
      `--to ${to} lies in the old folder ${around}, which must stay as it is. Give another one.`,
    );
}

/** The absolute path with symbolic links resolved. The last parts of the path need not exist. */
function realPath(path: string): string {
  const full = resolve(path);
  return existsSync(full) ? realpathSync(full) : join(realPath(dirname(full)), basename(full));
}

/** A temporary folder. It holds copies of the logs, so it is removed however the process ends, except by `kill -9`. */
function workFolder(): string {
  let work: string;
  try {
    work = mkdtempSync(join(tmpdir(), 'wavetank-recover-'));
  } catch (error) {
    return refuse(
      `no temporary folder can be made (${String(error)}). Set TMPDIR to a folder that is writable.`,
    );
  }
  process.once('exit', () => rmSync(work, { recursive: true, force: true }));
  for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(ExitCode.interrupted));
  return work;
}

async function reportAndWrite(recovery: Recovery, flags: RecoverFlags, command: Command): Promise<void> {
  const { to, peers, json = false } = flags;
  const cluster =
    flags.cluster ?? `${recovery.cluster.replace(/-r[0-9a-f]{6}$/, '')}-r${randomBytes(3).toString('hex')}`;
  if (cluster === recovery.cluster) {
    refuseArguments(
      command,
      `the old cluster is called "${cluster}" too. Give another name: it keeps old nodes out if they come back.`,
    );
  }
  for (const path of recovery.unlocked)
    process.stderr.write(
      `warning: ${path} is read-only, so it cannot be locked. Make sure that its node is stopped.\n`,
    );
  const { lostText, rebuiltText, reportText, tornText } = await import('../../store/recovery/report-text.js');
  const print = (text: string): void => void (json || process.stdout.write(text));
  const { rebuilt } = recovery;
  const report = { ...recovery.report, ...(rebuilt.length > 0 && { rebuilt }) };
  print(rebuilt.map(rebuiltText).join('') + reportText(report));

  const lost = flags.allowLostPartitions === true ? undefined : lostText(recovery.report);
  const torn =
    flags.allowTornTransactions === true ? undefined : tornText(recovery.report, flags.atomic === true);
  const undecided = recovery.report.needsLockWait ?? recovery.report.needsSkip;
  const isConfirmed =
    to !== undefined &&
    (lost ?? torn ?? undecided) === undefined &&
    (flags.yes === true || (!json && (await confirm(to))));
  if (to === undefined || peers === undefined || !isConfirmed) {
    if (json) process.stdout.write(`${JSON.stringify(report)}\n`);
    if (to !== undefined && lost !== undefined)
      refuse(
        `${lost}, so nothing was written. Add the folders of other nodes, restore a backup, or accept the loss with --allow-lost-partitions.`,
      );
    if (to !== undefined && torn !== undefined) refuse(torn);
    if (to !== undefined && undecided !== undefined) refuse(`nothing was written: ${undecided}.`);
    if (to !== undefined)
      refuse('not confirmed, so nothing was written. Add --yes to go on without the question.');
    return print('\nNothing was changed. Add --to and --peers to make the folders of a new cluster.\n');
  }
  const ids = [...peers.keys()].sort((a, b) => a - b);
  const folders = await recovery.write(to, cluster, ids);
  const common = [
    ...['--cluster', cluster],
    ...(flags.system === undefined
      ? ['--partitions', String(recovery.partitions)]
      : ['--system', flags.system]),
    ...['--peers', [...peers].map(([id, address]) => `${id}=${formatAddress(address)}`).join(',')],
    ...settingTexts(flags.set).flatMap((text) => ['--set', text]),
  ];
  const nodes = ids.map((id, i) => {
    const folder = folders[i] as string;
    return { id, folder, args: ['serve', '--id', String(id), '--data', folder, ...common] };
  });
  if (json) process.stdout.write(`${JSON.stringify({ ...report, cluster, nodes })}\n`);
  print(
    `\nThe new cluster is called "${cluster}". Move each folder to its computer, and start its node there with --client and your other flags:\n` +
      nodes.map(({ args }) => `  ${shellLine(args)}\n`).join('') +
      'Keep the old nodes stopped. The new cluster refuses them, but a majority of them would serve its old data to clients.\n',
  );
}

/** Asks for confirmation. Returns false if there is no terminal. */
function confirm(to: string): Promise<boolean> {
  if (!process.stdin.isTTY) return Promise.resolve(false);
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  return new Promise((answered) => {
    lines.once('close', () => answered(false));
    lines.question(`\nWrite the new data folders to ${to}? Type "yes": `, (answer) => {
      answered(/^y(es)?$/i.test(answer.trim()));
      lines.close();
    });
  });
}
