/** The model of keys after each committed command, and of the answers to reads of them. */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { sha256 } from '../../../../core/collections/sha256.js';
import type { KeyBound } from '../../../../core/keys/key-span.js';
import { bucketNamed, keySpaceOf } from '../../../../core/keys/partition-of-key.js';
import { NO_NODE, type Revision } from '../../../../core/machine/units.js';
import type { Outcome, Trim } from '../../../../core/operations/command.js';
import type { KeptValue, KeyEntry, KeyVersion } from '../../../../core/operations/entries.js';
import type { HandledFields } from '../../../../core/operations/handled-fields.js';
import {
  KeyValueCode,
  SetFlag,
  type KeyRead,
  type KeyValueOutcome,
  type KeyValueRead,
  type KeyValueWrite,
  type PageOutcome,
  type ScanOperation,
  type SetOperation,
  type Value,
  type WriteConditions,
} from '../../../../core/operations/key-value-command.js';
import type { StagedWrite } from '../../../../core/operations/transaction-command.js';
import { isEntityKey } from '../../../../core/operations/entity-command.js';
import { refusal } from '../../../../core/operations/operation.js';
import { MAX_HISTORY, MAX_UNPAGED_HISTORY } from '../../../../core/partition/key-entry.js';
import { isInBlocks, type HistoryPage } from '../../../../core/partition/mvcc/archived-revisions.js';
import { openPageOf } from '../../../../core/partition/mvcc/block-pages.js';
import { isReference } from '../../../../core/partition/value-reference.js';
import { PropertyBroken } from '../../../world/state.js';
import { NO_FLOORS, untilOfKey, untilOfRange, type Floors } from './floors.js';
import { latest, put, sameBytes, stateAt, type Timeline } from './timeline.js';

export interface KeyFact {
  readonly value: Value;
  readonly revision: number;
  readonly deleted: boolean;
  readonly lastModified: Timestamp;
  readonly expires: Timestamp;
  readonly lapsedAt: Timestamp;
  readonly expiresMs: number;
  readonly armedAt: number;
  /** The index at which a transaction last gave the key a time to live in this partition. That may count from an earlier entry. */
  readonly givenAt?: number | undefined;
  /** When this version last got another time to live. */
  readonly extendedAt?: Timestamp | undefined;
  /** Only its time to live ends it, and not its date. */
  readonly isUndated?: true | undefined;
  readonly before: Superseded | undefined;
  /** The earlier versions that a replica keeps in full or as a placeholder, newest first. */
  readonly kept: readonly KeyFact[];
  /** The kept versions up to this revision may have been trimmed; -1 for none. */
  readonly mayBeGone: number;
  /** The key has moved here from another partition, so the trimmed versions need not be the oldest ones. */
  readonly wasMoved?: true | undefined;
  /** `isStripped`: a replica has this version without its value. `isRemoved`: a replica has no entry of the key at all. */
  readonly isStripped?: true;
  readonly isRemoved?: true;
}

/** The complete list of a key's earlier versions. A replica keeps only some of them. */
interface Superseded {
  readonly fact: KeyFact;
  readonly older: Superseded | undefined;
}

/** The context in which the model executes a log entry: its index, its timestamp, and the partition's clock and limits on history. */
export interface Moment {
  /** Whether the write shares its log entry with others. It then changes nothing if it is put off. */
  readonly isJoined?: true;
  readonly index: number;
  readonly stampedAt: Timestamp;
  /** Whether an extension is a change with a timestamp. */
  readonly stampsExtension?: true | undefined;
  /** Whether a replica keeps the time of the first version of a run that writes without history replace. */
  readonly leavesPlaceholder?: true | undefined;
  readonly isUndated?: true | undefined;
  /** Returns the timestamp that a change would get now. */
  readonly next: () => Timestamp;
  /** Returns the timestamp for a change and advances the partition's clock to it, so that the next change gets a later one. */
  readonly stamp: () => Timestamp;
  /** The earliest time whose history must be kept; undefined for none. */
  readonly floor: Timestamp | undefined;
  /** Whether all superseded versions are kept, in history pages if necessary. */
  readonly paged: boolean;
  readonly floors: Floors;
}

export type Keys = Timeline<KeyFact>;

/** Whether this is the zero timestamp, which stands for "never". Only that timestamp has no node id. */
function isNever({ node }: Timestamp): boolean {
  return node === NO_NODE;
}

export function isThere(fact: KeyFact | undefined): fact is KeyFact {
  return fact !== undefined && !fact.deleted && isNever(fact.lapsedAt);
}

