/** Any value of every type that has a codec. Small and large numbers, empty and absent parts are all common. */

import * as fc from 'fast-check';
import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../../core/clock/hybrid-clock.js';
import { emptyOrderedMap, mapSet, type OrderedMap } from '../../../core/collections/ordered-map.js';
import type { GroupId, LogIndex, NodeId, Revision, Term, WallMs } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { IdentityMessage } from '../../../core/messages/identity.js';
import type {
  ClusterMessage,
  NodeMessage,
  SessionMessage,
  SpokenMessage,
} from '../../../core/messages/node-message.js';
import type { PlacementMessage } from '../../../core/messages/placement-messages.js';
import type {
  Command,
  Expiry,
  Operation,
  Outcome,
  RequestId,
  SequenceTake,
  Trim,
} from '../../../core/operations/command.js';
import { COMMIT_REFUSALS } from '../../../core/machine/commit-refusal.js';
import type { KeyEntry, KeyVersion, ValueReference } from '../../../core/operations/entries.js';
import {
  KeyValueCode,
  MAX_VALUE_BYTES,
  type KeyValueOperation,
  type KeyValueOutcome,
  type PageOutcome,
  type Value,
} from '../../../core/operations/key-value-command.js';
import type { LockOperation } from '../../../core/operations/lock-command.js';
import { isRead } from '../../../core/operations/operation-table.js';
import {
  EXPORT_PARTS,
  MAP_PREFIX,
  MOVE_PHASES,
  RangeCode,
  type MovedKey,
  type RangeOperation,
  type RangeOutcome,
} from '../../../core/operations/range-command.js';
import {
  TransactionCode,
  type Decision,
  type LockNeed,
  type Observation,
  type Participant,
  type StagedWrite,
  type TransactionId,
  type TransactionOperation,
  type TransactionOutcome,
} from '../../../core/operations/transaction-command.js';
import { NEVER_WRITTEN } from '../../../core/partition/key-entry.js';
import type { LockEntry } from '../../../core/partition/lock-entry.js';
import {
  FIRST_PAGE,
  pageName,
  withPage,
  type ArchivedHistory,
} from '../../../core/partition/mvcc/archived-revisions.js';
import { inBlocks, withoutOpenPage } from '../../../core/partition/mvcc/block-pages.js';
import type { HoldEntry } from '../../../core/partition/mvcc/retention.js';
import { appendVersion, keepVersions, withBlockSize } from '../../../core/partition/mvcc/version-blocks.js';
import type { PartitionState } from '../../../core/partition/partition.js';
import type { Ownership } from '../../../core/partition/ranges/ownership.js';
import { EMPTY_RETRY_TABLE, rememberRequest } from '../../../core/partition/retry-table.js';
import { withClosed, withOpen } from '../../../core/partition/transactions/transaction-records.js';
import {
  NO_TRANSACTIONS,
  withPrepared,
  type Transactions,
} from '../../../core/partition/transactions/write-intents.js';
import type { Roster } from '../../../core/placement/roster.js';
import type { Configuration } from '../../../core/raft/configuration.js';
import type { Entry } from '../../../core/raft/messages.js';
import {
  SessionCode,
  TRANSACTION_PRIORITIES,
  type SessionAnswer,
  type TransactionCall,
} from '../../../core/transactions/calls.js';
import type { SessionCall } from '../../../core/transactions/session-state.js';
import { CLOCK } from '../../../core/wire/messages/clock.js';
import { CLUSTER_MESSAGES } from '../../../core/wire/messages/cluster.js';
import { HEARTBEAT_ANSWERS, HEARTBEATS } from '../../../core/wire/messages/heartbeats.js';
import { IDENTITY_MESSAGES } from '../../../core/wire/messages/identity.js';
import { PLACEMENT_MESSAGES } from '../../../core/wire/messages/placement.js';
import { RAFT_MESSAGES } from '../../../core/wire/messages/raft-message.js';
import { SNAPSHOT_ANSWER, SNAPSHOT_CHUNK } from '../../../core/wire/messages/snapshot-message.js';
import { FLOOR, HOLD_OUTCOME } from '../../../core/wire/operations/hold-operations.js';
import { LOCK_OUTCOME } from '../../../core/wire/operations/lock-operations.js';
import {
  CREATE_SEQUENCE,
  DELETE_SEQUENCE,
  GET_SEQUENCE,
  RESERVE_SEQUENCE,
  UPDATE_SEQUENCE,
} from '../../../core/wire/operations/sequence-operations.js';
import { CONFIGURATION } from '../../../core/wire/records/configuration.js';
import { REMOVED } from '../../../core/wire/records/removed.js';
import { ROSTER } from '../../../core/wire/records/roster.js';
import { SEQUENCE_ENTRY, SEQUENCE_OUTCOME } from '../../../core/wire/records/sequence-records.js';
import { STORED } from '../../../core/wire/records/stored.js';
import { TIMESTAMP } from '../../../core/wire/schema/values.js';
import { bytes, given, numbers, signedNumbers, text, valuesOf, valuesOfAll } from './table-values.js';

const MAX = Number.MAX_SAFE_INTEGER;

const group = numbers(0) as fc.Arbitrary<GroupId>;
const node = numbers(1) as fc.Arbitrary<NodeId>;
const nodeOrNone = numbers(0) as fc.Arbitrary<NodeId>;
const term = numbers(0) as fc.Arbitrary<Term>;
const index = numbers(0) as fc.Arbitrary<LogIndex>;

const key = text.filter((each) => each !== '');
const requestId = fc
  .oneof(
    fc.uuid(),
    fc.string({ unit: 'binary', minLength: 1, maxLength: 64 }),
    fc.string({ minLength: 128, maxLength: 128 }),
  )
  .filter((id) => id.length >= 1 && id.length <= 128) as fc.Arbitrary<RequestId>;
