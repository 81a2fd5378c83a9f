/**
 * A key as the transaction sees it: the state that was committed when the transaction first used it, with the
 * transaction's own writes applied.
 *
 * Pure functions. The caller has read the committed key where `readsFirst` requires it.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import { revision } from '../machine/units.js';
import type { HandledFields } from '../operations/handled-fields.js';
import {
  CONDITION_FLAGS,
  conditionsIn,
  hasCondition,
  KeyValueCode,
  SetFlag,
  type KeyValueOutcome,
  type KeyValueWrite,
  type PageItem,
  type SetOperation,
  type Value,
} from '../operations/key-value-command.js';
import { conditionsHold, type Found } from '../partition/conditions.js';
import { endOfLease } from '../partition/contents.js';
import { refusal } from '../operations/operation.js';
import type { Observation, StagedWrite } from '../operations/transaction-command.js';
import type { KeyBase, KeyView, SessionWrite } from './session-state.js';
import { NEVER_WRITTEN } from '../partition/key-entry.js';

/** The result of an operation: its outcome, and the key afterwards. */
export interface Viewed {
  readonly outcome: KeyValueOutcome;
  readonly view: KeyView;
}

/** Whether the key exists, as the transaction sees it. */
export function isThere({ staged, base }: KeyView): boolean {
  if (staged === undefined || staged.type === 'Extend') return base.exists;
  return staged.type === 'Set';
}

export function revisionIn({ staged, base }: KeyView): number {
  if (staged === undefined || staged.type === 'Extend') return base.revision;
  return (base.unwritten?.floor ?? base.revisionFloor ?? base.revision) + staged.revisions;
}

/** The value that the transaction has written, if any; no read is needed then. */
export function ownValue({ staged }: KeyView): { readonly value: Value } | undefined {
  if (staged === undefined || staged.type === 'Extend') return undefined;
  return { value: staged.type === 'Set' ? staged.value : null };
}

/** Whether the committed state of the key must be read before this write can be executed. */
export function readsFirst(view: KeyView | undefined, operation: SessionWrite): boolean {
  if (view === undefined) return true;
  return hasCondition(operation, SetFlag.ifEqualToValue) && ownValue(view) === undefined && isThere(view);
}

/** Executes a read. `value` is the committed one. */
export function readView(view: KeyView, type: 'Get' | 'Exists', value: Value, stamp: Timestamp): Viewed {
  const own = ownValue(view);
  const observed = view.observed || own === undefined;
  const seen = { ...view, observed };
  if (!isThere(view)) return { outcome: refusal(KeyValueCode.doesNotExist), view: seen };
  const code = type === 'Get' ? KeyValueCode.got : KeyValueCode.exists;
  const shown = outcomeOf(code, view, stamp);
  const read = own === undefined ? value : own.value;
  return { outcome: type === 'Get' ? { ...shown, value: read } : shown, view: seen };
}

/**
 * The item that a scan shows for the key, given the committed `item` and the transaction's own write; undefined if the key does
 * not exist.
 */
export function itemOf(view: KeyView, item: PageItem | undefined, stamp: Timestamp): PageItem | undefined {
  const { staged, stagedExpires, key } = view;
  if (staged === undefined) return item;
  if (staged.type === 'Delete') return undefined;
  if (staged.type === 'Set') {
    const own = { key, value: staged.value, revision: revision(revisionIn(view)), lastModified: stamp };
    return stagedExpires === undefined ? own : { ...own, expires: stagedExpires };
  }
  if (item === undefined) return undefined;
  const lasting = withoutExpiry(item);
  return stagedExpires === undefined ? lasting : { ...lasting, expires: stagedExpires };
}

function withoutExpiry({ expires: _, ...item }: PageItem): PageItem {
  return item;
}

/** Executes a write. `value` is the committed one, if `readsFirst` required it. */
export function writeView(view: KeyView, operation: SessionWrite, value: Value, stamp: Timestamp): Viewed {
  const before = dependsOnBase(view, operation) ? { ...view, observed: true } : view;
  if (operation.type !== 'Set' && !isThere(before))
    return { outcome: refusal(KeyValueCode.doesNotExist), view: before };
  const conditions = conditionsIn(operation);
  if (conditions !== undefined && !conditionsHold(conditions, foundAs(before, value))) {
    return { outcome: outcomeOf(KeyValueCode.notSet, before, stamp), view: before };
  }
  switch (operation.type) {
    case 'Set':
      return setView(before, operation, stamp);
    case 'Delete': {
      const staged = { type: 'Delete', key: view.key, revisions: writesOf(before) + 1 } as const;
      return withStaged(before, KeyValueCode.deleted, staged, undefined, stamp);
    }
    case 'Extend': {
      const { expiresMs } = operation;
      const lifetime = expiresMs === 0 ? {} : { expiresMs };
      const expires = expiresMs === 0 ? undefined : endOfLease(stamp, expiresMs);
      return withStaged(before, KeyValueCode.extended, extended(before, lifetime), expires, stamp);
    }
  }
}

