/** Translates the operations of a script into operations of the store, and the outcomes back. */

import type { Timestamp } from '../clock/hybrid-clock.js';
import { nodeId, revision, wallMs, type GroupId } from '../machine/units.js';
import type { HandledFields } from '../operations/handled-fields.js';
import {
  KeyValueCode,
  SetFlag,
  type KeyRead,
  type KeyValueOperation,
  type KeyValueOutcome,
  type KeyValueWrite,
  type PageItem,
  type PageOutcome,
  type ScanOperation,
  type SetOperation,
  type Value,
} from '../operations/key-value-command.js';
import { MAX_PAGE_ITEMS } from '../partition/scan.js';
import type { LockNeed } from '../operations/transaction-command.js';
import { partitionOfKey, partitionOfKeySpace, scanOfBucket } from '../keys/partition-of-key.js';
import {
  ScriptCode,
  type Answer,
  type Entry,
  type LockNeed as ScriptLock,
  type ScriptPageRead,
  type ScriptSet,
  type StoreOperation,
} from '../script/effects.js';
import { bucketOf } from '../script/independence.js';
import type { LockInTransaction } from './calls.js';
import { headOf, mapIn, partitionsOf, type PartitionMap } from '../placement/partition-map.js';
import { routeLock } from '../placement/routing.js';

/** The last timestamp within a millisecond. */
export function endOf(ms: number): Timestamp {
  return { node: nodeId(0x7fff_ffff), wall: wallMs(ms), counter: 0xffff_ffff };
}

/** The store call of one script operation: a sequence of store operations, each depending on the last outcome. */
export interface StoreCall {
  readonly asked: StoreOperation;
  /** The operation in progress. */
  readonly next: KeyValueOperation;
  /** For a scan: the partitions that are still to be read, and the entries found so far. */
  readonly groups: readonly GroupId[];
  readonly found: readonly Entry[];
}

export type StoreCallStep =
  { readonly type: 'Ask'; readonly call: StoreCall } | { readonly type: 'Done'; readonly answer: Answer };

/**
 * Begins the store call for an operation of a script. An `Extend` without a time to live gets `expiresMs` 0, which only sessions
 * accept.
 */
export function storeCallOf(
  asked: StoreOperation,
  partitions: number,
  map: PartitionMap = mapIn(partitions),
): StoreCall {
  return 'prefix' in asked ? pageCall(asked, map) : pointCall(asked);
}

export function pointCall(asked: Exclude<StoreOperation, ScriptPageRead>): StoreCall {
  return { asked, next: pointOperation(asked), groups: [], found: [] };
}

type Space = { readonly ephemeral?: true };

function spaceOf({ ephemeral }: Space): Space {
  return ephemeral === true ? { ephemeral } : {};
}

function pointOperation(asked: Exclude<StoreOperation, ScriptPageRead>): KeyValueOperation {
  const space = spaceOf(asked);
  switch (asked.type) {
    case 'Set':
      return setOperation(asked, comparedFirst(asked));
    case 'Delete':
      return { type: 'Delete', key: asked.key, ...space };
    case 'Extend':
      return { type: 'Extend', key: asked.key, expiresMs: asked.expiresMs ?? 0, ...space };
    case 'Get':
    case 'Exists': {
      const { type, key, revision: wanted, asOfMs } = asked;
      if (wanted !== undefined) return { type, key, revision: revision(wanted), ...space };
      return asOfMs === undefined ? { type, key, ...space } : { type, key, at: endOf(asOfMs), ...space };
    }
  }
}

/**
 * The value that a conditional set compares with first. In a script an empty value also stands for an absent key and for null.
 * The store distinguishes them, so null is tried first, and then the empty value.
 */
function comparedFirst({ flags, compareValue }: ScriptSet): Value {
  if ((flags & SetFlag.ifEqualToValue) === 0) return null;
  return compareValue === undefined || compareValue.length === 0 ? null : compareValue;
}

