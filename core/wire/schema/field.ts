/**
 * The parts of a codec table.
 *
 * A table names the properties of a TypeScript type, and gives each its field number and its kind. The compiler refuses a table that
 * lacks a property, has one too many, or gives one a kind of another type. So a new field is one line in one table.
 *
 * The tables are the only definition of the wire format. `npm run reference` generates `wavetank.proto` from them, with each table's doc
 * comment and the comments on its fields. A line comment above a table or a field stays in the code.
 */

import type { Reader, Writer } from '../fields.js';

/** Writes and reads the fields of a message, without the tag and the length before it. */
export interface Codec<T> {
  readonly write: (writer: Writer, value: T) => void;
  readonly read: (reader: Reader) => T;
  readonly layout: Layout;
}

/** How the schema file declares a field. */
export interface Declaration {
  /** A scalar type of Protocol Buffers, an enum, or a message. */
  readonly type: string | Enumeration | Layout;
  readonly label?: 'optional' | 'repeated';
  /** Default: the name of the property, in snake case. `*` stands for that default. */
  readonly name?: string;
  /** The name of the `oneof` that has the field, with `*` as in `name`. */
  readonly oneof?: string;
  /** The meanings of the numbers that the field may have, where its type is no enum. */
  readonly codes?: Readonly<Record<string, number>>;
}

export interface Enumeration {
  readonly name: string;
  readonly codes: Readonly<Record<string, number>>;
}

/** The decoder for the value that follows one Protocol Buffers tag. */
export interface Reading extends Declaration {
  readonly tag: number;
  /** `what` names the field in errors. `found` is the result of the property's previous reading, or its initial value. */
  read(reader: Reader, what: string, found: unknown): unknown;
}

/** Writes a tag and what follows it, or nothing for a default. */
export interface Writing<V> {
  readonly tag: number;
  /** Fields are written in ascending order of this number. Default: the tag. */
  readonly order?: number;
  readonly write: (writer: Writer, tag: number, value: V) => void;
}

interface Part<V> {
  /** Most properties have one tag. A `oneof` has one for each kind of value. */
  readonly readings: readonly Reading[];
  readonly writings: readonly Writing<V>[];
  /** The value that is used when the message lacks the field. */
  readonly initial?: unknown;
  /** Makes the field required: the error for a message that lacks it, or true for "… is missing". It is reported before other errors. */
  readonly missing?: string | true;
  /** Set by `within`: the table of a nested object whose fields are stored directly in the enclosing message. */
  readonly table?: object;
}

/** A property that every value has. */
export interface Field<V> extends Part<V> {
  readonly isOptional?: false;
  /** Converts or validates the decoded field to give the property's value. Default: the decoded field as it is. */
  value?(reader: Reader, found: unknown, what: string): V;
}

/** An optional property: a decoded object lacks it when the message lacks the field. */
export interface Optional<V> extends Part<V> {
  readonly isOptional: true;
  value?(reader: Reader, found: unknown, what: string): V | undefined;
}

/**
 * The properties of a type, in the order in which decoded values have them. Fields are written in the order of their numbers. `type`
 * and `family` are constants, and are not written.
 */
export type Table<T> = {
  readonly [K in keyof T]-?: K extends 'type' | 'family'
    ? T[K]
    : object extends Pick<T, K>
      ? Optional<Exclude<T[K], undefined>>
      : Field<T[K]>;
};

/** The tag of a number or a boolean. */
export function numberTag(field: number): number {
  return field * 8;
}

/** The tag of a text, of bytes, of a list or of a message. */
export function lengthTag(field: number): number {
  return field * 8 + 2;
}

// The tables in the form that codecs use. `layout.ts` computes it.

/** The fields of a message. */
export interface Layout {
  readonly name: string;
  /** By field number. */
  readonly readings: (PlacedReading | undefined)[];
  /** The initial value of each column, by its `place`. A read starts from a copy of this array. */
  readonly initial: unknown[];
  /** One shape for each TypeScript type that is encoded as this message. */
  readonly shapes: Shape[];
  /** The message is frequent, and has generated code (`hotMessage`). */
  readonly isHot?: true;
}

export interface PlacedReading extends Pick<Reading, 'tag' | 'read'> {
  readonly reading: Reading;
  readonly name: string;
  /** The message and the field, as errors name them. */
  readonly what: string;
  readonly place: number;
}

/** How to write the values of one type, and how to build them. */
export interface Shape {
  readonly properties: readonly Property[];
  /** The properties that come from fields, including those of nested objects (`within`). */
  readonly columns: readonly Column[];
  /** The required columns, in the order in which a missing one is reported: nested messages first. */
  readonly needed: readonly Column[];
  /** In the order of writing. */
  readonly writings: readonly ColumnWriting[];
}

export type Property =
  | { readonly kind: 'constant'; readonly key: string; readonly constant: string }
  | { readonly kind: 'inner'; readonly key: string; readonly properties: readonly Property[] }
  | Column;

/** A property of a decoded object, with the fields from which it is read and to which it is written. */
export interface Column {
  readonly kind: 'column';
  readonly key: string;
  /** If the property belongs to a nested object (`within`): the key of that object. */
  readonly outer: string | undefined;
  readonly what: string;
  readonly place: number;
  readonly initial: unknown;
  readonly missing: string | undefined;
  readonly value: Field<unknown>['value'];
  readonly isOptional: boolean;
  readonly readings: readonly Reading[];
  readonly writings: readonly Writing<unknown>[];
}

export interface ColumnWriting extends Writing<unknown> {
  readonly column: Column;
}
