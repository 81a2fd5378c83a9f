/** Checks that the definitions of entities, effects and workflows have in common. */

import { isNearly } from './spelling.js';

export const ENTITY_NAME: RegExp = /^[\w-]{1,64}$/;

const WARNINGS = Symbol.for('wavetank.warnings');
const UNKNOWN = Symbol.for('wavetank.unknownFields');

/** A field of a definition that Wavetank does not know. It may be the user's own, or a misspelt limit or check. */
export interface UnknownField {
  readonly owner: string;
  readonly field: string;
  readonly known: readonly string[];
  /** The known fields that the definition does not have. */
  readonly unused: readonly string[];
  /** The field's value; undefined if the field is a getter. */
  readonly value: unknown;
  /** The definition has other code that can read the field through `this`, so it may be the user's helper or data. */
  readonly mayBeOwn: boolean;
  /** The definition has the text `this.NAME`. Release 0.6.0 accepted such a field under any name, and its programs must keep working. */
  readonly wasAccepted: boolean;
}

/**
 * The fields of a user's definition that are not in `known`. If the definition is an instance of a class, its methods count as fields.
 *
 * @param isThis whether Wavetank calls the definition's functions as its methods.
 */
export function unknownFields(
  owner: string,
  definition: object,
  known: readonly string[],
  isThis = true,
): UnknownField[] {
  const members = [...new Map([...methodsOf(definition), ...membersOf(definition, Object.keys(definition))])];
  const unknown = members.filter(([field]) => !known.includes(field));
  if (unknown.length === 0) return [];
  const unused = known.filter((field) => !(field in definition));
  const functions = members.filter(([, value]) => typeof value === 'function');
  // An arrow function in a field of a class has the instance as its `this`, however it is called.
  const readers = isThis || isInstance(definition) ? functions : [];
  return unknown.map(([field, value]) => ({
    owner,
    field,
    known,
    unused,
    value,
    mayBeOwn: readers.some(([name]) => name !== field),
    wasAccepted: functions.some(([, code]) => usesOfThis(code).includes(`this.${field}`)),
  }));
}

function usesOfThis(code: unknown): readonly string[] {
  return String(code).match(/\bthis\.[\w$]+/g) ?? [];
}

type Member = readonly [name: string, value: unknown];

function membersOf(owner: object, names: readonly string[]): readonly Member[] {
  return names.map((name) => [name, Object.getOwnPropertyDescriptor(owner, name)?.value]);
}

/** The methods that an instance has from its classes. */
export function methodsOf(instance: object): readonly Member[] {
  if (!isInstance(instance)) return [];
  const prototype = Object.getPrototypeOf(instance) as object;
  const names = Object.getOwnPropertyNames(prototype).filter((name) => name !== 'constructor');
  return [...methodsOf(prototype), ...membersOf(prototype, names)];
}

/** Whether a value is an instance of a class, and no plain object or list. */
export function isInstance(value: unknown): boolean {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype !== null && Object.getPrototypeOf(prototype) !== null;
}

export function warningAbout(stray: UnknownField): string {
  const { owner, field, known } = stray;
  const meant = meantBy(stray);
  return `${owner}: unknown field "${field}" is ignored; the fields are ${known.join(', ')}${meant === undefined ? '' : `. Did you mean "${meant}"?`}`;
}

/** The known field that was probably meant. `migrateCommand` and `migrateMessage` are one thing in two forms, so their first word is enough. */
export function meantBy({ field, unused }: UnknownField): string | undefined {
  const firstWord = (name: string): string | undefined => /^[a-z]{7,}(?=[A-Z])/.exec(name)?.[0];
  return (
    unused.find((name) => isNearly(field, name)) ??
    unused.find((name) => firstWord(name) !== undefined && firstWord(name) === firstWord(field))
  );
}

/**
 * Properties that attach warnings to an entity, effect or machine; spread them into that object. The core cannot print, so a host
 * reads the warnings with `warningsOf`.
 */
export function carrying(fields: readonly UnknownField[], more: readonly string[] = []): object {
  const warnings = [...fields.map(warningAbout), ...more];
  return warnings.length === 0 ? {} : { [WARNINGS]: warnings, [UNKNOWN]: fields };
}

export function unknownFieldsOf(defined: object): readonly UnknownField[] {
  return (defined as { readonly [UNKNOWN]?: readonly UnknownField[] })[UNKNOWN] ?? [];
}

export function warningsOf(defined: object): readonly string[] {
  return (defined as { readonly [WARNINGS]?: readonly string[] })[WARNINGS] ?? [];
}

export function problemWithTypeName(name: unknown): string | undefined {
  return typeof name === 'string' && ENTITY_NAME.test(name)
    ? undefined
    : 'name must have 1 to 64 letters, digits, "-" and "_"';
}

export function problemWithCount(field: string, value: number, most: number): string | undefined {
  return Number.isSafeInteger(value) && value >= 1 && value <= most
    ? undefined
    : `${field} must be a whole number from 1 to ${most}, but is ${value}`;
}
