/** The methods of a `Map` and a `Set` in a draft. `this` is the proxy that the handler has. */

import {
  forgetMember,
  givenOut,
  memberGivenOut,
  memberMeant,
  takenIn,
  viewOf,
  type View,
} from './draft-view.js';

type AnyMap = Map<unknown, unknown>;
type AnySet = Set<unknown>;
type ViewOf<Draft> = View & { readonly draft: Draft };

function opened<Draft = AnyMap | AnySet>(proxy: object): ViewOf<Draft> {
  return viewOf(proxy) as ViewOf<Draft>;
}

const OF_BOTH = {
  has(this: object, given: unknown): boolean {
    const view = opened(this);
    return view.draft.has(memberMeant(view, given));
  },
  delete(this: object, given: unknown): boolean {
    const view = opened(this);
    const member = memberMeant(view, given);
    forgetMember(view, member);
    return view.draft.delete(member);
  },
  clear(this: object): void {
    const view = opened(this);
    view.members = undefined;
    view.draft.clear();
  },
  *keys(this: object): Generator {
    const view = opened(this);
    for (const member of view.draft.keys()) yield memberGivenOut(view, member);
  },
  forEach(this: AnyMap, visit: (value: unknown, key: unknown, all: object) => void, self?: unknown): void {
    for (const [key, value] of this.entries()) visit.call(self, value, key, this);
  },
};

function* entriesOfMap(this: object): Generator<[unknown, unknown]> {
  const view = opened<AnyMap>(this);
  for (const key of view.draft.keys())
    yield [memberGivenOut(view, key), givenOut(view, key, view.draft.get(key))];
}

export const MAP_METHODS: object = {
  ...OF_BOTH,
  get(this: object, given: unknown): unknown {
    const view = opened<AnyMap>(this);
    const key = memberMeant(view, given);
    return givenOut(view, key, view.draft.get(key));
  },
  set(this: object, key: unknown, value: unknown): object {
    if (viewOf(key) !== undefined)
      throw new TypeError('a part of the state cannot be the key of a Map: use a string or a number');
    const view = opened<AnyMap>(this);
    view.draft.set(memberMeant(view, key), takenIn(view, value));
    return this;
  },
  getOrInsert(this: AnyMap, key: unknown, value: unknown): unknown {
    return (this.has(key) ? this : this.set(key, value)).get(key);
  },
  getOrInsertComputed(this: AnyMap, key: unknown, make: (key: unknown) => unknown): unknown {
    return (this.has(key) ? this : this.set(key, make(key))).get(key);
  },
  *values(this: object): Generator {
    const view = opened<AnyMap>(this);
    for (const key of view.draft.keys()) yield givenOut(view, key, view.draft.get(key));
  },
  entries: entriesOfMap,
  [Symbol.iterator]: entriesOfMap,
};

/** Newer engines have these. They need a real `Set`. */
const SET_OPERATIONS = [
  'union',
  'intersection',
  'difference',
  'symmetricDifference',
  'isSubsetOf',
  'isSupersetOf',
  'isDisjointFrom',
].filter((name) => name in Set.prototype);

const MARK = Symbol('mark');

/** Makes a draft a new object of the next state. Two drafts of one earlier object would otherwise become one member of a `Set`. */
function markChanged(draft: object): void {
  if (draft instanceof Map) draft.set(MARK, true).delete(MARK);
  else if (draft instanceof Set) draft.add(MARK).delete(MARK);
  else if (Reflect.set(draft, MARK, true)) Reflect.deleteProperty(draft, MARK);
}

export const SET_METHODS: object = {
  ...OF_BOTH,
  add(this: AnySet, value: unknown): object {
    const view = opened<AnySet>(this);
    if (this.has(value)) return this;
    // Immer turns such a member into text while it makes the next state, which leaves drafts in the list.
    if (Array.isArray(value) && viewOf(value) !== undefined)
      throw new TypeError('a list of the state cannot be added to a Set: add a copy, such as [...list]');
    const member = takenIn(view, value);
    if (member !== value) markChanged(member as object);
    view.draft.add(member);
    return this;
  },
  *entries(this: AnySet): Generator<[unknown, unknown]> {
    for (const member of this) yield [member, member];
  },
  values: OF_BOTH.keys,
  [Symbol.iterator]: OF_BOTH.keys,
  ...Object.fromEntries(
    SET_OPERATIONS.map((name) => [
      name,
      function (this: AnySet, other: unknown): unknown {
        return (Reflect.get(Set.prototype, name) as (other: unknown) => unknown).call(new Set(this), other);
      },
    ]),
  ),
};
