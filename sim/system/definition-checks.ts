/**
 * Validates the fields of a definition for `defineSystem`, and its list of properties. The types say the same, but JavaScript
 * users have none.
 */

import { byName, CODEC, DRAWN, problemWithFields, withFields } from '../../core/machine/definition-fields.js';
import { ANY, REQUIRED, type Known } from '../../core/machine/known-options.js';
import { isPromise } from '../../core/machine/promise.js';
import { FLAG, FUNCTION, NUMBER, oneOf, TEXT, type Check } from '../../core/machine/value-checks.js';
import { ASSUMPTION_NAMES } from '../faults/assumptions.js';
import type { WorkloadSettings } from '../scenario/scenario.js';
import type { ClientsOf } from '../workload/custom.js';
import type { Workload } from '../workload/workload.js';
import { inWords } from '../world/authored.js';
import type { MessageInfo } from '../world/network.js';
import { FAILURE_FIELDS } from './accept.js';
import { LIMIT_NAMES } from './cost-limits.js';
import type { Description } from './plain-subject.js';
import type { Property } from './property.js';
import type { Variant } from './system.js';

const LOAD: Known<Required<WorkloadSettings>> = {
  clients: NUMBER,
  operationsPerClient: NUMBER,
  thinkMs: NUMBER,
  clientTimeoutMs: NUMBER,
  giveUpChance: NUMBER,
  skip: [TEXT],
  untilCalm: FLAG,
  mayGoUnanswered: FLAG,
  beginMs: NUMBER,
  logins: NUMBER,
  burstsAtMs: [NUMBER],
  operations: [{ client: NUMBER, number: NUMBER, atUs: NUMBER, node: NUMBER }],
  arrivals: [{ atMs: NUMBER, untilMs: NUMBER, perSecond: NUMBER }],
  seed: NUMBER,
  finalRequests: oneOf(['answers and reads', 'reads']),
};
const CLIENT_OPTIONS: Known<Omit<ClientsOf<unknown, unknown, unknown>, 'ask'>> = {
  workload: LOAD,
  mayAskAgain: FLAG,
  next: FUNCTION,
  accepts: FUNCTION,
  settles: FUNCTION,
  isProgress: FUNCTION,
  node: FUNCTION,
  redirect: FUNCTION,
  key: FUNCTION,
  finalReads: FUNCTION,
  judge: FUNCTION,
};
const WORKLOAD: Known<Workload<unknown, unknown, unknown>> = {
  ...CLIENT_OPTIONS,
  checks: TEXT,
  toRequest: FUNCTION,
  converged: FUNCTION,
  [REQUIRED]: ['checks', 'next', 'toRequest'],
};
const DESCRIPTION: Known<Description<unknown, unknown, unknown, unknown>> = {
  message: FUNCTION,
  messageType: FUNCTION,
  request: FUNCTION,
  answer: FUNCTION,
  state: FUNCTION,
  hide: [TEXT],
  draw: FUNCTION,
};
const PARCELS: Known<MessageInfo> = {
  kindOf: FUNCTION,
  bytesOf: FUNCTION,
  typesOf: FUNCTION,
  [REQUIRED]: ['kindOf', 'bytesOf'],
};
const TEXTS = byName('texts, such as `about`', TEXT);
/** A variant only describes, and the gallery keeps further texts in it. What differs is decided in `machine`. */
const VARIANT: Check = (given, name) => TEXTS(given, name) ?? TEXT((given as Variant).about, `${name}.about`);
/** `assumes` and `atMost` have their own checks. */
const FIELDS = {
  name: TEXT,
  nodes: [NUMBER],
  roles: ANY,
  settings: FUNCTION,
  production: ANY,
  machine: FUNCTION,
  laterVersions: [FUNCTION],
  variants: byName("variants by name, such as { bug: { about: '…' } }", VARIANT),
  assumes: ANY,
  atMost: ANY,
  properties: ANY,
  paceMs: FUNCTION,
  clients: withFields({ ...CLIENT_OPTIONS, ask: DRAWN, [REQUIRED]: ['ask'] }),
  workload: withFields(WORKLOAD),
  leads: FUNCTION,
  recovered: FUNCTION,
  parcels: withFields(PARCELS),
  messageCodec: CODEC,
  storedCodec: CODEC,
  describe: withFields(DESCRIPTION),
  ...FAILURE_FIELDS,
  [REQUIRED]: ['name', 'nodes', 'settings', 'machine', 'paceMs'],
};
const PLACES = {
  'Return it from `properties`, as in `properties: ({ always }) => [always(NAME, CONDITION)]`': [
    ...['always', 'never', 'sometimes', 'eventually', 'atEnd', 'invariant', 'invariants', 'checks'],
  ],
  'Put it into `clients`': ['ask', 'judge', 'finalReads', 'mayAskAgain'],
  'Put it into `assumes`': ASSUMPTION_NAMES,
  'Put it into `atMost`': LIMIT_NAMES,
  'A machine gets all faults that `assumes` does not rule out': ['faults'],
};

export function problemWithSystemFields(definition: unknown): string | undefined {
  return problemWithFields(definition, FIELDS, PLACES);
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
  if (Array.isArray(properties))
    return properties.map(problemWithProperty).find((each) => each !== undefined);
  const given = isPromise(properties) ? 'a promise' : inWords(properties);
  return `\`properties\` returns ${given}, but must return a list, such as [always(NAME, CONDITION)].`;
}
