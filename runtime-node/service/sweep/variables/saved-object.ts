/** Saves and restores the contents of one object in place. No getter is called. */

import type { SavedObject } from '../../../../sim/system/module-variables.js';

type Entries = readonly (readonly [unknown, unknown])[];

export function saveObject(variable: string, object: object): SavedObject {
  const saved = entriesOf(object);
  const isChanged = (): boolean => {
    const now = entriesOf(object);
    return (
      now.length !== saved.length ||
      now.some(([key, value], i) => !Object.is(key, saved[i]?.[0]) || !Object.is(value, saved[i]?.[1]))
    );
  };
  return {
    variable,
    isChanged,
    restore: () => void (isChanged() && fill(object, saved)),
    saveAgain: () => saveObject(variable, object),
  };
}

export function entriesOf(object: object): Entries {
  if (object instanceof Map || object instanceof Set) return [...object.entries()];
  return Object.entries(Object.getOwnPropertyDescriptors(object))
    .filter(([, field]) => 'value' in field)
    .map(([name, { value }]) => [name, value]);
}

/** It uses the methods of the prototypes, because immer replaces those of a collection that has become part of a state. */
function fill(object: object, entries: Entries): void {
  if (object instanceof Map) {
    Map.prototype.clear.call(object);
    for (const [key, value] of entries) Map.prototype.set.call(object, key, value);
  } else if (object instanceof Set) {
    Set.prototype.clear.call(object);
    for (const [value] of entries) Set.prototype.add.call(object, value);
  } else {
    const kept = new Map(entries);
    for (const [name] of entriesOf(object))
      if (!kept.has(name)) Reflect.deleteProperty(object, name as string);
    for (const [name, value] of entries) Reflect.set(object, name as string, value);
  }
}
