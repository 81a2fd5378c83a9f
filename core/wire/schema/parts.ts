/** Kinds of fields that hold messages: one, or several. */

import { readNested, writeNested } from '../fields.js';
import { lengthTag, type Codec, type Field, type Optional } from './field.js';
import { field, needed, type Check, type Kind } from './kinds.js';
import { optional } from './optional.js';

function nested<V>({ read, write, layout }: Codec<V>): Kind<V> {
  return {
    type: layout,
    read: (reader) => readNested(reader, read),
    write: (writer, tag, value) => writeNested(writer, tag, value, write),
  };
}

/** A message that must be there. */
export function part<V>(number: number, codec: Codec<V>): Field<V> {
  return needed(field(lengthTag(number), undefined as V, nested(codec)));
}

/** A message that may be absent. */
export function optionalPart<V>(number: number, codec: Codec<V>): Optional<V> {
  return optional(field(lengthTag(number), undefined as V, nested(codec)));
}

/** Any number of messages. */
export function repeated<V>(number: number, codec: Codec<V>): Field<readonly V[]> {
  return several(number, nested(codec));
}

/** Any number of values, each with a tag of its own. */
export function several<V>(
  number: number,
  { type, read, write }: Kind<V>,
  check?: Check<readonly V[]>,
): Field<readonly V[]> {
  const tag = lengthTag(number);
  return {
    readings: [
      { tag, type, label: 'repeated', read: (reader, what, found?: V[]) => added(found, read(reader, what)) },
    ],
    writings: [
      {
        tag,
        write: (writer, _, values) => {
          for (const value of values) write(writer, tag, value);
        },
      },
    ],
    value: (reader, found: readonly V[] = [], what) => check?.(reader, found, what) ?? found,
  };
}

function added<V>(values: V[] = [], value: V): V[] {
  values.push(value);
  return values;
}
