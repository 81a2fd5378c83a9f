/** `wavetank restore`: the data folders of a new cluster from a backup. */

import { Command, Option } from 'commander';

import { leafOf, manifestsIn } from '../../../core/backup/catalog.js';
import { chooseChain } from '../../../core/backup/choose-chain.js';
import { underPrefixes, type UnknownKeys } from '../../../core/backup/restore.js';
import { nodesInWords } from '../../../core/machine/listed.js';
import { MAX_MEMBERS } from '../../../core/placement/roster.js';
import { MAX_NODE } from '../../../core/replicated/limits.js';
import { formatAddress, type Address } from '../../adapter/support/address.js';
import type { Restored, RestoreRequest } from '../../store/backups/restore.js';
import type { RestoredService } from '../../store/replicated/restore.js';
import { moment } from '../data/key-value.js';
import { peerList } from '../shared/addresses.js';
import { wholeNumber } from '../shared/arguments.js';
import { addFlags } from '../shared/flag-table.js';
import { refuseArguments } from '../shared/refuse.js';
import { storeOptionsOf } from './backup-flags.js';
import { backupId, readCatalog, reportingRefusals } from './backup-source.js';
import { lockWaitOption, skipOption } from './counter-flags.js';
import { refuseStoreFlags } from './machine-flags.js';
import { DEFAULT_PARTITIONS, STORE_FLAGS, type StoreFlags } from './node-flags.js';
import { shellLine } from './up-plan.js';

interface Flags extends StoreFlags {
  readonly to: string;
  readonly nodes: number;
  readonly peers?: ReadonlyMap<number, Address>;
  readonly at?: Date;
  readonly cluster?: string;
  readonly id?: number;
  readonly restoreToken?: string;
  readonly fencingGap: number;
  readonly skip?: number;
  readonly lockWait?: number;
  readonly unknownKeys?: UnknownKeys;
  readonly json?: boolean;
}

/** Tokens must stay below 2^53 through many restores. */
const MAX_FENCING_GAP = 1e12;

