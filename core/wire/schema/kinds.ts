/** Kinds of fields that hold one number, boolean or text, or a list of numbers. An absent one has its default: 0, false, or empty. */

import {
  malformed,
  readDigest,
  readList,
  readSigned,
  readText,
  readUnsigned,
  writeBool,
  writeList,
  writeSigned,
  writeText,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import { lengthTag, numberTag, type Declaration, type Field, type Optional } from './field.js';

/** How one kind of value is declared, read and written. */
export interface Kind<V> extends Declaration {
  readonly read: (reader: Reader, what: string) => V;
  readonly write: (writer: Writer, tag: number, value: V) => void;
}

/** Returns the value of a field, or refuses one that breaks a rule. `what` names the field. */
export type Check<V> = (reader: Reader, value: V, what: string) => V;

/** A field with one tag. When a message has it several times, the last one counts. */
export function field<V extends W, W>(tag: number, initial: W, kind: Kind<W>, check?: Check<W>): Field<V> {
  return {
    readings: [{ ...kind, tag }],
    writings: [{ tag, write: kind.write }],
    initial,
    ...(check === undefined ? {} : { value: check as unknown as Check<V> }),
  };
}

/** A whole number of 0 or more. */
export function unsigned<V extends number>(number: number, check?: Check<number>): Field<V> {
  return field(numberTag(number), 0, { type: 'uint64', read: readUnsigned, write: writeUnsigned }, check);
}

/** A whole number that may be below 0. */
export function signed<V extends number>(number: number, check?: Check<number>): Field<V> {
  return field(numberTag(number), 0, { type: 'sint64', read: readSigned, write: writeSigned }, check);
}

/** A digest (`data/digest.ts`): a signed number of 32 bits. */
export function digest(number: number): Field<number> {
  return field(numberTag(number), 0, { type: 'sint32', read: readDigest, write: writeSigned });
}

export function bool<V extends boolean>(number: number): Field<V> {
  return field(numberTag(number), false, { type: 'bool', read: readBool, write: writeBool });
}

export function readBool(reader: Reader, what: string): boolean {
  return readUnsigned(reader, what) !== 0;
}

export function text<V extends string>(number: number, check?: Check<string>): Field<V> {
  return field(lengthTag(number), '', { type: 'string', read: readText, write: writeText }, check);
}

const NO_NUMBERS: readonly number[] = [];

/** Whole numbers of 0 or more. */
export function list<V extends number>(
  number: number,
  check?: Check<readonly number[]>,
): Field<readonly V[]> {
  const read = (reader: Reader, what: string): readonly number[] => {
    const numbers = readList(reader, what);
    return numbers.length === 0 ? NO_NUMBERS : (check?.(reader, numbers, what) ?? numbers);
  };
  return field(lengthTag(number), NO_NUMBERS, { type: 'uint64', label: 'repeated', read, write: writeList });
}

/** One of the listed values. The field has its position, counted from `first`. */
export function choice<V extends string>(number: number, choices: readonly V[], first = 0): Field<V> {
  const tag = numberTag(number);
  const codes = Object.fromEntries(choices.map((each, i) => [each, i + first]));
  return {
    readings: [{ tag, type: 'uint64', codes, read: readUnsigned }],
    writings: [
      { tag, write: (writer, _, value) => writeUnsigned(writer, tag, choices.indexOf(value) + first) },
    ],
    initial: 0,
    value: (reader, place: number, what) =>
      choices[place - first] ?? malformed(reader, `${what} ${place} is unknown`),
  };
}

/** One of the codes. The schema file declares an enum for them if it has a name. */
export function code<V extends number>(
  number: number,
  codes: Readonly<Record<string, V>>,
  name?: string,
): Field<V> {
  const numbers = new Set<number>(Object.values(codes));
  const known = unsigned<V>(number, (reader, value, what) =>
    numbers.has(value) ? value : malformed(reader, `${what} ${value} is unknown`),
  );
  return declared(name === undefined ? { codes } : { type: { name, codes } }, known);
}

/** One of two values. The field is true for the second. */
export function either<V>(number: number, no: V, yes: V): Field<V> {
  return field(numberTag(number), no, {
    type: 'bool',
    read: (reader, what) => (readBool(reader, what) ? yes : no),
    write: (writer, tag, value) => writeBool(writer, tag, value === yes),
  });
}

/** Refuses numbers above a limit. */
export function atMost(limit: number): Check<number> {
  return (reader, value, what) =>
    value > limit ? malformed(reader, `${what} is ${value}, above ${limit}`) : value;
}

/** The same field, which must be there, and not with its default. */
export function needed<V>(of: Field<V>): Field<V> {
  return { ...of, missing: true };
}

type AnyField = Pick<Field<never> | Optional<never>, 'readings' | 'writings'>;

/** The same field, declared in another way in the schema file. Its bytes are the same. */
export function declared<F extends AnyField>(declaration: Partial<Declaration>, of: F): F {
  return { ...of, readings: of.readings.map((reading) => ({ ...reading, ...declaration })) };
}

/** The same field, with a name in the schema file and in errors that differs from its property's. */
export function called<F extends AnyField>(name: string, of: F): F {
  return declared({ name }, of);
}

/** The same field, written as if it had another number. This keeps the bytes of messages that were released in such an order. */
export function writtenAs<F extends AnyField>(number: number, of: F): F {
  return { ...of, writings: of.writings.map((writing) => ({ ...writing, order: numberTag(number) })) };
}
