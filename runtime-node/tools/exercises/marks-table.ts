/**
 * The marks of a class as CSV. A student chooses the name of the folder and the text of an error, so a spreadsheet must never take a
 * text for a formula, a number or a date.
 */

import { printable } from '../../adapter/support/terminal.js';
import type { ExerciseStage } from './exercise.js';
import type { Grade } from './result.js';

/** The result of one submission. */
export interface Mark {
  readonly student: string;
  /** The name of the report's file. */
  readonly report: string;
  /** Absent if grading has failed for a reason that is not the student's. */
  readonly grade?: Grade;
  /** That reason. */
  readonly error?: string;
}

type Cell = string | number | undefined;

/** Excel needs this mark to read a file as UTF-8. */
const BYTE_ORDER_MARK = '\ufeff';
const MAX_DETAIL = 200;
/** What a spreadsheet converts although it begins with a letter. */
const LIKE_A_VALUE =
  /^(?:true|false|(?:jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)\p{L}*[\d\s.,/-]+)\s*$/iu;

export function marksCsv(
  stages: readonly Pick<ExerciseStage, 'name' | 'points'>[],
  marks: readonly Mark[],
): string {
  const most = stages.reduce((sum, { points }) => sum + points, 0);
  const rows: readonly (readonly Cell[])[] = [
    [
      'student',
      `points (${most})`,
      ...stages.map(({ name, points }) => `${name} (${points})`),
      'first failure',
      'report',
    ],
    ...marks.map((mark) => [
      mark.student,
      mark.grade?.points,
      ...stages.map((_, place) => mark.grade?.stages[place]?.points),
      firstFailureOf(mark),
      mark.report,
    ]),
  ];
  return BYTE_ORDER_MARK + rows.map((row) => `${row.map(cellText).join(',')}\r\n`).join('');
}

/** One line. Undefined for a student with all points. */
export function firstFailureOf({ grade, error }: Mark): string | undefined {
  const firstLine = (text: string): string => text.slice(0, MAX_DETAIL).split('\n', 1).join('');
  if (error !== undefined) return `not graded: ${firstLine(error)}`;
  const { name, failure } = grade?.stages.find((stage) => stage.failure !== undefined) ?? {};
  if (failure === undefined) return undefined;
  // A failure without a seed has no story, and its reason is short.
  return `${name}: "${failure.property}"${failure.seed === undefined ? `. ${firstLine(failure.detail)}` : ` in seed ${failure.seed}`}`;
}

function cellText(cell: Cell): string {
  if (typeof cell !== 'string') return String(cell ?? '');
  // In some languages, a spreadsheet splits a line at semicolons, and then ignores the quotes.
  const text = printable(cell)
    .replace(/[\t\n\u2028\u2029]/g, ' ')
    .replace(/;(?![\s"]*\p{L})/gu, ";'");
  const isPlain = /^\p{L}/u.test(text) && !LIKE_A_VALUE.test(text);
  return `"${isPlain ? '' : "'"}${text.replaceAll('"', '""')}"`;
}
