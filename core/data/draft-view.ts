/**
 * What a handler has read from one draft of immer.
 *
 * A date or bytes of the earlier state are given out as a copy, which is called a loan. Only a loan that has changed goes into the
 * draft. So a read costs that one copy, and none of the list or `Map` around it.
 */

import { isDraft, original } from 'immer';
import { copyOf, isLeaf, isObject } from './copies.js';
import { isSameData } from './same-data.js';

/** What the views of one state share. */
export interface Session {
  /** The views that have made a loan. */
  readonly lenders: View[];
  isOver: boolean;
  readonly proxyOf: (view: View) => object;
}

export interface View {
  readonly session: Session;
  readonly draft: object;
  /** The part of the earlier state. */
  readonly base: object;
  /** What the handler gets. */
  proxy: object;
  /** By their drafts: the views that were read from this one, or put into it. */
  children: Map<object, View> | undefined;
  /** By field, index or key. */
  loans: Map<unknown, object> | undefined;
  /** The copies of the keys of a `Map` or of the members of a `Set`, in both directions. */
  members: { readonly copies: Map<unknown, object>; readonly originals: Map<unknown, object> } | undefined;
  /** A draft may contain itself. */
  isVisited: boolean;
}

/** A proxy gives its view under this key. */
export const VIEW: unique symbol = Symbol('view');

export function createView(session: Session, draft: object): View {
  const view: View = {
    session,
    draft,
    base: original(draft),
    proxy: draft,
    children: undefined,
    loans: undefined,
    members: undefined,
    isVisited: false,
  };
  view.proxy = session.proxyOf(view);
  return view;
}

export function viewOf(value: unknown): View | undefined {
  return isObject(value) ? (value as { readonly [VIEW]?: View })[VIEW] : undefined;
}

/** What the handler gets for the value that the draft has under this key. A value that the handler has put there stays itself. */
export function givenOut(view: View, key: unknown, value: unknown): unknown {
  if (!isObject(value)) return value;
  if (isDraft(value)) return childOf(view, value).proxy;
  if (!isLeaf(value) || value !== partOf(view.base, key)) return value;
  const known = view.loans?.get(key);
  if (known !== undefined) return known;
  if (view.loans === undefined) view.session.lenders.push(view);
  const copy = copyOf(value);
  (view.loans ??= new Map()).set(key, copy);
  return copy;
}

/** What the draft gets for a value of the handler. Immer itself finds the proxies inside a new value. */
export function takenIn(view: View, value: unknown): unknown {
  const child = viewOf(value);
  if (child === undefined) return value;
  (view.children ??= new Map()).set(child.draft, child);
  return child.draft;
}

function childOf(view: View, draft: object): View {
  let child = view.children?.get(draft);
  if (child === undefined)
    (view.children ??= new Map()).set(draft, (child = createView(view.session, draft)));
  return child;
}

function partOf(holder: object, key: unknown): unknown {
  return holder instanceof Map ? holder.get(key) : Reflect.get(holder, key as PropertyKey);
}

/** Puts the changed loans into the draft, unless the handler has replaced or removed their values. */
export function storeLoans({ draft, base, loans }: View): void {
  for (const [key, copy] of loans ?? []) {
    const lent = partOf(base, key);
    if (isSameData(lent, copy) || partOf(draft, key) !== lent) continue;
    if (draft instanceof Map) draft.set(key, copy);
    else Reflect.set(draft, key as PropertyKey, copy);
  }
}

/** `storeLoans` for a view and all that are below it. */
export function storeLoansBelow(view: View): void {
  if (view.session.lenders.length === 0 || view.isVisited) return;
  view.isVisited = true;
  storeLoans(view);
  for (const child of view.children?.values() ?? []) storeLoansBelow(child);
  view.isVisited = false;
}

/** What the handler gets for a key of a `Map`, or for a member of a `Set`. */
export function memberGivenOut(view: View, member: unknown): unknown {
  if (!isObject(member)) return member;
  if (isDraft(member)) return childOf(view, member).proxy;
  if (!(view.base as Set<unknown>).has(member)) return member;
  if (view.members === undefined) view.session.lenders.push(view);
  const { copies, originals } = (view.members ??= { copies: new Map(), originals: new Map() });
  if (!copies.has(member)) {
    const copy = copyOf(member);
    copies.set(member, copy);
    originals.set(copy, member);
  }
  return copies.get(member);
}

/** The key or the member that the handler means. */
export function memberMeant({ members }: View, given: unknown): unknown {
  return members?.originals.get(given) ?? viewOf(given)?.draft ?? given;
}

/** The copy of a removed member belongs to the handler, which may change it and add it again. */
export function forgetMember({ members }: View, member: unknown): void {
  members?.originals.delete(members.copies.get(member));
  members?.copies.delete(member);
}

/** @throws TypeError if the copy of a member has changed. A collection cannot replace a member and keep its place. */
export function checkMembers({ members }: View): void {
  for (const [member, copy] of members?.copies ?? [])
    if (!isSameData(member, copy))
      throw new TypeError(
        'a key of a Map, or a date or bytes in a Set, was changed in place: delete it, and add the changed value',
      );
}
