/** A grade as data, and as text. */

import { fillLines } from '../../../sim/check/fill-lines.js';
import { labelled } from '../../../sim/story/rows.js';
import { packageVersion } from '../../adapter/support/version.js';
import type { Exercise } from './exercise.js';
import { fixedSeedsOf } from './seeds.js';

/** The result of `grade`, which `wavetank grade --json` prints. */
export interface Grade {
  readonly wavetank: 'grade';
  /** The version of Wavetank. Another version may draw other faults from the same seeds. */
  readonly version: string;
  readonly exercise: string;
  /** The first seed of each stage. */
  readonly from: number;
  readonly points: number;
  readonly maxPoints: number;
  readonly stages: readonly StageGrade[];
  /** With `explain`: the report of the first failed stage, with its hint. */
  readonly story?: string;
}

/** The result of one stage. */
export interface StageGrade {
  readonly name: string;
  readonly points: number;
  readonly maxPoints: number;
  /** The number of runs that the stage has. */
  readonly seeds: number;
  /** Absent if the stage is passed. */
  readonly failure?: StageFailure;
}

/** Why a solution did not pass a stage. */
export interface StageFailure {
  /** The name of the broken property, or of the rule of grading that the solution broke. */
  readonly property: string;
  readonly detail: string;
  /** Absent if no single run shows the failure. */
  readonly seed?: number;
  readonly hint?: string;
}

/** @param failures one for each stage; undefined for a stage that is passed. */
export function gradeOf(
  exercise: Pick<Exercise, 'name' | 'stages'>,
  from: number,
  failures: readonly (StageFailure | undefined)[],
): Grade {
  const stages = exercise.stages.map((stage, place): StageGrade => {
    const { name, points } = stage;
    const failure = failures[place];
    const seeds = stage.seeds + fixedSeedsOf(stage, from).length;
    return { name, points: failure ? 0 : points, maxPoints: points, seeds, ...(failure && { failure }) };
  });
  return {
    wavetank: 'grade',
    version: packageVersion(),
    exercise: exercise.name,
    from,
    points: stages.reduce((sum, { points }) => sum + points, 0),
    maxPoints: stages.reduce((sum, { maxPoints }) => sum + maxPoints, 0),
    stages,
  };
}

export function rowsOf({ exercise, stages, points, maxPoints }: Grade): string {
  const nameWidth = Math.max(exercise.length, ...stages.map(({ name }) => name.length));
  const digits = String(maxPoints).length;
  const row = (name: string, got: number, most: number, result: string): string =>
    `${name.padEnd(nameWidth)}  ${String(got).padStart(digits)} of ${String(most).padStart(digits)}  ${result}`;
  return [
    ...stages.map((stage) => row(stage.name, stage.points, stage.maxPoints, resultOf(stage))),
    row(exercise, points, maxPoints, 'points in all'),
  ].join('\n');
}

function resultOf({ seeds, failure }: StageGrade): string {
  if (failure === undefined) return `passed ${seeds === 1 ? '1 seed' : `${seeds} seeds`}`;
  return `FAILED "${failure.property}"${failure.seed === undefined ? '' : ` in seed ${failure.seed}`}`;
}

/** @param told the report of the failing run, or the commands that show the failure. By default the text has only its reason. */
export function storyOf(stage: string, failure: StageFailure, told: string = reasonText(failure)): string {
  return [
    ...labelled('stage', [stage]),
    told,
    ...labelled('hint', failure.hint?.split('\n').flatMap(wrapped) ?? []),
  ].join('\n');
}

/** Wraps a line so that it has at most 120 characters including its label, unless a single word is longer. */
function wrapped(line: string): readonly string[] {
  return fillLines(line.split(/(?<=\S) (?=\S)/), 109);
}

export function reasonText({ property, detail }: StageFailure): string {
  return labelled('broken', [property, ...detail.split('\n')]).join('\n');
}