/** Only a placeholder is stripped but has not expired. */
function isPlaceholder(fact: KeyFact | undefined): boolean {
  return isThere(fact) && fact.isStripped === true;
}

/** The earlier versions that a replica keeps, without placeholders. */
export function versionsKept({ kept }: KeyFact): readonly KeyFact[] {
  return kept.filter((fact) => !isPlaceholder(fact));
}

/** Returns the model's state of a key, or undefined if replicas have removed the key's entry. */
export function unlessRemoved(fact: KeyFact | undefined): KeyFact | undefined {
  return fact?.isRemoved ? undefined : fact;
}

export function writeKey(keys: Keys, moment: Moment, operation: KeyValueWrite): KeyValueOutcome {
  const now = latest(keys, operation.key);
  if (operation.type === 'Set') return setKey(keys, moment, operation, now);
  if (!isThere(now)) return told(KeyValueCode.doesNotExist, 0, ZERO_TIMESTAMP, undefined);
  if (operation.conditions !== undefined && isRefused(operation.conditions, now, -1))
    return told(KeyValueCode.notSet, now.revision, now.lastModified, now.expires);
  if (operation.type === 'Delete') {
    const gone = {
      ...supersede(now, true, moment),
      value: null,
      deleted: true,
      lastModified: moment.stamp(),
    };
    put(keys, operation.key, moment.index, gone);
    return told(KeyValueCode.deleted, gone.revision, gone.lastModified, undefined);
  }
  const expires = later(moment.stampedAt, operation.expiresMs);
  const extendedAt = moment.stampsExtension ? moment.stamp() : now.extendedAt;
  const kept = {
    ...now,
    expires,
    expiresMs: operation.expiresMs,
    armedAt: moment.index,
    extendedAt,
    isUndated: moment.isUndated,
  };
  put(keys, operation.key, moment.index, kept);
  return told(KeyValueCode.extended, kept.revision, kept.lastModified, kept.expires);
}

/** @param absent the revision of a key without an entry. */
function isRefused(
  { flags, compareValue, compareRevision }: WriteConditions,
  now: KeyFact | undefined,
  absent: number,
): boolean {
  const there = isThere(now);
  const asked = (flag: number): boolean => (flags & flag) === flag;
  return (
    (asked(SetFlag.ifExists) && !there) ||
    (asked(SetFlag.ifNotExists) && there) ||
    (asked(SetFlag.ifEqualToValue) && !sameBytes(there ? now.value : null, compareValue)) ||
    (asked(SetFlag.ifEqualToRevision) && (unlessRemoved(now)?.revision ?? absent) !== compareRevision)
  );
}

function setKey(
  keys: Keys,
  moment: Moment,
  operation: SetOperation,
  now: KeyFact | undefined,
): KeyValueOutcome {
  const { key, value, flags, expiresMs } = operation;
  const entry = unlessRemoved(now);
  // The leader of a new entity predicts the revision of its record.
  const refused = isRefused(operation, now, isEntityKey(key) ? moment.floors.firstRevision - 1 : -1);
  // The leader handles the entity's message again.
  if (refused && isEntityKey(key)) return refusal(KeyValueCode.mustRetry);
  if (refused) {
    return told(
      KeyValueCode.notSet,
      entry?.revision ?? -1,
      entry?.lastModified ?? ZERO_TIMESTAMP,
      entry?.expires,
    );
  }
  const fact: KeyFact = {
    ...supersede(now, (flags & SetFlag.noRevision) === 0, moment),
    value,
    lastModified: moment.stamp(),
    ...(expiresMs === undefined
      ? {}
      : {
          expires: later(moment.stampedAt, expiresMs),
          expiresMs,
          armedAt: moment.index,
          isUndated: moment.isUndated,
        }),
  };
  put(keys, key, moment.index, fact);
  return told(KeyValueCode.set, fact.revision, fact.lastModified, fact.expires);
}

/** The entry from which a time to live counts. */
export type LeaseStart = Pick<Moment, 'index' | 'stampedAt' | 'isUndated'>;

/** Whether the entry at this index has given the key its time to live. */
export function isArmedBy({ armedAt, givenAt }: KeyFact, index: number): boolean {
  return armedAt === index || givenAt === index;
}

