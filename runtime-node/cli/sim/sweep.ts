/** A sweep of `wavetank sim`: many seeds on all cores, resumable, in shards, guided or not. */

import { existsSync, renameSync, writeFileSync } from 'node:fs';
import type { Command } from 'commander';
import { parseJsonFile } from '../../../core/data/json-file.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { createGuide } from '../../../sim/sweep/guide.js';
import {
  beginSweep,
  createTally,
  remainingSeeds,
  SWEEP_FORMAT,
  verdictOf,
  type SeedResult,
  type SweepFailure,
  type SweepReport,
} from '../../../sim/sweep/report.js';
import type { Verdict } from '../../../sim/system/system.js';
import { inOwnTask } from '../../support/own-task.js';
import { reasonOf } from '../../support/reason.js';
import { readTextFile } from '../../support/text-file.js';
import { packageVersion } from '../../support/version.js';
import { createProgress } from '../../support/progress.js';
import { refuseArguments } from '../shared/refuse.js';
import { createFindings, type Findings } from '../../sweep/findings.js';
import { describeReport, SIM_EXIT_CODES } from '../../sweep/report-text.js';
import { runtimeFlagsOf, whyNoBundler } from './runtime-sweep.js';
import { tuneEngine } from '../../sweep/engine.js';
import { profileUsed, systemOf, type SimFlags } from './sim-flags.js';
import { createPool, type Pool } from '../../sweep/pool.js';
import type { Task } from '../../sweep/task.js';
import { describeCoverage, describeSweep, sweepJson } from '../../sweep/sweep-text.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { scenarioOfSeed } from '../../../sim/system/choose-profile.js';

/**
 * Seeds in one message to a worker. A worker ends what it was given, so a sweep that stops at its first failure hands out single seeds;
 * one that goes on saves messages.
 */
const SEEDS_PER_TASK = { untilFailure: 1, keepGoing: 8 } as const;
/** Scenarios that a guide chooses before it learns what came of them; the same whatever the number of workers. */
const GENERATION = 16;
/** A guide learns from so many scenarios; then a new one begins. */
const GUIDED_BLOCK = 256;
const SAVE_EVERY_MS = 5_000;
const SHRINK_SECONDS = 10;

/** @param place the seed, or in a guided sweep the number of the scenario. */
type Hear = (result: SeedResult, scenario: () => Scenario, place: number) => void;

/** @param onShrunk gets the name of the shrunk failure's files, without an ending. */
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
    main.verdict === 'invalid' && flags.keepGoing !== true ? undefined : runtimeFlagsOf(flags);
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

/** What a sweep of one system has to say. */
interface Swept {
  readonly verdict: Verdict;
  readonly seeds: number;
  readonly text: string;
  readonly json: object;
  readonly shrunkTo: string | undefined;
}

const RUNTIME_PARTS = 'client, API, host, transport and log files';

async function sweepRuntime(
  flags: SimFlags,
  command: Command,
): Promise<Pick<Swept, 'text' | 'json'> & { readonly verdict?: Verdict }> {
  const reason = await whyNoBundler();
  if (reason !== undefined)
    return {
      text: `runtime: the ${RUNTIME_PARTS} are not checked, because ${reason}`,
      json: { notChecked: reason },
    };
  const swept = await sweepSystem(flags, command);
  const line = `runtime: ${swept.verdict}: ${swept.seeds} seeds with the real ${RUNTIME_PARTS}`;
  return {
    ...swept,
    text: swept.verdict === 'valid' && flags.coverage !== true ? line : `\n${line}\n${swept.text}`,
  };
}

async function sweepSystem(flags: SimFlags, command: Command): Promise<Swept> {
  const system = await systemOf(flags, command);
  const start = startOf(flags, system, command);
  const tally = createTally(start);
  const startedAt = performance.now();
  const realMs = (): number => Math.round(performance.now() - startedAt);
  const seeds = remainingSeeds(start);
  const progress = createProgress(seeds.length, flags.json === true);
  const findings = createFindings(system, {
    shrinkSeconds: flags.json === true ? 0 : SHRINK_SECONDS,
    ...flags,
  });
  let savedAt = 0;
  const hear: Hear = (result, scenario, place) => {
    const failure = tally.add(result);
    progress.advance();
    if (failure !== undefined) findings.add({ failure, report: result.report, scenario: scenario() }, place);
    if (flags.report !== undefined && realMs() - savedAt > SAVE_EVERY_MS) {
      savedAt = realMs();
      save(flags.report, tally.report(realMs()));
    }
  };
  const perTask = flags.keepGoing === true ? SEEDS_PER_TASK.keepGoing : SEEDS_PER_TASK.untilFailure;
  tuneEngine(seeds.length / flags.jobs);
  const pool = createPool(
    Math.min(flags.jobs, Math.ceil(seeds.length / perTask)),
    {
      systemFile: flags.system,
      profile: flags.profile,
      threads: flags.threads,
      variant: flags.variant,
      recheckPercent: flags.recheck,
    },
    system,
  );
  const isWanted = (): boolean => flags.keepGoing === true || findings.worst()?.failure.verdict !== 'invalid';
  try {
    if (flags.guided === true) await guided(pool, system, { ...start, seeds }, isWanted, hear);
    else await plain(pool, system, { seeds, perTask }, isWanted, hear);
  } finally {
    pool.close();
    progress.finish();
  }
  const report = tally.report(realMs());
  if (flags.report !== undefined) save(flags.report, report);
  const kept = await inOwnTask(() => findings.keep());
  const { valid, invalid, unknown } = report.verdicts;
  return {
    verdict: verdictOf(report),
    seeds: valid + invalid + unknown,
    text: [textOf(flags, report, findings, kept), ...(system.remarks?.(report.reached) ?? [])].join('\n'),
    json: sweepJson(report, findings.again),
    shrunkTo: findings.shrunkTo(),
  };
}

