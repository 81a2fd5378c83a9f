/**
 * Hides a process's writes to shared objects, such as `Array.prototype` or `net.Socket`, from other processes and from the
 * simulator.
 *
 * Translated code and the guards announce each write. For a shared object, the process then saves its properties. At the end of
 * the turn it finds the changes and undoes them, and at the start of its next turn it applies them again.
 *
 * The code that finds and undoes patches runs while they are in place. It runs more often in a thread's first run, which reads
 * files. So it calls no method that a program could have replaced, and uses no iterator.
 */

import { EventEmitter } from 'node:events';
import Stream from 'node:stream';
import { BlockList, SocketAddress } from 'node:net';
import { inspect } from 'node:util';
import { PLAIN_REFLECT } from './builtins/language.js';

// Captured now, because a program may patch these functions too.
const { defineProperty, deleteProperty, getOwnPropertyDescriptor, getPrototypeOf, ownKeys, setPrototypeOf } =
  Reflect;
const { create, is } = Object;
const OBJECT_PROTOTYPE: object = Object.prototype;
const GLOBAL: object = globalThis;

/** The descriptors of an object, in a record without a prototype. */
type Properties = Record<PropertyKey, PropertyDescriptor | undefined>;
type Members = Record<PropertyKey, unknown>;

/** The key under which `Properties` stores the prototype of an object. */
const PROTOTYPE = Symbol('prototype');
const shared = new WeakSet<object>([globalThis]);

export function isShared(value: unknown): value is object {
  return shared.has(value as object);
}

/** Marks an object as shared by all processes, along with everything reachable through its properties and prototypes. */
export function share(value: unknown): void {
  if (Object(value) !== value || shared.has(value as object) || ArrayBuffer.isView(value)) return;
  shared.add(value as object);
  forEachIn(propertiesOf(value as object), (property) => share(property?.value));
}

const { getDefaultHighWaterMark, setDefaultHighWaterMark } = Stream;
const markOf = (forObjects: boolean): PropertyDescriptor => ({
  get: () => getDefaultHighWaterMark(forObjects),
  set: (value: number) => setDefaultHighWaterMark(forObjects, value),
});
export const HIGH_WATER_MARKS = Object.defineProperties({}, { bytes: markOf(false), objects: markOf(true) });

/** Marks the functions of a per-process object as shared, because they may belong to all processes. */
export function shareFunctions(owner: unknown): void {
  if (typeof owner === 'function') share(owner);
  else if (typeof owner === 'object' && owner !== null)
    forEachIn(propertiesOf(owner), (property) => {
      if (typeof property?.value === 'function') share(property.value);
    });
}

/** The names of an object's settings that Node keeps behind setters, where a comparison of properties would miss a change. */
function settingsOf(owner: object): readonly string[] {
  if (owner === HIGH_WATER_MARKS) return ['bytes', 'objects'];
  return owner === EventEmitter ? ['defaultMaxListeners', 'captureRejections'] : [];
}

share([
  inspect.defaultOptions,
  EventEmitter.EventEmitterAsyncResource,
  BlockList,
  SocketAddress,
  process.allowedNodeEnvironmentFlags,
]);
// These prototypes are not reachable through any property.
for (const value of [
  globalThis,
  [].keys(),
  new Map().keys(),
  new Set().keys(),
  ''[Symbol.iterator](),
  ''.matchAll(/./g),
  function* () {},
  async function* () {},
  async () => {},
])
  share(getPrototypeOf(value));

function forEach<Item>(items: readonly Item[], use: (item: Item) => void): void {
  for (let at = 0; at < items.length; at += 1) use(items[at] as Item);
}

function forEachIn(
  properties: Properties,
  use: (property: PropertyDescriptor | undefined, key: PropertyKey) => void,
): void {
  forEach(ownKeys(properties), (key) => use(properties[key], key));
}

