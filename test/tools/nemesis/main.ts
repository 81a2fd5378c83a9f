/**
 * `npm run nemesis -- --kills 50 --seed 1`: kills, pauses and restarts real processes under load, cuts their links, loses and
 * damages their disks and sets their clocks, and says whether the cluster kept every promise.
 */

import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { wholeNumber } from '../../../runtime-node/cli/shared/arguments.js';
import { createMeter } from '../../../runtime-node/adapter/support/progress.js';
import { runNemesis, type NemesisResult } from './run.js';
import { testApplications } from './applications.js';
import { CONDITIONS, type Condition } from './lasting/conditions.js';
import { CALL_KINDS } from './lasting/laws.js';
import { testOverload } from './overload/overload.js';
import { WORKLOADS } from './overload/workloads.js';
import { testWorkflows } from './workflows.js';

interface Flags {
  readonly kills: number;
  readonly minutes: number;
  readonly seed: number;
  readonly keep?: string;
  readonly record?: string;
  readonly backups?: boolean;
  readonly ranges?: boolean;
  readonly threads?: number;
  readonly lasting?: true | readonly Condition[];
  readonly applications?: boolean;
  readonly workflows?: boolean;
  readonly overload?: boolean;
  readonly flood?: readonly string[];
  readonly json?: boolean;
}

const command = new Command('nemesis')
  .description(
    'inject faults into the processes, disks, clocks and links of a three-node cluster under load, and check what its clients saw',
  )
  .option('--kills <count>', 'the number of processes to kill', wholeNumber('--kills', 0), 50)
  .option('--minutes <count>', 'it goes on for so long at least', wholeNumber('--minutes', 0), 0)
  .option(
    '--seed <number>',
    'of the order of the faults and of what clients ask',
    wholeNumber('--seed', 0),
    1,
  )
  .option('--keep <folder>', 'where the histories are written if anything is wrong (default: a new folder)')
  .option('--record <folder>', 'the nodes record there, and the recording must replay to their states')
  .option(
    '--backups',
    'take backups meanwhile; restored to 1 and 5 nodes, the last must equal the store at its time',
  )
  .option(
    '--ranges',
    'five nodes with three replicas of each partition; ranges split and merge, replicas move, a sixth node joins',
  )
  .option(
    '--threads <count>',
    'of each node; partitions move between them at random',
    wholeNumber('--threads', 2),
  )
  .addOption(
    new Option(
      '--lasting [conditions...]',
      'after the kills, these conditions of one node last (default: all); the cluster must be no worse than with that node dead',
    )
      .choices(CONDITIONS)
      .conflicts(['applications', 'workflows', 'overload', 'ranges']),
  )
  .option(
    '--applications',
    'the load is that of the example bank, orders and chat, with cancellations and crashing effects, for --minutes',
  )
  .addOption(
    new Option(
      '--workflows',
      'the load is workflows that an operator resumes, terminates and erases, with one restore, for --minutes',
    ).conflicts(['applications', 'backups', 'ranges', 'threads', 'record', 'kills']),
  )
  .addOption(
    new Option(
      '--overload',
      'the nodes have heaps of 128 MB, and get more of all operations than they can hold, for --minutes',
    ).conflicts(['applications', 'workflows', 'backups', 'ranges', 'threads', 'record', 'kills']),
  )
  .addOption(
    new Option('--flood <workloads...>', 'with --overload: only these flood the cluster, one after another')
      .choices(Object.keys(WORKLOADS))
      .implies({ overload: true }),
  )
  .option('--json', 'print the result as one JSON object')
  .addHelpText('after', '\nExit codes: 0 every promise was kept, 1 one was not, 2 bad arguments.')
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : 2))
  .action(main);
await command.parseAsync();