export function restoreCommand(): Command {
  const command = new Command('restore')
    .description('write the data folders of a new cluster from a backup')
    .argument('[id]', 'the backup (default: the newest, or the one that covers --at)', backupId)
    .requiredOption('--to <folder>', 'a new or empty folder; it gets node-1, node-2 …')
    .option(
      '--nodes <number>',
      'how many nodes the new cluster has; their ids are 1, 2 …',
      wholeNumber('--nodes', 1),
      3,
    )
    .addOption(
      new Option('--peers <list>', 'in place of --nodes: the nodes of the new cluster, as `serve` gets them')
        .argParser(peerList('--peers'))
        .conflicts('nodes'),
    )
    .option('--at <time>', 'the state at this time: an ISO date, or milliseconds since 1970', (text) =>
      moment(text, '--at'),
    )
    .option('--cluster <name>', 'the name of the new cluster (default: a new one)')
    .option('--id <number>', "write only this node's data, directly into --to", wholeNumber('--id', 1))
    .option(
      '--restore-token <text>',
      'with --id: any text, the same on all computers, and new for each restore',
    )
    .option(
      '--fencing-gap <number>',
      'added to the fencing token of every lock, besides the jump to the present time',
      wholeNumber('--fencing-gap', 0),
      0,
    )
    .addOption(
      skipOption('how many values each sequence skips, beyond those of earlier restores; 0 for none at all'),
    )
    .addOption(lockWaitOption())
    .addOption(
      new Option(
        '--unknown-keys <choice>',
        'accept keys whose version at --at is unknown: they get the one before or after',
      ).choices(['older', 'newer']),
    )
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
It needs no running node, reads the whole chain before it writes, and changes no existing data.

Exit codes: 0 restored, 1 refused or failed (--to is as it was), 2 bad arguments.

Examples:
  wavetank restore --backup-store backups --to restored
  wavetank restore --backup-store s3://backups/wavetank --to restored --nodes 5 --at 2026-11-21T20:00:00Z
  wavetank restore --backup-store backups --to restored --peers "1=10.0.0.1:2075,3=10.0.0.3:2075,4=10.0.0.4:2075"`,
    )
    .action((id: string | undefined, flags: Flags, own: Command) =>
      reportingRefusals(flags.json, () => run(id, flags, own)),
    );
  return addFlags(command, STORE_FLAGS);
}

async function run(id: string | undefined, flags: Flags, command: Command): Promise<void> {
  const options =
    storeOptionsOf(flags, command) ??
    refuseArguments(
      command,
      '--backup-store is needed: the folder or the s3://BUCKET/PREFIX that has the backups.',
    );
  const request = requestOf(flags, command);
  const [{ openStore }, { restore, isoTime }, { restoreService }] = await Promise.all([
    import('../../store/backups/store.js'),
    import('../../store/backups/restore.js'),
    import('../../store/replicated/restore.js'),
  ]);
  const stopping = new AbortController();
  const stop = (): void => stopping.abort('the restore was interrupted, and nothing was restored');
  process.once('SIGINT', stop).once('SIGTERM', stop);
  try {
    const store = await openStore(options);
    const catalog = await readCatalog(store, stopping.signal);
    const named = manifestsIn(catalog).filter((manifest) => id === undefined || manifest.id === id);
    if (named.length > 0 && named.every(({ service }) => service !== undefined))
      refuseStoreFlags(command, ['--at', '--fencing-gap', '--skip', '--lock-wait', '--unknown-keys']);
    const listCommand = shellLine(['backup', 'list', '--backup-store', options.store]);
    const chain = chooseChain(catalog, id, request.timeMs, isoTime, listCommand);
    const leaf = leafOf(chain);
    const { service } = leaf;
    if (service !== undefined && Math.max(...request.voters) > MAX_NODE)
      refuseArguments(
        command,
        `the nodes of a replicated service have ids from 1 to ${MAX_NODE}: change --peers.`,
      );
    const restored =
      service === undefined
        ? await restore(store, { ...request, catalog, chain }, stopping.signal)
        : await restoreService({ ...leaf, service }, request, { store, signal: stopping.signal });
    const json = JSON.stringify({ outcome: 'Ok', ...restored, chain: chain.map((link) => link.id) });
    const text =
      'service' in restored ? describeService(restored, leaf.id, flags) : describe(restored, leaf.id, flags);
    process.stdout.write(flags.json === true ? `${json}\n` : text);
  } finally {
    process.off('SIGINT', stop).off('SIGTERM', stop);
  }
}

function requestOf(flags: Flags, command: Command): Omit<RestoreRequest, 'catalog' | 'chain'> {
  const { to: target, nodes, peers, at, cluster, id: node, restoreToken: token, fencingGap } = flags;
  const refuse = (message: string): never => refuseArguments(command, message);
  if (target.trim() === '') refuse('--to is blank: give a new or an empty folder.');
  if (cluster?.trim() === '') refuse('--cluster is blank: give a name, or leave it out.');
  if (nodes > MAX_MEMBERS) refuse(`--nodes is ${nodes}, but a cluster has at most ${MAX_MEMBERS} members.`);
  if (fencingGap > MAX_FENCING_GAP) refuse(`--fencing-gap is at most ${MAX_FENCING_GAP}.`);
  if (peers !== undefined && peers.size > MAX_MEMBERS)
    refuse(`--peers names ${peers.size} nodes, but a cluster has at most ${MAX_MEMBERS} members.`);
  const voters = votersOf(flags);
  if (node !== undefined && !voters.includes(node))
    refuse(
      `--id is ${node}, but the new cluster has ${nodesInWords(voters)}. Name all its nodes with --peers, as for \`serve\`.`,
    );
  if ((node === undefined) !== (token === undefined || token === ''))
    refuse('--id and --restore-token go together: the token makes the folders of all computers one cluster.');
  const only = node === undefined || token === undefined ? undefined : { node, token };
  const { skip, lockWait: lockWaitMs, unknownKeys } = flags;
  return { target, voters, timeMs: at?.getTime(), cluster, only, fencingGap, skip, lockWaitMs, unknownKeys };
}

/** In ascending order. */
function votersOf({ nodes, peers }: Flags): readonly number[] {
  return peers === undefined
    ? Array.from({ length: nodes }, (_, i) => i + 1)
    : [...peers.keys()].sort((a, b) => a - b);
}

