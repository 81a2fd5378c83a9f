/** The human-readable report of a recovery. */

import { listed } from '../../../core/machine/listed.js';
import type { SkippedSequence } from '../../../core/recovery/counters.js';
import type { MessageInDoubt } from '../../../core/recovery/entity-messages.js';
import type { PartitionReport, RecoveryReport } from '../../../core/recovery/plan.js';
import type { DamagedRange } from '../../../core/recovery/ranges.js';
import type { Part, TransactionFate } from '../../../core/recovery/transactions.js';
import { table } from '../../adapter/support/table.js';
import type { RebuiltFolder } from './old-folder.js';

/** The maximum number of items shown of each list; the JSON report has all. */
const MAX_SHOWN = 20;

export function reportText(report: RecoveryReport): string {
  const sections = [
    table(
      ['folder', 'node', ''],
      report.folders.map(({ name, node, isOlderCopy }) => [
        name,
        String(node),
        isOlderCopy ? 'an older copy: it does not count for a majority' : '',
      ]),
    ),
    table(
      ['partition', 'voters left', 'log of', 'known committed', 'uncertain', 'newest change', 'result'],
      report.partitions.map(partitionRow),
    ),
    ...report.partitions.map(brokenText),
    list('Key ranges whose last owner is lost', report.ranges, rangeText),
    ...transactionSections(report.transactions),
    ...messageSections(report.messages),
    list(
      'Entities whose messages cannot be checked, because their history is removed',
      report.uncheckedEntities,
      quote,
    ),
    list(
      'Sequences skip the values that may have been handed out since (--skip)',
      report.sequences,
      sequenceText,
    ),
    report.needsSkip === undefined ? '' : `The skip of the sequences is open: ${report.needsSkip}.\n`,
    lockWaitText(report),
    verdict(report),
  ];
  return sections.filter((section) => section !== '').join('\n');
}

/** Says what a rebuild has verified, and what it cannot know. */
export function rebuiltText({ name, damage, leftOut }: RebuiltFolder): string {
  return (
    `${name} is damaged: ${damage}.\n` +
    'A copy of the database was rebuilt from its tables and journals.\n' +
    list('Tables that are unfinished or damaged, and left out', leftOut, String) +
    'Verified: every snapshot, page, value and old revision that the recovered data refers to is there, with a right checksum.\n' +
    'Not known: whether files are missing to which the log does not refer, and what caused the damage. Check the disk.\n\n'
  );
}

function partitionRow(partition: PartitionReport): readonly string[] {
  const { group, present, voters, source, committed, last, kept, newestChangeMs, isComplete } = partition;
  if (partition.isLost)
    return [String(group), `0 of ${voters.length}`, '-', '-', '-', '-', 'LOST: no replica is left'];
  const dropped = kept + 1 === last ? `entry ${last} is` : `entries ${kept + 1} to ${last} are`;
  const cut = kept < last ? `; ${dropped} dropped` : '';
  return [
    String(group),
    `${present.length} of ${voters.length}`,
    `node ${source}`,
    `${committed} entries`,
    kept > committed ? `${kept - committed} more, kept` : 'none',
    newestChangeMs === 0 ? '-' : new Date(newestChangeMs).toISOString(),
    (isComplete ? 'complete' : 'later writes may be lost') + cut,
  ];
}

function brokenText({ group, broken }: PartitionReport): string {
  if (broken === undefined) return '';
  const { index, cause, dropped } = broken;
  return (
    `Partition ${group} cannot apply its entry ${index}: ${printable(cause)}\n` +
    list(
      'Writes that are DROPPED with it',
      dropped,
      (each) => `entry ${each.index}: ${printable(each.write)}`,
    )
  );
}

