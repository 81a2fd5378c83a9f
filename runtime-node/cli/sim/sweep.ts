/** A sweep of `wavetank sim`: passes the flags to the library, and prints its result. */

import type { Command } from 'commander';
import { seedsDone, type SweepReport } from '../../../sim/sweep/report.js';
import { verdictOf } from '../../../sim/sweep/verdict.js';
import type { FailureReport } from '../../../sim/story/report.js';
import type { Verdict } from '../../../sim/system/system.js';
import { sweepHooksOf } from '../../service/sweep/hooks.js';
import { withLastWords, type LastWords, type StuckTurn } from '../../service/sweep/last-words.js';
import { sweepFileText } from '../../service/sweep/report-file.js';
import { withStuckRun, type Standing } from '../../service/sweep/stuck-run.js';
import { SWEEP_WORKER } from '../../tools/systems/workers.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { BadFile } from '../../service/sweep/bad-file.js';
import { concludeSweep } from '../../service/sweep/conclusion.js';
import { tuneV8ForSweep } from '../../service/sweep/engine.js';
import { printEarlyReport, printFound, printReport, printStory } from '../../service/sweep/early-text.js';
import { createFindings } from '../../service/sweep/findings.js';
import { SIM_EXIT_CODES } from '../../service/sweep/report-text.js';
import { describeSweep, sweepJson, type Again } from '../../service/sweep/sweep-text.js';
import { runSweep } from '../../service/sweep/sweep.js';
import { printable } from '../../adapter/support/terminal.js';
import { refuseArguments } from '../shared/refuse.js';
import { endBy } from '../shared/first-process.js';
import { stopAtSigint } from './sigint.js';
import { endInterrupted } from './interrupt.js';
import { annotate, preparePullRequest } from './pull-request.js';
import { runtimeFlagsOf } from './runtime-sweep.js';
import { profilesUsed, systemOf, type SimFlags } from './sim-flags.js';
import { hidden } from '../../adapter/support/hiding.js';

/** @param onShrunk gets the name of the shrunk failure's files, without an extension. */
export async function sweep(
  flags: SimFlags,
  command: Command,
  onShrunk?: (name: string) => void,
): Promise<number> {
  const say = (text: string): void => void (flags.json === true || process.stdout.write(`${text}\n`));
  const main = await sweepSystem(flags, command);
  say(main.text);
  if (main.shrunkTo !== undefined) onShrunk?.(main.shrunkTo);
  const ofRuntime =
    main.verdict === 'invalid' && flags.keepGoing !== true
      ? undefined
      : runtimeFlagsOf({ ...flags, seeds: main.report.count });
  const runtime = ofRuntime && (await sweepRuntime(ofRuntime, command));
  if (runtime !== undefined) say(runtime.text);
  const verdict =
    main.verdict === 'invalid' || runtime?.verdict === undefined || runtime.verdict === 'valid'
      ? main.verdict
      : runtime.verdict;
  if (flags.json === true)
    process.stdout.write(`${JSON.stringify({ ...main.json, verdict, runtime: runtime?.json })}\n`);
  return SIM_EXIT_CODES[verdict];
}

/** The result of a sweep of one system. */
interface Swept {
  readonly verdict: Verdict;
  readonly report: SweepReport;
  readonly text: string;
  readonly json: object;
  readonly shrunkTo: string | undefined;
}

const RUNTIME_PARTS = 'client, API, host, transport and log files';

async function sweepRuntime(flags: SimFlags, command: Command): Promise<Swept> {
  const swept = await sweepSystem(flags, command);
  const line = `runtime: ${swept.verdict}: ${seedsDone(swept.report)} seeds with the real ${RUNTIME_PARTS}`;
  return {
    ...swept,
    text: swept.verdict === 'valid' && flags.coverage !== true ? line : `\n${line}\n${swept.text}`,
  };
}

async function sweepSystem(flags: SimFlags, command: Command): Promise<Swept> {
  const system = await systemOf(flags, command);
  const isJson = flags.json === true;
  tuneV8ForSweep((flags.seeds ?? Infinity) / (flags.shard?.of ?? 1) / flags.jobs);
  const options = {
    ...(isJson
      ? { shrinkSeconds: 0 }
      : {
          onFound: printFound,
          onReport: (each: FailureReport) => printReport(each, flags.verbose),
          onEarlyReport: process.stderr.isTTY
            ? (each: FailureReport) => printEarlyReport(each, flags.verbose)
            : undefined,
        }),
    ...flags,
    keepGoing: flags.keepGoing ?? system.keepGoing ?? false,
    difference: await preparePullRequest(system, flags, command),
    quiet: isJson,
    worker: SWEEP_WORKER,
  };
  const profileOf = await profilesUsed(flags);
  const hasComparison = sweepHooksOf(system).runPhase !== undefined;
  const files = hasComparison ? await import('../../tester/comparison/sweep/warning-files.js') : undefined;
  const findings = createFindings(system, options);
  let standing: (() => Standing) | undefined;
  let swept: SweepReport | undefined;
  const say = (stuck: StuckTurn): LastWords => {
    // If the sweep has already ended, the stuck run belongs to the shrinking of a failure, and the sweep's report stays as it is.
    const last = swept ?? (standing && withStuckRun(standing(), stuck));
    return last === undefined ? {} : lastWordsOf(last, flags, findings.again);
  };
  const { outside } = hasComparison ? await import('../../tester/programs/node/process.js') : {};
  const end = (): never =>
    standing ? endInterrupted(standing().report, findings.again, flags) : endBy('SIGINT');
  // Other sweeps print their failures early, and are quick to repeat. A program may be in its turn, with its guards in place.
  const release = outside && (await stopAtSigint(() => outside(end)));
  const { report, text } = await withLastWords(say, async () => {
    const all = await runSweep(system, {
      ...options,
      coverage: flags.coverage === true || isJson,
      onFinding: findings.add,
      ...(files && {
        onWarning: files.saveWarnings(
          system,
          flags,
          flags.verbose === true && !isJson ? printStory : undefined,
        ),
      }),
      onStanding: (now) => (standing = now),
    }).catch((error: unknown) => {
      if (error instanceof BadFile) refuseArguments(command, error.message);
      throw error;
    });
    // A signal that has come during the last run is delivered first.
    await inOwnTask(() => undefined);
    release?.();
    swept = all;
    const conclude = (): string => concludeSweep(system, options, all, findings, profileOf);
    return { report: all, text: await inOwnTask(conclude) };
  });
  annotate(report, findings, flags);
  const told = findings.told();
  const reports = told.map((each) => each.report);
  return {
    verdict: verdictOf(report),
    report,
    text,
    json: { ...sweepJson(report, findings.again), report: reports[0], ...(options.keepGoing && { reports }) },
    shrunkTo: reports[0]?.shrinking && told[0]?.name,
  };
}

function lastWordsOf(report: SweepReport, flags: SimFlags, again: Again): LastWords {
  const text = flags.json === true ? JSON.stringify(sweepJson(report, again)) : describeSweep(report, again);
  return {
    stdout: printable(`${text}\n`),
    files: flags.report === undefined ? [] : [[flags.report, hidden(sweepFileText(report))]],
    exitCode: SIM_EXIT_CODES[verdictOf(report)],
  };
}
