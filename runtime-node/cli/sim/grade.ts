/** `wavetank grade`: the points of a solution in each stage of an exercise, and the story of its first failure. */

import { Command } from 'commander';
import { grade } from '../../exercises/grade.js';
import { rowsOf } from '../../exercises/result.js';
import { wholeNumber } from '../shared/arguments.js';
import { ExitCode } from '../shared/exit-codes.js';
import { printResult, withJsonOption, type JsonFlag } from '../shared/json-option.js';
import { refuseCaught } from '../shared/refuse.js';

interface GradeFlags extends JsonFlag {
  readonly exercise?: string;
  readonly stage?: string;
  readonly from?: number;
}

export function gradeCommand(): Command {
  return withJsonOption(new Command('grade'))
    .description('grade the solution of an exercise, stage by stage')
    .argument('[solution]', 'the .ts, .js or .mjs file of the solution', 'solution.ts')
    .option(
      '--exercise <exercise>',
      "the name of a shipped exercise, or the file or folder of a teacher's (default: exercise.ts)",
    )
    .option('--stage <name>', 'grade only this stage')
    .option('--from <seed>', 'the first seed of each stage (default: 1)', wholeNumber('--from', 0))
    .addHelpText(
      'after',
      `
Grading is no sandbox: the solution runs with your rights. Grade the code of others in a container.
With --json, no failure is shrunk and no file is written.

Exit codes: 0 all stages passed, 1 a stage failed, 2 bad arguments or a bad exercise.

Examples:
  wavetank grade
  wavetank grade --stage partitions
  wavetank grade submission.ts --exercise broadcast --from 730001 --json`,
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
  const result = await grade(solution, { exercise, stage, from, explain: !json, signal: stop.signal }).catch(
    (error: unknown) => refuseCaught(command, error),
  );
  printResult(flags, result, [rowsOf(result), result.story ?? []].flat().join('\n\n'));
  if (result.stages.some(({ failure }) => failure !== undefined)) process.exitCode = ExitCode.no;
}