const value: fc.Arbitrary<Value> = fc.option(bytes, { freq: 3 });

const madeTimestamp: fc.Arbitrary<Timestamp> = fc.record({
  node,
  wall: numbers(0) as fc.Arbitrary<WallMs>,
  counter: fc.oneof(fc.nat(5), fc.constantFrom(0xffff_fffe, 0xffff_ffff)),
});
const timestamp = fc.oneof(fc.constant(ZERO_TIMESTAMP), madeTimestamp);

const expiresMs = fc.integer({ min: 1, max: 3_155_760_000_000 });
const leaseMs = fc.integer({ min: 1, max: 0x7fff_ffff });
const ephemeral = fc.constant(true as const);
const mode = fc.constantFrom('lease' as const, 'follower' as const, 'stale' as const);
const revision = numbers(0) as fc.Arbitrary<Revision>;

/** A record of which the fields named last may be absent. */
function withOptional<T extends object, O extends object>(
  needed: { [K in keyof T]: fc.Arbitrary<T[K]> },
  optional: { [K in keyof O]: fc.Arbitrary<O[K]> },
): fc.Arbitrary<T & Partial<O>> {
  return fc
    .tuple(fc.record(needed), fc.record(optional, { requiredKeys: [] }))
    .map(([some, others]) => ({ ...some, ...others }) as T & Partial<O>);
}

const keyOperation: fc.Arbitrary<KeyValueOperation> = fc.oneof(
  withOptional(
    {
      type: fc.constant('Set' as const),
      key,
      value,
      flags: fc.nat(63),
      compareValue: value,
      compareRevision: signedNumbers as fc.Arbitrary<Revision>,
    },
    { expiresMs, ephemeral },
  ),
  withOptional(
    { type: fc.constant('Delete' as const), key },
    { ephemeral, erases: fc.constant(true as const) },
  ),
  withOptional({ type: fc.constant('Extend' as const), key, expiresMs }, { ephemeral }),
  withOptional(
    { type: fc.constantFrom('Get' as const, 'Exists' as const), key },
    { mode, revision, at: madeTimestamp, ephemeral, statement: fc.constant(true as const) },
  ),
  withOptional(
    { type: fc.constant('Scan' as const), prefix: key, limit: numbers(1) },
    {
      group: numbers(1) as fc.Arbitrary<GroupId>,
      afterMove: numbers(1),
      isOwnTime: fc.constant(true as const),
      inRange: fc.constant(true as const),
      from: fc.record({ key: text, inclusive: fc.boolean() }),
      to: fc.record({ key: text, inclusive: fc.boolean() }),
      at: madeTimestamp,
      mode,
      ephemeral,
      statement: fc.constant(true as const),
    },
  ),
);

const owner = bytes.filter(({ length }) => length > 0);
const lockOperation: fc.Arbitrary<LockOperation> = fc.oneof(
  withOptional(
    { type: fc.constantFrom('AcquireLock' as const, 'ExtendLock' as const), resource: key, owner, expiresMs },
    { ephemeral },
  ),
  withOptional(
    { type: fc.constant('AcquireLock' as const), resource: key, owner, expiresMs },
    { claim: numbers(1), waitMs: numbers(0), waitedMs: numbers(1), givesUp: fc.constant(true as const) },
  ),
  withOptional({ type: fc.constant('ReleaseLock' as const), resource: key, owner }, { ephemeral }),
  withOptional({ type: fc.constant('GetLock' as const), resource: key }, { ephemeral }),
);

const TIMES = given(TIMESTAMP, timestamp);

const sequenceOperation = fc.oneof(
  valuesOf(CREATE_SEQUENCE),
  valuesOf(UPDATE_SEQUENCE),
  valuesOf(RESERVE_SEQUENCE),
  valuesOf(DELETE_SEQUENCE),
  valuesOf(GET_SEQUENCE),
);

const someGroup = numbers(1) as fc.Arbitrary<GroupId>;
const transaction = fc
  .oneof(
    fc.string({ unit: 'binary', minLength: 1, maxLength: 60 }),
    fc.string({ minLength: 256, maxLength: 256 }),
  )
  .filter((id) => id.length >= 1 && id.length <= 256) as fc.Arbitrary<TransactionId>;
const participant: fc.Arbitrary<Participant> = withOptional({ group: someGroup }, { ephemeral });
const participants = fc.array(participant, { minLength: 1, maxLength: 4 });
const noRevision = fc.constant(true as const);
const stagedWrite: fc.Arbitrary<StagedWrite> = fc.oneof(
  withOptional(
    { type: fc.constant('Set' as const), key, value, revisions: numbers(1) },
    { noRevision, expiresMs },
  ),
  fc.record({ type: fc.constant('Delete' as const), key, revisions: numbers(1) }),
  withOptional({ type: fc.constant('Extend' as const), key }, { expiresMs }),
);
const bound = fc.record({ key: text, inclusive: fc.boolean() });
const observation: fc.Arbitrary<Observation> = fc.oneof(
  withOptional(
    {
      type: fc.constant('Key' as const),
      key,
      exists: fc.boolean(),
      revision: fc.oneof(fc.constant(-1), numbers(0)) as fc.Arbitrary<Revision>,
    },
    { at: madeTimestamp, expires: timestamp },
  ),
  withOptional(
    { type: fc.constant('Range' as const), prefix: key, at: timestamp },
    { from: bound, to: bound, inBucket: fc.constant(true as const) },
  ),
);
const need: fc.Arbitrary<LockNeed> = fc.oneof(
  fc.record({ type: fc.constant('KeyLock' as const), key }),
  fc.record({ type: fc.constant('PrefixLock' as const), prefix: key }),
  withOptional(
    {
      type: fc.constant('RangeLock' as const),
      prefix: key,
      mode: fc.constantFrom('exclusive' as const, 'shared' as const),
    },
    { from: bound, to: bound },
  ),
);
const decision: fc.Arbitrary<Decision> = fc.oneof(
  fc.record({ type: fc.constant('Commit' as const), at: madeTimestamp }),
  fc.constant({ type: 'Abort' as const }),
);
const stagedWrites = fc.array(stagedWrite, { maxLength: 4 });
const reads = fc.array(observation, { maxLength: 4 });
const since = index;
const lockTerm = numbers(1) as fc.Arbitrary<Term>;
const refusal = fc.constantFrom(...COMMIT_REFUSALS.slice(1));
const oneRound = fc.constant(true as const);
const inTransaction = { group: someGroup, transaction };

