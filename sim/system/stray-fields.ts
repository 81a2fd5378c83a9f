/**
 * The rules on the unknown fields of a definition, for every form of system. The value of a field decides. The source text only
 * keeps the helpers of released programs working (`isReleasedHelper`).
 *
 * - A field that is misspelt or misplaced is refused, if it cannot be the user's own.
 * - Otherwise, a field that holds checks makes each run `unknown`, because nothing calls them (`definition-mistakes.ts`).
 * - Any other field only gets a warning. Released programs keep helpers and data in such fields.
 */

import {
  isInstance,
  unknownFields,
  warningAbout,
  type UnknownField,
} from '../../core/machine/definition-fields.js';
import { isNearly, isTypo } from '../../core/machine/spelling.js';
import { CHECK_KINDS, problemWithChecks, type CheckKind } from './checks.js';

export interface FieldRules {
  /** Maps the text of each remedy to the names of the misplaced fields for which it is printed. */
  readonly places?: Readonly<Record<string, readonly string[]>>;
  /** The known fields that an earlier release lacked here. Names like them were free, so they are never refused. */
  readonly added?: readonly string[];
}

export interface FieldReview {
  /** Describes the first field that is refused. */
  readonly refusal: string | undefined;
  /** Describes each other field that holds checks. */
  readonly uncalled: readonly string[];
  /** One for each field. */
  readonly warnings: readonly string[];
}

/** The names under which some form takes checks. */
const CHECK_FIELDS = [...CHECK_KINDS, 'invariants', 'judge'];
/** Other words for checks, which no form takes. */
const CHECK_WORDS = ['checks', 'properties', 'property', 'never', 'assertions', 'safety', 'liveness'];
/** A typo in a shorter name is often another word, such as `codes` for `codec`. */
const LONG_NAME = 7;
const MAX_DEPTH = 3;

export function reviewFields(fields: readonly UnknownField[], rules: FieldRules = {}): FieldReview {
  const refusals = fields.map((field) => refusalOf(field, rules));
  return {
    refusal: refusals.find((each) => each !== undefined),
    uncalled: fields.flatMap((field, i) =>
      refusals[i] === undefined && holdsChecks(field) ? describeUncalled(field, rules) : [],
    ),
    warnings: fields.map(warningAbout),
  };
}

function refusalOf(stray: UnknownField, rules: FieldRules): string | undefined {
  const { owner, field, unused, value, mayBeOwn } = stray;
  if (isReleasedHelper(stray)) return undefined;
  const place = placeOf(field, rules);
  const meant = unused.find((name) => rules.added?.includes(name) !== true && isNearly(field, name));
  if (place === undefined && meant === undefined) return undefined;
  // A misplaced name of several words, such as `linksKeepOrder`, is ours. One like `faults` may also name the user's data.
  const isMisplaced = place !== undefined && (hasCode(value) || /[A-Z]/.test(field));
  const isMisspelt =
    meant !== undefined &&
    (functionsIn(value).length > 0 ||
      (isTypo(field, meant) && (hasCode(value) || meant.length >= LONG_NAME)));
  if (mayBeOwn && !isMisplaced && !isMisspelt && !holdsChecks(stray)) return undefined;
  const remedy = place ?? `Did you mean "${meant}"? If the field is your own, rename it`;
  return `${owner}: the field "${field}" would be ignored. ${remedy}.`;
}

/**
 * Whether a field has checks, and not helpers or data. It has them if it has:
 *
 * - what `always()` and its like make;
 * - a function whose name is a sentence, which no helper has;
 * - functions under a name that means checks.
 */
export function holdsChecks(stray: UnknownField): boolean {
  const { field, value, mayBeOwn } = stray;
  if (isReleasedHelper(stray)) return false;
  if ([value, ...entriesOf(value).map(([, item]) => item)].some(isProperty)) return true;
  const names = functionsIn(value);
  if (names.some(isSentence)) return true;
  // A method with a name like `check` or `end` is a usual helper.
  if (typeof value === 'function' && mayBeOwn)
    return CHECK_FIELDS.some((name) => isNearly(field.toLowerCase(), name.toLowerCase()));
  const hasFunctions = typeof value === 'function' || names.length > 0;
  return hasFunctions && [...CHECK_FIELDS, ...CHECK_WORDS].some((name) => isNearly(field, name));
}