function rangeText({ keySpace, start, end, result, asOfMs = 0 }: DamagedRange): string {
  const span = quote(keySpace) + (start && ` from ${quote(start)}`) + (end && ` before ${quote(end)}`);
  if (result === 'older') return `${span}: as its earlier owner had it at ${new Date(asOfMs).toISOString()}`;
  return `${span}: ${result === 'lost' ? 'all keys are lost' : 'only the keys that an unfinished move had copied'}`;
}

/** Describes the partitions or key ranges that are lost as a whole; undefined if there are none. */
export function lostText({ partitions, ranges }: RecoveryReport): string | undefined {
  const lost = partitions.filter(({ isLost }) => isLost).map(({ group }) => group);
  if (lost.length > 0)
    return `no folder has a replica of partition${lost.length === 1 ? '' : 's'} ${listed(lost)}`;
  return ranges.some(({ result }) => result !== 'older')
    ? 'no folder has all keys of some key ranges'
    : undefined;
}

const FATES: Readonly<Record<TransactionFate['fate'], string>> = {
  committed: 'Committed transactions that are completed now',
  aborted: 'Unfinished transactions that are aborted, and leave nothing',
  torn: 'Transactions that are CUT IN HALF: the surviving writes stay, the others are lost',
  unknown:
    'Transactions that may be cut in half: their prepared writes are dropped, others may have taken effect',
};

function transactionSections(fates: readonly TransactionFate[]): readonly string[] {
  // A committed or aborted transaction is listed only if a partition still has prepared writes of it. Otherwise only its record
  // was left open.
  const notable = fates.filter(
    ({ fate, parts }) =>
      fate === 'torn' || fate === 'unknown' || parts.some(({ state }) => state === 'prepared'),
  );
  return Object.entries(FATES).map(([kind, title]) =>
    list(
      title,
      notable.filter(({ fate }) => fate === kind),
      ({ transaction, parts }) => {
        const isPartial = kind === 'torn' || kind === 'unknown';
        const shown = parts.filter(({ state }) => state !== 'empty' && (isPartial || state === 'prepared'));
        return `${transaction}: ${shown.map((part) => partText(part, kind)).join('; ')}`;
      },
    ),
  );
}

function partText({ group, state, keys }: Part, fate: string): string {
  const more = keys.length > 5 ? ` and ${keys.length - 5} more` : '';
  const named = keys.length === 0 ? '' : ` ${keys.slice(0, 5).map(quote).join(', ')}${more}`;
  if (state === 'lost') return `partition ${group} has lost its part${named}`;
  if (state === 'ended') return `partition ${group} has ended its part${named}`;
  return `partition ${group} ${state === 'published' || fate === 'committed' || fate === 'torn' ? 'keeps' : 'drops'}${named || ' its part'}`;
}

const MESSAGE_FATES: Readonly<Record<MessageInDoubt['fate'], string>> = {
  unsent: 'Messages IN DOUBT that were handled, but whose sending is lost: the sender may send them again',
  unhandled: 'Messages IN DOUBT that count as delivered, but whose handling is lost',
  unanswered:
    'Calls IN DOUBT that were handled, but whose result is lost: they stay open until `wavetank entity drop`',
};
const MAX_SHOWN_MESSAGE = 100;

function messageSections(messages: readonly MessageInDoubt[]): readonly string[] {
  return Object.entries(MESSAGE_FATES).map(([kind, title]) =>
    list(
      title,
      messages.filter(({ fate }) => fate === kind),
      ({ id, from, to, message }) => {
        const shown = printable(message?.slice(0, MAX_SHOWN_MESSAGE) ?? '');
        return `${id} from ${quote(from)} to ${quote(to)} ${shown}`.trimEnd();
      },
    ),
  );
}

function sequenceText({ name, from, to, isExhausted }: SkippedSequence): string {
  return `${quote(name)}: from ${from} to ${isExhausted ? `${to}, its maximum: it has no values left` : `at least ${to}`}`;
}

