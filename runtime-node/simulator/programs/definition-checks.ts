/** Validates the fields of a definition for `defineProcesses`. The types have the same rules, but do not help users of plain JavaScript. */

import { unknownFields } from '../../../core/machine/definition-fields.js';
import { WATCHER_METHODS } from '../../../sim/processes/watcher.js';
import { FAILURE_OPTIONS, problemWithFailureOptions } from '../../../sim/system/accept.js';
import { areChecks, CHECK_KINDS, checksIn } from '../../../sim/system/checks.js';
import { warningsOfNames } from '../../../sim/system/definition-mistakes.js';
import { reviewCheckFields } from '../../../sim/system/lost-checks.js';
import { reviewAddedKinds, reviewFields, type FieldReview } from '../../../sim/system/stray-fields.js';
import { inWords } from '../../../sim/world/authored.js';
import { isRecordOf, type Rules } from './option-rules.js';

const isFunction = (value: unknown): boolean => typeof value === 'function';
const FORMS: Rules = {
  watch: [
    (value) => value === null || isFunction(value),
    'a function that makes the watcher of one run, such as () => ({ note(fact) { … } })',
  ],
  judge: [isFunction, 'a function of the history'],
  sometimes: [
    (value) => (Array.isArray(value) ? value.every((goal) => typeof goal === 'string') : areChecks(value)),
    'a list of the goals that programs pass to `reach`, or functions by name',
  ],
  env: [isFunction, "a function such as () => ({ MODE: 'fast' })"],
  variants: [
    isRecordOf((variant) => Object(variant) === variant),
    "variants by name, such as { bug: { about: '…', env: { BUG: '1' } } }",
  ],
};
const ADDED = ['always', 'eventually', 'atEnd'] as const;
const FIELDS = [
  'name',
  'processes',
  'paceMs',
  'finishWithinMs',
  ...FAILURE_OPTIONS,
  ...Object.keys(FORMS),
  ...ADDED,
];
const PLACES = {
  'Give it to postgres()': ['never', 'observe', 'allow'],
  'Programs are checked by `always`, `eventually`, `sometimes` and `atEnd`': [
    ...['invariant', 'invariants', 'properties', 'checks'],
  ],
  'It is a method of what `watch` returns': WATCHER_METHODS,
  'Give it to each program or database in `processes`': ['faults', 'mayThrow', 'maxSteps', 'lagMs'],
  'Give it to httpClients(), and put that into `processes`': [
    'clients',
    'requests',
    'final',
    'retries',
    'recorded',
    'compare',
    'ignore',
  ],
  'Give it to `check`, or to the command': ['seeds', 'profile', 'variant'],
};

interface Given {
  readonly name: string;
  readonly variants?: Readonly<Record<string, object>>;
}

/**
 * Validates a definition, and returns what its unknown fields mean for its runs.
 *
 * @throws TypeError for a field of the wrong type, or a field that is misspelt or belongs elsewhere.
 */
export function checkFields(definition: Given): Omit<FieldReview, 'refusal'> {
  const owner = `defineProcesses of "${definition.name}"`;
  for (const [field, [fits, wanted]] of Object.entries(FORMS)) {
    const value: unknown = Reflect.get(definition, field);
    if (value !== undefined && !fits(value))
      throw new TypeError(`${owner}: ${field} is ${inWords(value, 80)}, but must be ${wanted}.`);
  }
  const kinds = reviewAddedKinds('the definition', definition, ADDED, false);
  const problem = problemWithFailureOptions(definition) ?? kinds.refusal;
  if (problem !== undefined) throw new TypeError(`${owner}: ${problem}`);
  const strays = [
    ...unknownFields(owner, definition, FIELDS, false),
    ...Object.entries(definition.variants ?? {}).flatMap(([name, variant]) =>
      unknownFields(`the variant "${name}" in ${owner}`, variant, ['about', 'env']),
    ),
  ];
  const { refusal, uncalled, warnings } = reviewFields(strays, { places: PLACES, added: ADDED });
  if (refusal !== undefined) throw new TypeError(refusal);
  const checks = CHECK_KINDS.flatMap((kind) => checksIn(kind, Reflect.get(definition, kind)));
  const lost = reviewCheckFields(owner, definition);
  return {
    uncalled: [...uncalled, ...lost.uncalled],
    warnings: [...warnings, ...kinds.warnings, ...lost.warnings, ...warningsOfNames(owner, checks)],
  };
}
