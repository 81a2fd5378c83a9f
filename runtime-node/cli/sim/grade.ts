/**
 * `wavetank grade`: the points of a solution in each stage of an exercise, and the story of its first failure. For a
 * folder of submissions, it writes a table of marks and a report for each student.
 */

import { statSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { Command } from 'commander';
import { gradeClass, MARKS_FILE } from '../../tools/exercises/grade-class.js';
import { grade } from '../../tools/exercises/grade.js';
import { firstFailureOf, type Mark } from '../../tools/exercises/marks-table.js';
import { NoGrade } from '../../tools/exercises/no-grade.js';
import { rowsOf } from '../../tools/exercises/result.js';
import { padded } from '../../adapter/support/table.js';
import { nameText, printable } from '../../adapter/support/terminal.js';
import { wholeNumber } from '../shared/arguments.js';
import { ExitCode } from '../shared/exit-codes.js';
import { printResult, withJsonOption, type JsonFlag } from '../shared/json-option.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';

interface GradeFlags extends JsonFlag {
  readonly exercise?: string;
  readonly stage?: string;
  readonly from?: number;
  readonly out?: string;
  readonly jobs?: number;
}

export function gradeCommand(): Command {
  return withJsonOption(new Command('grade'))
    .description('grade the solution of an exercise, or a folder of submissions')
    .argument(
      '[solution]',
      'the .ts, .js or .mjs file of the solution, or a folder with a folder for each student',
      'solution.ts',
    )
    .option(
      '--exercise <exercise>',
      "the name of a shipped exercise, or the file or folder of a teacher's (default: exercise.ts)",
    )
    .option('--stage <name>', 'grade only this stage')
    .option('--from <seed>', 'the first seed of each stage (default: 1)', wholeNumber('--from', 0))
    .option('--out <folder>', 'for a folder: where the table and the reports go (default: marks)')
    .option(
      '--jobs <count>',
      'for a folder: submissions at once (default: one for each core)',
      wholeNumber('--jobs', 1),
    )
    .addHelpText(
      'after',
      `
Grading is no sandbox: the solution runs with your rights. Grade the code of others in a container.
With --json and one solution, no failure is shrunk and no file is written.

Exit codes: 0 all stages passed, 1 a stage failed, 2 bad arguments or a bad exercise, 3 no grade.
For a folder: 0 each submission has its marks, 1 one could not be graded.

Examples:
  wavetank grade
  wavetank grade --stage partitions
  wavetank grade submission.ts --exercise broadcast --from 730001 --json
  wavetank grade submissions --exercise broadcast --from 730001`,
    )
    .action(gradeSolution);
}

async function gradeSolution(solution: string, flags: GradeFlags, command: Command): Promise<void> {
  const { exercise, stage, from, json = false } = flags;
  // On a signal, stop the solution's process too. It may be in an endless loop, and must not outlive this process.
  const stop = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'])
    process.once(name, () => {
      stop.abort();
      process.exit(ExitCode.interrupted);
    });
  if (statSync(solution, { throwIfNoEntry: false })?.isDirectory() === true)
    return gradeFolder(solution, flags, stop.signal).catch((error: unknown) => {
      stop.abort();
      refuseCaught(command, error);
    });
  if ((flags.out ?? flags.jobs) !== undefined)
    refuseArguments(command, `--out and --jobs are for a folder of submissions, and ${solution} is none`);
  const result = await grade(solution, { exercise, stage, from, explain: !json, signal: stop.signal }).catch(
    (error: unknown) => (error instanceof NoGrade ? error : refuseCaught(command, error)),
  );
  if (result instanceof NoGrade) {
    process.stderr.write(`no grade: ${printable(result.message)}\n`);
    process.exitCode = ExitCode.unknownOutcome;
    return;
  }
  printResult(flags, result, [rowsOf(result), result.story ?? []].flat().join('\n\n'));
  if (result.stages.some(({ failure }) => failure !== undefined)) process.exitCode = ExitCode.no;
}

async function gradeFolder(folder: string, flags: GradeFlags, signal: AbortSignal): Promise<void> {
  const { exercise, stage, from, out = 'marks', jobs = availableParallelism(), json = false } = flags;
  const onMark = (mark: Mark): void => void (json || process.stdout.write(`${lineOf(mark)}\n`));
  const marks = await gradeClass(folder, { exercise, stage, from, out, jobs, signal, onMark });
  const table = join(out, MARKS_FILE);
  printResult(
    flags,
    { wavetank: 'marks', table, marks },
    `\nThe marks are in ${table}, and the reports are beside it.`,
  );
  if (marks.some(({ error }) => error !== undefined)) process.exitCode = ExitCode.no;
}

function lineOf(mark: Mark): string {
  const { points, maxPoints = '' } = mark.grade ?? {};
  const result =
    points === undefined ? '' : `${String(points).padStart(String(maxPoints).length)} of ${maxPoints}  `;
  return `${result}${padded(nameText(mark.student), 20)}  ${firstFailureOf(mark) ?? ''}`.trimEnd();
}
