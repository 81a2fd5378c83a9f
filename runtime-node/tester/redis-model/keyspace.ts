/** The keys of the model of Redis. A key expires by the wall clock of the host, when it is next used. */

import { Refusal } from './protocol.js';

export interface Delivery {
  readonly consumer: string;
  readonly atMs: number;
  readonly count: number;
}

export interface Group {
  lastId: bigint;
  readonly consumers: Set<string>;
  readonly pending: Map<bigint, Delivery>;
}

export interface Stream {
  lastId: bigint;
  /** The entries, in ascending order of their ids. */
  readonly entries: Map<bigint, readonly string[]>;
  readonly groups: Map<string, Group>;
}

interface Values {
  string: string;
  hash: Map<string, string>;
  list: string[];
  set: Set<string>;
  zset: Map<string, number>;
  stream: Stream;
}
type Collection = Exclude<keyof Values, 'string' | 'stream'>;

interface Entry {
  readonly type: keyof Values;
  readonly value: Values[keyof Values];
  /** The last millisecond before the key expires. */
  readonly until: number;
}

/** The keys that a connection has named in WATCH. */
export interface Watch {
  /** The keys, by database. */
  readonly keys: Map<number, Set<string>>;
  isBroken: boolean;
}

const EMPTY: { readonly [Type in Collection]: () => Values[Type] } = {
  hash: () => new Map(),
  list: () => [],
  set: () => new Set(),
  zset: () => new Map(),
};

export const DATABASES = 16;
/** The database and time of the current command. Time stands still during a transaction or script. */
export const context = { database: 0, nowMs: 0 };
const databases: Map<string, Entry>[] = [];
const entries = (): Map<string, Entry> => (databases[context.database] ??= new Map());
export const watches = new Set<Watch>();

export function inDatabase<Result>(database: number, call: () => Result): Result {
  const before = context.database;
  context.database = database;
  try {
    return call();
  } finally {
    context.database = before;
  }
}

/** Stores a value, and keeps the expiry of its key. */
export function update<Type extends keyof Values>(key: string, type: Type, value: Values[Type]): void {
  put(key, { type, value, until: find(key)?.until ?? Infinity });
}

export function find(key: string): Entry | undefined {
  if ((entries().get(key)?.until ?? Infinity) < context.nowMs) put(key, undefined);
  return entries().get(key);
}

export function put(key: string, entry: Entry | undefined): void {
  if (entry === undefined) entries().delete(key);
  else entries().set(key, entry);
  for (const watch of watches) watch.isBroken ||= watch.keys.get(context.database)?.has(key) === true;
}

export function remove(key: string): boolean {
  const isThere = find(key) !== undefined;
  if (isThere) put(key, undefined);
  return isThere;
}

export function allKeys(): readonly string[] {
  return [...entries().keys()].filter((key) => find(key) !== undefined);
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
  if (size === 0) remove(key);
  else update(key, type, value);
}

/** Replaces the key's value of any type by a result, and returns the result's size. */
export function store<Type extends 'set' | 'zset'>(key: string, type: Type, value: Values[Type]): number {
  remove(key);
  save(key, type, value);
  return value.size;
}