function propertiesOf(owner: object): Properties {
  const properties = create(null) as Properties;
  properties[PROTOTYPE] = { value: getPrototypeOf(owner) };
  forEach(ownKeys(owner), (key) => (properties[key] = getOwnPropertyDescriptor(owner, key)));
  forEach(settingsOf(owner), (key) => (properties[key] = { value: (owner as Members)[key] }));
  return properties;
}

function put(owner: object, key: PropertyKey, property: PropertyDescriptor | undefined): void {
  if (property === undefined) deleteProperty(owner, key);
  else if (key === PROTOTYPE) setPrototypeOf(owner, property.value as object | null);
  else if (property.configurable === undefined) (owner as Members)[key] = property.value;
  else defineProperty(owner, key, property);
}

function isSame(a: Members | undefined, b: Members | undefined): boolean {
  return (
    is(a?.['value'], b?.['value']) &&
    a?.['get'] === b?.['get'] &&
    a?.['set'] === b?.['set'] &&
    a?.['writable'] === b?.['writable'] &&
    a?.['enumerable'] === b?.['enumerable']
  );
}

interface Patch {
  readonly key: PropertyKey;
  readonly plain: PropertyDescriptor | undefined;
  readonly patched: PropertyDescriptor | undefined;
}

/**
 * The parts of a shared object that an assignment or a `delete` can change. Comparing two snapshots is much faster than comparing
 * descriptors.
 */
interface Snapshot {
  readonly prototype: object | null;
  readonly keyCount: number;
  readonly keys: readonly PropertyKey[];
  readonly values: readonly unknown[];
}

interface Touched {
  readonly owner: object;
  /** The object's properties without the process's patches. Set from the first write of a turn until the turn ends. */
  plain: Properties | undefined;
  patches: readonly Patch[];
  /** Set from a call of `without` to the next announcement. Only a write that was already in progress can happen meanwhile. */
  snapshot?: Snapshot | undefined;
  /** The patches that `without` undoes. */
  disturbing?: readonly Patch[] | undefined;
}

export class Patches {
  readonly #touched: Touched[] = [];

  /** Must be called before the process writes to a shared object. */
  announce(owner: object): void {
    const all = this.#touched;
    let at = 0;
    while (at < all.length && all[at]?.owner !== owner) at += 1;
    const touched = (all[at] ??= { owner, plain: undefined, patches: [] });
    touched.snapshot = undefined;
    if (touched.plain !== undefined) return;
    const plain = (touched.plain = propertiesOf(owner));
    forEach(touched.patches, (patch) => (plain[patch.key] = patch.plain));
    if (owner === inspect) this.announce(inspect.defaultOptions);
  }

  /** Announces all touched objects again, for a write that was announced in an earlier turn, as in `Array.x = await y`. */
  announceAgain(): void {
    forEach(this.#touched, ({ owner }) => this.announce(owner));
  }

  /** Patches existing properties with known values, which avoids comparing all properties of the object to find the changes. */
  set(owner: object, values: ReadonlyMap<PropertyKey, unknown>): void {
    const patches = [...values].map(([key, value]): Patch => {
      const plain = getOwnPropertyDescriptor(owner, key);
      return { key, plain, patched: { ...plain, value } };
    });
    this.#touched.push({ owner, plain: undefined, patches });
    this.apply();
  }

  /** Removes properties while the process runs. */
  hide(owner: object, keys: readonly PropertyKey[]): void {
    const patches = keys.map((key) => ({
      key,
      plain: getOwnPropertyDescriptor(owner, key),
      patched: undefined,
    }));
    this.#touched.push({ owner, plain: undefined, patches });
    this.apply();
  }

  apply(): void {
    forEach(this.#touched, ({ owner, patches }) =>
      forEach(patches, ({ key, patched }) => put(owner, key, patched)),
    );
  }

  /** @param goesOn the turn is only interrupted, perhaps between the announcement of a write and the write. */
  undo(goesOn = false): void {
    forEach(this.#touched, (touched) => {
      const { owner, plain } = touched;
      if (plain !== undefined) touched.patches = changesBetween(plain, propertiesOf(owner));
      touched.disturbing = touched.snapshot = undefined;
      if (!goesOn) touched.plain = undefined;
    });
    forEach(this.#touched, ({ owner, patches }) =>
      forEach(patches, ({ key, plain }) => put(owner, key, plain)),
    );
  }

