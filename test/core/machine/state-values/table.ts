/** The values that a user may keep in a state, and what a handler may do with them. */

export type State = Record<'a' | 'b' | 'c', unknown>;

/** A place in the state. */
export interface Slot {
  get(): unknown;
  set(value: unknown): void;
}

export interface Around {
  readonly here: Slot;
  readonly other: Slot;
  /** A value of the message. */
  readonly given: unknown;
  /** Sends or replies the value as it is now. */
  readonly say: (value: unknown) => void;
}

const bytes = (...all: number[]): Uint8Array => Uint8Array.from(all);

export const VALUES: Readonly<Record<string, () => unknown>> = {
  'a number': () => -0,
  'an object': () => ({ n: 1, inner: { n: 2 }, none: undefined }),
  'a list': () => [3, 1, 2],
  'a list of objects': () => [{ n: 3 }, { n: 1 }, { n: 2 }],
  'a long list': () => Array.from({ length: 70 }, (_, n) => ({ n, at: new Date(n) })),
  'a Date': () => new Date(1_000),
  bytes: () => bytes(3, 1, 2),
  'a Buffer': () => Buffer.from([3, 1, 2]),
  'a view of some bytes': () => bytes(9, 3, 1, 2, 9).subarray(1, 4),
  'a Float64Array': () => Float64Array.of(3, 1, 2),
  'a list of dates and bytes': () => [new Date(3), bytes(1), new Date(2)],
  'an object with a date and bytes': () => ({ at: new Date(1), data: bytes(1, 2) }),
  'a Map': () => new Map(Object.entries({ y: 1, x: 2 })),
  'a Map of objects': () => new Map(Object.entries({ y: { n: 1 }, x: { n: 2, at: new Date(2) } })),
  'a Map of dates and bytes': () => new Map(Object.entries({ y: new Date(1), x: bytes(1) })),
  'a Map of collections': () => new Map(Object.entries({ y: new Map([[1, [1]]]), x: new Set([1]) })),
  'a Map with objects as keys': () => new Map<object, number>().set({ n: 1 }, 1).set(new Date(2), 2),
  'a Set': () => new Set([3, 1, 2]),
  'a Set of objects': () => new Set([{ n: 1 }, { n: 2, at: new Date(2) }]),
  'a Set of dates and bytes': () => new Set([new Date(1), bytes(1)]),
  'an object in two places': () => ((shared) => ({ one: shared, two: shared }))({ n: 1 }),
  'a date in two places': () => ((shared) => [shared, shared])(new Date(1)),
};

type Fields = Record<string, unknown>;
type AnyMap = Map<unknown, unknown>;
type AnySet = Set<unknown>;

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
const isList = (value: unknown): value is unknown[] => Array.isArray(value);
const isMap = (value: unknown): value is AnyMap => value instanceof Map;
const isSet = (value: unknown): value is AnySet => value instanceof Set;
const isDate = (value: unknown): value is Date => value instanceof Date;
const isBytes = (value: unknown): value is Uint8Array => value instanceof Uint8Array;
const isFields = (value: unknown): value is Fields =>
  isObject(value) && Object.getPrototypeOf(value) === Object.prototype;
const isCollection = (value: unknown): value is AnyMap | AnySet => isMap(value) || isSet(value);

/** The places directly inside a value. */
export function slotsIn(value: unknown): readonly Slot[] {
  if (isMap(value))
    return [...value.keys()].map((key) => ({ get: () => value.get(key), set: (to) => value.set(key, to) }));
  if (isSet(value))
    return [...value].map((member) => ({
      get: () => member,
      set: (to) => void (value.delete(member) && value.add(to)),
    }));
  if (!isList(value) && !isFields(value)) return [];
  return Object.keys(value).map((name) => ({
    get: () => (value as Fields)[name],
    set: (to) => Reflect.set(value, name, to),
  }));
}

