/** `wavetank backup create|list|verify|gc`. */

import { Command } from 'commander';

import { BackupError } from '../../../core/backup/outcome.js';
import type { GarbageReport } from '../../store/backups/garbage.js';
import type { BackupInfo } from '../../store/backups/info.js';
import { table } from '../../adapter/support/table.js';
import { endpointsOption } from '../shared/addresses.js';
import { adminKeyOption } from '../shared/admin-key-flag.js';
import { wholeNumber } from '../shared/arguments.js';
import { ExitCode } from '../shared/exit-codes.js';
import { addFlags } from '../shared/flag-table.js';
import { withTlsOptions } from '../shared/tls-options.js';
import { storeOptionsOf } from './backup-flags.js';
import {
  askNode,
  backupId,
  BackupRefused,
  nodeSource,
  reportingRefusals,
  storeSource,
  type BackupSource,
  type NodeFlags,
} from './backup-source.js';
import { STORE_FLAGS, type StoreFlags } from './node-flags.js';
import '../../adapter/host/digests.js';

interface Flags extends NodeFlags, StoreFlags {
  readonly json?: boolean;
  readonly incremental?: boolean;
  readonly parent?: string;
  readonly dryRun?: boolean;
}

const EXIT_CODES = `
Exit codes: 0 done; 1 refused, or a backup is damaged; 2 bad arguments; 3 unknown whether it was done; 69 no node can do
it now.`;

export function backupCommand(): Command {
  const command = new Command('backup').description('take, list, verify and delete backups').addHelpText(
    'after',
    `
A node writes the backup to the store that it was started with (--backup-store). \`wavetank restore\` makes a new cluster of it.
${EXIT_CODES}

Examples:
  wavetank backup create
  wavetank backup create --incremental
  wavetank backup list
  wavetank backup verify --backup-store s3://backups/wavetank`,
  );
  subcommand(command, 'create', 'take a backup of the whole cluster')
    .option(
      '--incremental',
      "only what changed since this cluster's newest backup; a full one if there is none",
    )
    .option('--parent <id>', 'only what changed since this backup', backupId)
    .action((flags: Flags) => reportingRefusals(flags.json, () => create(flags)));
  addFlags(subcommand(command, 'list', `list the backups${DIRECT}`), STORE_FLAGS).action(
    (flags: Flags, own: Command) =>
      reportingRefusals(flags.json, async () => list(await sourceOf(flags, own), flags)),
  );
  addFlags(subcommand(command, 'verify', `read backups completely, and report damage${DIRECT}`), STORE_FLAGS)
    .argument('[id]', 'this backup and those on which it builds (default: all)', backupId)
    .action((id: string | undefined, flags: Flags, own: Command) =>
      reportingRefusals(flags.json, async () => verify(await sourceOf(flags, own), id, flags)),
    );
  subcommand(command, 'gc', "delete the backups that the node's retention does not keep, and orphaned files")
    .option('--dry-run', 'only show what would be deleted')
    .action((flags: Flags) => reportingRefusals(flags.json, () => collect(flags)));
  return command;
}

const DIRECT = '; with --backup-store no node is needed';

function subcommand(parent: Command, name: string, description: string): Command {
  const command = withTlsOptions(new Command(name).description(description).addOption(endpointsOption()))
    .addOption(adminKeyOption())
    .option('--timeout <ms>', 'how long to wait for a node', wholeNumber('--timeout', 1), 6 * 3_600_000)
    .option('--json', 'print JSON')
    .addHelpText('after', EXIT_CODES)
    .showHelpAfterError('(add --help to see what is expected)')
    .exitOverride();
  parent.addCommand(command);
  return command;
}

async function sourceOf(flags: Flags, command: Command): Promise<BackupSource> {
  const store = storeOptionsOf(flags, command);
  return store === undefined ? nodeSource(flags) : storeSource(store);
}

function print({ json }: Flags, answer: unknown, lines: readonly string[]): void {
  process.stdout.write(`${json === true ? JSON.stringify(answer) : lines.join('\n')}\n`);
}

