/**
 * Keys, their revisions and their time to live.
 *
 * A key counts as absent, and as null in comparisons, once its expiry is applied from the log (`endKey`); its
 * revisions continue. Until then it exists, whatever any clock says.
 */

import { ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import { mapGet, mapSet } from '../collections/ordered-map.js';
import { logIndex, revision, type LogIndex } from '../machine/units.js';
import type { Expiry } from '../operations/command.js';
import type { HandledFields } from '../operations/handled-fields.js';
import type { Stamped } from '../operations/log-entry.js';
import { isEntityKey } from '../operations/entity-command.js';
import type { KeyEntry, KeyVersion } from '../operations/entries.js';
import {
  KeyValueCode,
  SetFlag,
  type DeleteOperation,
  type ExtendOperation,
  type KeyRead,
  type KeyValueOutcome,
  type KeyValueWrite,
  type ScanOperation,
  type SetOperation,
  type WriteConditions,
} from '../operations/key-value-command.js';
import { refusal } from '../operations/operation.js';
import { conditionsHold, type Found } from './conditions.js';
import {
  endOfLease,
  nextStamp,
  withRetention,
  type Answer,
  type Change,
  type Contents,
  type Separated,
} from './contents.js';
import { firstRevisionOf, hasRemovedAfter, mayHaveRemoved, revisionFloorOf } from './dead/removed.js';
import { beforeExtension } from './earlier-expiries.js';
import { NEVER_WRITTEN } from './key-entry.js';
import type { AtHand } from './mvcc/archived-revisions.js';
import { archiveVersions, closeArchive, openArchive, type NewVersion } from './mvcc/archiving.js';
import {
  isLive,
  keptVersions,
  remainsOfSet,
  versionAt,
  versionOf,
  wasLive,
  type Remains,
} from './mvcc/key-history.js';
import { mayChange } from './ranges/ownership.js';
import { readPage } from './scan.js';
import { intentOn } from './transactions/write-intents.js';
import { keptValue, shownValue } from './value-reference.js';

export function writeKey(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  operation: KeyValueWrite,
  apart: Separated,
): Change {
  switch (operation.type) {
    case 'Set':
      return setKey(contents, index, command, operation, apart);
    case 'Delete':
      return deleteKey(contents, command, operation, apart);
    case 'Extend':
      return extendKey(contents, index, command, operation);
  }
}

function setKey(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  operation: SetOperation,
  apart: Separated,
): Change {
  const current = mapGet(contents.keys, operation.key);
  // The leader has based its next writes of a new entity on the revision that it expects for this write. So the condition is
  // checked against the partition's first revision, which rises when dead keys are removed.
  const isNewEntity = current === undefined && contents.removed !== undefined && isEntityKey(operation.key);
  const found = isNewEntity
    ? { ...foundAs(current), revision: firstRevisionOf(contents) - 1 }
    : foundAs(current);
  if (!conditionsHold(operation, found)) {
    if (isEntityKey(operation.key)) {
      // The retry table does not record `mustRetry`, so the entity handles the message anew when it is sent again.
      const reason = 'the result of an earlier message to the entity was not written';
      return { contents, outcome: refusal(KeyValueCode.mustRetry), reason };
    }
    return { contents, outcome: outcomeOf(KeyValueCode.notSet, current) };
  }
  const remains = remainsOfSet((operation.flags & SetFlag.noRevision) !== 0, command);
  const fresh = {
    value: keptValue(operation.value, index, apart.separateFrom),
    lastModified: nextStamp(contents, command.stampedAt),
  };
  const life = lifetime(index, command, operation.expiresMs);
  const version =
    current === undefined
      ? firstVersion(contents, fresh, life, apart)
      : superseding(contents, current, remains, fresh, life, apart);
  return withVersion(contents, operation.key, KeyValueCode.set, version, apart);
}

function deleteKey(
  contents: Contents,
  { stampedAt }: Stamped,
  { key, conditions }: DeleteOperation,
  apart: Separated,
): Change {
  const current = mapGet(contents.keys, key);
  if (current === undefined || !isLive(current)) {
    return { contents, outcome: refusal(KeyValueCode.doesNotExist) };
  }
  if (isRefused(conditions, current)) return { contents, outcome: outcomeOf(KeyValueCode.notSet, current) };
  const fresh = { value: null, lastModified: nextStamp(contents, stampedAt), deleted: true };
  const version = superseding(contents, current, 'version', fresh, FOR_EVER, apart);
  return withVersion(contents, key, KeyValueCode.deleted, version, apart);
}

/** Replaces the key's time to live. Creates no new version: the value, the revision and `lastModified` stay. */
function extendKey(
  contents: Contents,
  index: LogIndex,
  command: Stamped,
  { key, expiresMs, conditions }: ExtendOperation,
): Change {
  const current = mapGet(contents.keys, key);
  if (current === undefined || !isLive(current)) {
    return { contents, outcome: refusal(KeyValueCode.doesNotExist) };
  }
  if (isRefused(conditions, current)) return { contents, outcome: outcomeOf(KeyValueCode.notSet, current) };
  const at = command.stampsExtension ? nextStamp(contents, command.stampedAt) : command.stampedAt;
  const extended = extendedEntry(current, index, command, expiresMs, at);
  const lastModified = command.stampsExtension ? at : contents.lastModified;
  return {
    contents: { ...contents, keys: mapSet(contents.keys, key, extended), lastModified },
    outcome: outcomeOf(KeyValueCode.extended, extended),
  };
}

function isRefused(conditions: WriteConditions | undefined, current: KeyEntry): boolean {
  return conditions !== undefined && !conditionsHold(conditions, foundAs(current));
}

/** The entry with a new time to live, which replaces the old one at the time `at`. */
export function extendedEntry(
  current: KeyEntry,
  index: LogIndex,
  command: Stamped,
  expiresMs: number | undefined,
  at: Timestamp,
): KeyEntry {
  const { isUndated: _, ...before } = command.keepsExpiry ? beforeExtension(current, at.wall) : current;
  const life = lifetime(index, command, expiresMs);
  return command.stampsExtension ? { ...before, ...life, extendedAt: at } : { ...before, ...life };
}

export type Lifetime = Pick<KeyEntry, 'expires' | 'expiresMs' | 'armedAt' | 'isUndated'>;

/** No time to live. */
export const FOR_EVER: Lifetime = { expires: ZERO_TIMESTAMP, expiresMs: 0, armedAt: logIndex(0) };

/** The expiry fields for a time to live of `expiresMs` that starts with the log entry at `index`; `FOR_EVER` without `expiresMs`. */
export function lifetime(
  index: LogIndex,
  { stampedAt, isUndated }: Stamped,
  expiresMs: number | undefined,
): Lifetime {
  if (expiresMs === undefined) return FOR_EVER;
  const life = { expires: endOfLease(stampedAt, expiresMs), expiresMs, armedAt: index };
  return isUndated ? { ...life, isUndated } : life;
}

interface Fresh {
  readonly value: KeyEntry['value'];
  readonly lastModified: Timestamp;
  readonly deleted?: boolean;
  /** The amount by which the revision number grows; absent for 1. */
  readonly revisions?: number;
}

/**
 * The key's entry after a new version. The common cases are written out as object literals, because this is a partition's hottest
 * path and its result lives longest. A spread would cost as much as the rest of a put.
 */
export function superseding(
  contents: Contents,
  current: KeyEntry | undefined,
  remains: Remains,
  fresh: Fresh,
  { expires, expiresMs, armedAt, isUndated }: Lifetime,
  apart: Separated,
): NewVersion {
  if (isUndated) {
    const dated = superseding(contents, current, remains, fresh, { expires, expiresMs, armedAt }, apart);
    return { ...dated, entry: { ...dated.entry, isUndated } };
  }
  const { value, lastModified, deleted = false, revisions: writes = 1 } = fresh;
  const { history, forgotten, paged } = keptVersions(contents, current, remains, apart);
  const openPage = current?.openPage;
  const next = revision(
    (current === undefined ? NEVER_WRITTEN : revisionFloorOf(contents, current.revision)) + writes,
  );
  const revisions = next - (current?.revision ?? NEVER_WRITTEN);
  const lapsedAt = ZERO_TIMESTAMP;
  if (revisions > 1) {
    const version = { value, revision: next, deleted, lastModified, expires, lapsedAt, revisions };
    const entry = { ...version, expiresMs, armedAt, history };
    return { entry: forgotten === undefined ? entry : { ...entry, forgotten }, paged, openPage };
  }
  if (forgotten === undefined) {
    const entry = {
      value,
      revision: next,
      deleted,
      lastModified,
      expires,
      lapsedAt,
      expiresMs,
      armedAt,
      history,
    };
    return { entry, paged, openPage };
  }
  const entry = {
    value,
    revision: next,
    deleted,
    lastModified,
    expires,
    lapsedAt,
    expiresMs,
    armedAt,
    history,
    forgotten,
  };
  return { entry, paged, openPage };
}

/**
 * The first version of a key that has no entry. Its revision is above those of all removed keys, because the key may have existed
 * before.
 */
export function firstVersion(
  contents: Contents,
  fresh: Fresh,
  life: Lifetime,
  apart: Separated,
  first: number = firstRevisionOf(contents),
): NewVersion {
  if (first === 0) return superseding(contents, undefined, 'nothing', fresh, life, apart);
  const above = { ...fresh, revisions: first + (fresh.revisions ?? 1) };
  const { entry } = superseding(contents, undefined, 'nothing', above, life, apart);
  return { entry: { ...entry, forgotten: revision(first - 1) }, paged: undefined, openPage: undefined };
}

function withVersion(
  contents: Contents,
  key: string,
  code: KeyValueCode,
  version: NewVersion,
  apart: Separated,
): Change {
  const { locks, sequences, transactions } = contents;
  const archive = openArchive(contents);
  const entry = archiveVersions(archive, key, version, apart);
  const keys = mapSet(contents.keys, key, entry);
  const next = withRetention(
    { keys, locks, sequences, transactions, lastModified: entry.lastModified },
    contents,
  );
  const outcome = outcomeOf(code, entry);
  const pages = closeArchive(archive, next);
  return pages === undefined ? { contents: next, outcome } : { contents: next, outcome, pages };
}

/** A deleted or expired key counts as absent for the existence flags, and as null for the comparison by value. */
function foundAs(current: KeyEntry | undefined): Found {
  if (current === undefined) return { exists: false, revision: NEVER_WRITTEN, value: null };
  const { revision } = current;
  return isLive(current)
    ? { exists: true, revision, value: current.value }
    : { exists: false, revision, value: null };
}

export function readKeys(contents: Contents, operation: KeyRead | ScanOperation, atHand: AtHand): Answer {
  if (operation.type === 'Scan') return readPage(contents, operation, atHand);
  const { key, revision: wanted, at } = operation;
  const entry = mapGet(contents.keys, key);
  if (entry === undefined) return withoutEntry(contents, operation);
  if (wanted === undefined && at === undefined) {
    const answer = seen(entry, operation, isLive(entry), atHand);
    const floor = operation.tombstone ? revisionFloorOf(contents, entry.revision) : entry.revision;
    if (floor === entry.revision) return answer;
    return { ...answer, outcome: { ...(answer.outcome as KeyValueOutcome), revisionFloor: floor } };
  }
  const known = { key, entry, contents, versionsOf: atHand.versionsOf };
  const found = at === undefined ? versionOf(known, revision(wanted ?? 0)) : versionAt(known, at);
  switch (found) {
    case 'elsewhere':
      return PAGE_NOT_LOADED;
    case 'forgotten':
      return noLongerKnown(operation);
    case 'none':
      return { outcome: refusal(KeyValueCode.doesNotExist) };
    default:
      // A read by revision ignores whether the version was later superseded, deleted or expired; a tombstone has no
      // value.
      return at === undefined
        ? seen({ ...found, expires: ZERO_TIMESTAMP }, operation, !found.deleted, atHand)
        : seen(found, operation, wasLive(found, at), atHand);
  }
}

/** Answers a read of a key that has no entry: the key was never written, or its entry was removed. */
function withoutEntry(contents: Contents, operation: KeyRead): Answer {
  const { key, revision: wanted, at, tombstone } = operation;
  const first = firstRevisionOf(contents);
  if (at === undefined ? mayHaveRemoved(contents, key, wanted ?? first) : hasRemovedAfter(contents, at, key))
    return noLongerKnown(operation);
  const outcome = absentOutcome(operation, first - 1);
  return { outcome: tombstone && first > 0 ? { ...outcome, lastModified: contents.lastModified } : outcome };
}

/** The outcome is a placeholder: the page must be loaded before the read can be answered. */
const PAGE_NOT_LOADED: Answer = { outcome: refusal(KeyValueCode.mustRetry), lacks: true };

/** The outcome for a key that does not exist. */
function absentOutcome({ tombstone }: KeyRead, last: number): KeyValueOutcome {
  const outcome = refusal(KeyValueCode.doesNotExist);
  return tombstone === true ? { ...outcome, revision: revision(last) } : outcome;
}

function seen(version: KeyVersion, operation: KeyRead, lives: boolean, { valueOf }: AtHand): Answer {
  const { type } = operation;
  if (!lives) return { outcome: absentOutcome(operation, version.revision) };
  if (type === 'Exists') return { outcome: outcomeOf(KeyValueCode.exists, version) };
  return { outcome: outcomeOf(KeyValueCode.got, version, shownValue(version.value, valueOf)) };
}

function noLongerKnown({ key, revision: wanted, at }: KeyRead): Answer {
  const what = at === undefined ? `revision ${wanted}` : `what it was at ${at.wall} ms`;
  const reason = `${what} of the key "${key}" is not known: not all of its superseded versions are kept`;
  return { outcome: refusal(KeyValueCode.errored), reason };
}

/**
 * Applies the expiry of a key, if it still has the same time to live. A key with a write intent does not expire:
 * reads wait until the intent is settled, and the key can expire after that.
 */
export function endKey(contents: Contents, { name, armedAt }: Expiry, at: Timestamp): Contents {
  const entry = mapGet(contents.keys, name);
  if (entry === undefined || entry.expiresMs === 0 || entry.armedAt !== armedAt) return contents;
  if (intentOn(contents, name) !== undefined) return contents;
  if (!mayChange(contents, name)) return contents;
  // The expiry gets a later timestamp than any scan so far, so further pages of such a scan, read at its time, still show the
  // key.
  const lapsedAt = nextStamp(contents, at);
  const ended = { ...entry, lapsedAt, expiresMs: 0, armedAt: logIndex(0) };
  return { ...contents, keys: mapSet(contents.keys, name, ended), lastModified: lapsedAt };
}

function outcomeOf(
  code: KeyValueCode,
  version: KeyVersion | undefined,
  value: KeyValueOutcome['value'] = null,
): KeyValueOutcome {
  const outcome = {
    code,
    revision: version?.revision ?? NEVER_WRITTEN,
    value,
    lastModified: version?.lastModified ?? ZERO_TIMESTAMP,
  };
  if (version === undefined || version.expires.node === 0) return outcome;
  return { ...outcome, expires: version.expires };
}

/** A new field takes effect here. A condition belongs in `conditions.ts`, which transactions share. */
export type Handled = HandledFields<
  KeyValueWrite | KeyRead,
  {
    Set: 'key' | 'value' | 'flags' | 'compareValue' | 'compareRevision' | 'expiresMs' | 'ephemeral';
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Extend: 'key' | 'expiresMs' | 'conditions' | 'ephemeral';
    Get: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Exists: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
  }
>;