/** Applies a write of a transaction at its commit timestamp, and returns the key. */
export function publishKey(
  keys: Keys,
  moment: Moment,
  write: StagedWrite,
  at: Timestamp,
  leasesFrom: LeaseStart = moment,
): string {
  const { key } = write;
  const { index } = moment;
  const now = latest(keys, key);
  const life = (
    expiresMs: number | undefined,
  ): Pick<KeyFact, 'expires' | 'expiresMs' | 'armedAt' | 'givenAt' | 'isUndated'> =>
    expiresMs === undefined
      ? { expires: ZERO_TIMESTAMP, expiresMs: 0, armedAt: 0, isUndated: undefined }
      : {
          expires: later(leasesFrom.stampedAt, expiresMs),
          expiresMs,
          armedAt: leasesFrom.index,
          givenAt: index,
          isUndated: leasesFrom.isUndated,
        };
  if (write.type === 'Extend') {
    const extendedAt = moment.stampsExtension ? at : now?.extendedAt;
    if (now !== undefined) put(keys, key, index, { ...now, ...life(write.expiresMs), extendedAt });
    return key;
  }
  const fresh = supersede(now, write.type === 'Delete' || write.noRevision !== true, moment);
  const revision = fresh.revision - 1 + write.revisions;
  const fact =
    write.type === 'Delete'
      ? { ...fresh, revision, deleted: true, lastModified: at }
      : { ...fresh, revision, value: write.value, lastModified: at, ...life(write.expiresMs) };
  put(keys, key, index, fact);
  return key;
}

/** Creates the version of a key that follows `fact`. Unless `archived`, at most a placeholder of the superseded version is kept. */
function supersede(fact: KeyFact | undefined, archived: boolean, moment: Moment): KeyFact {
  const entry = unlessRemoved(fact);
  const revision = entry === undefined ? moment.floors.firstRevision : entry.revision + 1;
  if (fact !== undefined && revision <= fact.revision) {
    const detail = `at index ${moment.index} a key that had come to revision ${fact.revision} begins again at ${revision}`;
    throw new PropertyBroken('revisions never repeat', detail);
  }
  return {
    value: null,
    revision,
    deleted: false,
    lastModified: ZERO_TIMESTAMP,
    expires: ZERO_TIMESTAMP,
    lapsedAt: ZERO_TIMESTAMP,
    expiresMs: 0,
    armedAt: 0,
    before: fact === undefined ? undefined : { fact, older: fact.before },
    kept: entry === undefined ? [] : archived ? keptAfter(entry, moment) : keptWithout(entry, moment),
    mayBeGone: fact?.mayBeGone ?? -1,
    wasMoved: fact?.wasMoved,
  };
}

export function later({ node, wall, counter }: Timestamp, ms: number): Timestamp {
  return { node, wall: (wall + ms) as Timestamp['wall'], counter };
}

/** Expires a key, if its time to live is still the one that was set at index `armedAt`. */
export function endKey(keys: Keys, moment: Moment, key: string, armedAt: number): void {
  const now = latest(keys, key);
  if (!isThere(now) || now.expiresMs === 0 || now.armedAt !== armedAt) return;
  put(keys, key, moment.index, { ...now, lapsedAt: moment.stamp(), expiresMs: 0, armedAt: 0 });
}

function told(
  code: KeyValueCode,
  revision: number,
  lastModified: Timestamp,
  expires: Timestamp | undefined,
): KeyValueOutcome {
  const outcome = { code, revision: revision as Revision, value: null, lastModified };
  return expires === undefined || isNever(expires) ? outcome : { ...outcome, expires };
}

/**
 * Describes how a replica's entry of a key differs from the model; undefined if they match.
 *
 * @param pages the key's history pages, newest first; undefined if the settings use no pages.
 */
export function wrongEntry(
  fact: KeyFact | undefined,
  found: KeyEntry | undefined,
  pages: readonly HistoryPage[] | undefined,
): string | undefined {
  if (found === undefined && fact === undefined) return undefined;
  if (found === undefined || fact === undefined)
    return `${describeKey(found)}, but it must be ${describeKey(fact)}`;
  if (!sameVersion(fact, found)) return `${describeKey(found)}, but it must be ${describeKey(fact)}`;
  if (found.expiresMs !== fact.expiresMs || found.armedAt !== fact.armedAt) {
    return (
      `with ${found.expiresMs} ms to live from index ${found.armedAt} on, ` +
      `but it has ${fact.expiresMs} from ${fact.armedAt} on`
    );
  }
  if (compareTimestamps(found.extendedAt ?? ZERO_TIMESTAMP, fact.extendedAt ?? ZERO_TIMESTAMP) !== 0)
    return `as extended at ${found.extendedAt?.wall}, but that was at ${fact.extendedAt?.wall}`;
  if (found.isUndated !== fact.isUndated && fact.expiresMs > 0)
    return `${fact.isUndated ? 'not ' : ''}as undated`;
  const { history } = found;
  const kept = pages === undefined ? fact.kept : fact.kept.slice(0, history.length);
  const same = kept.length === history.length && kept.every((each, i) => sameVersion(each, history[i]));
  if (!same)
    return `with the history [${describeRevisions(history)}], but it must be [${describeRevisions(kept)}]`;
  const open = openPageOf('', found);
  return pages === undefined
    ? undefined
    : wrongPages(fact, history.length, open === undefined ? pages : [open, ...pages]);
}

