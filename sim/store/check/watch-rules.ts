/**
 * Compares the changes that watchers received with the reference model of the committed logs. No change is invented, lost or
 * reordered, even across resumes, splits and merges. A change may come twice only after a resume, and only if it is later than
 * the watermark, the time up to which the watcher was told that it has all changes.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../../core/clock/hybrid-clock.js';
import { RESERVED_KEY_PREFIX } from '../../../core/operations/key-value-command.js';
import type { ChangeKind, KeyChange } from '../../../core/watches/change.js';
import type { WatchCursor } from '../../../core/watches/cursor.js';
import { WatchCode, type WatchFrame, type WatchScope } from '../../../core/watches/frames.js';
import { PropertyBroken } from '../../world/state.js';
import type { Reference } from './reference.js';
import { isArmedBy, type KeyFact } from './reference/keys.js';
import { sameBytes } from './reference/timeline.js';
import type { Writer } from './reference/transaction-facts.js';
import { writerAt } from './reference/writers.js';

/** Everything that one watcher received, over all its connections. */
export interface WatchHistory {
  readonly scope: WatchScope;
  readonly keysOnly: boolean;
  /**
   * Whether the watcher acts as our client: it gets expiries, resumes by log indexes, and so must deliver each change once.
   * Otherwise it acts as a client of Kahuna, the server whose API the store implements. Those cannot read expiries, and resume
   * by timestamps (watermarks) alone.
   */
  readonly knowsIndexes: boolean;
  /** The time after which the watcher wants all changes; undefined if it begins at the present. */
  readonly from: Timestamp | undefined;
  readonly received: { readonly node: number; readonly frame: WatchFrame; readonly isGivenOut: boolean }[];
  /** By partition: the newest change that any node had applied when the watch first opened. */
  readonly committedBefore: (number | undefined)[];
  /**
   * By partition: the log index up to which the watcher must have got all changes by the end of the run. Empty if the watch was
   * not open then.
   */
  readonly owed: Omit<WatchCursor, 'timestamp'>[];
}

interface Committed {
  readonly partition: number;
  /**
   * The number of the newest range move that had brought keys to the partition. A key's changes are ordered by this number, then
   * by log index.
   */
  readonly move: number;
  readonly key: string;
  readonly index: number;
  readonly kind: ChangeKind;
  readonly fact: KeyFact;
  readonly at: Timestamp;
  readonly mayBeErased: boolean;
  /** Undefined outside a transaction. */
  readonly writer: Writer | undefined;
}

/** @throws PropertyBroken */
export function checkWatches(
  histories: readonly WatchHistory[],
  references: readonly (Reference | undefined)[],
): void {
  const partitions = references.slice(1).filter((reference) => reference !== undefined);
  const logs = partitions.map((reference) => committedIn(reference));
  for (const history of histories) {
    const isWanted = ({ key, kind }: Committed): boolean =>
      isWatched(history.scope, key) && (kind !== 'expired' || history.knowsIndexes);
    const watched = logs.map((log) => log.filter(isWanted));
    partitions.forEach((reference, i) => checkPartition(history, reference, watched[i] ?? []));
    const hasReadAll =
      history.owed.length > 0 &&
      history.owed.every(({ partition, index }) => index >= (references[partition]?.effects.length ?? 0) - 1);
    checkKeys(history, watched.flat(), hasReadAll);
  }
}

/** Identifies a change. One entry may expire a key, and then write it. */
function placeOf({ partition, index, key, kind }: Committed | KeyChange): string {
  return `${partition} ${index} ${kind === 'expired' ? 'expiry' : 'write'} ${key}`;
}

