/**
 * Writes the files (parts) of a backup from a cut: a consistent view of all partitions at one timestamp (`cut.ts`). A full backup
 * has every version up to that timestamp that the node keeps. An incremental backup has the versions after its parent's
 * timestamp. Neither needs the log.
 */

import { isLater, ZERO_TIMESTAMP, type Timestamp } from '../clock/hybrid-clock.js';
import { groupId, revision, type GroupId } from '../machine/units.js';
import type { KeyEntry, KeyVersion } from '../operations/entries.js';
import { longestOf } from '../partition/locks.js';
import { hasRemovedAfter } from '../partition/dead/removed.js';
import { NEVER_WRITTEN } from '../partition/key-entry.js';
import type { LockEntry } from '../partition/lock-entry.js';
import { isPlaceholder, revisionBefore, wasLive } from '../partition/mvcc/key-history.js';
import { withOwedSkip } from '../partition/sequence-skip.js';
import { isReference } from '../partition/value-reference.js';
import { CLUSTER_VERSIONS, hasFeature, versionInUse } from '../versions/cluster-version.js';
import type { KeyChange } from '../watches/change.js';
import { STORED_LOCKS, STORED_SEQUENCES } from '../wire/records/stored-maps.js';
import { forEachArchived, openArchiveReader, type ArchiveReader } from './archive-reader.js';
import { endOfMillisecond, partitionOf, type Images } from './cut.js';
import { forEachHashedKey } from './hashed-keys.js';
import { bytesOf, entryOf, nextEntry, openCursor, openImage, type Image } from './image.js';
import { spacesByHome, splitSpacesOf } from './layout.js';
import { withChecksum, type Manifest, type ManifestBody } from './manifest.js';
import { endPart, PART_BYTES, startParts, writeRecord, type PartWriter } from './parts.js';
import { policyVersionsOf } from './policy-history.js';
import { sequenceAt } from './sequence-at.js';
import { PAUSE, type Task } from './task.js';

export interface BackupPlan extends Pick<
  ManifestBody,
  'id' | 'requested' | 'substitution' | 'cluster' | 'node' | 'createdMs' | 'isPacked'
> {
  /** Undefined for a full backup. */
  readonly parent: Manifest | undefined;
  readonly partBytes?: number;
  /** Called for each key that has lost a version since the parent backup. A restore to a time in between may lack that version. */
  readonly onGap?: (key: string) => void;
}

/** The state of writing one partition into a backup. */
interface Capture {
  readonly images: Images;
  readonly before: Image;
  readonly after: Image;
  /** The parent's timestamp; zero for a full backup. */
  readonly since: Timestamp;
  readonly archive: ArchiveReader;
  readonly writer: PartWriter;
  readonly counts: { keys: number };
  readonly onGap: BackupPlan['onGap'];
}

const LOCKS_BETWEEN_PAUSES = 1_024;

/**
 * Writes the data files of a backup.
 *
 * @returns the manifest, which the host writes once it has made sure that those files are in the store.
 */
export function* captureBackup(images: Images, plan: BackupPlan): Task<Manifest> {
  const { parent, partBytes = PART_BYTES } = plan;
  const since = parent === undefined ? ZERO_TIMESTAMP : endOfMillisecond(parent.timeMs);
  const writer = startParts(plan.id, partBytes, plan.isPacked);
  const { layout, removed } = images;
  const policyVersions = policyVersionsOf(images);
  const heldLeaseMs = yield* longestHeldLease(images);
  const longestLeaseMs = longestLeaseOf(images);
  const ofCluster = {
    ...(removed && { removed }),
    ...(policyVersions.length > 0 && { policyVersions }),
    ...(heldLeaseMs > 0 && { heldLeaseMs }),
    ...(longestLeaseMs > 0 && { longestLeaseMs }),
  };
  const spaces = spacesByHome(layout);
  const counts = { keys: 0 };
  const archive = openArchiveReader(since);
  const open = (group: GroupId): Image => openImage('after', images.after, group);
  const captureOf = (after: Image): Capture => {
    const before = openImage('before', images.before, after.group);
    return { images, before, after, since, archive, writer, counts, onGap: parent && plan.onGap };
  };
  for (let number = 1; number <= layout.partitions; number += 1) {
    const home = groupId(number);
    yield* writeRecord(writer, { type: 'Partition', number, ...(number === 1 && ofCluster) });
    const hashed = captureOf(open(home));
    let capture = hashed;
    yield* forEachHashedKey({ layout, home, open }, spaces.get(home) ?? [], (image, key, entry) => {
      if (image !== capture.after) capture = captureOf(image);
      return captureKey(capture, key, entry);
    });
    yield* captureLocks(hashed);
    yield* captureSequences(hashed);
  }
  yield* endPart(writer);
  return withChecksum({
    ...plan,
    format: CLUSTER_VERSIONS[versionInUse(images.after.membership)].backupFormat,
    parent: parent ?? null,
    clusterId: images.after.identity?.cluster ?? '',
    partitions: layout.partitions,
    keySpaces: splitSpacesOf(layout),
    timeMs: images.at.wall,
    keys: counts.keys,
    parts: writer.parts,
  });
}

