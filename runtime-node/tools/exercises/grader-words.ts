/** The messages between `grade` and its process. */

import type { ExerciseStage } from './exercise.js';
import type { StageFailure } from './result.js';

export const LOADS = 'the solution loads';
export const RUNS = 'the solution can be run';

export interface GraderJob {
  readonly exercise: string;
  readonly solution: string;
  readonly stage: string | undefined;
  readonly from: number;
  /** The number of stages that an earlier process has graded. */
  readonly done: number;
  readonly explains: boolean;
  /** Whether the project is removed afterwards, so that a story must name none of its files. */
  readonly isTemporary: boolean;
}

/**
 * The grader's messages, in this order. `graded` comes for each stage, and `story` at most once. After `unloadable`, `no grade` or
 * `error` nothing follows.
 */
export type GraderWord =
  | { readonly type: 'exercise'; readonly name: string; readonly stages: readonly ExerciseStage[] }
  | { readonly type: 'unloadable'; readonly failure: StageFailure }
  | { readonly type: 'loaded' }
  | { readonly type: 'graded'; readonly failure: StageFailure | undefined }
  | { readonly type: 'story'; readonly text: string }
  | { readonly type: 'no grade'; readonly reason: string }
  | { readonly type: 'error'; readonly message: string; readonly isOwnFault: boolean };