/** Checks the rules that hold across partitions, whichever of them the watch reads. */
function checkKeys(history: WatchHistory, committed: readonly Committed[], hasReadAll: boolean): void {
  const byPlace = new Map<string, Committed>();
  const previous = new Map<Committed, Committed | undefined>();
  const last = new Map<string, Committed>();
  for (const change of committed.toSorted((a, b) => a.move - b.move || a.index - b.index)) {
    byPlace.set(placeOf(change), change);
    previous.set(change, last.get(change.key));
    last.set(change.key, change);
  }
  const { from, committedBefore } = history;
  const isOwed = (change: Committed): boolean =>
    from === undefined
      ? change.index > (committedBefore[change.partition] ?? 0)
      : compareTimestamps(change.at, from) > 0;
  const missing = new Set(committed.filter(isOwed));
  const seen = new Set<Committed>();
  const newest = new Map<string, Committed>();

  function broken(property: string, { key, index, partition }: Committed, what: string): never {
    throw new PropertyBroken(
      property,
      `the watch of ${JSON.stringify(history.scope)}: the change of "${key}" at index ${index} of partition ${partition} ${what}`,
    );
  }

  for (const { frame } of history.received) {
    if (frame.type === 'Lagged') {
      for (const change of missing)
        if (compareTimestamps(change.at, frame.watermark) <= 0)
          broken('watermarks hold', change, 'had not come when the watch lagged behind it');
    }
    if (frame.type !== 'Change') continue;
    const change = byPlace.get(placeOf(frame));
    if (change === undefined || seen.has(change)) continue;
    // A watermark can be far behind the index, so a resume from it may bring changes from before the watch.
    if (!history.knowsIndexes && !isOwed(change)) continue;
    const before = previous.get(change);
    const known = newest.get(change.key);
    if (known === undefined ? before !== undefined && isOwed(before) : known !== before)
      broken('watches keep the order', change, 'does not follow the previous change of its key');
    newest.set(change.key, change);
    seen.add(change);
    missing.delete(change);
  }
  const [lost] = missing;
  if (hasReadAll && lost !== undefined) broken('watches lose nothing', lost, 'never came');
}

function checkPartition(
  history: WatchHistory,
  { group: partition, moves }: Reference,
  committed: readonly Committed[],
): void {
  const byPlace = new Map(committed.map((change) => [placeOf(change), change]));
  const seen = new Set<Committed>();
  /** The newest change of each key in the present stream. */
  const newest = new Map<string, KeyChange>();
  let watermark: Timestamp | undefined;
  /** The first committed change that may still be missing. */
  let next = 0;
  let at = 0;

  function broken(property: string, { key, index }: Pick<Committed, 'key' | 'index'>, what: string): never {
    const who = `the watch of ${JSON.stringify(history.scope)} on node ${at}`;
    throw new PropertyBroken(
      property,
      `${who}: the change of "${key}" at index ${index} of partition ${partition} ${what}`,
    );
  }

  function hasAllThrough(index: number): void {
    for (
      let change = committed[next];
      change !== undefined && change.index <= index;
      change = committed[next]
    ) {
      if (!seen.has(change))
        broken('watches lose nothing', change, `is missing, although the watch has passed index ${index}`);
      next += 1;
    }
  }

  function checkChange(change: KeyChange, isGivenOut: boolean): void {
    const truth = byPlace.get(placeOf(change));
    if (truth === undefined)
      broken('watches show what is committed', change, 'never happened, or is outside the scope');
    if (!isFaithful(change, truth, history.keysOnly))
      broken('watches show what is committed', change, 'differs from the log');
    if (watermark === undefined || compareTimestamps(change.commitTimestamp, watermark) <= 0)
      broken('watermarks hold', change, 'is not later than a watermark that came before it');
    const previous = newest.get(change.key);
    if (
      previous !== undefined &&
      (previous.index > change.index ||
        (previous.index === change.index && previous.kind !== 'expired') ||
        compareTimestamps(previous.commitTimestamp, change.commitTimestamp) >= 0)
    )
      broken(
        'watches keep the order',
        change,
        `is not later than that of index ${previous.index}, which came before it`,
      );
    if (history.knowsIndexes && isGivenOut === seen.has(truth))
      broken(
        'watches deliver once',
        change,
        isGivenOut ? 'was given out twice' : 'was dropped as a repetition',
      );
    hasAllThrough(change.index - 1);
    newest.set(change.key, change);
    seen.add(truth);
  }

  for (const { node, frame, isGivenOut } of history.received) {
    at = node;
    if (frame.type === 'Refused' && frame.code !== WatchCode.mustRetry)
      throw new PropertyBroken('answers make sense', `node ${node} refused a watch: ${frame.reason}`);
    if (frame.type === 'Change' && frame.partition === partition) checkChange(frame, isGivenOut);
    else if (frame.type === 'Progress' && frame.cursor.partition === partition) {
      hasAllThrough(frame.cursor.index);
      if (watermark !== undefined && compareTimestamps(frame.cursor.timestamp, watermark) < 0)
        throw new PropertyBroken(
          'watermarks hold',
          `node ${node} moved the watermark of partition ${partition} back`,
        );
      watermark = frame.cursor.timestamp;
    } else if (frame.type === 'Opened') {
      newest.clear();
      const start = frame.cursors.find((cursor) => cursor.partition === partition);
      // A partition whose watched keys have moved away leaves the watch. If it gets such keys again, it joins with a new
      // watermark.
      if (start === undefined) watermark = undefined;
      if (watermark !== undefined || start === undefined) continue;
      watermark = start.timestamp;
      // Skip the changes from before the start of the stream. A change is older than any range move that follows it in the log.
      const handover = moves.findLast(({ at: time }) => compareTimestamps(time, start.timestamp) <= 0);
      const passed = Math.max(start.index, handover?.index ?? 0);
      next =
        committed.findLastIndex(
          (change) => change.index <= passed || compareTimestamps(change.at, start.timestamp) <= 0,
        ) + 1;
    }
  }
  hasAllThrough(history.owed.find((owed) => owed.partition === partition)?.index ?? 0);
}