/** Changes an object of any kind in place. */
function touch(value: unknown): void {
  if (isDate(value)) value.setTime(value.getTime() + 1);
  else if (isBytes(value)) value[0] = (value[0] ?? 0) + 1;
  else if (isList(value)) value.push(value.length);
  else if (isMap(value)) value.set(`key ${value.size}`, 0);
  else if (isSet(value)) value.add(`member ${value.size}`);
  else if (isFields(value)) value['n'] = typeof value['n'] === 'number' ? value['n'] + 1 : 0;
}

function touchAll(value: unknown, levels = 3): void {
  if (levels > 0) for (const slot of slotsIn(value)) touchAll(slot.get(), levels - 1);
  touch(value);
}

function rank(value: unknown): number {
  const number = isDate(value) ? value.getTime() : isFields(value) ? value['n'] : value;
  return typeof number === 'number' ? number : 0;
}

export interface Operation {
  readonly fits: (value: unknown) => boolean;
  readonly run: (value: unknown, around: Around) => unknown;
}

function on<Value>(
  fits: (value: unknown) => value is Value,
  run: (value: Value, around: Around) => unknown,
): Operation {
  return { fits, run: run as Operation['run'] };
}

const onAny = (run: Operation['run']): Operation => ({ fits: () => true, run });

const NEWER_SET_METHODS = [
  'union',
  'intersection',
  'difference',
  'symmetricDifference',
  'isSubsetOf',
  'isSupersetOf',
  'isDisjointFrom',
].filter((name) => name in Set.prototype);

const callOn = (value: object, name: string, ...given: unknown[]): unknown =>
  (Reflect.get(value, name) as (...given: unknown[]) => unknown).apply(value, given);