/** A single function or plain data that an earlier release accepted. A group of functions may be checks, so it is never one. */
function isReleasedHelper({ value, wasAccepted }: UnknownField): boolean {
  return wasAccepted && (typeof value === 'function' || !hasCode(value));
}

function describeUncalled({ owner, field, known }: UnknownField, rules: FieldRules): string {
  const near = CHECK_FIELDS.find((name) => isNearly(field, name));
  const meant = near === 'invariants' ? 'always' : near;
  const place = known.includes(meant ?? 'always') ? undefined : placeOf(meant ?? 'always', rules);
  const kinds = CHECK_KINDS.filter((kind) => known.includes(kind)).map((kind) => `"${kind}"`);
  const isTaken = meant !== undefined && (known.includes(meant) || place !== undefined);
  return [
    `${owner}: the checks in "${field}" are never called.`,
    ...(isTaken ? [`Did you mean "${meant}"?`] : []),
    ...(place === undefined ? [] : [`${place}.`]),
    ...(!isTaken && kinds.length > 0 ? [`Its fields for checks are ${kinds.join(', ')}.`] : []),
    'If they are no checks, move them out of the definition.',
  ].join(' ');
}

/**
 * Validates the kinds of check that an earlier release lacked in this definition. Its methods could keep their own data under such
 * a name, and still may.
 *
 * @param isThis as for `unknownFields`.
 */
export function reviewAddedKinds(
  owner: string,
  definition: object,
  kinds: readonly CheckKind[],
  isThis = true,
): Pick<FieldReview, 'refusal' | 'warnings'> {
  const members = unknownFields(owner, definition, [], isThis);
  const problems = kinds.flatMap((kind) => {
    const value: unknown = Reflect.get(definition, kind);
    const problem = problemWithChecks(`\`${kind}\` of ${owner}`, value);
    const mayBeOwn = members.some((each) => each.field === kind && each.mayBeOwn);
    return problem === undefined ? [] : { problem, isOwn: mayBeOwn && isOwnData(value) };
  });
  return {
    refusal: problems.find(({ isOwn }) => !isOwn)?.problem,
    warnings: problems.flatMap(({ problem, isOwn }) => (isOwn ? `${problem} It is ignored` : [])),
  };
}

/** A check that is no function is mostly its result, or undefined after a wrong import. */
function isOwnData(value: unknown): boolean {
  const isLikeCheck = ([name, item]: Entry): boolean =>
    isSentence(name) || typeof item === 'boolean' || item === undefined;
  return !hasCode(value) && !entriesOf(value).some(isLikeCheck);
}

function placeOf(field: string, { places = {} }: FieldRules): string | undefined {
  return Object.keys(places).find((remedy) => places[remedy]?.includes(field) === true);
}

type Entry = readonly [name: string, item: unknown];

/** The entries of a plain object, a module, a list or a Map. */
function entriesOf(value: unknown): readonly Entry[] {
  if (value instanceof Map)
    return [...value].map(([key, item]) => [typeof key === 'string' ? key : '', item]);
  if (typeof value !== 'object' || value === null || isInstance(value)) return [];
  // A getter is not called.
  return Object.keys(value).map((name) => [name, Object.getOwnPropertyDescriptor(value, name)?.value]);
}

function functionsIn(value: unknown): readonly string[] {
  return entriesOf(value).flatMap(([name, item]) => (typeof item === 'function' ? name : []));
}

/** Whether a value is more than data, as a function, a schema or an arbitrary is. */
function hasCode(value: unknown, depth = MAX_DEPTH): boolean {
  if (typeof value === 'function' || (isInstance(value) && !(value instanceof Map || value instanceof Set)))
    return true;
  return depth > 0 && entriesOf(value).some(([, item]) => hasCode(item, depth - 1));
}

function isProperty(value: unknown): boolean {
  const names = entriesOf(value).map(([name]) => name);
  return functionsIn(value).includes('holds') && names.includes('name');
}

/** A route such as `GET /orders` is none. */
function isSentence(name: string): boolean {
  return name.includes(' ') && !name.includes('/');
}