function describeRevisions(versions: readonly { readonly revision: number }[]): string {
  return versions.map(({ revision }) => revision).join(' ');
}

/**
 * Checks that the history pages have the versions that are older than the `inHistory` ones in the key's entry. The caller has
 * checked the entry.
 */
function wrongPages(fact: KeyFact, inHistory: number, pages: readonly HistoryPage[]): string | undefined {
  if (inHistory > MAX_UNPAGED_HISTORY) return `with a history of ${inHistory}, more than there may be`;
  let rest = fact.kept.slice(inHistory);
  let newer = fact.kept[inHistory - 1] ?? fact;
  for (const page of pages) {
    while (fact.wasMoved && rest[0] && rest[0].revision > page.newest && rest[0].revision <= fact.mayBeGone) {
      newer = rest[0];
      rest = rest.slice(1);
    }
    const count = rest.findIndex(({ revision }) => revision < page.oldest);
    const versions = count < 0 ? rest : rest.slice(0, count);
    const newest = versions[0];
    const oldest = versions.at(-1);
    const isRight =
      newest?.revision === page.newest &&
      oldest?.revision === page.oldest &&
      (!isInBlocks(page.versions) ||
        page.versions.timesMs.join() ===
          versions.map(({ lastModified }) => lastModified.wall - page.since.wall).join()) &&
      compareTimestamps(oldest.lastModified, page.since) === 0 &&
      compareTimestamps(newer.lastModified, page.until) === 0;
    if (!isRight) {
      return `with a page of the revisions ${page.newest} to ${page.oldest}, but it must have [${describeRevisions(versions)}]`;
    }
    rest = rest.slice(versions.length);
    newer = oldest;
  }
  rest = rest.filter(({ revision }) => revision > fact.mayBeGone);
  return rest.length === 0 ? undefined : `without a page for the revisions [${describeRevisions(rest)}]`;
}

/** The versions that are kept when `fact` is superseded: all, or only the newest ones if there are no history pages. */
function keptAfter(fact: KeyFact, { paged }: Moment): readonly KeyFact[] {
  const all = [fact, ...fact.kept];
  return paged ? all : all.slice(0, MAX_HISTORY);
}

/** The versions that are kept when a write without history replaces `fact`. */
function keptWithout(fact: KeyFact, moment: Moment): readonly KeyFact[] {
  const [newest] = fact.kept;
  if (!moment.leavesPlaceholder || isPlaceholder(newest)) return fact.kept;
  const never = ZERO_TIMESTAMP;
  return keptAfter(
    { ...fact, value: null, deleted: false, expires: never, lapsedAt: never, isStripped: true },
    moment,
  );
}

/**
 * Marks the versions that a replica may trim from here on: those with too many newer versions, or that were superseded too long
 * ago. Versions that are visible at the floor or later, and the newest ones, are never marked. Returns the affected keys.
 *
 * Trimming is allowed but not required, because replicas trim in batches.
 */
export function trimKeys(keys: Keys, moment: Moment, { keep, before }: Trim): readonly string[] {
  const trimmed: string[] = [];
  for (const key of keys.keys()) {
    const now = latest(keys, key);
    if (now === undefined) continue;
    const isOver = (place: number): boolean => {
      const fact = now.kept[place];
      const until = now.kept[place - 1]?.lastModified;
      if (fact === undefined || until === undefined) return false;
      if (moment.floor !== undefined && compareTimestamps(until, moment.floor) > 0) return false;
      const isBeyond = keep > 0 && now.revision - fact.revision >= keep;
      return isBeyond || (!isNever(before) && compareTimestamps(until, before) < 0);
    };
    let first = MAX_HISTORY;
    while (first < now.kept.length && !isOver(first)) first += 1;
    const mayBeGone = now.kept[first]?.revision ?? -1;
    if (mayBeGone <= now.mayBeGone) continue;
    put(keys, key, moment.index, { ...now, mayBeGone });
    trimmed.push(key);
  }
  return trimmed;
}

