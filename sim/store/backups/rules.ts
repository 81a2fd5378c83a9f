/**
 * Checks backups. Every backup is restored to its own time, to its parent's time, and to a time between the two. The result is
 * compared with the reference model of the committed logs. The model gives all writes of a transaction one timestamp, so a partly
 * restored transaction shows up as a wrong key.
 */

import { chainOf } from '../../../core/backup/catalog.js';
import { endOfMillisecond } from '../../../core/backup/cut.js';
import { type Manifest } from '../../../core/backup/manifest.js';
import { BackupError } from '../../../core/backup/outcome.js';
import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../../core/clock/hybrid-clock.js';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { groupId, nodeId, wallMs } from '../../../core/machine/units.js';
import { MAX_EARLIER_EXPIRIES } from '../../../core/partition/earlier-expiries.js';
import { RETENTION_POLICIES_KEY } from '../../../core/operations/hold-command.js';
import { decodePolicies } from '../../../core/partition/mvcc/policies.js';
import { ownsKey } from '../../../core/partition/ranges/ownership.js';
import { describeSpan, type KeySpan } from '../../../core/keys/key-span.js';
import { isReplyKey } from '../../../core/keys/row-keys.js';
import { rangesOf, type PartitionMap } from '../../../core/placement/partition-map.js';
import { partitionOfKey } from '../../../core/keys/partition-of-key.js';
import { routeKey } from '../../../core/placement/routing.js';
import type { Reference } from '../check/reference.js';
import { isArmedBy, versionsKept, type KeyFact } from '../check/reference/keys.js';
import { sameBytes, stateAt } from '../check/reference/timeline.js';
import { PropertyBroken } from '../../world/state.js';
import { historiesOf, lastWithin, type History, type KeyMoment } from './key-histories.js';
import { catalogOf, type MemoryHost } from './memory-host.js';
import {
  restoreAndStart,
  type RestoredCluster,
  type RestoredKey,
  type RestoredPartition,
} from './restored.js';

export interface TakenBackup {
  readonly manifest: Manifest;
  /**
   * By group: the commit index when the backup began. `before` and `after` are the applied indexes in the two images (copies of
   * the node's state) from which the backup was made.
   */
  readonly committed: readonly number[];
  readonly before: readonly number[];
  readonly after: readonly number[];
  /** The ranges of the node's partition map at the second image. */
  readonly ranges: readonly KeySpan[];
}

export interface BackupRun {
  readonly files: MemoryHost['files'];
  readonly taken: readonly TakenBackup[];
  below(bound: number): number;
  reach(feature: string): void;
}

/** The model with which backups are compared. */
export interface BackupModel {
  /** By group: the highest index that is committed now. */
  committed(): readonly number[];
  /** @throws PropertyBroken */
  check(run: BackupRun): void;
}

/** One restore that is checked: the backup, and the time to which it is restored. */
interface Case {
  readonly backup: TakenBackup;
  readonly at: Timestamp;
  /** Whether the time lies between two backups. */
  readonly isBetween: boolean;
  readonly fail: (property: string, what: string) => never;
}

const FENCING_GAP = 1_000;
const SKIP = 100;

/** Makes the model against which the store's backups are checked. @param references the reference model of each group, by its id. */
export function modelOfStore(references: readonly (Reference | undefined)[]): BackupModel {
  return {
    committed: () => Array.from(references, (reference) => (reference?.effects.length ?? 1) - 1),
    check: (run) =>
      checkBackups(
        run,
        references.slice(1).flatMap((reference) => reference ?? []),
        references[0],
      ),
  };
}

function checkBackups(run: BackupRun, references: readonly Reference[], meta: Reference | undefined): void {
  const catalog = catalogOf(run.files);
  const histories = historiesOf(references);
  for (const backup of run.taken) {
    const { id, timeMs: end } = backup.manifest;
    const chain = asProperty(() => chainOf(catalog, id));
    const start = chain.at(-2)?.timeMs ?? end;
    for (const timeMs of new Set([end, drawTime(run, references, start, end), start])) {
      const at = endOfMillisecond(timeMs);
      const voters = Array.from({ length: 1 + run.below(5) }, (_, i) => nodeId(i + 1));
      const mayBeUnknown = timeMs > start && timeMs < end && losesHistory(histories, at);
      const restored = asProperty(() => {
        try {
          return restoreAndStart(run.files, {
            chain,
            timeMs,
            voters,
            fencingGap: FENCING_GAP,
            skip: SKIP,
          });
        } catch (error) {
          if (mayBeUnknown && (error as BackupError).outcome === 'ExactCheckpointUnavailable')
            return undefined;
          throw error;
        }
      });
      if (timeMs > start && timeMs < end)
        run.reach(`restore to a time${restored === undefined ? ' refused' : ''}`);
      if (restored === undefined) continue;
      const fail = (property: string, what: string): never => {
        const which = `the backup ${id} of node ${backup.manifest.node}, restored at ${timeMs} ms`;
        throw new PropertyBroken(property, `${which}: ${what}`);
      };
      const given = { backup, at, fail, isBetween: timeMs > start && timeMs < end };
      if (meta !== undefined && timeMs === end) checkPolicies(given, meta, restored);
      checkRanges(given, restored);
      checkKeys(given, histories, restored);
      for (const reference of references) {
        const partition =
          reference.group <= restored.map.pool && restored.partitions.get(groupId(reference.group));
        if (partition) checkCounters(given, reference, partition);
      }
    }
  }
}

