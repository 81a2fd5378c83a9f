/**
 * Validates the fields of a definition for `defineSystem`, and its list of properties. The types say the same, but JavaScript
 * users have none.
 */

import { unknownFields, type UnknownField } from '../../core/machine/definition-fields.js';
import { isPromise } from '../../core/machine/promise.js';
import { ASSUMPTION_NAMES } from '../faults/assumptions.js';
import { inWords } from '../world/authored.js';
import { FAILURE_OPTIONS, problemWithFailureOptions } from './accept.js';
import { LIMIT_NAMES } from './cost-limits.js';
import type { Mistakes } from './definition-mistakes.js';
import type { Property } from './property.js';
import { reviewFields } from './stray-fields.js';

const DEFINITION = [
  ...[
    'name',
    'nodes',
    'settings',
    'production',
    'machine',
    'laterVersions',
    'variants',
    'assumes',
    'atMost',
    'properties',
  ],
  ...[
    'paceMs',
    'clients',
    'workload',
    'leads',
    'recovered',
    'parcels',
    'messageCodec',
    'storedCodec',
    'describe',
  ],
  ...FAILURE_OPTIONS,
];
const CLIENT_OPTIONS = [
  'workload',
  'mayAskAgain',
  'accepts',
  'settles',
  'isProgress',
  'node',
  'redirect',
  'key',
  'finalReads',
  'judge',
];
const CLIENTS = ['ask', 'next', ...CLIENT_OPTIONS];
const WORKLOAD = ['checks', 'next', 'toRequest', 'converged', ...CLIENT_OPTIONS];
const LOAD = [
  ...['clients', 'operationsPerClient', 'thinkMs', 'clientTimeoutMs', 'giveUpChance', 'skip', 'untilCalm'],
  ...['operations', 'seed', 'finalRequests'],
];
const PLACES = {
  'Return it from `properties`, as in `properties: ({ always }) => [always(NAME, CONDITION)]`': [
    ...['always', 'never', 'sometimes', 'eventually', 'atEnd', 'invariant', 'invariants', 'properties'],
  ],
  'Put it into `clients`': ['ask', 'judge', 'finalReads', 'mayAskAgain'],
  'Put it into `assumes`': ASSUMPTION_NAMES,
  'Put it into `atMost`': LIMIT_NAMES,
  'A machine gets all faults that `assumes` does not rule out': ['faults'],
};

interface Given {
  readonly name: string;
  readonly describe?: { readonly hide?: unknown } | undefined;
  readonly clients?: { readonly workload?: object } | undefined;
  readonly workload?: { readonly workload?: object } | undefined;
}

export function strayFieldsOf(definition: Given): readonly UnknownField[] {
  const { name, clients, workload } = definition;
  const owner = `defineSystem of "${name}"`;
  return [
    ...unknownFields(owner, definition, DEFINITION),
    ...unknownFields(`\`clients\` in ${owner}`, clients ?? {}, CLIENTS),
    ...unknownFields(`\`workload\` in ${owner}`, workload ?? {}, WORKLOAD),
    ...unknownFields(`the clients' \`workload\` in ${owner}`, (clients ?? workload)?.workload ?? {}, LOAD),
  ];
}

export function mistakesInDefinition(definition: Given, properties: readonly unknown[]): Required<Mistakes> {
  const problem =
    properties.map(problemWithProperty).find((each) => each !== undefined) ??
    problemWithHide(definition.describe?.hide) ??
    problemWithFailureOptions(definition);
  return problem === undefined
    ? reviewFields(
        strayFieldsOf(definition).filter((field) => !isListed(field.value, properties)),
        { places: PLACES },
      )
    : { refusal: `defineSystem of "${definition.name}": ${problem}`, uncalled: [] };
}

/** Whether `properties` returns all checks of a field, as in `Object.entries(this.checks).map(…)`. */
function isListed(value: unknown, properties: readonly unknown[]): boolean {
  const listed = properties.flatMap((each) =>
    each === false ? [] : [each, (each as Property<never, never>).holds],
  );
  const items: readonly unknown[] =
    typeof value === 'object' && value !== null ? Object.values(value) : [value];
  return items.length > 0 && items.every((item) => listed.includes(item));
}

function problemWithHide(hide: unknown = []): string | undefined {
  if (Array.isArray(hide) && hide.every((name) => typeof name === 'string')) return undefined;
  return `\`describe.hide\` is ${inWords(hide)}, but must be a list of the names of fields, such as ['heartbeats'].`;
}

/** Describes what is wrong with one item of the list of properties. `false` is allowed, because `isOn && always(…)` gives it. */
export function problemWithProperty(property: unknown): string | undefined {
  if (property === false) return undefined;
  if (Array.isArray(property)) return 'the list of properties has a list in it. Spread that with `...`.';
  const { type, name, holds } = (property ?? {}) as Partial<Property<never, never>>;
  if (type !== 'always' && type !== 'sometimes' && type !== 'eventually')
    return `the list of properties has ${inWords(property)}. Make each with always, sometimes, eventually or atEnd.`;
  return typeof name === 'string' && typeof holds === 'function'
    ? undefined
    : `${type}(${inWords(name)}, ${inWords(holds)}) must get a name and a function of the cluster.`;
}

/** Validates the result of a definition's `properties`. */
export function problemWithList(properties: unknown): string | undefined {
  if (Array.isArray(properties)) return undefined;
  const given = isPromise(properties) ? 'a promise' : inWords(properties);
  return `\`properties\` returns ${given}, but must return a list, such as [always(NAME, CONDITION)].`;
}