const transactionOperation: fc.Arbitrary<TransactionOperation> = fc.oneof(
  withOptional(
    {
      type: fc.constant('Prepare' as const),
      ...inTransaction,
      anchor: someGroup,
      writes: stagedWrites,
      reads,
    },
    { participants, since, ephemeral, lockTerm, origin: key, finishes: inTransaction.transaction, oneRound },
  ),
  withOptional(
    { type: fc.constant('CommitAtOnce' as const), ...inTransaction, writes: stagedWrites, reads },
    {
      since,
      ephemeral,
      participants,
      notBefore: madeTimestamp,
      finishes: inTransaction.transaction,
      lockTerm,
      origin: key,
    },
  ),
  withOptional(
    { type: fc.constant('Validate' as const), ...inTransaction, reads },
    { at: madeTimestamp, ephemeral, lockTerm },
  ),
  withOptional(
    { type: fc.constant('Decide' as const), ...inTransaction, decision },
    { participants, since, show: fc.constant(true as const), oneRound },
  ),
  withOptional({ type: fc.constant('Settle' as const), ...inTransaction, decision }, { ephemeral, oneRound }),
  fc.record({ type: fc.constantFrom('Finish' as const, 'GetDecision' as const), ...inTransaction }),
  withOptional(
    {
      type: fc.constant('AcquireTransactionLocks' as const),
      ...inTransaction,
      needs: fc.array(need, { maxLength: 4 }),
      leaseMs,
    },
    {
      ephemeral,
      once: fc.constant(true as const),
      lockTerm,
      yields: fc.constant(true as const),
      grants: fc.array(numbers(1), { minLength: 1, maxLength: 4 }),
      show: fc.constant(true as const),
      waitMs: numbers(1),
    },
  ),
  withOptional(
    { type: fc.constant('ReleaseTransactionLocks' as const), ...inTransaction },
    { needs: fc.array(need, { minLength: 1, maxLength: 4 }), ephemeral },
  ),
);

/** Includes timestamps without a node, which clients may send. */
const heldTime: fc.Arbitrary<Timestamp> = fc
  .record({ node: nodeOrNone, wall: numbers(0) as fc.Arbitrary<WallMs>, counter: fc.nat(5) })
  .filter(({ node: of, wall, counter }) => of !== 0 || wall !== 0 || counter !== 0);
const heldTimeOrNone = fc.oneof(fc.constant(ZERO_TIMESTAMP), heldTime);

const holdOperation: fc.Arbitrary<Operation> = fc.oneof(
  fc.record({
    type: fc.constant('AcquireHold' as const),
    holder: key,
    timestamp: heldTime,
    leaseMs,
  }),
  fc.record({ type: fc.constant('RenewHold' as const), hold: key, leaseMs }),
  fc.record({ type: fc.constant('ReleaseHold' as const), hold: key }),
  fc.record({ type: fc.constant('GetFloor' as const) }),
  fc.record({
    type: fc.constant('SetFloor' as const),
    group: numbers(1) as fc.Arbitrary<GroupId>,
    timestamp: heldTimeOrNone,
    position: numbers(1) as fc.Arbitrary<LogIndex>,
  }),
);

const keyValueOutcome: fc.Arbitrary<KeyValueOutcome> = withOptional(
  {
    code: fc.constantFrom(...Object.values(KeyValueCode)),
    revision: fc.oneof(fc.constant(-1), numbers(0)) as fc.Arbitrary<Revision>,
    value,
    lastModified: timestamp,
  },
  { expires: madeTimestamp },
);
const reference: fc.Arbitrary<ValueReference> = fc.record({
  index: numbers(1) as fc.Arbitrary<LogIndex>,
  bytes: fc.nat(MAX_VALUE_BYTES),
  digest: fc
    .uint8Array({ minLength: 32, maxLength: 32 })
    .map((digest) => [...digest].map((byte) => byte.toString(16).padStart(2, '0')).join('')),
});

const keyVersion: fc.Arbitrary<KeyVersion> = fc
  .record({
    value: fc.oneof({ arbitrary: value, weight: 3 }, { arbitrary: reference, weight: 1 }),
    revision,
    deleted: fc.boolean(),
    lastModified: madeTimestamp,
    expires: timestamp,
    lapsedAt: timestamp,
  })
  .map((each): KeyVersion => {
    if (each.deleted) return { ...each, value: null };
    return each.value === null && each.lapsedAt.node !== 0 ? { ...each, isStripped: true } : each;
  })
  .chain((each) =>
    fc
      .array(
        fc.record({
          untilMs: numbers(0),
          expires: timestamp,
          expiresMs: fc.oneof(fc.constant(0), expiresMs),
        }),
        { maxLength: 2 },
      )
      .map((earlierExpiries): KeyVersion =>
        earlierExpiries.length === 0 ? each : { ...each, earlierExpiries },
      ),
  )
  .chain((each) => {
    if (each.revision < 1) return fc.constant(each);
    const many = fc.integer({ min: 2, max: each.revision + 1 > MAX ? MAX : each.revision + 1 });
    return fc.oneof(
      { arbitrary: fc.constant(each), weight: 3 },
      { arbitrary: many.map((revisions) => ({ ...each, revisions })), weight: 1 },
    );
  });