/** Reports a `BackupError` as a broken property: no restore may fail here. */
export function asProperty<T>(work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof BackupError)) throw error;
    throw new PropertyBroken('restores are whole', `${error.outcome}: ${error.message}`);
  }
}

/** Draws a time to restore to: the millisecond of a write between `start` and `end`, or the millisecond before that write. */
function drawTime(
  { below }: BackupRun,
  references: readonly Reference[],
  start: number,
  end: number,
): number {
  const times = references
    .flatMap(({ keys }) => [...keys.values()].flat())
    .map(({ state }) => state.lastModified.wall)
    .filter((ms) => ms > start && ms <= end);
  return (times[below(Math.max(1, times.length))] ?? end + 1) - (times.length === 0 ? 1 : below(2));
}

/** Whether the store may have dropped a version that a restore to `at` needs: one that was current at `at`, or was written later. */
function losesHistory(histories: ReadonlyMap<string, History>, at: Timestamp): boolean {
  return [...histories.values()].some((history) =>
    history.some(({ state }) => {
      const isDead = state.isRemoved ?? state.isStripped ?? false;
      if (isDead && (isAfter(state.lastModified, at) || isAfter(state.lapsedAt, at))) return true;
      const superseded = state.before?.fact;
      if (superseded === undefined || !isAfter(state.lastModified, at)) return false;
      return mayBeLost(history, superseded.revision);
    }),
  );
}

function mayBeLost(history: History, revision: number): boolean {
  const { state: last } = history.at(-1) as KeyMoment;
  if (revision === last.revision) return false;
  return revision <= last.mayBeGone || !versionsKept(last).some((kept) => kept.revision === revision);
}

function checkPolicies({ backup, fail }: Case, meta: Reference, { policies }: RestoredCluster): void {
  const value = stateAt(meta.keys, RETENTION_POLICIES_KEY, backup.before[0] ?? 0)?.value;
  const [found, wanted] = [policies, value ? decodePolicies(value) : []].map((all) =>
    JSON.stringify(all, ['prefix', 'keepRevisions', 'keepMs', 'removeAfterMs']),
  );
  if (found !== wanted) fail('restores equal the store', `it has the policies ${found}, not ${wanted}`);
}

/** The restored cluster has the same range boundaries, and each key is in exactly the partition that serves it. */
function checkRanges({ backup, at, fail }: Case, { map, partitions }: RestoredCluster): void {
  const [found, wanted] = [rangesOf(map), backup.ranges].map((ranges) => ranges.map(describeSpan).join(', '));
  if (at.wall === backup.manifest.timeMs && found !== wanted)
    fail('restores keep the ranges', `it has the ranges ${found || 'none'}, not ${wanted || 'none'}`);
  for (const [group, { state, keys }] of partitions) {
    if (isAfter(at, state.lastModified))
      fail('restores equal the store', `new writes of group ${group} may be dated before old ones`);
    for (const key of keys.keys()) {
      if (routeKey(map, key) !== group || !ownsKey(state, key))
        fail('restores keep the ranges', `group ${group} has the key "${key}", but does not serve it`);
      const other = [...partitions].find(([id, each]) => id !== group && isRival(map, id, each, key));
      if (other !== undefined)
        fail('restores keep the ranges', `groups ${group} and ${other[0]} serve the key "${key}"`);
    }
  }
}

/**
 * Whether this partition would also serve the key. A partition of the hashed pool counts only if the key hashes to it, because it
 * gets no requests for other keys.
 */
function isRival({ pool }: PartitionMap, group: number, { state }: RestoredPartition, key: string): boolean {
  return (group > pool || group === partitionOfKey(key, pool)) && ownsKey(state, key);
}