function sameVersion(fact: KeyFact, found: KeyVersion | undefined): boolean {
  return (
    found !== undefined &&
    found.revision === fact.revision &&
    found.deleted === fact.deleted &&
    found.isStripped === fact.isStripped &&
    sameValue(found.value, fact.isStripped ? null : fact.value) &&
    compareTimestamps(found.lastModified, fact.lastModified) === 0 &&
    compareTimestamps(found.expires, fact.expires) === 0 &&
    compareTimestamps(found.lapsedAt, fact.lapsedAt) === 0
  );
}

/** Compares a replica's value with the model's. A value that is stored apart from its key is compared by its length and digest. */
function sameValue(kept: KeptValue, value: Value): boolean {
  if (!isReference(kept)) return sameBytes(kept, value);
  return value !== null && kept.bytes === value.length && kept.digest === sha256(value);
}

function describeValue(value: KeptValue): string {
  if (value === null) return 'no value';
  return isReference(value) ? `${value.bytes} bytes, ${value.digest}` : value.join(' ');
}

export function describeKey(fact: KeyFact | KeyEntry | undefined): string {
  if (fact === undefined) return 'as never written';
  if (fact.deleted) return `deleted at revision ${fact.revision}`;
  const value = `at revision ${fact.revision}, [${describeValue(fact.value)}]`;
  return isNever(fact.lapsedAt) ? value : `${value}, come to its end`;
}

/** The correct answer to a read. With `mayBeLost`, a replica may also answer that the version is no longer known. */
interface Truth {
  /** The version that the read must return; undefined if it must find no key. */
  readonly fact: KeyFact | undefined;
  readonly mayBeLost: boolean;
}

function truthAt(now: KeyFact | undefined, at: Timestamp, until: Timestamp): Truth {
  const absent = { fact: undefined, mayBeLost: compareTimestamps(at, until) < 0 };
  if (now === undefined) return absent;
  let fact: KeyFact | undefined = now;
  let newer = now;
  let past = now.before;
  while (fact !== undefined && compareTimestamps(fact.lastModified, at) > 0) {
    newer = fact;
    fact = past?.fact;
    past = past?.older;
  }
  // If the next version is trimmed, the replica cannot know until when this one was current.
  const isEndLost = newer !== now && !isTimeKept(now, newer);
  if (fact === undefined) return { fact, mayBeLost: absent.mayBeLost || isEndLost || now.mayBeGone >= 0 };
  const over = fact.deleted || (!isNever(fact.lapsedAt) && compareTimestamps(fact.lapsedAt, at) <= 0);
  const mayBeLost = isEndLost || (fact.isRemoved ? absent.mayBeLost : fact !== now && !isKept(now, fact));
  return over ? { fact: undefined, mayBeLost } : { fact, mayBeLost: mayBeLost || fact.isStripped === true };
}

/** Whether replicas have the version or its placeholder. */
function isTimeKept({ kept, mayBeGone }: KeyFact, { revision }: KeyFact): boolean {
  return revision > mayBeGone && kept.some((each) => each.revision === revision);
}

function isKept({ kept, mayBeGone }: KeyFact, version: KeyFact): boolean {
  return version.revision > mayBeGone && kept.includes(version);
}

function truthOf(
  now: KeyFact | undefined,
  operation: Exclude<KeyValueRead, ScanOperation>,
  floors: Floors,
): Truth {
  const { revision, at } = operation;
  if (revision !== undefined) {
    let fact = now;
    let past = now?.before;
    while (fact !== undefined && fact.revision !== revision) {
      fact = past?.fact;
      past = past?.older;
    }
    const isKnown =
      now === undefined || fact === undefined
        ? revision >= floors.firstRevision && revision > (now?.mayBeGone ?? -1)
        : !fact.isStripped && !fact.isRemoved && (fact === now || isKept(now, fact));
    return { fact: fact?.deleted === true ? undefined : fact, mayBeLost: !isKnown };
  }
  if (at !== undefined) return truthAt(now, at, untilOfKey(floors, operation.key));
  return { fact: isThere(now) ? now : undefined, mayBeLost: false };
}

