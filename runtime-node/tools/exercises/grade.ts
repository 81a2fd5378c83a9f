/**
 * Grades a solution in a separate process. So a solution that exits, fills the memory or never finishes loading still gets a
 * result for each stage, and its output stays out of the grade. This is not a sandbox: that process has all rights of the user.
 */

import { fork } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { suggest } from '../../../sim/scenario/shape.js';
import { inWords } from '../../../sim/world/authored.js';
import { asOwnFault, ownFaultIn } from '../../adapter/support/own-fault.js';
import { printable } from '../../adapter/support/terminal.js';
import type { ExerciseStage } from './exercise.js';
import { exerciseFileOf, HANDED_OUT } from './folder.js';
import { LOADS, RUNS, type GraderJob, type GraderWord } from './grader-words.js';
import { NoGrade } from './no-grade.js';
import { gradeOf, storyOf, type Grade, type StageFailure } from './result.js';

/** The options of `grade`. They are the flags of `wavetank grade`. */
export interface GradeOptions {
  /** The name of a shipped exercise, or the file or folder of a teacher's. Default `exercise.ts`. */
  readonly exercise?: string | undefined;
  /** Grades only this stage. */
  readonly stage?: string | undefined;
  /** The first seed of each stage. Default 1. */
  readonly from?: number | undefined;
  /** Shrinks the first failure, writes its files into the working directory, and gives its `story`. */
  readonly explain?: boolean | undefined;
  /** Stops grading, and rejects. */
  readonly signal?: AbortSignal | undefined;
}

/** Limits that only stop a solution that would never end. The times are real, and far above what a solution needs. */
export interface ProcessLimits {
  readonly loadMs: number;
  readonly stageMs: number;
  readonly heapMiB: number;
  /** All memory of the process, with its buffers. Only Linux has this limit. */
  readonly residentMiB: number;
  /** The number of characters that a solution may print. */
  readonly printed: number;
}

export const PROCESS_LIMITS: ProcessLimits = {
  loadMs: 20_000,
  stageMs: 300_000,
  heapMiB: 1_024,
  residentMiB: 2_048,
  printed: 100_000,
};
export const IN_TIME = 'grading ends in time';

const OPTIONS = ['exercise', 'stage', 'from', 'explain', 'signal'];
const MAX_FROM = 2 ** 48;
const MEMORY_POLL_MS = 100;
/** How long the output of an ended process may take to arrive. */
const LAST_OUTPUT_MS = 2_000;

/**
 * Runs a solution in the stages of an exercise. A failed stage is a part of the result, and no error.
 *
 * @param solution the path of its file.
 * @throws Error if a file is missing, if the exercise or an option is wrong, or if there is no grade for a reason that is not
 * the solution's.
 */
export function grade(solution: string, options: GradeOptions = {}): Promise<Grade> {
  return gradeWithin(PROCESS_LIMITS, solution, options);
}

/** The results that the grader processes have reported so far. */
interface Progress {
  exercise?: { readonly name: string; readonly stages: readonly ExerciseStage[] };
  readonly failures: (StageFailure | undefined)[];
  story?: string;
}

/** A temporary project with one submission of a class. */
interface Submitted {
  /** The working directory of the solution. */
  readonly project: string;
  /** Gets what the solution prints. */
  readonly write: (text: string) => void;
}

export async function gradeWithin(
  limits: ProcessLimits,
  solution: string,
  options: GradeOptions,
  submitted?: Submitted,
): Promise<Grade> {
  const { stage, from = 1, explain = false, signal } = options;
  const stray = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (stray !== undefined) throw new TypeError(`grade has no option "${stray}". ${suggest(stray, OPTIONS)}`);
  checkFrom(from);
  const exercise = exerciseFileOf(options.exercise ?? HANDED_OUT.exercise);
  if (statSync(solution, { throwIfNoEntry: false })?.isFile() !== true)
    throw new Error(`there is no file ${solution}. Name the file of the solution`);

  const progress: Progress = { failures: [] };
  const { failures } = progress;
  const print = boundedPrinter(
    limits.printed,
    submitted?.write ?? ((text) => void process.stderr.write(text)),
  );
  while (progress.exercise === undefined || failures.length < progress.exercise.stages.length) {
    const explains = explain && failures.every((failure) => failure === undefined);
    const job = {
      exercise,
      solution,
      stage,
      from,
      done: failures.length,
      explains,
      isTemporary: submitted !== undefined,
    };
    await runGrader(job, progress, { limits, print, signal, cwd: submitted?.project });
  }

  const result = gradeOf(progress.exercise, from, failures);
  const first = result.stages.find(({ failure }) => failure !== undefined);
  return {
    ...result,
    ...(explain &&
      first?.failure && { story: printable(progress.story ?? storyOf(first.name, first.failure)) }),
  };
}

