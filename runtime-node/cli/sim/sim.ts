/** `wavetank sim`: runs a system under simulated faults, for one seed or many, and reports which properties held. */

import { availableParallelism } from 'node:os';
import { Command, InvalidArgumentError } from 'commander';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { scenarioJsonSchema } from '../../../sim/scenario/schema.js';
import { withRecheck } from '../../../sim/sweep/determinism.js';
import { linesOfRun } from '../../../sim/sweep/evidence.js';
import { failureOfSeed, type SeedResult, type Shard, type SweepFailure } from '../../../sim/sweep/report.js';
import { warningLines } from '../../../sim/system/outcome.js';
import { runAndPin } from '../../../sim/system/pin.js';
import { withWholeLimit } from '../../../sim/system/repetition.js';
import { systemsOf } from '../../../sim/system/rules.js';
import type { Report } from '../../../sim/system/run.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuseArguments } from '../shared/refuse.js';
import { failureText } from '../../../sim/story/report-text.js';
import type { FailureReport } from '../../../sim/story/report.js';
import { BUDGET } from '../../service/sweep/budget.js';
import { explainFailure, reportRun } from '../../service/sweep/explain.js';
import { writeScenario, writeTrace, type WrittenTrace } from '../../service/sweep/failure-files.js';
import { claimName } from '../../service/sweep/failure-names.js';
import { describeReport, SIM_EXIT_CODES } from '../../service/sweep/report-text.js';
import { againByFile, againBySeed } from '../../service/sweep/reproduce.js';
import { profileList } from './profile-list.js';
import { withChosenSystem, readScenario } from './scenario-file.js';
import { tuneV8ForSweep } from '../../service/sweep/engine.js';
import { profilesUsed, systemOf, type SimFlags } from './sim-flags.js';
import { RECHECK_PERCENT } from '../../service/sweep/task.js';
import { sweep } from './sweep.js';
import { trySystem, variantOption } from './system-file.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { ALL_PROFILES, scenarioOfSeed } from '../../../sim/system/choose-profile.js';

