/** The keys of the model of Redis. A key expires by the wall clock of the host, when it is next used. */

import { Refusal } from './protocol.js';

interface Values {
  string: string;
  hash: Map<string, string>;
  list: string[];
  set: Set<string>;
  zset: Map<string, number>;
}
type Collection = Exclude<keyof Values, 'string'>;

interface Entry {
  readonly type: keyof Values;
  readonly value: Values[keyof Values];
  /** The last millisecond of its life. */
  readonly until: number;
}

/** What a connection has named in WATCH. */
export interface Watch {
  readonly keys: Set<string>;
  isBroken: boolean;
}

const EMPTY: { readonly [Type in Collection]: () => Values[Type] } = {
  hash: () => new Map(),
  list: () => [],
  set: () => new Set(),
  zset: () => new Map(),
};

const entries = new Map<string, Entry>();
export const watches = new Set<Watch>();

export function find(key: string): Entry | undefined {
  if ((entries.get(key)?.until ?? Infinity) < Date.now()) put(key, undefined);
  return entries.get(key);
}

export function put(key: string, entry: Entry | undefined): void {
  if (entry === undefined) entries.delete(key);
  else entries.set(key, entry);
  for (const watch of watches) watch.isBroken ||= watch.keys.has(key);
}

export function remove(key: string): boolean {
  const isThere = find(key) !== undefined;
  if (isThere) put(key, undefined);
  return isThere;
}

export function allKeys(): readonly string[] {
  return [...entries.keys()].filter((key) => find(key) !== undefined);
}

/** @throws Refusal when the key has another type. */
export function read<Type extends keyof Values>(key: string, type: Type): Values[Type] | undefined {
  const entry = find(key);
  if (entry !== undefined && entry.type !== type)
    throw new Refusal('WRONGTYPE Operation against a key holding the wrong kind of value');
  return entry?.value as Values[Type] | undefined;
}

/** An absent key is an empty collection. */
export function collection<Type extends Collection>(key: string, type: Type): Values[Type] {
  return read(key, type) ?? EMPTY[type]();
}

/** Stores a changed collection, and keeps its expiry. */
export function save<Type extends Collection>(key: string, type: Type, value: Values[Type]): void {
  const size = Array.isArray(value) ? value.length : value.size;
  put(key, size === 0 ? undefined : { type, value, until: find(key)?.until ?? Infinity });
}