function* captureKey(capture: Capture, name: string, entry: KeyEntry): Task<void> {
  const { since, writer } = capture;
  // A key that retention has removed leaves no trace. If any was removed since the parent backup, list every remaining key, so
  // that a restore can tell which keys are gone.
  const namesAll = hasRemovedAfter(capture.images, since);
  if (!namesAll && !isLater(entry.lastModified, since) && !isLater(entry.expires, ZERO_TIMESTAMP)) return;
  let previous: KeyVersion | undefined;
  let isBegun = false;
  let newest: number = NEVER_WRITTEN;
  let hasGap = false;
  function* begin(): Task<void> {
    isBegun = true;
    capture.counts.keys += 1;
    yield* writeRecord(writer, {
      type: 'Key',
      name,
      ...(entry.forgotten === undefined ? {} : { forgotten: entry.forgotten }),
      ...(previous === undefined ? {} : { previous: { ...previous, value: null } }),
    });
  }
  yield* forEachVersion(capture, name, entry, function* (found, image) {
    const version = withoutLaterExpiry(found, capture.images.at);
    const follows = revisionBefore(version) === newest;
    newest = version.revision;
    if (!isLater(version.lastModified, since)) return void (previous = version);
    hasGap ||= !follows || version.isStripped === true;
    if (!isBegun) yield* begin();
    const value = isReference(version.value) ? yield* bytesOf(image, version.value) : version.value;
    yield* writeRecord(writer, { type: 'Version', version: { ...version, value } });
  });
  if (!isBegun && previous !== undefined && (namesAll || mayHaveChanged(previous, since))) yield* begin();
  if (hasGap) capture.onGap?.(name);
}

/**
 * Whether the expiry of a version may have changed since the parent backup. Extending a time to live leaves no timestamp. So
 * every version with a time to live counts as changed, unless it had already expired by then.
 */
function mayHaveChanged({ expires, lapsedAt }: KeyVersion, since: Timestamp): boolean {
  return expires.node !== 0 && (lapsedAt.node === 0 || isLater(lapsedAt, since));
}

export function withoutLaterExpiry(version: KeyVersion, at: Timestamp): KeyVersion {
  return isLater(version.lapsedAt, at) ? { ...version, lapsedAt: ZERO_TIMESTAMP } : version;
}

/**
 * Calls `visit` for the versions of a key up to the backup's timestamp, oldest first, each with the pinned state (image) that has
 * its value.
 */
function* forEachVersion(
  { images, before, after, archive }: Capture,
  key: string,
  entry: KeyEntry,
  visit: (version: KeyVersion, image: Image) => Task<void>,
): Task<void> {
  // If a key has changed since the timestamp, its version at the timestamp may be gone, or may have another expiry.
  const isValueGone = (version: KeyVersion): boolean =>
    version.isStripped === true && wasLive(version, images.at);
  const atCut =
    images.late.has(key) || isValueGone(entry)
      ? (images.early.get(key) ?? []).reduce<KeyVersion | undefined>(changed, yield* entryOf(before, key))
      : undefined;
  let isKept = false;
  function* visitKept(version: KeyVersion): Task<void> {
    if (isPlaceholder(version) || isLater(version.lastModified, images.at)) return;
    if (version.revision !== atCut?.revision) return yield* visit(version, after);
    if (isValueGone(version)) return;
    isKept = true;
    yield* visit({ ...version, expires: atCut.expires }, after);
  }
  const recent = [entry, ...entry.history].reverse();
  if (revisionBefore(recent[0] as KeyVersion) !== NEVER_WRITTEN)
    yield* forEachArchived(archive, { image: after, key, entry }, visitKept);
  for (const version of recent) yield* visitKept(version);
  if (atCut !== undefined && !isKept) yield* visit(atCut, before);
}