function checkKeys(
  given: Case,
  histories: ReadonlyMap<string, History>,
  { partitions }: RestoredCluster,
): void {
  const { backup, fail } = given;
  const restored = new Map([...partitions.values()].flatMap(({ keys }) => [...keys]));
  const firstRevision = Math.min(
    ...[...partitions].map(([group, { state }]) =>
      group === 0 ? Infinity : (state.removed?.firstRevision ?? 0),
    ),
  );
  for (const key of new Set([...histories.keys(), ...restored.keys()])) {
    const history = histories.get(key) ?? [];
    const last = history[lastWithin(history, backup.committed)]?.state;
    if (last !== undefined && last.lastModified.wall > backup.manifest.timeMs)
      fail(
        'backups have all earlier commits',
        `revision ${last.revision} of "${key}" is later than the backup`,
      );
    const wrong = (isReplyKey(key) ? wrongReply : wrongKey)(given, history, restored.get(key), firstRevision);
    if (wrong !== undefined) fail('restores equal the store', `the key "${key}" ${wrong}`);
  }
}

function checkCounters(given: Case, reference: Reference, restored: RestoredPartition): void {
  const { backup, fail } = given;
  const { group } = reference;
  if (restored.state.removed?.needsLeastToken !== true)
    fail('tokens grow through restores', `group ${group} may give the tokens of an earlier restore again`);
  if (restored.state.parameters?.awaitsStart !== true)
    fail('revisions grow through restores', `group ${group} may give the revisions of the old cluster again`);
  for (const name of reference.locks.keys()) {
    const token = stateAt(reference.locks, name, backup.before[group] ?? 0)?.token;
    const lock = mapGet(restored.state.locks, name);
    // The backup has seen one of the states between these two indexes.
    const first = stateAt(reference.locks, name, backup.before[group] ?? 0);
    const later = (reference.locks.get(name) ?? []).filter(
      ({ index }) => index > (backup.before[group] ?? 0) && index <= (backup.after[group] ?? 0),
    );
    const holders = [first, ...later.map(({ state }) => state)].map((fact) =>
      fact === undefined || fact.lapsed ? null : fact.owner,
    );
    if (lock?.owner && holders.every((owner) => owner === null))
      fail('restored leases only block', `the lock "${name}" has a lease that it did not have`);
    if (lock?.owner && lock.owner.length > 0)
      fail('restored leases only block', `the lock "${name}" has an owner, who may have released it since`);
    if ((restored.state.clock?.locksFromMs ?? 0) < (lock?.expiresMs ?? 0))
      fail('restored leases only block', `locks are granted within the lease of "${name}"`);
    const last = lock?.fencingToken ?? (restored.state.removed?.firstToken ?? 0) - 1;
    if (token !== undefined && last < token + FENCING_GAP)
      fail('tokens grow through restores', `the lock "${name}" had token ${token}, and has ${last}`);
  }
  for (const name of reference.sequences.facts.keys()) {
    const wrong = wrongSequence(given, reference, restored, name);
    if (wrong !== undefined) fail('restored sequences repeat nothing', `the sequence "${name}" ${wrong}`);
  }
}

/** The kept reply of an entity is removed while it is live, and raises no floor. A backup has it whole, or lacks it after that removal. */
function wrongReply(given: Case, history: History, found: RestoredKey | undefined): string | undefined {
  const isRemoved = history[lastWithin(history, given.backup.after)]?.state.isRemoved === true;
  if (found === undefined && isRemoved) return undefined;
  const live = history.filter(({ state }) => state.isRemoved !== true);
  return wrongKey(given, live, found, 0);
}

function wrongKey(
  given: Case,
  history: History,
  found: RestoredKey | undefined,
  firstRevision: number,
): string | undefined {
  const { at } = given;
  const fact = history.findLast(({ state }) => !isAfter(state.lastModified, at))?.state;
  if (fact !== undefined && found === undefined && isRemovedBy(history, fact, at))
    return firstRevision > fact.revision
      ? undefined
      : `was removed at revision ${fact.revision}, but new keys begin at ${firstRevision}`;
  if (fact?.revision !== found?.entry.revision)
    return `has revision ${found?.entry.revision ?? 'none'}, but had ${fact?.revision ?? 'none'}`;
  if (fact === undefined || found === undefined) return undefined;
  const { entry, versions } = found;
  // Versions that the store has removed since are allowed too, because an earlier backup of the chain may still have them.
  const reclaimed = history.flatMap(({ state }) => (state.revision <= fact.mayBeGone ? state : []));
  const expected = [fact, ...versionsKept(fact), ...reclaimed];
  if (entry.isStripped && entry.lapsedAt.node === 0) return 'lives without its value';
  for (const version of versions) {
    const truth = expected.find(({ revision }) => revision === version.revision);
    if (truth === undefined) return `has revision ${version.revision}, which was not kept`;
    const wasStripped = history.some(({ state }) => state.revision === version.revision && state.isStripped);
    const isSame =
      truth.deleted === version.deleted &&
      (version.isStripped ? wasStripped : sameBytes(truth.value, version.value));
    if (!isSame || compareTimestamps(truth.lastModified, version.lastModified) !== 0)
      return `differs in revision ${version.revision}`;
  }
  const lost = versionsKept(fact).find(
    ({ revision }) => !mayBeLost(history, revision) && !versions.some((each) => each.revision === revision),
  );
  if (lost !== undefined) return `lacks revision ${lost.revision}`;
  const lapsedAt = isAfter(fact.lapsedAt, at) ? ZERO_TIMESTAMP : fact.lapsedAt;
  // If the store has dropped this version, the record that it expired is gone too. The restored key may then still be alive.
  const mayLive = entry.lapsedAt.node === 0 && mayBeLost(history, fact.revision);
  if (!mayLive && compareTimestamps(entry.lapsedAt, lapsedAt) !== 0)
    return `expired at ${entry.lapsedAt.wall} ms, but should at ${lapsedAt.wall} ms (0 is never)`;
  if (!expiriesOf(given, history, fact).some((expires) => compareTimestamps(expires, entry.expires) === 0))
    return `expires at ${entry.expires.wall} ms, which it did not at that time`;
  const isTimed = entry.expires.node !== 0 && entry.lapsedAt.node === 0;
  const leftMs = isTimed ? Math.max(1, entry.expires.wall - at.wall) : 0;
  return entry.expiresMs === leftMs ? undefined : `has ${entry.expiresMs} ms to live, but had ${leftMs}`;
}