/** @param profileHelp the part of the help on profiles, which needs the code of all products. */
export function simCommand(profileHelp: string = ''): Command {
  return new Command('sim')
    .description('run the system with simulated faults, and check its properties')
    .option(
      '--system <file>',
      'the file that exports the system or the entities (default: wavetank.system.*). wavetank:store is our own store, and the default outside a project',
    )
    .option('--seed <number>', 'run this one seed', wholeNumber('--seed', 0))
    .option(
      '--seeds <count>',
      `run this many seeds (default for a system of your own: ${DEFAULT_SEEDS}, more until a machine or replicated service has had ${BUDGET.events} events, and up to 200 until each goal is reached)`,
      wholeNumber('--seeds', 1),
    )
    .option(
      '--seconds <seconds>',
      'run seeds for this long; with --seeds, until the first of the two limits',
      wholeNumber('--seconds', 1),
    )
    .option('--scenario <file>', 'run this scenario (JSON), or that of a trace')
    .option('--schema', 'print the JSON Schema of a scenario, for completion and checks in editors')
    .addOption(variantOption())
    .option('--profile <name>', 'the kind of scenarios; see below', ALL_PROFILES)
    .option('--profiles', 'list the profiles of the system')
    .option(
      '--threads <count>',
      'give the nodes of every scenario between 2 and this many threads',
      wholeNumber('--threads', 2),
    )
    .option('--from <number>', 'the first seed of a sweep', wholeNumber('--from', 0), 1)
    .option('--jobs <count>', 'worker threads of a sweep', wholeNumber('--jobs', 1), availableParallelism())
    .option('--shard <i/n>', 'of a sweep, run only the i-th of n parts', parseShard)
    .option('--report <file>', 'write the report of a sweep to this file while it runs')
    .option('--resume', 'resume the sweep whose report is in --report')
    .option(
      '--since <revision>',
      'compare only the routes whose code differs from this git revision; see below',
    )
    .option('--sarif <file>', 'write the findings of a sweep to this file, as SARIF 2.1.0')
    .option(
      '--recheck <percent>',
      'run this percentage of the seeds twice, and compare the runs',
      percent,
      RECHECK_PERCENT,
    )
    .option(
      '--guided',
      'also mutate the faults of scenarios that reached new coverage, instead of running only fresh seeds',
    )
    .option(
      '--keep-going',
      'go on after a failure, and report each different one (default: as the system says)',
    )
    .option(
      '--shrink-seconds <seconds>',
      'how long a sweep may shrink its failure (default: a fixed amount of work; with --json 0)',
      wholeNumber('--shrink-seconds', 0),
    )
    .option('--coverage', 'show the coverage of a sweep and the effects of its faults')
    .option('--trace <file>', 'with --seed or --scenario: write what every node did to this file')
    .option('--save <file>', 'with --seed: write the scenario to this file, as JSON to be changed by hand')
    .option(
      '--verbose',
      'with a failure: also show all settings, the last states and the whole text of the check. Tell the stories of warnings',
    )
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
A seed decides everything: the cluster, its clients, every fault and every delay. The same seed
prints the same hash on every computer. For programs, the versions of Node and of the database
matter too.

${profileHelp}

--jobs, --shard and --resume divide the experiments of the comparison. --seed and --profile leave it out. It gets half of
--seconds, but never stops inside a run. With --shard or --report, its first phase ignores that limit, because all parts
must derive the same experiments.

--since sends each request once, to find the handler of each route. A function that names a changed function counts as
changed too. It then tries the routes whose handlers have changed, and their races with all others. One seed follows, unless
--seeds says more. Comments and types do not count, nor do packages that the service does not use. Neither do *.md, *.test.*
and *.spec.*, unless the service reads them. After any other change, such as a migration or a new import, all routes run.
They also do if a change reaches a middleware, a job, or a handler that no request has run. Keep a full run on your main branch.

In GitHub Actions, a sweep of your system also prints its findings as annotations. With a comparison, Ctrl-C prints the
findings so far and how to resume.

Exit codes: 0 all holds, 1 a property failed, 2 bad arguments, 3 a verdict is unknown (a budget ran out, nothing was tested, or a
sweep of 200 seeds or more never reached what it must).

Examples:
  wavetank sim                                            after wavetank init
  wavetank sim --system system.ts --seeds 500
  wavetank sim --system system.ts --seeds 500 --profile crashes
  wavetank sim --system system.ts --seeds 500 --variant no-fsync
  wavetank sim --system system.ts --seconds 60 --coverage
  wavetank sim --system system.ts --seed 7 --trace seven.jsonl && wavetank replay seven.jsonl --to 100 --state
  wavetank sim --system system.ts --schema > scenario.schema.json
  wavetank sim --seeds 1000 --threads 4
  wavetank sim --seeds 20000 --report sweep.json          and later, with --resume, the rest of it
  wavetank sim --seeds 1000000 --shard 3/64 --report part-3.json --keep-going    then: wavetank merge part-*.json`,
    )
    .action(async (given: SimFlags, command: Command) => {
      const flags = await withDefaults(given, command);
      if (flags.profiles === true) return printProfiles(flags, command);
      refuseContradictions(flags, command);
      if (flags.schema === true) return printSchema(await systemOf(flags, command));
      process.exitCode = await trySystem(flags.system, command, () =>
        (flags.seeds ?? flags.seconds) === undefined ? runOne(flags, command) : sweep(flags, command),
      );
    });
}

const DEFAULT_SEEDS = 20;

/** Fills in the system. A user's system is swept with `DEFAULT_SEEDS` seeds if no flag says what to run. */
async function withDefaults(given: SimFlags, command: Command): Promise<SimFlags> {
  const flags = await withChosenSystem(given.scenario, given, command);
  const { system, seed, seeds, seconds, scenario, schema } = flags;
  const isOpen = system !== undefined && (seed ?? seeds ?? seconds ?? scenario ?? schema) === undefined;
  if (!isOpen) return flags;
  if (flags.since !== undefined) return { ...flags, seeds: 1 };
  return { ...flags, seeds: DEFAULT_SEEDS, mayGoOn: flags.shard === undefined };
}

async function printProfiles(flags: SimFlags, command: Command): Promise<void> {
  const system = flags.system === undefined ? undefined : await systemOf(flags, command);
  process.stdout.write(`${await profileList(system, flags.json === true)}\n`);
}

function printSchema(system: AnySystem): void {
  process.stdout.write(`${JSON.stringify(scenarioJsonSchema(systemsOf(system)), null, 2)}\n`);
}

function refuseContradictions(flags: SimFlags, command: Command): void {
  const { seed, scenario, schema } = flags;
  const limit = flags.seeds ?? flags.seconds;
  if ([seed, limit, scenario, schema].filter((way) => way !== undefined).length !== 1) {
    refuseArguments(
      command,
      'say either --seed NUMBER or --scenario FILE for one run, or --seeds COUNT or --seconds TIME for a sweep, or --schema. To test the service in this folder, run `wavetank init` first',
    );
  }
  if (flags.trace !== undefined && limit !== undefined) {
    refuseArguments(
      command,
      '--trace needs --seed or --scenario: a sweep writes a trace of its first failure by itself',
    );
  }
  if (flags.threads !== undefined && scenario !== undefined) {
    refuseArguments(
      command,
      '--threads needs --seed or --seeds: a scenario has its threads in settings.threads',
    );
  }
  if ((flags.since ?? flags.sarif) !== undefined && (limit === undefined || flags.system === undefined))
    refuseArguments(
      command,
      '--since and --sarif need a sweep of your own system, without --seed or --scenario',
    );
  if (flags.save !== undefined && seed === undefined) refuseArguments(command, '--save needs --seed');
  if (limit !== flags.seeds && (flags.resume === true || flags.shard !== undefined))
    refuseArguments(
      command,
      '--resume and --shard need --seeds COUNT, so that all parts have the same seeds',
    );
  if (flags.resume === true && flags.report === undefined) {
    refuseArguments(command, '--resume needs --report FILE, to know what has been done');
  }
}

function parseShard(text: string): Shard {
  const [index, of] = text.split('/').map(Number);
  const isWhole = (value: number | undefined): value is number => Number.isSafeInteger(value);
  if (!isWhole(index) || !isWhole(of) || index < 1 || index > of) {
    throw new InvalidArgumentError('--shard wants i/n with i from 1 to n, for example --shard 3/64.');
  }
  return { index, of };
}

function percent(text: string): number {
  const value = Number(text);
  if (text.trim() === '' || !Number.isSafeInteger(value) || value < 0 || value > 100) {
    throw new InvalidArgumentError('--recheck wants a whole number from 0 to 100.');
  }
  return value;
}

async function runOne(flags: SimFlags, command: Command): Promise<number> {
  tuneV8ForSweep(1);
  const system = await systemOf(flags, command);
  const drawn: Scenario =
    flags.scenario === undefined
      ? await inOwnTask(() => scenarioOfSeed(system, flags.seed ?? 0))
      : withWholeLimit(readScenario(flags.scenario, system, command, flags.variant));
  const startedAt = performance.now();
  // This run comes before that of the trace, because only it has the time limit that detects an endless step.
  const { pinned, report: reportOfRun } = await inOwnTask(() => runAndPin(system, drawn));
  // The saved scenario lists the faults that were injected at steps.
  const scenario = (flags.save ?? flags.trace) === undefined ? drawn : pinned;
  if (flags.save !== undefined) writeScenario(flags.save, scenario);
  const result = await inOwnTask(() => withRecheck(system, drawn, reportOfRun(), flags.recheck));
  const realMs = Math.round(performance.now() - startedAt);
  const traceFile = flags.trace;
  const trace =
    traceFile === undefined
      ? undefined
      : await inOwnTask(() => writeTrace(traceFile, scenario, system, flags));
  const profile = (await profilesUsed(flags))(result.report.seed);
  const run = { result, realMs, scenario, system, trace, profile };
  const report = await inOwnTask(() => reportOne(run, flags));
  const text =
    flags.json === true
      ? JSON.stringify({ ...summaryOf(run, flags), report })
      : describeOne(run, report, flags);
  process.stdout.write(`${text}\n`);
  return SIM_EXIT_CODES[failureOfSeed(result)?.verdict ?? 'valid'];
}

/** The `--json` output for one run. */
function summaryOf({ result, realMs, profile }: RunOnce, flags: SimFlags): object {
  const failure = failureOfSeed(result);
  const verdict = failure?.verdict ?? 'valid';
  const reproduce = (again: SweepFailure): string =>
    flags.scenario === undefined ? againBySeed(again, flags) : againByFile(flags.scenario, again, flags);
  const failures = failure === undefined ? [] : [{ ...failure, reproduce: reproduce(failure) }];
  return {
    seeds: 1,
    ...(profile === undefined ? {} : { profile }),
    ...result.report,
    verdict,
    realMs,
    failures,
  };
}

interface RunOnce {
  readonly result: SeedResult;
  readonly realMs: number;
  readonly scenario: Scenario;
  readonly system: AnySystem;
  readonly trace: WrittenTrace | undefined;
  readonly profile: string | undefined;
}

/** Writes the files of a failure, unless the user has the scenario already or a program reads the output. */
function reportOne({ result, scenario, system, trace }: RunOnce, flags: SimFlags): FailureReport | undefined {
  const failure = failureOfSeed(result);
  if (failure?.verdict !== 'invalid') return undefined;
  const file = flags.save ?? flags.scenario;
  if (file === undefined && flags.json !== true) {
    const finding = { failure, report: result.report, scenario };
    return explainFailure(finding, system, { shrinkSeconds: 0, ...flags }, claimName(system, finding)).report;
  }
  const report = reportRun(failure, scenario, system, trace);
  const command = file === undefined ? againBySeed(failure, flags) : againByFile(file, failure, flags);
  return { ...report, commands: [{ label: 'again', command }, ...report.commands] };
}

function describeOne(
  { result, realMs, trace, profile }: RunOnce,
  failure: FailureReport | undefined,
  flags: SimFlags,
): string {
  const { report } = result;
  return [
    ...(failure === undefined ? [] : [failureText(failure, flags.verbose)]),
    describeReport(report, failureOfSeed(result), realMs, profile),
    ...(failure === undefined ? linesOfRun(report) : warningLines(report.warnings)),
    ...(flags.coverage === true ? [describeCounts(report)] : []),
    ...(flags.save === undefined ? [] : [`scenario   ${flags.save}`]),
    ...(trace === undefined ? [] : [`trace      ${trace.problem ?? trace.file}`]),
  ].join('\n');
}

function describeCounts({ felt, reached }: Report): string {
  const rows = (counts: Readonly<Record<string, number>>): readonly string[] =>
    Object.entries(counts).map(([name, count]) => `${String(count).padStart(8)}  ${name}`);
  return ['', 'what the storm did', ...rows(felt), '', 'what was reached', ...rows(reached)].join('\n');
}