function setOperation(asked: ScriptSet, compareValue: Value): SetOperation {
  const { key, value, flags, compareRevision = 0, expiresMs } = asked;
  return {
    type: 'Set',
    key,
    value,
    flags,
    compareValue,
    compareRevision: revision(compareRevision),
    ...(expiresMs !== undefined && { expiresMs }),
    ...spaceOf(asked),
  };
}

function pageCall(asked: ScriptPageRead, map: PartitionMap): StoreCall {
  if (asked.type === 'Bucket')
    return { asked, next: scanOperation(asked, {}, undefined), groups: [], found: [] };
  const [group, ...others] = partitionsOf(map) as [GroupId, ...GroupId[]];
  const place = { group, afterMove: headOf(map).lastMove };
  return { asked, next: scanOperation(asked, place, undefined), groups: others, found: [] };
}

/**
 * The request for one result page. All pages of a read pass the same `afterMove`, so a partition refuses them if keys have moved
 * meanwhile.
 */
function scanOperation(
  asked: ScriptPageRead,
  { group, afterMove = 0 }: Pick<ScanOperation, 'group' | 'afterMove'>,
  after: string | undefined,
): ScanOperation {
  const { type, prefix, asOfMs } = asked;
  return {
    type: 'Scan',
    ...(type === 'Bucket' ? scanOfBucket(`${prefix}/`) : { prefix }),
    ...(group !== undefined && { group }),
    ...(afterMove > 0 && { afterMove }),
    limit: MAX_PAGE_ITEMS,
    ...(after !== undefined && { from: { key: after, inclusive: false } }),
    ...(asOfMs !== undefined && { at: endOf(asOfMs) }),
    ...spaceOf(asked),
  };
}

/** The next store operation after an outcome, or the answer to the script. */
export function storeCallAnswered(
  call: StoreCall,
  outcome: KeyValueOutcome | PageOutcome,
  reason: string | undefined,
): StoreCallStep {
  const { asked } = call;
  if (outcome.family === 'page') return pageAnswered(call, outcome, reason);
  const key = 'key' in asked ? asked.key : '';
  if (asked.type === 'Set' && outcome.code === KeyValueCode.notSet) {
    const { next } = call;
    const wasNull = next.type === 'Set' && next.compareValue === null;
    if ((asked.flags & SetFlag.ifEqualToValue) !== 0 && wasNull) {
      return { type: 'Ask', call: { ...call, next: setOperation(asked, new Uint8Array(0)) } };
    }
  }
  const entries = entriesOf(key, outcome);
  const answer = { type: 'Answered', code: outcome.code, entries } as const;
  return { type: 'Done', answer: reason === undefined ? answer : { ...answer, reason } };
}

function entriesOf(key: string, outcome: KeyValueOutcome): readonly Entry[] {
  const { code, value, lastModified, expires } = outcome;
  switch (code) {
    case KeyValueCode.set:
    case KeyValueCode.notSet:
    case KeyValueCode.deleted:
    case KeyValueCode.extended:
      return [{ key, revision: outcome.revision, ...(expires !== undefined && { expires }) }];
    case KeyValueCode.got:
    case KeyValueCode.exists: {
      const shown = code === KeyValueCode.got ? { value: value ?? new Uint8Array(0) } : {};
      return [
        {
          key,
          ...shown,
          revision: outcome.revision,
          ...(expires !== undefined && { expires }),
          lastModified,
        },
      ];
    }
    case KeyValueCode.doesNotExist:
      return [{ key, revision: -1 }];
    default:
      return [];
  }
}