function lockWaitText({ lockWaitMs, needsLockWait }: RecoveryReport): string {
  if (needsLockWait !== undefined) return `The wait for locks is open: ${needsLockWait}.\n`;
  return lockWaitMs === undefined
    ? ''
    : `The new cluster grants no lock in its first ${lockWaitMs} ms (--lock-wait).\n`;
}

function list<Item>(title: string, items: readonly Item[], line: (item: Item) => string): string {
  if (items.length === 0) return '';
  const lines = items.slice(0, MAX_SHOWN).map(line);
  if (items.length > MAX_SHOWN) lines.push(`… and ${items.length - MAX_SHOWN} more (--json lists all)`);
  return `${title} (${items.length}):\n${lines.map((text) => `  ${text}\n`).join('')}`;
}

function verdict(report: RecoveryReport): string {
  const { isComplete, folders, partitions, transactions } = report;
  const lost = lostText(report);
  if (isComplete) return 'No acknowledged write is lost: the folders are a majority in every partition.\n';
  const given = folders.filter(({ isOlderCopy }) => !isOlderCopy).map(({ node }) => node);
  const broken = partitions.filter((partition) => partition.broken !== undefined);
  const short = partitions.filter(
    (partition) => !partition.isComplete && (partition.broken === undefined || !hasMajority(partition)),
  );
  const missing = short.flatMap(({ voters }) => voters.filter((node) => !given.includes(node)));
  const nodes = [...new Set(missing)].sort((a, b) => a - b);
  const mayCut = transactions.some(
    ({ fate, parts }) =>
      fate === 'torn' && parts.every(({ state, publishedAt }) => state !== 'published' || publishedAt > 0),
  );
  const ofBroken = broken.map(
    ({ group, kept }) =>
      `WRITES ARE DROPPED: partition ${group} ends with entry ${kept}. If the old nodes stopped at the next one, they have acknowledged ` +
      'none of them. If they did not stop there, do not use this result.\n',
  );
  if (broken.length > 0 && short.length === 0 && lost === undefined) return ofBroken.join('');
  return (
    ofBroken.join('') +
    [
      ...(lost === undefined
        ? []
        : [`DATA IS LOST: ${lost}. Add the folders of other nodes, or restore a backup.`]),
      'ACKNOWLEDGED WRITES MAY BE LOST: the folders are no majority' +
        (partitions.some((partition) => partition.isComplete) ? ' in some partitions.' : '.') +
        (nodes.length === 0
          ? ''
          : ` Missing ${nodes.length === 1 ? 'is node' : 'are nodes'} ${listed(nodes)}.`),
      report.service !== undefined
        ? 'The commands after the newest change cannot be listed. Ids and tokens that they handed out may be handed out again.'
        : 'What was written after the newest change of a partition cannot be listed. Sequences that were created then are gone.',
      ...(mayCut
        ? ['--atomic takes back the transactions that are cut in half, and the writes after them.']
        : []),
    ]
      .map((line) => `${line}\n`)
      .join('')
  );
}

function hasMajority({ present, voters }: PartitionReport): boolean {
  return 2 * present.length > voters.length;
}

function quote(name: string): string {
  return printable(JSON.stringify(name));
}

/** Names and messages come from clients: control characters must not reach the terminal. */
function printable(text: string): string {
  return text.replaceAll(
    /\p{Cc}/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** The refusal that makes the operator choose between two losses; undefined if no transaction is cut in half. */
export function tornText(
  { transactions }: Pick<RecoveryReport, 'transactions'>,
  isAtomic: boolean,
): string | undefined {
  if (!transactions.some(({ fate }) => fate === 'torn')) return undefined;
  const keep = 'keep the surviving half with --allow-torn-transactions';
  return isAtomic
    ? `a transaction is cut in half, and --atomic cannot take it back, so nothing was written. Restore a backup, or ${keep}.`
    : `a transaction is cut in half, so nothing was written. Drop it and all later writes of its partitions with --atomic, or ${keep}.`;
}
