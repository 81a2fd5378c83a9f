/**
 * Codecs of frequent messages.
 *
 * Interpreting a table takes about twice as long as code for one type, because the engine cannot predict the properties and the calls.
 * So `npm run reference` unrolls the interpreter for each hot table into `unrolled.generated.ts`. That code has only the structure of a
 * table, and calls the table's own functions. A table whose structure has changed is interpreted until the code is generated again.
 *
 * The code is not generated at run time, because the core must run where that is forbidden.
 */

import type { Codec, Column, Layout, Property, Shape, Table } from './field.js';
import { message, type Rule } from './message.js';
import { UNROLLED } from './unrolled.generated.js';
import type { UnrolledColumn } from './unrolled.js';

/** The same as `message`, but faster. */
export function hotMessage<T extends object>(
  name: string,
  table: Table<NoInfer<T>>,
  rule?: Rule<T>,
): Codec<T> {
  const interpreted = message<T>(name, table, rule);
  const layout: Layout = { ...interpreted.layout, isHot: true };
  const [shape] = layout.shapes as [Shape];
  const unroll = UNROLLED[structureOf(layout)];
  if (unroll === undefined) return { ...interpreted, layout };
  const columns = Object.fromEntries(
    shape.columns.map((column) => [column.key, unrolledColumn(layout, column)]),
  );
  const { read, write } = unroll(columns as never, rule as Rule<unknown> | undefined);
  return { read, write, layout } as unknown as Codec<T>;
}

function unrolledColumn(layout: Layout, column: Column): UnrolledColumn {
  const { what, initial, missing, value, place, readings, writings } = column;
  return {
    what,
    initial,
    missing,
    value,
    read: readings[0]?.read,
    write: writings[0]?.write,
    writeAgain: writings[1]?.write,
    readingOf: (tag: number) => {
      const reading = layout.readings[tag >>> 3];
      return reading?.tag === tag && reading.place === place ? reading : undefined;
    },
  } as UnrolledColumn;
}

/** Everything about a table that its unrolled code depends on, as a text. */
export function structureOf({ name, shapes: [shape] }: Layout): string {
  return `${name} ${structureOfAll((shape as Shape).properties)}`;
}

function structureOfAll(properties: readonly Property[]): string {
  const all = properties.map((each) => {
    if (each.kind === 'constant') return `${each.key}=${each.constant}`;
    if (each.kind === 'inner') return `${each.key}{${structureOfAll(each.properties)}}`;
    const { key, isOptional, missing, value, readings, writings } = each;
    const marks = `${isOptional ? '?' : ''}${missing ? '!' : ''}${value ? '()' : ''}`;
    const read = `${readings[0]?.tag ?? ''}${readings.length > 1 ? '+' : ''}`;
    const written = writings.map(({ tag, order }) => (order === undefined ? tag : `${tag}@${order}`)).join();
    return `${key}${marks}:${read}${written === read ? '' : `/${written}`}`;
  });
  return all.join(' ');
}