function describe(restored: Restored, id: string, flags: Flags): string {
  const { cluster, partitions, timeMs, keys, sequences, ranges, splits } = restored;
  const prefixes = restored.policies.map(({ prefix }) => JSON.stringify(prefix));
  const same = [
    '--cluster',
    cluster,
    ...(partitions === DEFAULT_PARTITIONS ? [] : ['--partitions', `${partitions}`]),
  ];
  const lines = [
    `restored ${count(keys, 'key')} and ${count(sequences, 'sequence')} as of ${new Date(timeMs).toISOString()} from the backup ${id}`,
    ...(ranges === 0
      ? []
      : [`It has ${count(ranges, 'range')} in ${count(ranges - splits, 'registered key space')}.`]),
    ...(prefixes.length === 0 ? [] : [`It has the retention policies of ${prefixes.join(', ')}.`]),
    ...countersOf(restored),
    ...doubtsOf(restored, flags.unknownKeys),
    ...howToStart(same, flags),
  ];
  return `${lines.join('\n')}\n`;
}

function describeService(
  { service, cluster, keys, timeMs }: RestoredService,
  id: string,
  flags: Flags,
): string {
  const lines = [
    `restored ${count(keys, 'key')} as of ${new Date(timeMs).toISOString()} from the backup ${id}`,
    `FILE must export the service "${service.name}", with version ${service.version} or with that as \`previous\`.`,
    ...howToStart(['--cluster', cluster, '--system', 'FILE'], flags),
  ];
  return `${lines.join('\n')}\n`;
}

/** @param same the arguments that all nodes need. */
function howToStart(same: readonly string[], flags: Flags): readonly string[] {
  const { to, nodes, id: node } = flags;
  const voters = votersOf(flags);
  const addressOf = (id: number): string => {
    const address = flags.peers?.get(id);
    return address === undefined ? 'HOST:PORT' : formatAddress(address);
  };
  const peers = voters.map((id) => `${id}=${addressOf(id)}`).join(',');
  const data = node === undefined ? `${to.replace(/\/$/, '')}/node-${voters[0]}` : to;
  const serve = shellLine([
    'serve',
    '--id',
    `${node ?? voters[0]}`,
    '--data',
    data,
    ...same,
    '--peers',
    peers,
  ]);
  const up = shellLine(['up', '--data', to, '--nodes', `${nodes}`, ...same]);
  return [
    'A backup has no flags. Add those of the old cluster to any command below, above all --certs and --access-file.',
    ...(node === undefined && flags.peers === undefined && nodes % 2 === 1
      ? ['Start the cluster on this computer:', `  ${up}`]
      : []),
    node === undefined
      ? 'To run it elsewhere, move each folder to its computer, and start its node with --client:'
      : 'Start the node with --client:',
    `  ${serve}`,
  ];
}

function countersOf({
  sequences,
  skipped,
  skipsByTime,
  exhaustedSequences,
  heldLocks,
  lockWaitMs,
}: Restored): readonly string[] {
  return [
    ...(sequences === 0 || skipped === 0
      ? []
      : [
          `Each sequence skips ${count(skipped, 'value')}${skipsByTime ? ', and a million for each second of its age' : ''} (--skip).`,
        ]),
    ...exhaustedSequences.map(
      (name) =>
        `warning: the sequence ${JSON.stringify(name)} has no values left. Raise its maximum, or restore with a smaller --skip`,
    ),
    ...(heldLocks === 0
      ? []
      : [
          `It keeps ${count(heldLocks, 'lock')} blocked, until the lease ends or \`wavetank unlock NAME --owner after-restore\`.`,
        ]),
    ...(lockWaitMs === 0 ? [] : [`It grants no lock in its first ${lockWaitMs} ms (--lock-wait).`]),
  ];
}

function doubtsOf(
  { unknownKeyCount: all, unknownKeys, mayLackKeys, lackingPrefixes, warnings }: Restored,
  choice: UnknownKeys | undefined,
): readonly string[] {
  return [
    ...(all === 0
      ? []
      : [`The version at that time is unknown for ${count(all, 'key')}, so the ${choice} one was taken:`]),
    ...unknownKeys.map((key) => `  ${JSON.stringify(key)}`),
    ...(all > unknownKeys.length ? [`  and ${all - unknownKeys.length} more`] : []),
    ...(mayLackKeys
      ? [
          `warning: keys${underPrefixes(lackingPrefixes)} that were created and removed between the two backups are missing`,
        ]
      : []),
    ...warnings.map((warning) => `warning: ${warning}`),
  ];
}

function count(number: number, thing: string): string {
  return `${number} ${thing}${number === 1 ? '' : 's'}`;
}