export const OPERATIONS: Readonly<Record<string, Operation>> = {
  read: onAny((value, { say }) => say(value)),
  'read twice': onAny((value, { here, say }) => say(value === here.get())),
  'change in place': onAny(touch),
  'change all parts in place': onAny((value) => touchAll(value)),
  'say between two changes': onAny((value, { say }) => [touchAll(value), say({ value }), touchAll(value)]),
  'say before a change': onAny((value, { say }) => [say(value), touchAll(value)]),
  'assign to itself and change': onAny((value, { here }) => [here.set(value), touch(here.get())]),
  'change and replace': onAny((value, { here }) => [touchAll(value), here.set(0)]),
  share: onAny((value, { other }) => other.set(value)),
  'share and change': onAny((value, { other }) => [other.set(value), touchAll(other.get())]),
  'move and change': onAny((value, { here, other }) => [here.set(0), other.set(value), touchAll(value)]),
  swap: onAny((value, { here, other }) => [here.set(other.get()), other.set(value)]),
  'wrap and change': onAny((value, { here, say }) => {
    const wrapped = { list: [value], map: new Map([['value', value]]), set: new Set([value]) };
    here.set(wrapped);
    touch(value);
    say(here.get());
  }),
  'take from the message': onAny((_, { here, given }) => here.set(given)),
  'take from the message and change': onAny((_, { here, given, say }) => {
    here.set(given);
    touchAll(here.get());
    say(given);
  }),
  structuredClone: onAny((value, { other }) => [other.set(structuredClone(value)), touchAll(value)]),
  'JSON.stringify': on(isCollection, (value, { say }) => say(JSON.stringify(value))),

  'spread an object': on(isFields, (value, { other }) => [other.set({ ...value }), touchAll(value)]),
  'Object.assign': on(isFields, (value, { given }) => touchAll(Object.assign(value, { given }))),
  'Object.entries': on(isFields, (value) => Object.entries(value).map(([, part]) => touch(part))),
  'delete a field': on(isFields, (value) => Reflect.deleteProperty(value, Object.keys(value)[0] ?? '')),
  'for in': on(isFields, (value, { say }) => {
    for (const name in value) say([name, name in value]);
  }),

  'spread a list': on(isList, (value, { other }) => [other.set([...value, 0]), touch(value[0])]),
  sort: on(isList, (value) => touch(value.sort((x, y) => rank(x) - rank(y))[0])),
  toSorted: on(isList, (value, { here }) => here.set(value.toSorted((x, y) => rank(y) - rank(x)))),
  reverse: on(isList, (value) => [touch(value[0]), value.reverse(), touch(value[0])]),
  shift: on(isList, (value, { other }) => [touch(value[1]), other.set(value.shift())]),
  unshift: on(isList, (value, { given }) => [value.unshift(given), touch(value[1])]),
  splice: on(isList, (value, { other }) => [other.set(value.splice(1, 1, 7, 8)), touchAll(other.get())]),
  filter: on(isList, (value, { here }) => [here.set(value.filter((_, i) => i > 0)), touch(value[1])]),
  truncate: on(isList, (value) => [touch(value.at(-1)), (value.length = Math.min(value.length, 1))]),
  fill: on(isList, (value) => touch(value.fill(value[0]).at(-1))),
  indexOf: on(isList, (value, { say }) => say(value.indexOf(value.at(-1)))),
  'concat and flat': on(isList, (value, { other }) => other.set([[0]].concat([value as never]).flat())),

  'new Map': on(isMap, (value, { other }) => [other.set(new Map(value)), touchAll(value)]),
  'spread a Map': on(isMap, (value, { here }) => here.set(new Map([...value].reverse()))),
  'Object.fromEntries': on(isMap, (value, { other }) => other.set(Object.fromEntries(value as never))),
  'set an entry': on(isMap, (value, { given }) => touch(value.set('x', given).get('x'))),
  'use a part as a key': on(isMap, (value, { other }) => value.set(other.get(), 1)),
  'move an entry to the end': on(isMap, (value) => {
    for (const [key, part] of [...value].slice(0, 1)) {
      value.delete(key);
      touch(key);
      value.set(key, part);
      touch(part);
    }
  }),
  'new Set': on(isSet, (value, { other }) => [other.set(new Set(value)), touch(value)]),
  'add a member': on(isSet, (value, { other, say }) => say(value.add(other.get()).has(other.get()))),
  'move a member to the end': on(isSet, (value) => {
    for (const member of [...value].slice(0, 1)) {
      value.delete(member);
      touch(member);
      value.add(member);
    }
  }),
  forEach: on(isCollection, (value) => value.forEach((part: unknown) => touch(part))),
  'change the keys': on(isCollection, (value) => [...value.keys()].map(touch)),
  'change the values': on(isCollection, (value) => [...value.values()].map(touch)),
  'look up each key': on(isCollection, (value, { say }) =>
    say([value.size, [...value.entries()].map(([key]) => value.has(key))]),
  ),
  'delete while iterating': on(isCollection, (value) => {
    for (const key of value.keys()) if (value.size > 1) value.delete(key);
  }),
  'clear and change': on(isCollection, (value) => [value.clear(), touch(value)]),
  ...Object.fromEntries(
    NEWER_SET_METHODS.map((name) => [
      name,
      on(isSet, (value, { other, say }) => {
        const few = new Set([...[...value].slice(0, 1), 7]);
        say(callOn(few, name, value));
        other.set(callOn(value, name, few));
      }),
    ]),
  ),
  ...('getOrInsert' in Map.prototype && {
    getOrInsert: on(isMap, (value) => ['x', 'z'].map((key) => touch(callOn(value, 'getOrInsert', key, [])))),
  }),
  ...('Iterator' in globalThis && {
    'helpers of iterators': on(isCollection, (value, { other }) =>
      other.set(callOn(callOn(value.values(), 'drop', 1) as object, 'toArray')),
    ),
  }),

  'sort bytes': on(isBytes, (value) => value.sort()),
  'change through a subarray': on(isBytes, (value) => value.subarray(1).fill(7)),
  'change through a DataView': on(isBytes, (value) =>
    new DataView(value.buffer, value.byteOffset, value.length).setUint8(0, 8),
  ),
  setUTCFullYear: on(isDate, (value) => value.setUTCFullYear(2030)),
};