function pageAnswered(call: StoreCall, page: PageOutcome, reason: string | undefined): StoreCallStep {
  const { asked, next, groups, found } = call;
  if ((asked.type !== 'Bucket' && asked.type !== 'Scan') || next.type !== 'Scan') {
    return {
      type: 'Done',
      answer: {
        type: 'Stopped',
        code: ScriptCode.errored,
        reason: 'the store answered with a page, but the script had not asked for one',
      },
    };
  }
  if (page.code !== KeyValueCode.got) {
    const refused = { type: 'Answered', code: page.code, entries: [] } as const;
    return { type: 'Done', answer: reason === undefined ? refused : { ...refused, reason } };
  }
  // A cluster at the first version also gives the keys of nested buckets.
  const items = page.items.filter(({ key }) => asked.type === 'Scan' || bucketOf(key) === asked.prefix);
  const all = [...found, ...items.map(entryOf)];
  if (all.length > asked.limit) {
    const what = `the ${asked.type === 'Bucket' ? 'bucket' : 'prefix'} "${asked.prefix}"`;
    const why = `${what} has more than ${asked.limit} keys, which a script cannot read at once: use \`iterate\` of the client, or smaller buckets`;
    return { type: 'Done', answer: { type: 'Stopped', code: ScriptCode.invalidInput, reason: why } };
  }
  const [group, ...others] = groups;
  if (page.hasMore && page.lastKey !== '') {
    return {
      type: 'Ask',
      call: { ...call, found: all, next: scanOperation(asked, next, page.lastKey) },
    };
  }
  if (group !== undefined) {
    const there = scanOperation(asked, { ...next, group }, undefined);
    return { type: 'Ask', call: { asked, found: all, groups: others, next: there } };
  }
  return { type: 'Done', answer: { type: 'Answered', code: ScriptCode.got, entries: all } };
}

function entryOf({ key, value, revision: at, lastModified, expires }: PageItem): Entry {
  const entry = { key, value: value ?? new Uint8Array(0), revision: at, lastModified };
  return expires === undefined ? entry : { ...entry, expires };
}

/** The highest number of locks in one request. */
const MAX_LOCKS_AT_ONCE = 1_024;

/**
 * The lock requests of a script: one for each participant, one after the other, in an order that is the same for all
 * scripts. So two scripts that need the same locks cannot block each other.
 */
export function locksInOrder(
  locks: readonly ScriptLock[],
  partitions: number,
  map?: PartitionMap,
): readonly LockInTransaction[] {
  const wanted = locks
    .map((lock) => ({ group: groupOf(lock, partitions, map), name: nameOf(lock), lock }))
    .sort((a, b) => a.group - b.group || (a.name < b.name ? -1 : a.name > b.name ? 1 : 0));
  const asked: LockInTransaction[] = [];
  let from = 0;
  for (let i = 1; i <= wanted.length; i += 1) {
    const [first, next] = [wanted[from], wanted[i]];
    const isSame = first?.group === next?.group && first?.lock.ephemeral === next?.lock.ephemeral;
    if (first === undefined || (isSame && i - from < MAX_LOCKS_AT_ONCE)) continue;
    asked.push(lockOf(first.lock, wanted.slice(from + 1, i)));
    from = i;
  }
  return asked;
}

function groupOf(lock: ScriptLock, partitions: number, map: PartitionMap | undefined): GroupId {
  if (map !== undefined && lock.ephemeral !== true) return routeLock(map, needOf(lock));
  return lock.type === 'Key'
    ? partitionOfKey(lock.key, partitions)
    : partitionOfKeySpace(lock.bucket, partitions);
}

function nameOf(lock: ScriptLock): string {
  const space = lock.ephemeral === true ? '~' : ':';
  return space + (lock.type === 'Key' ? lock.key : `${lock.bucket}/`);
}

function lockOf(first: ScriptLock, others: readonly { readonly lock: ScriptLock }[]): LockInTransaction {
  const also = others.length === 0 ? {} : { also: others.map(({ lock }) => needOf(lock)) };
  return {
    type: 'LockInTransaction',
    need: needOf(first),
    ...also,
    leaseMs: 0,
    once: true,
    ...spaceOf(first),
  };
}

function needOf(lock: ScriptLock): LockNeed {
  return lock.type === 'Key'
    ? { type: 'KeyLock', key: lock.key }
    : { type: 'PrefixLock', prefix: `${lock.bucket}/` };
}

/** A script can set only the fields that are copied here. */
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
