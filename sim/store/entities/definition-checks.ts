/**
 * Finds properties and invariants in the user's definitions that would never be checked, because they are misspelt, misplaced or
 * have the wrong form.
 */

import {
  unknownFields,
  unknownFieldsOf,
  type UnknownField,
} from '../../../core/machine/definition-fields.js';
import type { Entity } from '../../../core/machine/entity.js';
import { FAILURE_OPTIONS, problemWithFailureOptions } from '../../system/accept.js';
import { CHECK_KINDS, problemWithAddedChecks, problemWithChecks } from '../../system/checks.js';
import { misspeltKinds, mistakeAmong } from '../../system/stray-fields.js';
import { inWords } from '../../world/authored.js';

const OPTIONS = [
  'previous',
  ...CHECK_KINDS,
  'kinds',
  'operations',
  'mayFail',
  'cancels',
  'timeLimit',
  ...FAILURE_OPTIONS,
];
const ADDED = ['sometimes', 'atEnd'] as const;
const ELSEWHERE = ['never', 'properties', 'invariant'];
const OF_PARTS = {
  'Give it to entitySystem, in its second argument': [...CHECK_KINDS, 'mayFail', 'kinds', 'keepGoing'],
  'Only entities and workflows have checks. Give entitySystem a property in `always`': ['invariants'],
  'An entity has `always`, and entitySystem takes `always`, `eventually`, `sometimes` and `atEnd`': ELSEWHERE,
};
const OF_OPTIONS = {
  'Put it into the definition of the entity': ['invariant', 'invariants', 'messages', 'callers'],
  'An entity has `always`, and entitySystem takes `always`, `eventually`, `sometimes` and `atEnd`': ELSEWHERE,
  'Give it to `check`, or to the command': ['seeds', 'profile'],
};

export function strayOptions(options: object): readonly UnknownField[] {
  return unknownFields('the options of entitySystem', options, OPTIONS);
}

export function warningsOfChecks(parts: readonly object[], options: object): readonly string[] {
  return [
    ...misspeltKinds(parts.flatMap(unknownFieldsOf), ['always']),
    ...misspeltKinds(strayOptions(options), ADDED),
  ];
}

/** Describes the first such mistake; undefined if there is none. @param parts entities, workflows and effects, of all versions. */
export function mistakeInChecks(
  parts: readonly { readonly name: string }[],
  options: object,
): string | undefined {
  const given = options as Readonly<Record<string, unknown>>;
  const ofFailures = problemWithFailureOptions(options);
  return [
    mistakeAmong(
      parts.flatMap(unknownFieldsOf).filter((stray) => !isOwnData(stray)),
      OF_PARTS,
      ['always'],
    ),
    mistakeAmong(strayOptions(options), OF_OPTIONS, ADDED),
    ofFailures && `entitySystem: ${ofFailures}`,
    ...parts.map((part) =>
      problemWithChecks(`\`invariants\` of "${part.name}"`, (part as Entity).invariants),
    ),
    ...['always', 'eventually'].map((name) => problemWithChecks(`\`${name}\` of entitySystem`, given[name])),
    ...parts.map((part) => problemWithAddedChecks(`"${part.name}"`, part, ['always'])),
    problemWithAddedChecks('entitySystem', options, ADDED),
    ...['mayFail', 'cancels'].map((name) =>
      typeof (given[name] ?? false) === 'boolean'
        ? undefined
        : `\`${name}\` of entitySystem is ${inWords(given[name])}, but must be true or false.`,
    ),
  ].find((problem) => problem !== undefined);
}

/** Whether an unknown field named `properties` is the user's own data, and not misplaced checks. It is data if it contains no functions. */
function isOwnData({ field, value }: UnknownField): boolean {
  const hasCode = [value, ...Object.values(Object(value) as object)].some(
    (each) => typeof each === 'function' || 'holds' in Object(each),
  );
  return field === 'properties' && !hasCode && !(value instanceof Map);
}