const armedAt = numbers(1) as fc.Arbitrary<LogIndex>;

const versionsInBlocks = fc
  .tuple(numbers(0), fc.array(numbers(0), { minLength: 1, maxLength: 16 }))
  .map(([size, some]) => inBlocks(size, some, some.toReversed()));

/** Of some versions, a part is released again. */
const blocks = fc
  .tuple(fc.constantFrom(1, 2, 32), fc.array(fc.tuple(keyVersion, fc.boolean()), { maxLength: 8 }))
  .map(([size, versions]) => {
    let all = withBlockSize(undefined, size);
    const kept: number[] = [];
    for (const [version, isKept] of versions) {
      if (isKept) kept.push(all.next);
      all = appendVersion(all, version).blocks;
    }
    return keepVersions(all, kept);
  });

const keyEntry: fc.Arbitrary<KeyEntry> = withOptional(
  {
    version: keyVersion,
    expiresMs,
    armedAt,
    history: fc.uniqueArray(keyVersion, { selector: (each) => each.revision, maxLength: 5 }),
  },
  {
    forgotten: revision,
    open: fc.record({
      since: madeTimestamp,
      versions: versionsInBlocks,
      values: fc.array(reference, { maxLength: 2 }),
    }),
  },
).map(({ version, expiresMs: ms, armedAt: at, history, forgotten, open }) => {
  const newest = (Math.min(version.revision, ...history.map((each) => each.revision)) - 1) as Revision;
  const over = version.deleted || version.lapsedAt.node !== 0;
  return {
    ...version,
    expiresMs: over ? 0 : ms,
    armedAt: over ? (0 as LogIndex) : at,
    history: history
      .filter((each) => each.revision < version.revision)
      .sort((a, b) => b.revision - a.revision),
    ...(forgotten === undefined ? {} : { forgotten }),
    ...(open && newest >= 0 && { openPage: { ...open, oldest: newest, newest, before: newest - 1 } }),
  };
});

const span = { keySpace: key, start: text, end: text };
const cursor = fc.record({ name: text, number: numbers(0) });
const removed = valuesOf(REMOVED, TIMES);
const floor = valuesOf(FLOOR);
const movedRetry = fc.record({ requestId, operation: key, outcome: keyValueOutcome });
const withBytes = <V extends KeyVersion>(version: V): V =>
  version.value === null || version.value instanceof Uint8Array
    ? version
    : { ...version, value: Uint8Array.of(1) };
const movedKey: fc.Arbitrary<MovedKey> = fc.record({
  stored: fc.record({
    key,
    entry: keyEntry.map((one) => ({
      ...withBytes(withoutOpenPage(one)),
      history: one.history.map(withBytes),
    })),
  }),
  pages: fc.array(
    fc.record({
      versions: fc.array(keyVersion.map(withBytes), { minLength: 1, maxLength: 2 }),
      before: fc.integer({ min: -1, max: 500 }),
      until: madeTimestamp,
    }),
    { maxLength: 2 },
  ),
});
const batch = { keys: fc.array(movedKey, { maxLength: 2 }), retries: fc.array(movedRetry, { maxLength: 2 }) };
const inMove = { group: someGroup, move: numbers(1) };
const rangeOperation: fc.Arbitrary<RangeOperation> = fc.oneof(
  fc.record({
    type: fc.constant('ChangeMap' as const),
    version: numbers(0),
    records: fc.array(fc.record({ key: text.map((name) => MAP_PREFIX + name), value }), { maxLength: 3 }),
  }),
  fc.record({
    type: fc.constantFrom('BeginSending' as const, 'CancelMove' as const),
    ...inMove,
    span: fc.record(span),
  }),
  withOptional(
    {
      type: fc.constant('BeginReceiving' as const),
      ...inMove,
      span: fc.record(span),
      isExclusive: fc.boolean(),
    },
    { floor, removed },
  ),
  fc.record({
    type: fc.constant('ExportRange' as const),
    ...inMove,
    part: fc.constantFrom(...EXPORT_PARTS),
    since,
    cursor,
    limit: numbers(1),
  }),
  fc.record({ type: fc.constant('ImportRange' as const), ...inMove, sourceIndex: index, ...batch }),
  fc.record({ type: fc.constant('FreezeRange' as const), ...inMove }),
  fc.record({ type: fc.constant('CedeRange' as const), ...inMove, other: someGroup }),
  fc.record({ type: fc.constant('ActivateRange' as const), ...inMove, other: someGroup, at: madeTimestamp }),
  fc.record({ type: fc.constant('PurgeRange' as const), ...inMove, cursor, limit: numbers(1) }),
  fc.record({ type: fc.constant('MeasureRange' as const), group: someGroup, span: fc.record(span) }),
);
const rangeOutcome: fc.Arbitrary<RangeOutcome> = withOptional(
  {
    family: fc.constant('range' as const),
    code: fc.constantFrom(...Object.values(RangeCode)),
    phase: fc.constantFrom(...MOVE_PHASES),
  },
  {
    at: madeTimestamp,
    floor,
    removed,
    batch: fc.record(batch),
    next: cursor,
    isFinal: fc.constant(true as const),
    size: fc.record({ keys: numbers(0), middle: text, upperQuarter: text, unfinished: numbers(0) }),
    load: fc.record({
      writesPerSecond: numbers(0),
      queue: numbers(0),
      written: fc.array(key, { maxLength: 3 }),
    }),
  },
);
const ownership: fc.Arbitrary<Ownership> = fc.record({
  isExclusive: fc.boolean(),
  transfer: fc.record({
    move: numbers(1),
    span: fc.record(span),
    phase: fc.constantFrom(...MOVE_PHASES),
    sourceIndex: index,
  }),
  ranges: fc
    .array(
      fc.record({
        ...span,
        isEmpty: fc.boolean(),
        move: numbers(0),
        activatedIndex: index,
        activatedAt: timestamp,
        cededAt: timestamp,
      }),
      { maxLength: 3 },
    )
    .map((all) => mapOf(all.map((one) => [one.keySpace, one]))),
  changed: fc
    .array(fc.record({ key, page: fc.nat(500), index: armedAt }), { maxLength: 3 })
    .map((all) => mapOf(all.map((one) => [pageName(one.key, one.page), one]))),
  adopted: batch.retries.map((all) => mapOf(all.map((one) => [one.requestId, one]))),
  adoptedUntil: index,
});

