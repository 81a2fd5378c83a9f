/**
 * Random values of a type, derived from its codec table.
 *
 * Random fields are written without the codec, and the values are what the codec accepts of them. This suits tables whose rules
 * are about single fields. `arbitraries.ts` builds the values that have rules about several.
 */

import { decoded, encoded, type Writer } from '../../../core/wire/fields.js';
import type { Codec, Layout, Reading } from '../../../core/wire/schema/field.js';
import type { Alternatives } from '../../../core/wire/schema/one-of.js';

import * as fc from 'fast-check';

const MAX = Number.MAX_SAFE_INTEGER;

/** Whole numbers from `min` on, crowded where encodings change their length or words carry over. */
export function numbers(min: number): fc.Arbitrary<number> {
  const edges = [
    0x7f,
    0x80,
    0x3fff,
    0x4000,
    0x7fff_ffff,
    0x8000_0000,
    0xffff_ffff,
    0x1_0000_0000,
    MAX - 1,
    MAX,
  ];
  return fc.oneof(
    { weight: 3, arbitrary: fc.integer({ min, max: 300 }) },
    { weight: 1, arbitrary: fc.maxSafeInteger().filter((value) => value >= min) },
    { weight: 1, arbitrary: fc.constantFrom(...edges) },
  );
}

export const signedNumbers: fc.Arbitrary<number> = fc.oneof(
  fc.integer({ min: -300, max: 300 }),
  fc.maxSafeInteger(),
  fc.constantFrom(-MAX, MAX, -0x8000_0000, 0x8000_0000, -0x1_0000_0000),
);

/** Well-formed Unicode of all planes. */
export const text = fc.oneof(
  fc.string(),
  fc.string({ unit: 'binary', maxLength: 60 }),
  fc.string({ minLength: 120, maxLength: 300 }),
);

/** As our codecs make them: of our own realm, which fast-check's need not be. */
export const bytes = fc
  .oneof(fc.uint8Array({ maxLength: 20 }), fc.uint8Array({ minLength: 100, maxLength: 300, size: 'max' }))
  .map((array) => Uint8Array.from(array));

/** Writes a tag and what follows it, several, or none. */
type Fill = (writer: Writer) => void;

/** The fields of the messages whose rules random fields would seldom keep, by name. */
export type Given = Readonly<Record<string, fc.Arbitrary<Fill>>>;

export function given<T>({ layout, write }: Codec<T>, values: fc.Arbitrary<T>): Given {
  return { [layout.name]: values.map((value) => (writer) => write(writer, value)) };
}

export function valuesOf<T>(
  { layout, read }: Pick<Codec<T>, 'layout' | 'read'>,
  known: Given = {},
): fc.Arbitrary<T> {
  return messageOf(layout, known)
    .map((fill) => decoded(encoded(undefined, fill), layout.name, read))
    .filter((result) => result.ok)
    .map((result) => result.value);
}

/** Values of all kinds of a `oneof`. */
export function valuesOfAll<T>(alternatives: Alternatives<T>, known: Given = {}): fc.Arbitrary<T> {
  const all = Object.values(alternatives) as (readonly [number, Codec<T>])[];
  return fc.oneof(...all.map(([, codec]) => valuesOf(codec, known)));
}

function messageOf(layout: Layout, known: Given): fc.Arbitrary<Fill> {
  const readings = layout.readings.filter((each) => each !== undefined).map(({ reading }) => reading);
  const alternatives = readings
    .filter(({ oneof }) => oneof !== undefined)
    .map((each) => fieldOf(each, known));
  const others = readings
    .filter(({ oneof }) => oneof === undefined)
    .map((reading) => {
      const one = fieldOf(reading, known);
      if (reading.label === 'repeated' && reading.type !== 'uint64')
        return fc.array(one, { maxLength: 3 }).map(inTurn);
      return fc.oneof({ arbitrary: fc.constant(inTurn([])), weight: 1 }, { arbitrary: one, weight: 5 });
    });
  return fc.tuple(...others, ...(alternatives.length > 0 ? [fc.oneof(...alternatives)] : [])).map(inTurn);
}

function inTurn(fills: readonly Fill[]): Fill {
  return (writer) => fills.forEach((fill) => fill(writer));
}

function fieldOf(reading: Reading, known: Given): fc.Arbitrary<Fill> {
  const { tag, type, label } = reading;
  const as = <V>(values: fc.Arbitrary<V>, write: (writer: Writer, value: V) => unknown): fc.Arbitrary<Fill> =>
    values.map((value) => (writer) => void write(writer.uint32(tag), value));
  const nested = (fills: fc.Arbitrary<Fill>): fc.Arbitrary<Fill> =>
    as(fills, (writer, fill) => {
      fill(writer.fork());
      writer.ldelim();
    });
  if (typeof type === 'object' && 'readings' in type)
    return nested(known[type.name] ?? messageOf(type, known));
  const codes = typeof type === 'object' ? type.codes : reading.codes;
  if (codes !== undefined)
    return as(fc.constantFrom(...Object.values(codes)), (writer, code) => writer.uint32(code));
  if (type === 'bool') return as(fc.boolean(), (writer, flag) => writer.bool(flag));
  if (type === 'string') return as(text, (writer, each) => writer.string(each));
  if (type === 'bytes') return as(bytes, (writer, each) => writer.bytes(each));
  if (type === 'uint32') return as(numbers(0), (writer, number) => writer.uint32(number));
  if (type === 'sint32') return as(fc.integer(), (writer, number) => writer.sint32(number));
  if (type === 'sint64') return as(signedNumbers, (writer, number) => writer.sint64(number));
  if (label !== 'repeated') return as(numbers(0), (writer, number) => writer.uint64(number));
  return nested(
    fc.array(numbers(0), { maxLength: 4 }).map((all) => (writer) => all.forEach((n) => writer.uint64(n))),
  );
}