  /**
   * Runs `call` with the process's patches undone, cheaply enough for thousands of calls. Patches that only add a global, a
   * static member or a method stay in place, so `call` must not test which of those exist.
   */
  without<Result>(call: () => Result): Result {
    forEach(this.#touched, (touched) => {
      const { owner, plain, snapshot } = touched;
      if (plain !== undefined && (snapshot === undefined || !isUnchanged(owner, snapshot))) {
        const present = propertiesOf(owner);
        touched.patches = changesBetween(plain, present);
        touched.snapshot = snapshotOf(owner, plain, present);
        touched.disturbing = undefined;
      }
      touched.disturbing ??= disturbingAmong(owner, touched.patches);
    });
    forEach(this.#touched, ({ owner, disturbing = [] }) =>
      forEach(disturbing, ({ key, plain }) => put(owner, key, plain)),
    );
    try {
      return call();
    } finally {
      forEach(this.#touched, ({ owner, disturbing = [] }) =>
        forEach(disturbing, ({ key, patched }) => put(owner, key, patched)),
      );
    }
  }
}

/** Whether the patch only adds a new member, and so cannot affect code that does not access that member by name. */
function isMereAddition(owner: object, { key, plain, patched }: Patch): boolean {
  if (plain !== undefined || owner === OBJECT_PROTOTYPE || key in (getPrototypeOf(owner) ?? {})) return false;
  if (owner === GLOBAL || owner === PLAIN_REFLECT) return true;
  // Symbol keys and `toJSON` can affect any code, because the JavaScript engine looks them up implicitly.
  if (typeof key !== 'string' || key === 'toJSON') return false;
  return typeof owner === 'function' || typeof patched?.value === 'function';
}

function disturbingAmong(owner: object, patches: readonly Patch[]): readonly Patch[] {
  const found: Patch[] = [];
  forEach(patches, (patch) => isMereAddition(owner, patch) || (found[found.length] = patch));
  return found;
}

function changesBetween(before: Properties, after: Properties): readonly Patch[] {
  const patches: Patch[] = [];
  function compare(key: PropertyKey): void {
    if (!isSame(before[key] as Members, after[key] as Members))
      patches[patches.length] = { key, plain: before[key], patched: after[key] };
  }
  forEach(ownKeys(after), compare);
  forEach(ownKeys(before), (key) => key in after || compare(key));
  return patches;
}

function snapshotOf(owner: object, plain: Properties, present: Properties): Snapshot {
  const keys: PropertyKey[] = [];
  const values: unknown[] = [];
  forEachIn(present, (property, key) => {
    if (key === PROTOTYPE || property === undefined || !('value' in property)) return;
    if (owner === GLOBAL && plain[key] === undefined) return;
    values[keys.length] = property.value;
    keys[keys.length] = key;
  });
  return { prototype: getPrototypeOf(owner), keyCount: keyCountOf(owner), keys, values };
}

function isUnchanged(owner: object, { prototype, keyCount, keys, values }: Snapshot): boolean {
  for (let at = 0; at < keys.length; at += 1)
    if (!is((owner as Members)[keys[at] as PropertyKey], values[at])) return false;
  return getPrototypeOf(owner) === prototype && keyCountOf(owner) === keyCount;
}

/** The number of an object's keys. It is 0 for the global object, because listing its keys is slow, and a new global disturbs nothing. */
function keyCountOf(owner: object): number {
  return owner === GLOBAL ? 0 : ownKeys(owner).length;
}