export const operation: fc.Arbitrary<Operation> = fc.oneof(
  keyOperation,
  lockOperation,
  sequenceOperation,
  transactionOperation,
  holdOperation,
  rangeOperation,
  withOptional(
    { type: fc.constant('AskEntity' as const), key, message: fc.uint8Array({ minLength: 1 }) },
    { sentDigest: key, keyId: requestId },
  ),
);

const pageOutcome: fc.Arbitrary<PageOutcome> = fc.record({
  family: fc.constant('page' as const),
  code: fc.constantFrom(...Object.values(KeyValueCode)),
  items: fc.array(
    withOptional({ key, value, revision, lastModified: timestamp }, { expires: madeTimestamp }),
    { maxLength: 5 },
  ),
  hasMore: fc.boolean(),
  lastKey: text,
  at: timestamp,
});
const lockOutcome = valuesOf(LOCK_OUTCOME, TIMES);
const sequenceOutcome = valuesOf(SEQUENCE_OUTCOME, TIMES);
const transactionOutcome: fc.Arbitrary<TransactionOutcome> = withOptional(
  {
    family: fc.constant('transaction' as const),
    code: fc.constantFrom(...Object.values(TransactionCode)),
  },
  {
    at: madeTimestamp,
    participants: fc.array(participant, { maxLength: 3 }),
    revisions: fc.array(revision, { maxLength: 3 }),
    blocker: transaction,
    blockerAnchor: someGroup,
    lockTerm,
    grant: numbers(1),
    refusal,
    keys: fc.array(fc.record({ key, outcome: keyValueOutcome }), { maxLength: 3 }),
  },
);
const holdOutcome = valuesOf(HOLD_OUTCOME, TIMES);
const remembered: fc.Arbitrary<Outcome> = fc.oneof(
  keyValueOutcome,
  lockOutcome,
  sequenceOutcome,
  transactionOutcome,
  holdOutcome,
);
const outcome: fc.Arbitrary<Outcome> = fc.oneof(remembered, pageOutcome, rangeOutcome);

const expiry: fc.Arbitrary<Expiry> = withOptional(
  {
    space: fc.constantFrom('key' as const, 'lock' as const, 'hold' as const),
    name: key,
    armedAt: numbers(1) as fc.Arbitrary<LogIndex>,
  },
  { agoMs: numbers(1) },
);
const take: fc.Arbitrary<SequenceTake> = fc.oneof(
  fc.record({ type: fc.constant('Block' as const), window: numbers(1) }),
  fc.record({
    type: fc.constant('Part' as const),
    start: signedNumbers,
    revision: numbers(0),
    incarnation: numbers(0),
    createdAt: madeTimestamp,
  }),
);

const trim: fc.Arbitrary<Trim> = withOptional(
  {
    from: text,
    to: text,
    keep: numbers(0),
    before: timestamp,
  },
  { keys: fc.array(key, { minLength: 1, maxLength: 3 }) },
);

const reclaim = withOptional(
  {
    keys: fc.array(key, { maxLength: 3 }),
    locks: fc.array(key, { maxLength: 3 }),
    stripBeforeMs: numbers(0),
    removeBeforeMs: numbers(0),
  },
  { policies: fc.array(fc.oneof(fc.constant(''), key), { minLength: 1, maxLength: 3 }) },
);

/** Includes reads and expiries. Only a reservation takes values, and only a read trims history. */
export const command: fc.Arbitrary<Command> = fc
  .tuple(
    withOptional(
      { requestId, basis: index, stampedAt: madeTimestamp, operation },
      {
        lapsed: fc.array(expiry, { minLength: 1, maxLength: 4 }),
        isUpgraded: fc.constant(true as const),
        keepsExpiry: fc.constant(true as const),
        stampsExtension: fc.constant(true as const),
        leavesPlaceholder: fc.constant(true as const),
        isUndated: fc.constant(true as const),
        versionsPerBlock: fc.integer({ min: 1, max: 32 }),
        tellsExpiries: fc.constant(true as const),
        tick: fc.record({ nowMs: numbers(0), committed: index, forgets: fc.boolean() }),
      },
    ),
    fc.option(take, { nil: undefined }),
    fc.option(trim, { nil: undefined }),
    fc.option(reclaim, { nil: undefined }),
  )
  .map(([each, taken, trimmed, reclaimed]) => {
    if (reclaimed !== undefined && isRead(each.operation))
      return { ...each, reclaim: reclaimed, ...(trimmed && { trim: trimmed }) };
    if (trimmed !== undefined && isRead(each.operation)) return { ...each, trim: trimmed };
    return each.operation.type === 'ReserveSequence' && taken !== undefined ? { ...each, take: taken } : each;
  });

const nodes = fc
  .uniqueArray(numbers(1) as fc.Arbitrary<NodeId>, { maxLength: 5 })
  .map((some) => some.sort((a, b) => a - b));

