/** Values of Lua in JavaScript, and how Redis converts between them and its replies. */

import { doubleReply, doubleText, NotModelled, Refusal, type Reply } from '../protocol.js';

/** `undefined` is nil, and `null` is `cjson.null`. A string has one character for each byte. */
export type Value = undefined | null | boolean | number | string | Table | Native;
export type Table = Map<Value, Value>;
/** A function that Lua can call. It throws `Refusal` to raise an error in the script. */
export type Native = (...args: Value[]) => Value;

export const listTable = (items: readonly Value[]): Table => new Map(items.map((item, i) => [i + 1, item]));
export const fieldTable = (fields: Readonly<Record<string, Value>>): Table => new Map(Object.entries(fields));

export function valueOfReply(reply: Reply): Value {
  if (reply === null) return false;
  if (typeof reply !== 'object') return typeof reply === 'string' ? reply : Number(reply);
  if (!('type' in reply)) return listTable(reply.map(valueOfReply));
  if ('items' in reply) return valueOfReply(reply.items);
  if ('pairs' in reply) return valueOfReply(reply.type === 'Pairs' ? reply.pairs.flat() : reply.pairs);
  if ('text' in reply) return fieldTable({ [reply.type === 'Error' ? 'err' : 'ok']: reply.text });
  return 'value' in reply && doubleText(reply.value);
}

/** Converts like a C cast on x64. */
export function toInt64(value: number): bigint {
  return Math.abs(value) < 2 ** 63 ? BigInt(Math.trunc(value)) : -(2n ** 63n);
}

/** Converts a script's result to a Redis reply. A number loses its fraction, and an array ends at its first nil. */
export function replyOfValue(value: Value): Reply {
  if (typeof value === 'number') return toInt64(value);
  if (typeof value === 'string') return value;
  if (!(value instanceof Map)) return value === true ? 1 : null;
  const [err, ok, double, map, set] = ['err', 'ok', 'double', 'map', 'set'].map((name) => value.get(name));
  if (typeof err === 'string') return { type: 'Error', text: err };
  if (typeof ok === 'string') return { type: 'Status', text: ok };
  if (typeof double === 'number') return doubleReply(double);
  if (map instanceof Map) return { type: 'Map', items: [...map].flat().map(replyOfValue) };
  if (set instanceof Map) return { type: 'Set', items: [...set.keys()].map(replyOfValue) };
  for (const name of ['big_number', 'verbatim_string'])
    if (value.has(name)) throw new NotModelled(`${name} in scripts`);
  const items: Reply[] = [];
  while (value.has(items.length + 1)) items.push(replyOfValue(value.get(items.length + 1)));
  return items;
}

export function wordOf(value: Value): string {
  if (typeof value === 'number') return doubleText(value);
  if (typeof value === 'string') return value;
  throw new Refusal('ERR Lua redis lib command arguments must be strings or integers');
}