/** Describes what is wrong with an answer to a read of the state at an index; undefined if it is right. */
export function wrongRead(
  keys: Keys,
  index: number,
  operation: KeyValueRead,
  outcome: Outcome,
  isServed: (key: string) => boolean = () => true,
  floors: Floors = NO_FLOORS,
): string | undefined {
  if (operation.type === 'Scan') {
    if (outcome.family !== 'page') return 'a page was asked for';
    return wrongPage(keys, index, operation, outcome, isServed, floors);
  }
  if (outcome.family !== undefined) return 'no key/value outcome';
  const now = stateAt(keys, operation.key, index);
  const { fact, mayBeLost } = truthOf(now, operation, floors);
  const { code } = outcome;
  // A trimmed version may be reported as lost, but never as another version. A read by revision may also report that the revision
  // does not exist.
  const isGone = code === KeyValueCode.doesNotExist && operation.revision !== undefined;
  if (mayBeLost && (code === KeyValueCode.errored || isGone)) return undefined;
  if (fact === undefined) {
    return code === KeyValueCode.doesNotExist ? undefined : `it was absent (${describeKey(now)})`;
  }
  const same =
    code === (operation.type === 'Get' ? KeyValueCode.got : KeyValueCode.exists) &&
    outcome.revision === fact.revision &&
    (operation.type === 'Exists' || sameBytes(outcome.value, fact.value)) &&
    compareTimestamps(outcome.lastModified, fact.lastModified) === 0;
  return same ? undefined : `it was ${describeKey(fact)}`;
}

function wrongPage(
  keys: Keys,
  index: number,
  operation: ScanOperation,
  outcome: PageOutcome,
  isServed: (key: string) => boolean,
  floors: Floors,
): string | undefined {
  const { at, limit, prefix, from, to } = operation;
  const { code, items, hasMore, lastKey } = outcome;
  const isAsked = (key: string): boolean =>
    key.startsWith(prefix) && isAfter(key, from) && isBefore(key, to) && (!hasMore || key <= lastKey);
  // The name of another bucket may begin with that of a key space.
  const isInSpace = (key: string): boolean =>
    operation.inRange !== true || keySpaceOf(key) === bucketNamed(prefix);
  const names = [...keys.keys()]
    .filter((key) => isAsked(key) && isInSpace(key) && isServed(key))
    .sort((a, b) => (a < b ? -1 : 1));
  const truths = names.map((key) => {
    const now = stateAt(keys, key, index);
    return {
      key,
      ...(at === undefined
        ? { fact: isThere(now) ? now : undefined, mayBeLost: false }
        : truthAt(now, at, untilOfKey(floors, key))),
    };
  });
  if (code === KeyValueCode.errored) {
    if (at !== undefined && compareTimestamps(at, untilOfRange(floors, operation)) < 0) return undefined;
    return truths.some(({ mayBeLost }) => mayBeLost) || (hasMore && at !== undefined)
      ? undefined
      : 'all of it is known';
  }
  if (code !== KeyValueCode.got) return 'there is a page';
  if (items.length > limit) return `no more than ${limit} keys were asked for`;
  if (hasMore && (lastKey === '' || !isAfter(lastKey, from)))
    return 'the next page would begin where this did';
  const expected = truths.filter(({ fact }) => fact !== undefined);
  const same =
    expected.length === items.length &&
    items.every((item, i) => {
      const { key, fact } = expected[i] ?? {};
      return item.key === key && item.revision === fact?.revision && sameBytes(item.value, fact.value);
    });
  if (same) return undefined;
  return `there were ${expected.map(({ key, fact }) => `${key} ${describeKey(fact)}`).join(', ') || 'no keys'}`;
}

function isAfter(key: string, bound: KeyBound | undefined): boolean {
  return bound === undefined || key > bound.key || (bound.inclusive && key === bound.key);
}

function isBefore(key: string, bound: KeyBound | undefined): boolean {
  return bound === undefined || key < bound.key || (bound.inclusive && key === bound.key);
}

/** The model repeats the effect of a new field. A workload must send it too. */
export type Handled = HandledFields<
  KeyValueWrite | KeyRead | ScanOperation,
  {
    Set: 'key' | 'value' | 'flags' | 'compareValue' | 'compareRevision' | 'expiresMs' | 'ephemeral';
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Extend: 'key' | 'expiresMs' | 'conditions' | 'ephemeral';
    Get: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Exists: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Scan:
      | 'prefix'
      | 'group'
      | 'afterMove'
      | 'inRange'
      | 'isOwnTime'
      | 'countsDead'
      | 'from'
      | 'to'
      | 'limit'
      | 'at'
      | 'statement'
      | 'mode'
      | 'ephemeral';
  }
>;