const configuration: fc.Arbitrary<Configuration> = fc.record({
  voters: nodes,
  outgoing: nodes,
  learners: nodes,
  learnersNext: nodes,
});

const entryTerm = numbers(1) as fc.Arbitrary<Term>;
const noPayload = fc.constant(new Uint8Array(0));
const entry: fc.Arbitrary<Entry> = fc.oneof(
  { arbitrary: fc.record({ term: entryTerm, payload: fc.oneof(noPayload, bytes) }), weight: 4 },
  { arbitrary: fc.record({ term: entryTerm, payload: noPayload, config: configuration }), weight: 1 },
);
export const entries = fc.array(entry, { maxLength: 8 });

const lockEntry: fc.Arbitrary<LockEntry> = fc
  .record({
    state: fc.constantFrom('held', 'lapsed', 'released'),
    owner,
    fencingToken: numbers(0),
    expiresMs,
    armedAt,
    expires: timestamp,
    lastModified: madeTimestamp,
  })
  .map(({ state, ...entry }) => ({
    ...entry,
    owner: state === 'released' ? null : entry.owner,
    expiresMs: state === 'held' ? entry.expiresMs : 0,
    armedAt: state === 'held' ? entry.armedAt : (0 as LogIndex),
    lapsed: state === 'lapsed',
  }));

const holdEntry: fc.Arbitrary<HoldEntry> = fc.record({
  holder: key,
  timestamp: heldTime,
  expiresMs,
  armedAt,
  expires: timestamp,
});

/** The position among the holds is made to fit by whoever takes it. */
const leaseClock = fc.record({
  nowMs: numbers(0),
  marks: fc
    .uniqueArray(fc.record({ index: armedAt, atMs: numbers(0) }), {
      selector: (mark) => mark.index,
      maxLength: 3,
    })
    .map((marks) => marks.sort((a, b) => a.index - b.index)),
});

const retention = fc.option(
  fc.oneof(
    fc.uniqueArray(fc.tuple(key, holdEntry), { selector: ([name]) => name, maxLength: 6 }),
    fc.record({
      type: fc.constant('Floor' as const),
      timestamp: heldTimeOrNone,
      position: numbers(1) as fc.Arbitrary<LogIndex>,
    }),
  ),
  { nil: undefined, freq: 2 },
);

/** Newest first. */
export const versions: fc.Arbitrary<readonly KeyVersion[]> = fc
  .uniqueArray(keyVersion, { selector: (each) => each.revision, minLength: 1, maxLength: 6 })
  .map((some) => some.sort((a, b) => b.revision - a.revision));

/** A page that any key with a revision of 1 or more may have; the numbers are made to fit. */
const loosePage = fc.record({
  oldest: revision,
  newest: revision,
  before: fc.option(revision, { nil: undefined }),
  times: fc
    .tuple(madeTimestamp, madeTimestamp)
    .map((times) => times.sort(compareTimestamps))
    .filter(([since, until]) => compareTimestamps(since, until) < 0),
  versions: fc.oneof(reference, versionsInBlocks),
  values: fc.array(reference, { maxLength: 3 }),
});

type LoosePage = typeof loosePage extends fc.Arbitrary<infer P> ? P : never;

/** The archived history of some keys, one key for each of these pages. */
function pastOf(
  keys: readonly (readonly [string, KeyEntry])[],
  loose: readonly LoosePage[],
  more: number,
): ArchivedHistory | undefined {
  let past: ArchivedHistory | undefined;
  loose.forEach(({ times, versions: where, values, ...each }, i) => {
    const [key, entry] = keys[i] ?? [];
    if (key === undefined || entry === undefined || entry.revision < 1) return;
    const newest = (each.newest % entry.revision) as Revision;
    const oldest = (each.oldest % (newest + 1)) as Revision;
    const before = each.before === undefined || oldest === 0 ? NEVER_WRITTEN : each.before % oldest;
    const index = (where.index && FIRST_PAGE + (past?.written ?? 0)) as LogIndex;
    const [since, until] = times;
    const page = { key, oldest, newest, before, since, until, versions: { ...where, index }, values };
    past = withPage(past, { page, bytes: new Uint8Array(0) });
  });
  return past === undefined ? undefined : { ...past, written: past.written + more };
}

function mapOf<T>(records: readonly (readonly [string, T])[]): OrderedMap<T> {
  let map = emptyOrderedMap<T>();
  for (const [name, each] of records) map = mapSet(map, name, each);
  return map;
}

/** The records of some transactions, as of the entries after `first`, and the last of those entries. */
interface Known {
  readonly transactions: Transactions;
  readonly last: number;
}

/** In the order in which entries could have made it: each of another key, each of an index of its own. */
const known: fc.Arbitrary<(first: number) => Known> = fc
  .tuple(
    fc.uniqueArray(
      withOptional(
        { name: transaction, anchor: someGroup, preparedAt: madeTimestamp, writes: stagedWrites },
        { origin: key },
      ),
      { selector: ({ name }) => name, maxLength: 4 },
    ),
    fc.uniqueArray(
      fc.record({
        name: transaction,
        state: fc.constantFrom(
          'Undecided' as const,
          'Committed' as const,
          'Aborted' as const,
          'Settled' as const,
        ),
        isOpen: fc.boolean(),
        at: madeTimestamp,
        participants: fc.array(participant, { maxLength: 3 }),
        revisions: fc.array(revision, { maxLength: 3 }),
      }),
      { selector: ({ name }) => name, maxLength: 6 },
    ),
  )
  .map(([prepared, records]) => (first: number) => {
    let transactions = NO_TRANSACTIONS;
    let last = first;
    const taken = new Set<string>();
    for (const { name, writes, ...rest } of prepared) {
      const own = writes.filter((write) => !taken.has(write.key) && taken.add(write.key));
      if (own.length === 0) continue;
      last += 1;
      transactions = withPrepared(transactions, name, { ...rest, writes: own, index: last as LogIndex });
    }
    for (const { name, isOpen, at, ...rest } of records) {
      last += 1;
      const timed = rest.state === 'Undecided' || rest.state === 'Committed';
      const vote = rest.state === 'Undecided' && isOpen && { oneRound: true as const };
      const record = { ...rest, ...vote, at: timed ? at : ZERO_TIMESTAMP, index: last as LogIndex };
      const staysOpen = rest.state === 'Undecided' || (rest.state === 'Committed' && isOpen);
      transactions = (staysOpen ? withOpen : withClosed)(transactions, name, record);
    }
    return { transactions, last };
  });