/** Whether the outcome of a write depends on the committed state. A set without conditions does not. */
function dependsOnBase(view: KeyView, operation: SessionWrite): boolean {
  if (hasCondition(operation, SetFlag.ifEqualToRevision)) return true;
  if (operation.type === 'Set' && !hasCondition(operation, CONDITION_FLAGS)) return false;
  return ownValue(view) === undefined;
}

function writesOf({ staged }: KeyView): number {
  return staged === undefined || staged.type === 'Extend' ? 0 : staged.revisions;
}

function setView(view: KeyView, operation: SetOperation, stamp: Timestamp): Viewed {
  const { key, flags, expiresMs } = operation;
  const staged: StagedWrite = {
    type: 'Set',
    key,
    value: operation.value,
    revisions: writesOf(view) + 1,
    ...((flags & SetFlag.noRevision) !== 0 && { noRevision: true }),
    ...(expiresMs !== undefined && { expiresMs }),
  };
  const expires = expiresMs === undefined ? undefined : endOfLease(stamp, expiresMs);
  return withStaged(view, KeyValueCode.set, staged, expires, stamp);
}

/** The state of the key before a write, with the committed value unless the transaction has written one. */
function foundAs(view: KeyView, committed: Value): Found {
  const exists = isThere(view);
  const own = ownValue(view);
  const value = own === undefined ? committed : own.value;
  return { exists, revision: revisionIn(view), value: exists ? value : null };
}

function extended({ key, staged }: KeyView, lifetime: { readonly expiresMs?: number }): StagedWrite {
  if (staged?.type !== 'Set') return { type: 'Extend', key, ...lifetime };
  const { value, revisions, noRevision } = staged;
  return { type: 'Set', key, value, revisions, ...(noRevision && { noRevision }), ...lifetime };
}

function withStaged(
  before: KeyView,
  code: KeyValueCode,
  staged: StagedWrite,
  expires: Timestamp | undefined,
  stamp: Timestamp,
): Viewed {
  // `Object.assign` and `delete` are many times faster than a spread that leaves `stagedExpires` out.
  const view: Omit<KeyView, 'stagedExpires'> & { stagedExpires?: Timestamp } = Object.assign({}, before, {
    staged,
  });
  if (expires !== undefined) view.stagedExpires = expires;
  else if (view.stagedExpires !== undefined) delete view.stagedExpires;
  return { outcome: outcomeOf(code, view, stamp), view };
}

function outcomeOf(code: KeyValueCode, view: KeyView, stamp: Timestamp): KeyValueOutcome {
  const { staged, stagedExpires, base } = view;
  const lastModified = staged === undefined || staged.type === 'Extend' ? base.lastModified : stamp;
  const expires = staged === undefined ? base.expires : stagedExpires;
  const outcome = { code, revision: revision(revisionIn(view)), value: null, lastModified };
  return expires === undefined ? outcome : { ...outcome, expires };
}

/** The committed state of the key, from the outcome of a read. */
export function baseOf(outcome: KeyValueOutcome): KeyBase {
  const { code, revision: at, lastModified, expires, revisionFloor } = outcome;
  const floor = revisionFloor !== undefined && { revisionFloor };
  if (code === KeyValueCode.doesNotExist) {
    const absent = { exists: false, revision: at, lastModified: ZERO_TIMESTAMP, ...floor };
    if (lastModified.node === 0) return absent;
    return { ...absent, revision: NEVER_WRITTEN, unwritten: { at: lastModified, floor: at } };
  }
  return { exists: true, revision: at, lastModified, ...(expires !== undefined && { expires }), ...floor };
}

type Compared = Pick<KeyBase, 'exists' | 'revision' | 'expires'>;

export function sameBase(a: Compared, b: Compared): boolean {
  const sameExpiry = compareTimestamps(a.expires ?? ZERO_TIMESTAMP, b.expires ?? ZERO_TIMESTAMP) === 0;
  return a.exists === b.exists && a.revision === b.revision && sameExpiry;
}

export function observationOf({ key, base }: KeyView): Observation {
  if (base.exists) {
    const { expires = ZERO_TIMESTAMP } = base;
    return { type: 'Key', key, exists: true, revision: revision(base.revision), expires };
  }
  const observation = { type: 'Key', key, exists: false, revision: revision(base.revision) } as const;
  return base.unwritten === undefined ? observation : { ...observation, at: base.unwritten.at };
}

/** A new field must work in a transaction too. If the commit needs it, add it to `StagedWrite`. */
export type Handled = HandledFields<
  KeyValueWrite,
  {
    Set: 'key' | 'value' | 'flags' | 'compareValue' | 'compareRevision' | 'expiresMs' | 'ephemeral';
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Extend: 'key' | 'expiresMs' | 'conditions' | 'ephemeral';
  }
>;