/** Whether the entry of this version of a key was removed. False if the version expired only after the time `at`. */
function isRemovedBy(history: History, { revision, lapsedAt }: KeyFact, at: Timestamp): boolean {
  return (
    !isAfter(lapsedAt, at) && history.some(({ state }) => state.revision === revision && state.isRemoved)
  );
}

/** The expiry times that are acceptable for this version of a key after the restore. */
function expiriesOf(
  { backup, at, isBetween }: Case,
  history: History,
  { revision }: KeyFact,
): readonly Timestamp[] {
  const all = history.filter(({ state }) => state.revision === revision);
  const armed = all.filter(({ index, state }, i) => i === 0 || isArmedBy(state, index));
  const mayBeEarly = ({ index, state, reference }: KeyMoment): boolean =>
    state.expires.wall - state.expiresMs <= at.wall ||
    (reference.effects[index]?.parts ?? [reference.effects[index]]).some(
      (effect) => effect?.settled !== undefined,
    );
  const seen = lastWithin(history, backup.before);
  if (at.wall !== backup.manifest.timeMs) {
    // A restore undoes an extension that the backup has seen, if the extension is later than the restored time.
    const isTakenBack = (moment: KeyMoment, i: number): boolean =>
      i > 0 &&
      isBetween &&
      history.indexOf(moment) <= seen &&
      !mayBeLost(history, revision) &&
      !mayBeEarly(moment);
    const known = armed.filter((moment, i) => !isTakenBack(moment, i)).map(({ state }) => state.expires);
    const estimated = armed.map(({ state }) => ({
      ...state.expires,
      wall: wallMs(at.wall + state.expiresMs),
    }));
    return armed.length > MAX_EARLIER_EXPIRIES ? [...known, ...estimated] : known;
  }
  const certain = Math.max(
    0,
    armed.findLastIndex((moment) => history.indexOf(moment) <= seen),
  );
  return armed
    .filter((moment, i) => i === certain || (i > certain && mayBeEarly(moment)))
    .map(({ state }) => state.expires);
}

/**
 * Describes how a restored sequence is behind the values that it had given out by the restored time; undefined if it is not. A
 * sequence that was updated or deleted between that time and the end of the backup is not checked.
 */
function wrongSequence(
  { backup, at }: Case,
  reference: Reference,
  restored: RestoredPartition,
  name: string,
): string | undefined {
  const { facts } = reference.sequences;
  const then = facts
    .get(name)
    ?.findLast(({ state }) => state.record && !isAfter(state.record.updatedAt, at))?.state;
  const last = stateAt(facts, name, backup.after[reference.group] ?? 0);
  if (then?.record === undefined || last?.record === undefined || then.life !== last.life) return undefined;
  const value = mapGet(restored.state.sequences, name)?.record.currentValue;
  const { currentValue, increment, maxValue } = then.record;
  // A sequence that is near its maximum skips only the values that it has left.
  const isSame = last.record.increment === increment && last.record.maxValue === maxValue;
  const least = Math.min(currentValue + SKIP * increment, (maxValue ?? Infinity) - increment + 1);
  return (value ?? -Infinity) >= Math.max(currentValue, isSame ? least : currentValue)
    ? undefined
    : `is at ${value ?? 'nothing'}, but had given ${currentValue} and must skip ${SKIP} values`;
}

function isAfter(a: Timestamp, b: Timestamp): boolean {
  return compareTimestamps(a, b) > 0;
}