/** @throws TypeError unless this is a possible first seed. */
export function checkFrom(from: number): void {
  if (!Number.isInteger(from) || from < 0 || from > MAX_FROM)
    throw new TypeError(
      `the first seed is ${inWords(from)}, but must be a whole number from 0 to ${MAX_FROM}`,
    );
}

interface Surroundings {
  readonly limits: ProcessLimits;
  readonly print: (text: string) => void;
  readonly signal: AbortSignal | undefined;
  readonly cwd: string | undefined;
}

/** Adds at least one stage to the progress, or rejects. A process that ends early fails the stage that it was running. */
function runGrader(
  job: GraderJob,
  progress: Progress,
  { limits, print, signal, cwd }: Surroundings,
): Promise<void> {
  const { failures } = progress;
  const child = fork(new URL('./grader.js', import.meta.url), [JSON.stringify(job)], {
    execArgv: [`--max-old-space-size=${limits.heapMiB}`],
    stdio: ['ignore', 'pipe', 'pipe', 'ipc'],
    killSignal: 'SIGKILL',
    signal,
    cwd,
  });
  for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', print);
  const memoryWatch = setInterval(() => {
    if (residentMiBOf(child.pid) > limits.residentMiB) child.kill('SIGKILL');
  }, MEMORY_POLL_MS).unref();
  child.on('exit', () => {
    clearInterval(memoryWatch);
    clearTimeout(timer);
    // A process that the solution has started may keep the output open for ever.
    timer = setTimeout(
      () => [child.stdout, child.stderr].forEach((stream) => stream?.destroy()),
      LAST_OUTPUT_MS,
    );
  });

  let phase: 'exercise' | 'solution' | 'stage' | 'story' = 'exercise';
  let awaitsStory = job.explains;
  let timer: NodeJS.Timeout | undefined;
  let passedMs: number | undefined;
  let unloadable: StageFailure | undefined;
  let error: Error | undefined;
  const enter = (next: typeof phase): void => {
    phase = next;
    const ms = next === 'solution' ? limits.loadMs : limits.stageMs;
    if (child.exitCode !== null || child.signalCode !== null) return;
    clearTimeout(timer);
    timer = setTimeout(() => {
      passedMs = ms;
      child.kill('SIGKILL');
    }, ms);
  };
  enter('exercise');
  child.on('message', (word: GraderWord) => {
    switch (word.type) {
      case 'exercise':
        progress.exercise = word;
        return enter('solution');
      case 'unloadable':
        unloadable = word.failure;
        return;
      case 'loaded':
        return enter('stage');
      case 'graded':
        failures.push(word.failure);
        return enter(awaitsStory && word.failure !== undefined ? 'story' : 'stage');
      case 'story':
        progress.story = word.text;
        awaitsStory = false;
        return enter('stage');
      case 'no grade':
        error = new NoGrade(word.reason);
        return;
      case 'error':
        error = word.isOwnFault ? asOwnFault(word.message) : new Error(word.message);
    }
  });

  return new Promise((resolve, reject) => {
    child.on('error', (cause) => {
      clearInterval(memoryWatch);
      clearTimeout(timer);
      reject(cause);
    });
    child.on('close', (code, killedBy) => {
      clearTimeout(timer);
      const detail =
        passedMs === undefined
          ? `Its process ended with ${killedBy ?? `the code ${code}`}. Look for process.exit, a promise that fails or never ends, ` +
            `and data that outgrows ${limits.heapMiB} MiB.`
          : `It was stopped after ${passedMs / 1_000} real seconds. Look for an endless loop, or for very slow steps.`;
      const isOurs: boolean = ownFaultIn(error) !== undefined;
      // The stage's result is already recorded, so a failure while writing its report costs no points.
      if (phase === 'story' && !isOurs) {
        print(`note: the story could not be told: ${error?.message ?? detail}\n`);
        return resolve();
      }
      if (error !== undefined || phase === 'exercise')
        return reject(error ?? new Error(`cannot load ${job.exercise}: ${detail}`));
      const left = (progress.exercise?.stages.length ?? 0) - failures.length;
      const property = passedMs !== undefined ? IN_TIME : phase === 'solution' ? LOADS : RUNS;
      const count = phase === 'solution' ? left : Math.min(left, 1);
      failures.push(...Array.from({ length: count }, () => unloadable ?? { property, detail }));
      resolve();
    });
  });
}

/** 0 where the system does not tell. */
function residentMiBOf(pid: number | undefined): number {
  try {
    return Number(/^VmRSS:\s*(\d+) kB/m.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) / 1_024;
  } catch {
    return 0;
  }
}

/** Passes a solution's output on, up to `most` characters. */
function boundedPrinter(most: number, write: (text: string) => void): (text: string) => void {
  let left = most;
  return (text) => {
    if (left < 0) return;
    write(printable(text.slice(0, left)));
    left -= text.length;
    if (left < 0) write(`\nnote: the solution printed more than ${most} characters. The rest is left out.\n`);
  };
}
