/** The trial runs of `wavetank init`, with their progress. They keep the recorded files in step with the guess that they try. */

import { REQUESTS_FILE } from '../../requests/format.js';
import { differencesOf, tablesWithRows } from '../../requests/recording/schema-parts.js';
import { rewriteLine } from '../../../adapter/support/terminal.js';
import { envOf, type Guess } from '../guess.js';
import type { Project } from '../project.js';
import { keptRows, writeRows } from '../start-rows.js';
import { Attempts } from './attempt.js';
import { works, type Evidence } from './evidence.js';
import { candidatesOf } from './prefixes.js';
import { tryGuess, type Trial } from './rounds.js';

/** How often a terminal and a log get the progress of a run. */
const PROGRESS_SECONDS = { terminal: 1, log: 15 };

/** @param obstacle why no run can help. */
export async function makeTrial(project: Project, first: Guess, obstacle?: string): Promise<Trial> {
  const attempts = new Attempts(project.folder);
  const rows = keptRows(project.folder);
  let runs = 0;
  let saved = first.schema;

  function save({ schema, edited }: Guess): void {
    if (rows === undefined || schema === saved || schema.type !== 'recorded') return;
    writeRows(project.folder, rows, schema.startTables);
    saved = schema;
    // A process loads the system file, and with it the schema, only once.
    if (edited !== undefined) attempts.close();
  }

  async function run(guess: Guess, isWhole = false): Promise<Evidence> {
    save(guess);
    const prefixes = guess.prefix === undefined && !isWhole ? candidatesOf(project, envOf(guess)) : [];
    const what = isWhole ? `Sending all of ${REQUESTS_FILE}` : 'Trying the service in the simulator';
    const evidence = await withProgress(
      `${what}, run ${(runs += 1)}`,
      attempts.run(guess, { isWhole, prefixes, role: project.tested?.database?.user }),
    );
    const { atStart = [], later = [] } = evidence.queries ?? {};
    const readBy = (queries: readonly string[]): readonly string[] =>
      rows === undefined ? [] : tablesWithRows(rows.parts, queries);
    const unrecorded = readBy(later).filter((key) => rows?.ofRequests.includes(key) !== true);
    const read = readBy(atStart);
    const filled = readBy(evidence.startInserts ?? []);
    const differences = evidence.outline && rows && differencesOf(rows.parts, evidence.outline);
    return {
      ...evidence,
      ...(differences && { differences }),
      startTables: [...new Set([...read, ...unrecorded])],
      filledTables: filled.some((key) => read.includes(key)) ? filled : [],
    };
  }

  try {
    const trial = await tryGuess(project, first, run, obstacle);
    save(trial.guess);
    const isSample = works(trial.evidence) && trial.evidence.replay?.isWhole === false;
    const evidence = isSample ? await run(trial.guess, true) : trial.evidence;
    return { ...trial, evidence, runs };
  } finally {
    attempts.close();
  }
}

async function withProgress<Result>(text: string, work: Promise<Result>): Promise<Result> {
  const { stderr } = process;
  const step = stderr.isTTY ? PROGRESS_SECONDS.terminal : PROGRESS_SECONDS.log;
  let seconds = -step;
  const show = (): void => {
    const line = `${text}: ${(seconds += step)} s (--no-trial skips this)`;
    if (stderr.isTTY) rewriteLine(stderr, line);
    else stderr.write(`${line}\n`);
  };
  show();
  const timer = setInterval(show, step * 1_000);
  try {
    return await work;
  } finally {
    clearInterval(timer);
    if (stderr.isTTY) rewriteLine(stderr, '');
  }
}
