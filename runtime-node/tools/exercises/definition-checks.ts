/**
 * Validates the fields of a definition for `defineExercise`. The types say the same, but JavaScript users have none.
 * `defineSystem` checks its own fields.
 */

import { suggest } from '../../../sim/scenario/shape.js';
import { inWords } from '../../../sim/world/authored.js';

type Rule = readonly [wanted: string, holds: (value: unknown) => boolean];
type Fields = Readonly<Record<string, unknown>>;

const isObject = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && !Array.isArray(value);
const isText = (value: unknown): boolean => typeof value === 'string';
const areTexts = (value: unknown): boolean => isObject(value) && Object.values(value).every(isText);
const isCount = (value: unknown): boolean => Number.isSafeInteger(value) && Number(value) > 0;
const listOf =
  (holds: Rule[1]): Rule[1] =>
  (value) =>
    Array.isArray(value) && value.length > 0 && value.every(holds);

/** A name is also a part of the names of files. */
const MAX_NAME = 60;
const NAME: Rule = [
  `a text of at most ${MAX_NAME} characters on one line, with a letter or a digit`,
  (value) =>
    typeof value === 'string' && value.length <= MAX_NAME && !value.includes('\n') && slugOf(value) !== '',
];
const COUNT: Rule = ['a whole number above 0', isCount];
const COUNT_OR_0: Rule = ['a whole number of 0 or more', (value) => value === 0 || isCount(value)];
const FUNCTION: Rule = ['a function', (value) => typeof value === 'function'];
const OBJECT: Rule = ['an object', isObject];
const NAMES: Rule = ['a list of names', listOf(isText)];

const DEFINITION = {
  nodes: ['a list of cluster sizes, such as [3, 5]', listOf(isCount)],
  settings: FUNCTION,
  workload: OBJECT,
  clients: OBJECT,
  assumes: OBJECT,
  atMost: OBJECT,
  properties: FUNCTION,
  leads: FUNCTION,
  describe: OBJECT,
} as const satisfies Readonly<Record<string, Rule>>;

/** The fields of a stage that are passed to `defineSystem` unchanged. */
export const DEFINITION_FIELDS = Object.keys(DEFINITION) as readonly (keyof typeof DEFINITION)[];

const CONDITIONS: Readonly<Record<string, Rule>> = {
  ...DEFINITION,
  paceMs: COUNT,
  profiles: NAMES,
  scenario: FUNCTION,
  seeds: COUNT,
  fixedSeeds: COUNT_OR_0,
  maxEvents: COUNT,
  answeredPercent: [
    'a number from 0 to 100',
    (value) => typeof value === 'number' && value >= 0 && value <= 100,
  ],
  system: FUNCTION,
};
const EXERCISE: Readonly<Record<string, Rule>> = {
  name: NAME,
  exports: NAMES,
  hints: ['an object with a text for each property', areTexts],
  stages: ["a list such as [{ name: 'no faults', points: 1 }]", listOf(isObject)],
  ...CONDITIONS,
};
const STAGE: Readonly<Record<string, Rule>> = {
  name: NAME,
  points: COUNT_OR_0,
  hint: ['a text, or an object with a text for each property', (value) => isText(value) || areTexts(value)],
  ...CONDITIONS,
};

/** A name in the form used in file names. */
export function slugOf(name: string): string {
  return name
    .toLowerCase()
    .replace(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-|-$/g, '');
}

/** Describes the problem with a definition; undefined if it is valid. */
export function problemWithExercise(definition: unknown): string | undefined {
  if (!isObject(definition))
    return `it got ${inWords(definition)}, but takes an object with a name and stages.`;
  const own = problemWithFields(definition, EXERCISE, ['name', 'stages']);
  if (own !== undefined) return own;
  const slugs = new Set<string>();
  for (const [place, stage] of (definition['stages'] as readonly Fields[]).entries()) {
    const name = String(stage['name']);
    const unset = ['nodes', 'paceMs'].find((field) => (stage[field] ?? definition[field]) === undefined);
    const problem =
      problemWithFields(stage, STAGE, ['name', 'points']) ??
      (unset && `\`${unset}\` is missing. Give it to the stage or to the exercise.`) ??
      (slugs.has(slugOf(name)) ? `an earlier stage has the name "${name}" too. Rename one.` : undefined);
    if (problem !== undefined) return `stage ${place + 1}: ${problem}`;
    slugs.add(slugOf(name));
  }
  return undefined;
}

function problemWithFields(
  given: Fields,
  rules: Readonly<Record<string, Rule>>,
  required: readonly string[],
): string | undefined {
  const known = Object.keys(rules);
  const stray = Object.keys(given).find((field) => !known.includes(field));
  if (stray !== undefined) return `there is no field "${stray}". ${suggest(stray, known)}`;
  for (const [field, [wanted, holds]] of Object.entries(rules)) {
    const value = given[field];
    if ((value !== undefined || required.includes(field)) && !holds(value))
      return `\`${field}\` is ${inWords(value, 60)}, but must be ${wanted}.`;
  }
  return undefined;
}
