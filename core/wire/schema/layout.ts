/** Turns the tables of a message into its `Layout`. This happens once, when a table's module is loaded. */

import { assert } from '../../machine/assert.js';
import type { Column, Field, Layout, Optional, Property, Shape } from './field.js';

export function emptyLayout(name: string): Layout {
  return { name, readings: [], initial: [], shapes: [] };
}

/** Adds a table to a layout. Tables of one message have the same kind of field under the same number. */
export function addShape(layout: Layout, table: object): Shape {
  const columns: Column[] = [];
  const propertiesOf = (fields: object, outer?: string): Property[] =>
    Object.entries(fields as Record<string, string | Field<unknown>>).map(([key, field]): Property => {
      if (typeof field === 'string') return { kind: 'constant', key, constant: field };
      if (field.table !== undefined)
        return { kind: 'inner', key, properties: propertiesOf(field.table, key) };
      const column = addColumn(layout, field, key, outer);
      const isFree = !columns.some(({ place }) => place === column.place);
      assert(isFree, () => `${column.what} has the number of another field`);
      columns.push(column);
      return column;
    });
  const properties = propertiesOf(table);
  const needed = columns
    .filter(({ missing }) => missing !== undefined)
    .sort((a, b) => Number(a.initial !== undefined) - Number(b.initial !== undefined));
  const writings = columns
    .flatMap((column) =>
      column.writings.map(({ tag, order = tag, write }) => ({ tag, order, write, column })),
    )
    .sort((a, b) => a.order - b.order);
  const shape = { properties, columns, needed, writings };
  layout.shapes.push(shape);
  return shape;
}

function addColumn(
  layout: Layout,
  field: Field<unknown> | Optional<unknown>,
  key: string,
  outer: string | undefined,
): Column {
  const { readings, writings, initial, value, isOptional = false } = field;
  const usual = snakeCase(key);
  const nameOf = (pattern: string = '*'): string => pattern.replace('*', usual);
  const shared = readings.map(({ tag }) => layout.readings[tag >>> 3]).find((other) => other !== undefined);
  const place = shared?.place ?? layout.initial.push(initial) - 1;
  for (const reading of readings) {
    const name = nameOf(reading.name);
    const what = `${layout.name}.${name}`;
    const { tag, read } = reading;
    layout.readings[tag >>> 3] ??= { tag, place, what, read, name, reading };
  }
  const what = `${layout.name}.${nameOf(readings[0]?.name)}`;
  const missing = field.missing === true ? `${what} is missing` : field.missing;
  return { kind: 'column', key, outer, what, place, initial, missing, value, isOptional, readings, writings };
}

export function snakeCase(name: string): string {
  return name.replaceAll(/(?<=.)[A-Z]/g, '_$&').toLowerCase();
}