async function create(flags: Flags): Promise<void> {
  const { parent: parentBackupId, incremental = parentBackupId !== undefined } = flags;
  const info = await askNode<BackupInfo>(flags, `/v1/backups/${incremental ? 'incremental' : 'full'}`, {
    parentBackupId,
  });
  const { backupId: id, type, keyCount, sizeBytes, substitutionReason } = info;
  const keys = `${keyCount}${type === 'Full' ? '' : ' changed'} key${keyCount === 1 ? '' : 's'}`;
  print(flags, info, [
    `${type.toLowerCase()} backup ${id} at ${timeOf(info)}: ${keys}, ${sizeText(sizeBytes)}`,
    ...(substitutionReason === null ? [] : [`It is a full one: ${substitutionReason}`]),
    ...(info.warning === undefined ? [] : [`warning: ${info.warning}`]),
  ]);
}

async function list(source: BackupSource, flags: Flags): Promise<void> {
  const infos = await source.list();
  const rows = infos.map((info) => [
    info.backupId,
    info.type.toLowerCase(),
    timeOf(info),
    info.parentBackupId?.slice(0, 8) ?? '-',
    sizeText(info.sizeBytes),
    info.clusterName === null ? '-' : `${info.clusterName} ${info.clusterId?.slice(0, 8) ?? ''}`,
    info.invalidReason ?? '',
  ]);
  const text = table(['id', 'type', 'time', 'parent', 'size', 'cluster', 'problem'], rows).trimEnd();
  print(flags, infos, [infos.length === 0 ? 'the store has no backups' : text]);
}

interface Verdict {
  readonly backupId: string;
  readonly outcome: string;
  readonly message: string;
}

async function verify(source: BackupSource, id: string | undefined, flags: Flags): Promise<void> {
  const ids = id === undefined ? leavesOf(await source.list()) : [id];
  if (ids.length === 0) throw new BackupRefused('ParentMissing', 'the store has no backups to verify');
  const verdicts: Verdict[] = [];
  for (const leaf of ids) {
    try {
      const before = (await source.verify(leaf)) - 1;
      const message =
        before === 0
          ? 'intact'
          : `intact, with the ${before === 1 ? 'backup' : `${before} backups`} before it`;
      verdicts.push({ backupId: leaf, outcome: 'Ok', message });
    } catch (error) {
      const isVerdict =
        (error instanceof BackupError || error instanceof BackupRefused) &&
        /^(Corrupt|Unsupported|IoError)/.test(error.outcome);
      if (!isVerdict) throw error;
      verdicts.push({ backupId: leaf, outcome: error.outcome, message: error.message });
      process.exitCode = ExitCode.no;
    }
  }
  const line = ({ backupId: leaf, outcome, message }: Verdict): string =>
    `${leaf}: ${outcome === 'Ok' ? '' : `${outcome}: `}${message}`;
  print(flags, verdicts, verdicts.map(line));
}

/** The ids of the last backup of each chain. Backups of other clusters are left out, because a node verifies only those of its own. */
function leavesOf(infos: readonly BackupInfo[]): readonly string[] {
  const parents = new Set(infos.map(({ parentBackupId }) => parentBackupId));
  return infos
    .filter((info) => !info.isIncomplete && !info.isForeign && !parents.has(info.backupId))
    .map((info) => info.backupId);
}

async function collect(flags: Flags): Promise<void> {
  const report = await askNode<GarbageReport>(flags, `/v1/backups/gc?dryRun=${flags.dryRun === true}`, {});
  const verb = report.applied ? 'deleted' : 'would delete';
  const lines = [
    ...report.retentionDeletions.map(({ backupId: id, reason }) => `${verb} ${id}: ${reason}`),
    ...report.orphanReclamations.map(({ name, reason }) => `${verb} ${name}: ${reason}`),
  ];
  print(
    flags,
    report,
    lines.length === 0 ? ['nothing to delete'] : [...lines, `${sizeText(report.bytesReclaimed)} in all`],
  );
}

function timeOf({ clusterSnapshotPhysical: ms }: BackupInfo): string {
  return ms === null ? '-' : new Date(ms).toISOString();
}

function sizeText(bytes: number): string {
  if (bytes < 1_000) return `${bytes} bytes`;
  const [unit, name] = bytes < 1e6 ? [1e3, 'kB'] : bytes < 1e9 ? [1e6, 'MB'] : [1e9, 'GB'];
  return `${(bytes / unit).toFixed(1)} ${name}`;
}
