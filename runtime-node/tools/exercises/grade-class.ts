/**
 * Grades a folder of submissions. Each is graded in a temporary project and in processes of its own, so whatever goes wrong in one, all
 * others get their marks.
 */

import { mkdirSync, mkdtempSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve, sep } from 'node:path';
import { pathToFileURL } from 'node:url';
import { labelled } from '../../../sim/story/rows.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { nameText, printable } from '../../adapter/support/terminal.js';
import { findStage } from './define.js';
import { slugOf } from './definition-checks.js';
import { exerciseFileOf, HANDED_OUT, loadExercise } from './folder.js';
import { checkFrom, gradeWithin, PROCESS_LIMITS, type GradeOptions, type ProcessLimits } from './grade.js';
import { marksCsv, type Mark } from './marks-table.js';
import { NoGrade } from './no-grade.js';
import { rowsOf, type Grade } from './result.js';
import { submissionsIn, unpack, type Submission } from './submissions.js';
import { writeOutput } from '../../adapter/support/output-file.js';

export interface ClassOptions extends Omit<GradeOptions, 'explain'> {
  /** The folder for the table and the reports. */
  readonly out: string;
  /** How many submissions are graded at once. */
  readonly jobs: number;
  readonly onMark?: (mark: Mark) => void;
}

export const MARKS_FILE = 'marks.csv';

/** A report has this many characters of what the solution printed. */
const MAX_PRINTED = 4_000;
const MAX_FILE_NAME = 50;

/** @throws Error if the exercise, an option or a folder is wrong. Nothing has been graded then. */
export async function gradeClass(
  folder: string,
  options: ClassOptions,
  limits: ProcessLimits = PROCESS_LIMITS,
): Promise<readonly Mark[]> {
  const { out, jobs, stage, from = 1, signal, onMark } = options;
  checkFrom(from);
  const file = resolve(exerciseFileOf(options.exercise ?? HANDED_OUT.exercise));
  const whole = await loadExercise(file);
  const stages = stage === undefined ? whole.stages : [findStage(whole, stage)];
  const submissions = submissionsIn(folder, out);
  const reports = reportNames(submissions);
  const marks: Mark[] = [];
  // The table is always up to date, so an interrupted command keeps the marks so far.
  const saveTable = (): void => writeOutput(join(out, MARKS_FILE), marksCsv(stages, marks.flat()));
  mkdirSync(out, { recursive: true });
  saveTable();

  const queue = submissions.entries();
  const work = async (): Promise<void> => {
    for (const [place, submission] of queue) {
      const { text, ...result } = await gradeOne(submission, limits, {
        exercise: file,
        stage,
        from,
        signal,
      });
      const mark = { student: submission.student, report: reports[place] as string, ...result };
      writeOutput(join(out, mark.report), `${printable(text)}\n`);
      marks[place] = mark;
      saveTable();
      onMark?.(mark);
    }
  };
  await Promise.all(Array.from({ length: Math.min(jobs, submissions.length) }, work));
  return marks;
}

async function gradeOne(
  submission: Submission,
  limits: ProcessLimits,
  options: GradeOptions & { readonly exercise: string; readonly from: number },
): Promise<Pick<Mark, 'grade' | 'error'> & { readonly text: string }> {
  const project = realpathSync(mkdtempSync(join(tmpdir(), 'wavetank-submission-')));
  const remove = (): void => rmSync(project, { recursive: true, force: true, maxRetries: 3 });
  const inProject = (text: string): string =>
    text.replaceAll(`${pathToFileURL(project).href}/`, '').replaceAll(project + sep, '');
  const heading = labelled('student', [nameText(submission.student)]);
  const textOf = (
    { story = 'All stages are passed.', ...grade }: Grade,
    file: string,
    more: readonly string[],
  ): string =>
    [
      ...heading,
      ...labelled('file', [nameText(file)]),
      ...labelled('version', [`Wavetank ${grade.version}`]),
      '',
      rowsOf(grade),
      '',
      story,
      ...more,
    ].join('\n');
  process.once('exit', remove);
  try {
    const unpacked = unpack(submission, project);
    if ('problem' in unpacked) throw new NoGrade(unpacked.problem);
    let printed = '';
    const told = await gradeWithin(
      { ...limits, printed: MAX_PRINTED },
      join(project, unpacked.solution),
      { ...options, explain: true },
      { project, write: (text) => void (printed += text) },
    );
    const { story: _story, ...grade } = told;
    const more = printed === '' ? [] : ['', ...labelled('printed', printed.trimEnd().split('\n'))];
    const stages = grade.stages.map(({ failure, ...rest }) => ({
      ...rest,
      ...(failure && { failure: { ...failure, detail: inProject(failure.detail) } }),
    }));
    return { grade: { ...grade, stages }, text: inProject(textOf(told, unpacked.solution, more)) };
  } catch (cause) {
    options.signal?.throwIfAborted();
    const error = inProject(reasonOf(cause));
    return { error, text: [...heading, ...labelled('no grade', error.split('\n'))].join('\n') };
  } finally {
    process.off('exit', remove);
    remove();
  }
}

/** Names that every file system takes, and that differ even where it ignores case. */
function reportNames(submissions: readonly Submission[]): readonly string[] {
  const taken = new Set<string>();
  return submissions.map(({ student }) => {
    const slug = [...slugOf(student.normalize())].slice(0, MAX_FILE_NAME).join('');
    let name = `report-${slug}.txt`;
    for (let count = 2; taken.has(name); count += 1) name = `report-${slug}-${count}.txt`;
    taken.add(name);
    return name;
  });
}
