/** The proxy that a handler gets for a draft of immer. */

import { current } from 'immer';
import { isObject } from './copies.js';
import { MAP_METHODS, SET_METHODS } from './draft-collections.js';
import { givenOut, storeLoansBelow, takenIn, VIEW, type View } from './draft-view.js';
import { isPlainFields } from './field-changes.js';

/** Immer reads this field of whatever it is given, as in `current(part)`. It must then see the changes of dates and bytes too. */
const OF_IMMER = Symbol.for('immer-state');

/** `console.log` goes past the traps, and looks at the target. */
const SHOWN = {
  [Symbol.for('nodejs.util.inspect.custom')](this: object): object {
    return current(this);
  },
};

/** All proxies share these targets. With the draft as its target, each use of a proxy would call a second trap of immer. */
const OBJECT: object = { ...SHOWN };
const LIST: object = Object.assign([], SHOWN);
const MAP = collectionWith(Map.prototype, MAP_METHODS);
const SET = collectionWith(Set.prototype, SET_METHODS);

function collectionWith(prototype: object, methods: object): object {
  return Object.create(Object.assign(Object.create(prototype) as object, methods, SHOWN)) as object;
}

export function proxyOf(view: View): object {
  const { base } = view;
  if (Array.isArray(base)) return new Proxy(LIST, new Traps(view, false, base));
  if (base instanceof Map) return new Proxy(MAP, new Traps(view, true));
  if (base instanceof Set) return new Proxy(SET, new Traps(view, true));
  return new Proxy(OBJECT, new Traps(view, false, isPlainFields(base) ? base : undefined));
}

class Traps implements ProxyHandler<object> {
  readonly #view: View;
  readonly #isCollection: boolean;
  /** Until the first assignment, the earlier state has the same names and scalars as the draft, and is far faster to read. */
  #unassigned: object | undefined;

  constructor(view: View, isCollection: boolean, unassigned?: object) {
    this.#view = view;
    this.#isCollection = isCollection;
    this.#unassigned = unassigned;
  }

  #draft(): Record<PropertyKey, unknown> {
    if (!this.#view.session.isOver) return this.#view.draft as Record<PropertyKey, unknown>;
    throw new TypeError(
      'a part of the state is used after its step. It is a draft: do not keep it in a variable, a frozen object, an instance of a class or the key of a Map',
    );
  }

  get(target: object, name: PropertyKey): unknown {
    const draft = this.#draft();
    if (name === VIEW) return this.#view;
    if (name === OF_IMMER) {
      storeLoansBelow(this.#view);
      return draft[name];
    }
    if (this.#isCollection && name !== 'size') return Reflect.get(target, name);
    if (this.#unassigned !== undefined) {
      const value = (this.#unassigned as typeof draft)[name];
      if (!isObject(value)) return value;
    }
    return givenOut(this.#view, name, draft[name]);
  }

  set(_: object, name: PropertyKey, value: unknown): boolean {
    if (this.#isCollection)
      throw new TypeError(
        `a Map or a Set of the state cannot store the field "${String(name)}": use set or add`,
      );
    const draft = this.#draft();
    this.#unassigned = undefined;
    // Immer ignores a change between 0 and -0.
    if (value === 0 && Object.is(draft[name], -value)) draft[name] = null;
    draft[name] = takenIn(this.#view, value);
    return true;
  }

  deleteProperty(_: object, name: PropertyKey): boolean {
    this.#unassigned = undefined;
    return this.#isCollection || Reflect.deleteProperty(this.#draft(), name);
  }

  has(target: object, name: PropertyKey): boolean {
    const draft = this.#draft();
    return name in (this.#isCollection ? target : (this.#unassigned ?? draft));
  }

  ownKeys(): (string | symbol)[] {
    return this.#isCollection ? [] : Reflect.ownKeys(this.#draft());
  }

  getOwnPropertyDescriptor(_: object, name: PropertyKey): PropertyDescriptor | undefined {
    return this.#isCollection ? undefined : Reflect.getOwnPropertyDescriptor(this.#draft(), name);
  }

  getPrototypeOf(target: object): object | null {
    const draft = this.#draft();
    if (this.#isCollection) return target === MAP ? Map.prototype : Set.prototype;
    return Reflect.getPrototypeOf(this.#unassigned ?? draft);
  }

  defineProperty(): never {
    return refuse('Object.defineProperty');
  }

  setPrototypeOf(): never {
    return refuse('Object.setPrototypeOf');
  }

  preventExtensions(): never {
    return refuse('Object.freeze');
  }
}

function refuse(call: string): never {
  throw new TypeError(`${call} cannot change a part of the state, which is a draft: use it on a copy`);
}