/** The version of a key after applying a change from the change feed to `current`. */
function changed(current: KeyVersion | undefined, change: KeyChange): KeyVersion | undefined {
  const { kind, value, expires, commitTimestamp: lastModified } = change;
  if (kind === 'extended') return current && { ...current, expires };
  const revisions = change.revision - (current?.revision ?? NEVER_WRITTEN);
  return {
    value,
    revision: revision(change.revision),
    deleted: kind === 'deleted',
    lastModified,
    expires,
    lapsedAt: ZERO_TIMESTAMP,
    ...(revisions > 1 ? { revisions } : {}),
  };
}

/** Captures the fencing tokens, and the holders. A state that is newer than the timestamp does no harm. */
function* captureLocks({ after, since, writer }: Capture): Task<void> {
  const locks = openCursor(after, STORED_LOCKS, '');
  for (let seen = 1; yield* nextEntry(locks); seen += 1) {
    const lock = locks.value as LockEntry;
    const { fencingToken, lastModified, owner, lapsed } = lock;
    const held = owner !== null && !lapsed && { expiresMs: longestOf(lock) };
    if (held || isLater(lastModified, since))
      yield* writeRecord(writer, { type: 'Lock', name: locks.key, fencingToken, ...held });
    if (seen % LOCKS_BETWEEN_PAUSES === 0) yield PAUSE;
  }
}

/** 0 for none. A node may apply the first parameters before it uses cluster version 10 itself. */
function longestLeaseOf({ layout, after }: Images): number {
  if (!hasFeature(after.membership, 'partitionParameters')) return 0;
  let longestMs = 0;
  for (let number = 1; number <= layout.partitions; number += 1)
    longestMs = Math.max(longestMs, partitionOf(after, groupId(number)).parameters?.longestLeaseMs ?? 0);
  return longestMs;
}

/** Release 0.8.0 waits for this lease without asking the operator. A longer lease blocks only its own lock there. */
const MAX_HELD_LEASE_MS = 600_000;

/** It covers the leases from before cluster version 10. */
function* longestHeldLease({ layout, after }: Images): Task<number> {
  let longestMs = 0;
  for (let number = 1; number <= layout.partitions; number += 1) {
    const locks = openCursor(openImage('after', after, groupId(number)), STORED_LOCKS, '');
    for (let seen = 1; yield* nextEntry(locks); seen += 1) {
      const leaseMs = longestOf(locks.value as LockEntry);
      if (leaseMs <= MAX_HELD_LEASE_MS) longestMs = Math.max(longestMs, leaseMs);
      if (seen % LOCKS_BETWEEN_PAUSES === 0) yield PAUSE;
    }
  }
  return longestMs;
}

/** Captures all sequences, even in an incremental backup, because a deleted sequence leaves no trace. */
function* captureSequences({ images, before, after, writer }: Capture): Task<void> {
  const partition = partitionOf(images.after, after.group);
  const earlier = openCursor(before, STORED_SEQUENCES, '');
  const later = openCursor(after, STORED_SEQUENCES, '');
  let hasEarlier = yield* nextEntry(earlier);
  let hasLater = yield* nextEntry(later);
  while (hasEarlier || hasLater) {
    const isInEarlier = hasEarlier && (!hasLater || earlier.key <= later.key);
    const isInLater = hasLater && (!hasEarlier || later.key <= earlier.key);
    const entry = sequenceAt(
      images.at,
      isInEarlier ? earlier.value : undefined,
      isInLater ? later.value : undefined,
    );
    if (entry !== undefined)
      yield* writeRecord(writer, { type: 'Sequence', entry: withOwedSkip(partition, entry) });
    if (isInEarlier) hasEarlier = yield* nextEntry(earlier);
    if (isInLater) hasLater = yield* nextEntry(later);
  }
}