function startOf(flags: SimFlags, system: AnySystem, command: Command): SweepReport {
  const fresh = beginSweep({
    version: packageVersion(),
    system: system.name,
    ...(flags.variant === undefined ? {} : { variant: flags.variant }),
    profile: flags.profile,
    ...(flags.threads === undefined ? {} : { threads: flags.threads }),
    from: flags.from,
    count: flags.seeds ?? 1,
    shard: flags.shard ?? { index: 1, of: 1 },
    sometimes: system.sometimes,
    ...(flags.guided === true && { guidedBlock: GUIDED_BLOCK }),
  });
  if (flags.resume !== true || flags.report === undefined || !existsSync(flags.report)) return fresh;
  const saved = readSweep(flags.report, command);
  for (const field of [
    'version',
    'system',
    'variant',
    'profile',
    'threads',
    'from',
    'count',
    'guidedBlock',
  ] as const) {
    if (saved[field] !== fresh[field]) {
      refuseArguments(
        command,
        `${flags.report} is of another sweep: its ${field} is ${saved[field] ?? 'not set'}, that of this one ${fresh[field] ?? 'not set'}; ` +
          'give the same options again, or another file',
      );
    }
  }
  return saved;
}

/** A report from a file. */
export function readSweep(file: string, command: Command): SweepReport {
  try {
    const value = parseJsonFile(readTextFile(file)) as Partial<SweepReport>;
    if (value.wavetank !== 'sweep') throw new Error('it does not say {"wavetank":"sweep", …}');
    if (value.format !== 1 && value.format !== SWEEP_FORMAT) {
      throw new Error(
        `its format is ${String(value.format)}; this version reads formats 1 and ${SWEEP_FORMAT}`,
      );
    }
    return value as SweepReport;
  } catch (error) {
    return refuseArguments(command, `${file} is no report of a sweep: ${reasonOf(error)}`);
  }
}

/** Written beside and then renamed, so that a sweep that is killed leaves a whole report. */
function save(file: string, report: SweepReport): void {
  writeFileSync(`${file}.new`, `${JSON.stringify(report)}\n`);
  renameSync(`${file}.new`, file);
}

async function plain(
  pool: Pool,
  system: AnySystem,
  { seeds, perTask }: { readonly seeds: readonly number[]; readonly perTask: number },
  isWanted: () => boolean,
  hear: Hear,
): Promise<void> {
  let next = 0;
  const giveSeeds = (): Task | undefined => {
    if (!isWanted() || next >= seeds.length) return undefined;
    const task = seeds.slice(next, next + perTask);
    next += perTask;
    return { seeds: task };
  };
  await pool.run(giveSeeds, (result) => {
    const { seed } = result.report;
    hear(result, () => scenarioOfSeed(system, seed), seed);
  });
}

/** Each block has a guide of its own, so a seed has the same scenario in any shard and after a resume. */
async function guided(
  pool: Pool,
  system: AnySystem,
  {
    from,
    count,
    seeds,
  }: { readonly from: number; readonly count: number; readonly seeds: readonly number[] },
  isWanted: () => boolean,
  hear: Hear,
): Promise<void> {
  const open = new Set(seeds);
  for (const first of new Set(seeds.map((seed) => seed - ((seed - from) % GUIDED_BLOCK)))) {
    await guideBlock(
      pool,
      system,
      { from: first, count: Math.min(GUIDED_BLOCK, from + count - first) },
      isWanted,
      (result, scenario, number) => {
        if (open.has(result.report.seed)) hear(result, scenario, first - from + number);
      },
    );
  }
}

/** Whole generations, learnt from in the order of their numbers, so that the workers' order decides nothing. */
async function guideBlock(
  pool: Pool,
  system: AnySystem,
  { from, count }: { readonly from: number; readonly count: number },
  isWanted: () => boolean,
  hear: Hear,
): Promise<void> {
  const guide = createGuide(system, from);
  for (let first = 1; first <= count && isWanted(); first += GENERATION) {
    const size = Math.min(GENERATION, count - first + 1);
    const scenarios = Array.from({ length: size }, (_, i) => guide.next(first + i));
    const waiting = scenarios.map((scenario, place) => ({ scenario, place }));
    const results = new Map<number, SeedResult>();
    await pool.run(
      () => waiting.shift(),
      (result, place) => void results.set(place, result),
    );
    scenarios.forEach((scenario, place) => {
      const result = results.get(place);
      if (result === undefined) return;
      guide.learn(scenario, result.report);
      hear(result, () => scenario, first + place);
    });
  }
}

/** @param kept the lines that name the files of the failure. */
function textOf(flags: SimFlags, report: SweepReport, findings: Findings, kept: readonly string[]): string {
  const worst = findings.worst();
  // The shrunk failure has the details.
  const headline = (failure: SweepFailure): SweepFailure =>
    findings.shrunkTo() !== undefined
      ? { ...failure, detail: failure.detail.split('\n', 1).join() }
      : failure;
  const told =
    worst === undefined
      ? []
      : [
          describeReport(
            worst.report,
            headline(worst.failure),
            undefined,
            profileUsed(worst.failure.seed, flags),
          ),
          ...kept,
          '',
        ];
  const coverage = flags.coverage === true ? [describeCoverage(report), ''] : [];
  const summary = describeSweep(report, findings.again, worst?.failure);
  return [...told, ...coverage, summary].join('\n');
}
