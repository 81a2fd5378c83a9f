/** `defineExercise`. Each stage becomes an ordinary system, made by `defineSystem` from its conditions and the student's machine. */

import { LASTING_PROFILE } from '../../../sim/faults/lasting-storms.js';
import type { Scenario } from '../../../sim/scenario/scenario.js';
import { suggest } from '../../../sim/scenario/shape.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import type { Definition } from '../../../sim/system/definition.js';
import type { AnyHintedSystem, AnySystem } from '../../../sim/system/system.js';
import { inWords } from '../../../sim/world/authored.js';
import { defineSystem } from '../../service/machines/define.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { DEFINITION_FIELDS, problemWithExercise, slugOf } from './definition-checks.js';
import { messageLimitsOf } from './endless-messages.js';
import type { Exercise, ExerciseDefinition, ExerciseStage, Stage } from './exercise.js';
import { hintFor } from './hints.js';

type AnyStage = Stage<unknown, unknown, unknown, unknown> & Pick<ExerciseStage, 'hints'>;
type AnyDefinition = Definition<unknown, unknown, unknown, unknown, unknown, unknown, unknown>;

const DEFAULTS = { seeds: 32, maxEvents: 200_000, answeredPercent: 25 } as const;

/**
 * Defines an exercise for `wavetank grade` and `wavetank new --exercise`. Export it as `exercise`.
 *
 * @throws TypeError that says what is wrong with the definition.
 */
export function defineExercise<Settings, Request, Answer, Input = Request>(
  definition: ExerciseDefinition<Settings, Request, Answer, Input>,
): Exercise {
  const problem = problemWithExercise(definition);
  if (problem !== undefined) throw new TypeError(`defineExercise: ${problem}`);
  const { name, exports = ['machine'], stages: own, ...shared } = definition;
  const stages = own.map((stage) => {
    // `clients` and `workload` are alternatives, so a stage that sets either inherits neither from the exercise.
    const replaced = (stage.clients ?? stage.workload) && { clients: undefined, workload: undefined };
    const hints = { ...shared.hints, ...(typeof stage.hint === 'string' ? { '*': stage.hint } : stage.hint) };
    return { ...shared, ...replaced, ...stage, hints } as AnyStage;
  });
  for (const stage of stages) tryConditions(name, stage);
  return {
    name,
    stages: stages.map((stage) => ({
      name: stage.name,
      points: stage.points,
      seeds: stage.seeds ?? DEFAULTS.seeds,
      ...(stage.fixedSeeds !== undefined && { fixedSeeds: stage.fixedSeeds }),
      answeredPercent: stage.answeredPercent ?? DEFAULTS.answeredPercent,
      hints: stage.hints,
    })),
    systemOf(wanted, solution) {
      const stage = findStage({ name, stages }, wanted);
      checkExports(solution, exports);
      const { machine } = solution as Pick<AnyDefinition, 'machine'>;
      return stageSystem(name, stage, { machine, ...stage.system?.(solution) });
    },
  };
}

/** Finds a stage by its name as the teacher wrote it, or as it appears in file names. @throws Error that lists the stages. */
export function findStage<Found extends { readonly name: string }>(
  { name, stages }: { readonly name: string; readonly stages: readonly Found[] },
  wanted: string,
): Found {
  const found = stages.find((stage) => slugOf(stage.name) === slugOf(wanted));
  if (found !== undefined) return found;
  const names = stages.map((stage) => stage.name);
  throw new Error(`the exercise "${name}" has no stage "${wanted}". ${suggest(wanted, names)}`);
}

function checkExports(solution: object, names: readonly string[]): void {
  const given = new Map<string, unknown>(Object.entries(solution));
  for (const name of names) {
    const value = given.get(name);
    if (value === undefined) {
      const found = given.size === 0 ? 'nothing' : [...given.keys()].join(', ');
      throw new Error(`the solution must export \`${name}\`, as the skeleton does, but it exports ${found}`);
    }
    if (name === 'machine' && typeof value !== 'function')
      throw new Error(
        `\`machine\` of the solution is ${inWords(value, 60)}, but must be a function such as ` +
          '({ node, nodes }) => createMachine({ node, nodes, actors })',
      );
  }
}

function stageSystem(
  exercise: string,
  stage: AnyStage,
  ofSolution: Partial<AnyDefinition> & Pick<AnyDefinition, 'machine'>,
): AnySystem {
  const { nodes = [], paceMs = 0, profiles = [], maxEvents = DEFAULTS.maxEvents, scenario: change } = stage;
  // A stage judges only what it names. Only this profile has lasting faults, so no other is judged by their laws.
  if (profiles.includes(LASTING_PROFILE) && stage.assumes?.lastingFaults === undefined)
    throw new Error(
      `the profile "${LASTING_PROFILE}" needs the faults that a solution must survive. Add \`assumes: { lastingFaults: ['down'] }\`, or \`true\` for all`,
    );
  const given = DEFINITION_FIELDS.filter((field) => stage[field] !== undefined);
  const system = defineSystem({
    name: `${exercise}/${slugOf(stage.name)}`,
    nodes,
    settings: () => ({}),
    paceMs: () => paceMs,
    properties: () => [],
    ...Object.fromEntries(given.map((field) => [field, stage[field]])),
    ...ofSolution,
  });
  const changed = (drawn: Scenario): Scenario => {
    const scenario = change?.(drawn) ?? drawn;
    return { ...scenario, budgets: { ...scenario.budgets, maxEvents } };
  };
  const kinds = profiles.map((profile) => chooseProfile(system, profile));
  const forTools: Pick<AnyHintedSystem, 'listenerOf' | 'hintFor'> = {
    listenerOf: messageLimitsOf,
    hintFor: (property) => hintFor(stage, property, system.properties),
  };
  return {
    ...system,
    ...forTools,
    storm: (seed) => changed((kinds[(seed + kinds.length - 1) % kinds.length] ?? system).storm(seed)),
    profiles: (system.profiles ?? []).map((profile) => ({
      ...profile,
      storm: (seed) => changed(profile.storm(seed)),
    })),
  };
}

/** Draws one scenario without a solution, so that a mistake of the teacher does not cost a student points. */
function tryConditions(exercise: string, stage: AnyStage): void {
  const machine = (): never => {
    throw new Error('there is no solution yet');
  };
  try {
    stageSystem(exercise, stage, { machine }).storm(1);
  } catch (error) {
    throw new TypeError(`defineExercise: the stage "${stage.name}": ${reasonOf(error)}`, { cause: error });
  }
}
