/**
 * Finds the fields that no reader knows, and that may stand for one that decides the verdict. Most fields of a history are optional, so
 * a misspelt one would pass as an absent one.
 */

import { isNearly } from '../../../core/machine/spelling.js';
import { finding, type Finding } from '../../system/findings/finding.js';
import { fieldOf, nameOf, showForm, untagged, wordOf, type Form } from './form.js';
import { placeOf } from './unreadable.js';

export interface UnknownField {
  readonly name: Form;
  /** The known fields for which it may stand. */
  readonly meant: readonly string[];
}

const OF_BOTH = ['client', 'op', 'start', 'end', 'outcome'];
const OF_OPERATIONS = [...OF_BOTH, 'key', 'input', 'output'];
const OF_TRANSACTIONS = [...OF_BOTH, 'transaction'];
/** The fields that are read, and those that Jepsen's tests add by convention. */
const OF_EVENTS = ['type', 'process', 'f', 'key', 'value', 'error', 'index', 'time', 'node', 'exception'];
/** The other event of these operations has the value that matters. */
const WITHOUT_VALUE: Readonly<Record<string, readonly string[]>> = {
  invoke: ['read', 'get'],
  ok: ['write', 'put', 'append'],
};
export const NO_FIELDS: readonly UnknownField[] = [];
const MAX_NAMES = 5;
const MAX_NAME_CHARS = 40;

/** In our own format every unknown field counts, because nearly each operation lacks `outcome` or another optional field. */
export function unknownInOperation(form: Form): readonly UnknownField[] {
  const known = fieldOf(form, 'transaction') === undefined ? OF_OPERATIONS : OF_TRANSACTIONS;
  return namesBeyond(form, known).map((name) => ({ name, meant: known }));
}

/**
 * A Jepsen test may add any field. One counts if the event lacks a value that it needs, or if it resembles a field whose loss can hide a
 * violation. A misspelt `:value` counts beside the right one too, because a client builds its completion from the invocation.
 */
export function unknownInEvent(
  form: Form,
  type: string,
  operation: string,
  resembled: Resembled,
): readonly UnknownField[] {
  const names = namesBeyond(form, OF_EVENTS);
  if (names.length === 0) return NO_FIELDS;
  const lacks = (field: string): boolean => fieldOf(form, field) === undefined;
  const needsValue = WITHOUT_VALUE[type]?.includes(operation) === false;
  const fields = names.flatMap((name) => {
    const near = resembledBy(wordOf(name) ?? '', resembled);
    const resembles = (field: string): boolean => near.includes(field);
    if (needsValue && (lacks('value') || resembles('value'))) return [{ name, meant: ['value'] }];
    const meant = near.filter(lacks);
    return meant.length === 0 ? [] : [{ name, meant }];
  });
  return fields.length === 0 ? NO_FIELDS : fields;
}

/** By an unknown name: the fields that it resembles. Most files repeat their few unknown names in every event. */
export type Resembled = Map<string, readonly string[]>;

function resembledBy(name: string, resembled: Resembled): readonly string[] {
  const near = resembled.get(name) ?? ['value', 'key', 'index'].filter((field) => isNearly(name, field));
  resembled.set(name, near);
  return near;
}

function namesBeyond(form: Form, known: readonly string[]): readonly Form[] {
  const map = untagged(form);
  if (map.type !== 'map') return [];
  const names: Form[] = [];
  for (const entry of map.entries) {
    const name = nameOf(entry[0]) ?? '';
    if (!known.includes(name) && !known.includes(name.toLowerCase())) names.push(entry[0]);
  }
  return names;
}

/** One finding for each name, at its first place. */
export function findingsOnFields(text: string, fields: readonly UnknownField[]): readonly Finding[] {
  const firsts = new Map<string, UnknownField>();
  for (const field of fields) {
    const shown = showForm(field.name).slice(0, MAX_NAME_CHARS);
    if (!firsts.has(shown)) firsts.set(shown, field);
  }
  return [...firsts].slice(0, MAX_NAMES).map(([shown, { name, meant }]) => {
    const known = meant.map((field) => (name.type === 'keyword' ? `:${field}` : `"${field}"`));
    return finding(
      'a field is unknown',
      `Line ${placeOf(text, name.at).line} has the field ${shown}, which is not read. ` +
        `Rename it to ${known.length > 1 ? 'one of ' : ''}${known.join(', ')}, or remove it.`,
    );
  });
}