export const partitionState: fc.Arbitrary<PartitionState> = fc
  .record({
    keys: fc.uniqueArray(fc.tuple(key, keyEntry), { selector: ([name]) => name, maxLength: 20 }),
    locks: fc.uniqueArray(fc.tuple(key, lockEntry), { selector: ([name]) => name, maxLength: 10 }),
    sequences: fc.uniqueArray(valuesOf(SEQUENCE_ENTRY, TIMES), {
      selector: ({ record }) => record.name,
      maxLength: 5,
    }),
    retries: fc.uniqueArray(
      fc.record({ requestId, gap: fc.integer({ min: 1, max: 1000 }), operation: text, outcome: remembered }),
      {
        selector: (record) => record.requestId,
        maxLength: 10,
      },
    ),
    known,
    forgotten: fc.oneof(fc.nat(500), fc.constantFrom(0, 0x1_0000_0000, MAX - 100_000)),
    behind: fc.integer({ min: 1, max: 1000 }),
    retention,
    ownership: fc.option(ownership, { nil: undefined }),
    removed: fc.option(removed, { nil: undefined }),
    pages: fc.array(loosePage, { maxLength: 5 }),
    trimmed: fc.nat(5),
    blocks: fc.option(blocks, { nil: undefined }),
    clock: fc.option(leaseClock, { nil: undefined }),
    lastModified: timestamp,
    digest: fc.oneof(fc.constant(0), fc.integer()),
  })
  .map(({ keys, locks, sequences, retries, forgotten, behind, lastModified, digest, ...rest }) => {
    const { transactions, last } = rest.known(forgotten);
    let table = { ...EMPTY_RETRY_TABLE, forgotten: forgotten as LogIndex };
    let at = forgotten;
    for (const record of retries) {
      at += record.gap;
      table = rememberRequest(table, {
        requestId: record.requestId,
        index: at as LogIndex,
        operation: record.operation,
        outcome: record.outcome,
      });
    }
    const kept = rest.retention;
    const applied = (Math.max(at, last) + behind) as LogIndex;
    const past = pastOf(keys, rest.pages, rest.trimmed);
    const state = {
      keys: mapOf(keys),
      locks: mapOf(locks),
      sequences: mapOf(sequences.map((each) => [each.record.name, each])),
      transactions,
      retries: table,
      applied,
      lastModified,
      digest,
      ...(past === undefined ? {} : { past }),
      ...(rest.ownership && { ownership: rest.ownership }),
      ...(rest.removed && { removed: rest.removed }),
      ...(rest.blocks && { blocks: rest.blocks }),
      ...(rest.clock && { clock: rest.clock }),
    };
    if (kept === undefined) return state;
    const held = 'type' in kept ? kept : { type: 'Holds' as const, live: mapOf(kept), changedAt: applied };
    return { ...state, retention: held };
  });

const raftMessage: fc.Arbitrary<SpokenMessage> = fc.oneof(
  { arbitrary: valuesOfAll<SpokenMessage>(RAFT_MESSAGES), weight: 6 },
  fc.record({
    type: fc.constant('Append' as const),
    term,
    previousIndex: index.map((each) => Math.min(each, MAX - 8) as LogIndex),
    previousTerm: term,
    entries,
    commit: index,
  }),
);

const role = fc.constantFrom('voter' as const, 'learner' as const);
const address = fc
  .oneof(fc.constant(''), fc.constant('127.0.0.1:2075'), fc.string({ unit: 'binary', maxLength: 300 }))
  .filter((each) => each.length <= 300);

export const roster: fc.Arbitrary<Roster> = fc
  .record({
    version: numbers(0),
    members: fc.uniqueArray(
      withOptional({ node, address, role, priority: fc.nat(1_000), since: numbers(0) }, { storage: text }),
      { selector: (member) => member.node, minLength: 1, maxLength: 7 },
    ),
    cluster: fc.option(text, { nil: undefined }),
  })
  .map(({ version, members, cluster }) => {
    const inOrder = [...members].sort((a, b) => a.node - b.node);
    // A roster without a voter is none.
    const [first, ...rest] = inOrder;
    const all = first === undefined ? rest : [{ ...first, role: 'voter' as const }, ...rest];
    return cluster === undefined ? { version, members: all } : { version, members: all, cluster };
  });

const KNOWN = { ...TIMES, ...given(ROSTER, roster), ...given(CONFIGURATION, configuration) };

const identityMessage = valuesOfAll<IdentityMessage>(IDENTITY_MESSAGES, KNOWN);

const name = fc.string({ minLength: 1, maxLength: 128 });

