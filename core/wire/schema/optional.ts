/** Optional fields. When such a field is absent, the decoded object lacks the property, or has a substitute such as null. */

import {
  readSigned,
  readText,
  readUnsigned,
  writeBool,
  writePresentSigned,
  writePresentText,
  writePresentUnsigned,
  type Reader,
} from '../fields.js';
import { lengthTag, numberTag, type Field, type Optional, type Reading, type Writing } from './field.js';
import { field, readBool, type Kind } from './kinds.js';

/** Makes a property optional: the decoded object lacks it if the field is absent or has its default (0, false or empty). */
export function optional<V>(of: Field<V>): Optional<V> {
  return { ...of, isOptional: true };
}

/** Like `optional`, for a field whose default differs from absence. It is `optional` in the schema file. */
export function explicit<V extends W, W>(tag: number, kind: Kind<W>): Optional<V> {
  return optional(field<V, W>(tag, undefined as W, { ...kind, label: 'optional' }));
}

export function explicitUnsigned<V extends number>(number: number): Optional<V> {
  return explicit(numberTag(number), { type: 'uint64', read: readUnsigned, write: writePresentUnsigned });
}

export function explicitSigned(number: number): Optional<number> {
  return explicit(numberTag(number), { type: 'sint64', read: readSigned, write: writePresentSigned });
}

export function explicitBool(number: number): Optional<boolean> {
  const write: Kind<boolean>['write'] = (writer, tag, value) => void writer.uint32(tag).bool(value);
  return explicit(numberTag(number), { type: 'bool', read: readBool, write });
}

/** A text that is written even if it is empty. */
export const PRESENT_TEXT: Kind<string> = { type: 'string', read: readText, write: writePresentText };

export function explicitText<V extends string>(number: number): Optional<V> {
  return explicit(lengthTag(number), PRESENT_TEXT);
}

function valueOf<V>(of: Field<V> | Optional<V>, reader: Reader, found: unknown, what: string): V {
  return (of.value === undefined ? found : of.value(reader, found, what)) as V;
}

/** Gives an optional property the value `absent`, such as null, instead of leaving it out. */
export function orElse<V, A>(of: Optional<V>, absent: A): Field<V | A> {
  const { readings, initial } = of;
  const writings = writtenIf<V | A, V>((value) => value !== absent, of);
  if (initial === undefined && of.value === undefined) return { readings, writings, initial: absent };
  return {
    readings,
    writings,
    initial,
    value: (reader, found, what) => (found === initial ? absent : valueOf(of, reader, found, what)),
  };
}

/** Wraps the encoders of a field, so that they write only values that pass `test`. */
export function writtenIf<W, V extends W>(
  test: (value: W) => boolean,
  { writings }: Field<V> | Optional<V>,
): readonly Writing<W>[] {
  return writings.map(({ tag, write }) => ({
    tag,
    write: (writer, _, value) => {
      if (test(value)) write(writer, tag, value as V);
    },
  }));
}

/** Lets an optional property be null, for "remove". Null is stored as true in the boolean field with the number `flag`. */
export function orRemoved<V>(of: Optional<V>, flag: number): Optional<V | null> {
  const tag = numberTag(flag);
  const removal: Reading = {
    tag,
    type: 'bool',
    name: 'remove_*',
    read: (reader, what, found) => (readBool(reader, what) ? null : found),
  };
  return {
    isOptional: true,
    readings: [...of.readings, removal],
    writings: [
      ...writtenIf<V | null, V>((value) => value !== null, of),
      { tag, write: (writer, _, value) => writeBool(writer, tag, value === null) },
    ],
    initial: of.initial,
    value: (reader, found, what) => (found === null ? null : valueOf(of, reader, found, what)),
  };
}

/**
 * An optional property whose presence is stored in the boolean field with the number `flag`. So an empty list differs from an
 * absent one.
 */
export function told<V>(of: Field<V>, flag: number): Optional<V> {
  const tag = numberTag(flag);
  const recording: Reading = {
    tag,
    type: 'bool',
    name: 'tells_*',
    read: (reader, what, { found }: Told) => ({ found, isTold: readBool(reader, what) }),
  };
  const readings = of.readings.map((reading): Reading => ({
    ...reading,
    read: (reader, what, { found, isTold }: Told) => ({ found: reading.read(reader, what, found), isTold }),
  }));
  return {
    isOptional: true,
    readings: [...readings, recording],
    writings: [...of.writings, { tag, write: (writer) => writeBool(writer, tag, true) }],
    initial: { found: of.initial, isTold: false },
    value: (reader, { found, isTold }: Told, what) => (isTold ? valueOf(of, reader, found, what) : undefined),
  };
}

interface Told {
  readonly found: unknown;
  readonly isTold: boolean;
}