async function main({
  kills,
  minutes,
  seed,
  keep,
  record,
  backups,
  ranges = false,
  threads,
  lasting,
  applications = false,
  workflows = false,
  overload = false,
  flood,
  json = false,
}: Flags): Promise<void> {
  const keepIn = keep ?? join(tmpdir(), `wavetank-nemesis-seed-${seed}-${process.pid}`);
  if (applications || workflows || overload) {
    const forMs = Math.max(1, minutes) * 60_000;
    const tell = (line: string): void => void (json || process.stderr.write(`${line}\n`));
    const outcome = overload
      ? await testOverload({ seed, forMs: minutes * 60_000, keepIn, floods: flood, tell })
      : await (workflows ? testWorkflows(seed, forMs, keepIn) : testApplications(seed, forMs));
    process.stdout.write(`${JSON.stringify(outcome, undefined, json ? 0 : 2)}\n`);
    process.exitCode = outcome.problems.length === 0 ? 0 : 1;
    return;
  }
  const meter = createMeter(json);
  const result = await runNemesis({
    seed,
    kills,
    forMs: minutes * 60_000,
    keepIn,
    ranges,
    threads,
    lasting: lasting === true ? CONDITIONS : lasting,
    ...(record === undefined ? {} : { record: { folder: record, seconds: 40 } }),
    ...(backups === true ? { restoreTo: [1, 5] } : {}),
    onFault: (now) =>
      meter.show(
        (seconds) =>
          `${now.kills}/${kills} kills, ${now.faults} faults, ${now.operations} operations, ` +
          `${Math.round(seconds)} s: ${now.fault}`,
      ),
  });
  meter.finish();
  process.stdout.write(json ? `${JSON.stringify(result)}\n` : describe(result));
  process.exitCode = result.problems.length === 0 ? 0 : 1;
}

function describe(result: NemesisResult): string {
  const { Pause, KillBesidePause, Restart, Cut, Clock, Disk } = result.faults;
  const lines = [
    `seed        ${result.seed}`,
    `faults      ${result.kills} kills, ${Pause + KillBesidePause} pauses, ${Restart} restarts, ` +
      `${Cut} cuts of links, ${Clock} wrong clocks, ${Disk} lost or damaged disks`,
    `operations  ${result.keyOperations} on keys, ${result.lockOperations} on locks, ` +
      `${result.sequenceOperations} on sequences, ${result.transfers} transfers, ${result.observations} of observers; ` +
      `${result.unanswered} without an answer`,
    `watch       ${result.watchedChanges} changes went into a cache, which was compared with the store`,
    `recovery    at most ${result.slowestRecoveryMs} ms until every kind of client had got on`,
    ...(result.replayed === null
      ? []
      : [
          `replayed    ${result.replayed.turns} turns and ${result.replayed.states} whole states as the nodes had them`,
        ]),
    ...describeBackups(result),
    ...describeRanges(result),
    ...describeLasting(result),
    ...(result.threadMoves === null
      ? []
      : [`threads     ${result.threadMoves} moves of partitions between threads`]),
    `real        ${Math.round(result.elapsedMs / 1_000)} s`,
    `verdict     ${result.problems.length === 0 ? 'every promise was kept' : 'NOT every promise was kept'}`,
    ...result.problems.map((problem) => `\n${problem}`),
    ...(result.keptIn === undefined ? [] : [`\nThe histories and the nodes' logs are in ${result.keptIn}`]),
  ];
  return `${lines.join('\n')}\n`;
}

function describeRanges({ ranges }: NemesisResult): readonly string[] {
  if (ranges === null) return [];
  const { splits, automaticSplits, merges, replicaMoves, shareMs } = ranges;
  return [
    `ranges      ${splits} splits (${automaticSplits} automatic), ${merges} merges, ${replicaMoves} moves of replicas`,
    `sixth node  ${shareMs === null ? 'has not got its share' : `had its share ${Math.round(shareMs / 1_000)} s after its start`}`,
  ];
}

function describeLasting({ lasting }: NemesisResult): readonly string[] {
  return lasting.flatMap(({ name, node, seconds, newTerms, ready, calls }) => [
    `${name.padEnd(12)}node ${node}: ${newTerms} new terms in ${seconds} s; ready: ${ready.join(', ')}`,
    ...CALL_KINDS.map((kind) => {
      const { all, succeeded, medianMs, p90Ms } = calls[kind];
      return `${''.padEnd(12)}${kind}: ${succeeded} of ${all}, median ${medianMs} ms, p90 ${p90Ms} ms`;
    }),
  ]);
}

function describeBackups({ backups }: NemesisResult): readonly string[] {
  if (backups === null) return [];
  return [
    `backups     ${backups.taken} taken and verified, ${backups.interrupted} interrupted`,
    ...backups.restores.map(
      ({ nodes, keys, links }) =>
        `restored    ${keys} keys from a chain of ${links} to ${nodes} node${nodes === 1 ? '' : 's'}`,
    ),
  ];
}
