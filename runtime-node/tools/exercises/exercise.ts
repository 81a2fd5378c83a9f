/** The types that a teacher writes: an exercise, its stages, and the conditions under which each stage runs a solution. */

import type { Scenario } from '../../../sim/scenario/scenario.js';
import type { Definition } from '../../../sim/system/definition.js';
import type { AnySystem } from '../../../sim/system/system.js';

/** The fields that a stage hands to `defineSystem`. The state and the messages are the student's, so their types are unknown. */
export type StageDefinition<Settings, Request, Answer, Input> = Partial<
  Pick<
    Definition<Settings, unknown, unknown, Request, Answer, unknown, Input>,
    'nodes' | 'settings' | 'workload' | 'clients' | 'assumes' | 'atMost' | 'properties' | 'leads' | 'describe'
  >
>;

/** How a solution is run and judged. A field of a stage replaces the same field of its exercise. */
export interface StageConditions<Settings, Request, Answer, Input> extends StageDefinition<
  Settings,
  Request,
  Answer,
  Input
> {
  /** The longest timeout that a solution should need. Faults last about this long. */
  readonly paceMs?: number;
  /** The fault profiles, which take turns by seed. By default those of `wavetank sim`. */
  readonly profiles?: readonly string[];
  /** Changes each drawn scenario, for example to add a fault. */
  readonly scenario?: (drawn: Scenario<Settings>) => Scenario<Settings>;
  /** The number of runs. Default 32. */
  readonly seeds?: number;
  /**
   * The seeds from 1 to this number, or to `seeds`, also run with any other first seed. So a mistake that they find always costs the points.
   * Default 0.
   */
  readonly fixedSeeds?: number;
  /** A run that needs more events fails the stage. Default 200,000. */
  readonly maxEvents?: number;
  /** The minimum percentage of the operations that must get a final answer, over all runs and for each `type` of operation. Default 25. */
  readonly answeredPercent?: number;
  /** Receives the module of the solution, and returns the fields of `defineSystem` that depend on its exports. */
  system?(
    solution: object,
  ): Partial<
    Pick<
      Definition<Settings, unknown, unknown, Request, Answer, unknown, Input>,
      'machine' | 'properties' | 'leads' | 'describe' | 'recovered'
    >
  >;
}

/** A part of an exercise. A solution gets all of its points or none. */
export interface Stage<Settings, Request, Answer, Input> extends StageConditions<
  Settings,
  Request,
  Answer,
  Input
> {
  readonly name: string;
  readonly points: number;
  /**
   * A hint that is printed after the story of a failure. An object has a hint for each broken property, and under `*` one for all
   * others.
   */
  readonly hint?: string | Readonly<Record<string, string>>;
}

/** The argument of `defineExercise`. */
export interface ExerciseDefinition<Settings, Request, Answer, Input> extends StageConditions<
  Settings,
  Request,
  Answer,
  Input
> {
  readonly name: string;
  /** The names that a solution must export. Default `['machine']`. */
  readonly exports?: readonly string[];
  /** Hints by the name of a broken property, for all stages. Only a stage's hint for the same property replaces one. */
  readonly hints?: Readonly<Record<string, string>>;
  readonly stages: readonly Stage<Settings, Request, Answer, Input>[];
}

/** The result of `defineExercise`. */
export interface Exercise {
  readonly name: string;
  readonly stages: readonly ExerciseStage[];
  /**
   * The system that runs a solution in one stage, for `wavetank sim`, `view` and `explore`.
   *
   * @param solution the module of the solution.
   * @throws Error if there is no such stage, or if the solution lacks an export.
   */
  systemOf(stage: string, solution: object): AnySystem;
}

/** A stage of an `Exercise`, with the defaults filled in. */
export interface ExerciseStage {
  readonly name: string;
  readonly points: number;
  readonly seeds: number;
  readonly fixedSeeds?: number;
  readonly answeredPercent: number;
  /** The hints, by the name of a broken property. `*` stands for all others. */
  readonly hints: Readonly<Record<string, string>>;
}