const handle = fc.record({ id: madeTimestamp, coordinatorKey: text });
const lease = signedNumbers;
const priority = fc.constantFrom(...TRANSACTION_PRIORITIES);
const sessionCall: fc.Arbitrary<SessionCall> = fc.oneof(
  fc.record({
    type: fc.constant('OperateInTransaction' as const),
    handle,
    operationId: text,
    operation: fc.oneof(
      keyOperation,
      withOptional(
        { type: fc.constant('LockInTransaction' as const), need, leaseMs: lease },
        { ephemeral, waitMs: numbers(1) },
      ),
      withOptional({ type: fc.constant('UnlockInTransaction' as const), need }, { ephemeral }),
    ),
  }),
  withOptional(
    { type: fc.constantFrom('CommitTransaction' as const, 'RollbackTransaction' as const), handle },
    { anchorKey: text },
  ),
);

/** Calls that are not handed on, too. */
export const transactionCall: fc.Arbitrary<TransactionCall> = fc.oneof(
  sessionCall,
  fc.record({
    type: fc.constant('StartTransaction' as const),
    coordinatorKey: text,
    options: withOptional(
      {
        locking: fc.constantFrom('pessimistic' as const, 'optimistic' as const),
        timeoutMs: signedNumbers,
        admissionWaitMs: signedNumbers,
        readValidation: fc.constantFrom('none' as const, 'trackAndValidate' as const),
        decisionDurability: fc.constantFrom('bestEffort' as const, 'durable' as const),
        asyncRelease: fc.boolean(),
        priority,
      },
      { readTimestamp: madeTimestamp, conflictPolicy: fc.constant('yield' as const), origin: key },
    ),
  }),
  withOptional(
    {
      type: fc.constant('RunScript' as const),
      script: bytes,
      parameters: fc.array(fc.record({ name: text, value: fc.option(text) }), { maxLength: 3 }),
      priority,
    },
    { hash: text },
  ),
);

const sessionAnswer: fc.Arbitrary<SessionAnswer> = withOptional(
  {
    family: fc.constant('session' as const),
    code: fc.constantFrom(...Object.values(SessionCode)),
  },
  {
    id: madeTimestamp,
    holder: madeTimestamp,
    refusal,
    commitTimestamp: madeTimestamp,
    anchorKey: text,
    outcome: fc.oneof(keyValueOutcome, pageOutcome),
    reason: text,
  },
);

const sessionMessage: fc.Arbitrary<SessionMessage> = fc.oneof(
  fc.record({ type: fc.constant('SessionForward' as const), id: name, call: sessionCall }),
  fc.record({ type: fc.constant('SessionForwarded' as const), id: name, answer: sessionAnswer }),
  fc.record({
    type: fc.constant('WaitProbe' as const),
    path: fc.array(transaction, { minLength: 1, maxLength: 64 }),
    on: transaction,
  }),
  fc.record({
    type: fc.constant('Condemn' as const),
    cycle: fc.array(transaction, { minLength: 2, maxLength: 64 }),
  }),
);

const plainMessage: fc.Arbitrary<NodeMessage> = fc.oneof(
  valuesOfAll<PlacementMessage>(PLACEMENT_MESSAGES),
  { weight: 2, arbitrary: valuesOf(HEARTBEATS) },
  { weight: 2, arbitrary: valuesOf(HEARTBEAT_ANSWERS) },
  { weight: 4, arbitrary: valuesOfAll<ClusterMessage>(CLUSTER_MESSAGES, KNOWN) },
  { weight: 4, arbitrary: sessionMessage },
  {
    weight: 10,
    arbitrary: withOptional(
      { type: fc.constant('Group' as const), group, message: raftMessage },
      { clock: valuesOf(CLOCK) },
    ),
  },
  {
    weight: 4,
    arbitrary: fc
      .tuple(fc.oneof(valuesOf(SNAPSHOT_CHUNK, KNOWN), valuesOf(SNAPSHOT_ANSWER)), group)
      .map(([message, of]) => ({ ...message, group: of })),
  },
  {
    weight: 2,
    arbitrary: withOptional(
      { type: fc.constant('Forward' as const), group, requestId, basis: index, operation },
      { within: transaction },
    ),
  },
  {
    weight: 2,
    arbitrary: fc.record({
      type: fc.constant('ForwardAnswer' as const),
      group,
      requestId,
      result: fc.oneof(
        fc.record(
          { type: fc.constant('Executed' as const), outcome, index, reason: text },
          { requiredKeys: ['type', 'outcome', 'index'] },
        ),
        withOptional(
          {
            type: fc.constant('TryAgain' as const),
            leader: nodeOrNone,
            reason: text,
            overloaded: fc.boolean(),
          },
          { fence: fc.record({ isMoved: fc.boolean(), basis: index, index }) },
        ),
      ),
    }),
  },
);

const detour = fc.record(
  { type: fc.constant('Detour' as const), from: node, to: node, message: plainMessage },
  { noNullPrototype: true },
);

export const nodeMessage: fc.Arbitrary<NodeMessage> = fc.oneof(
  { arbitrary: plainMessage, weight: 8 },
  { arbitrary: identityMessage, weight: 1 },
  { arbitrary: detour, weight: 1 },
  {
    arbitrary: withOptional(
      {
        type: fc.constant('MemberMessage' as const),
        from: node,
        to: node,
        message: fc.oneof(plainMessage, identityMessage, detour),
      },
      { upgrade: fc.constantFrom('finalized' as const, 'recorded' as const), clusterVersion: numbers(1) },
    ),
    weight: 1,
  },
);

export const frame: fc.Arbitrary<readonly NodeMessage[]> = fc.array(nodeMessage, { maxLength: 6 });

export const stored: fc.Arbitrary<Stored> = fc.oneof(
  { arbitrary: valuesOf(STORED, KNOWN).map(({ body }) => body), weight: 8 },
  fc.record({
    type: fc.constant('Segment' as const),
    firstIndex: numbers(1).map((each) => Math.min(each, MAX - 8) as LogIndex),
    entries,
  }),
);