function isFaithful(
  change: KeyChange,
  { kind, fact, at, mayBeErased, writer }: Committed,
  keysOnly: boolean,
): boolean {
  const order = compareTimestamps(change.commitTimestamp, at);
  return (
    change.kind === kind &&
    change.revision === fact.revision &&
    (sameBytes(change.value, kind === 'set' && !keysOnly ? fact.value : null) ||
      (mayBeErased && change.value === null)) &&
    compareTimestamps(change.expires, fact.expires) === 0 &&
    compareTimestamps(change.transactionId, writer?.id ?? ZERO_TIMESTAMP) === 0 &&
    change.origin === (writer?.origin ?? null) &&
    order === 0
  );
}

/** The committed changes of a partition, in log order. */
function committedIn(reference: Reference): readonly Committed[] {
  const { group: partition, keys, moves, cluster } = reference;
  const committed: Committed[] = [];
  for (const [key, moments] of keys) {
    if (key.startsWith(RESERVED_KEY_PREFIX)) continue;
    let before: KeyFact | undefined;
    for (const { index, state: fact } of moments) {
      const arrival = moves.findLast((one) => one.type === 'arrived' && one.index <= index);
      const place = { partition, move: arrival?.move ?? 0, key, index, fact };
      const add = (kind: ChangeKind, at: Timestamp): void => {
        const writer = kind === 'expired' ? undefined : writerAt(reference, key, index);
        committed.push({ ...place, kind, at, mayBeErased: cluster.erased.has(key), writer });
      };
      if (arrival?.index === index) {
        before = fact;
        continue;
      }
      if (fact.revision !== before?.revision) add(fact.deleted ? 'deleted' : 'set', fact.lastModified);
      else if (isArmedBy(fact, index)) {
        add('extended', fact.extendedAt ?? fact.lastModified);
      } else if (fact.lapsedAt.node !== 0 && before.lapsedAt.node === 0) add('expired', fact.lapsedAt);
      before = fact;
    }
  }
  return committed.sort((a, b) => a.index - b.index);
}

function isWatched(scope: WatchScope, key: string): boolean {
  if ('key' in scope) return key === scope.key;
  if ('prefix' in scope) return key.startsWith(scope.prefix);
  const { keySpace, start, end } = scope;
  return (
    key.replace(/\/[^/]*$/, '') === keySpace && !(key < (start ?? key)) && (end === undefined || key < end)
  );
}
