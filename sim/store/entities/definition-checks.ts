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
import { CHECK_KINDS, checksIn, problemWithChecks } from '../../system/checks.js';
import { warningsOfNames } from '../../system/definition-mistakes.js';
import { reviewCheckFields } from '../../system/lost-checks.js';
import { reviewAddedKinds, reviewFields, type FieldReview } from '../../system/stray-fields.js';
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
  return unknownFields('the options of entitySystem', options, OPTIONS, false);
}

/**
 * The mistakes of a system's definitions, and the warnings that those do not carry themselves.
 *
 * @param parts its entities, workflows and effects.
 * @param previous their older versions. Their checks have had their time, so only a refusal counts.
 */
export function reviewChecks(
  parts: readonly Part[],
  previous: readonly Part[],
  options: object,
): FieldReview {
  const given = options as Readonly<Record<string, unknown>>;
  const ofParts = parts.map(reviewPart);
  const strays = reviewFields(strayOptions(options), { places: OF_OPTIONS, added: ADDED });
  const kinds = reviewAddedKinds('entitySystem', options, ADDED, false);
  const ofFailures = problemWithFailureOptions(options);
  const refusal = [
    ...[...ofParts, ...previous.map(reviewPart), strays].map((each) => each.refusal),
    ofFailures && `entitySystem: ${ofFailures}`,
    ...['always', 'eventually'].map((name) => problemWithChecks(`\`${name}\` of entitySystem`, given[name])),
    kinds.refusal,
    ...['mayFail', 'cancels'].map((name) =>
      typeof (given[name] ?? false) === 'boolean'
        ? undefined
        : `\`${name}\` of entitySystem is ${inWords(given[name])}, but must be true or false.`,
    ),
  ].find((problem) => problem !== undefined);
  const checks = CHECK_KINDS.flatMap((kind) => checksIn(kind, given[kind]));
  const lost = reviewCheckFields('entitySystem', options);
  return {
    refusal,
    uncalled: [...ofParts, strays, lost].flatMap((each) => each.uncalled),
    warnings: [
      ...[...ofParts, kinds, lost].flatMap((each) => each.warnings),
      ...warningsOfNames('entitySystem', checks),
    ],
  };
}

interface Part {
  readonly name: string;
}

function reviewPart(part: Part): FieldReview {
  const owner = `"${part.name}"`;
  const { invariants, always } = part as Entity;
  const strays = reviewFields(unknownFieldsOf(part), {
    places: OF_PARTS,
    added: ['always', 'migrateMessage'],
  });
  const kinds = reviewAddedKinds(owner, part, ['always']);
  const lost = reviewCheckFields(owner, part);
  return {
    refusal: strays.refusal ?? problemWithChecks(`\`invariants\` of ${owner}`, invariants) ?? kinds.refusal,
    uncalled: [...strays.uncalled, ...lost.uncalled],
    warnings: [
      ...kinds.warnings,
      ...lost.warnings,
      ...warningsOfNames(owner, checksIn('always', invariants, always)),
    ],
  };
}
