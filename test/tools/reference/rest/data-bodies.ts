/**
 * The JSON bodies of the routes for keys, locks, sequences, holds and transactions. The server reads and writes them
 * without types, for speed, so they are declared here. `bodies.test.ts` compares them with a running node.
 *
 * `schemas.ts` describes the tags of the comments.
 */

/** A time of the hybrid clock. All parts 0 means none. */
export interface Time {
  /** The node that issued it. In a request, 0 stands for the whole millisecond. */
  n: number;
  /** Milliseconds since 1970. */
  l: number;
  /** Orders the events within one millisecond. */
  c: number;
}

/** The node that leads the partition of a name. A client may send its next request for the name there. */
export interface RouteHint {
  partitionId: number;
  /** The base URL of that node. */
  endpoint: string;
  /** 0 unknown, 1 the answering node executed the request, 2 it forwarded the request. */
  provenance: number;
  /** The generation of the key range; 0 for a name that is placed by its hash. */
  generation: number;
}

interface Stored {
  /** 1 persistent, 0 ephemeral (only in the leader's memory, in a separate name space). @default 1 */
  durability?: number;
}

interface Identified {
  /** The upper 64 bits of an operation id. A write that is repeated with the same id within `retryWindow` writes of its partition takes effect once. @default 0 */
  operationIdHigh?: number | string;
  /** The lower 64 bits of the operation id. In a transaction the id must not be 0. @default 0 */
  operationIdLow?: number | string;
}

interface Marked extends Identified {
  /** Only for a write with an operation id, outside a transaction: the `mark` of an earlier answer of the partition, or `0.0` to get one. The write is refused if the partition has forgotten writes since then. The answer has the fields of [marks](../retries.md#marks-over-rest). */
  mark?: string;
}

interface InTransaction extends Stored, Identified {
  /** The transaction to which the request belongs. */
  transactionId?: Time;
  /** The key with which that transaction was started. */
  coordinatorKey?: string;
}

interface AtTime {
  /** Reads the state at this time instead of the present one. */
  readTimestamp?: Time;
}

interface WithMode {
  /** The read mode. 0 is `linearizable`, and 1 a statement snapshot at `readTimestamp`. @default "linearizable" */
  readMode?: 'linearizable' | 'lease' | 'follower' | 'stale' | 0 | 1;
}

interface Bounds {
  /** The lower bound; none if it is omitted. */
  startKey?: string | null;
  /** Whether the lower bound belongs to the range. @default false */
  startInclusive?: boolean;
  /** The upper bound; none if it is omitted. */
  endKey?: string | null;
  /** Whether the upper bound belongs to the range. @default false */
  endInclusive?: boolean;
}

export interface Result {
  /** The result code. An answer that asks for a retry may have only this field, `reason` and `retryAfterMs`. @alone */
  type: number;
  /** Explains a refusal. */
  reason?: string | null;
  /** Only from an overloaded node, which has executed nothing of the request: the least time to wait before a retry. */
  retryAfterMs?: number;
}

interface Served extends Result {
  /** Always null; for Kahuna's clients. */
  servedFrom: null;
}

interface Routed extends Served {
  route: RouteHint | null;
}

export interface KeyRequest extends InTransaction, Marked {
  /** The key. */
  key: string;
}

export interface SetRequest extends KeyRequest {
  /** The value. Null is a value too. @format byte @default null */
  value?: string | null;
  /** A sum of: 1 plain set, 2 keep no old revision, 4 if the key exists, 8 if it does not exist, 16 if it has `compareValue`, 32 if it has `compareRevision`. @default 0 */
  flags?: number;
  /** The expected value, with flag 16. @format byte @default null */
  compareValue?: string | null;
  /** The expected revision, with flag 32. -1 matches a key that was never written. @default 0 */
  compareRevision?: number;
  /** The time to live in milliseconds; 0 for no expiry. @default 0 */
  expiresMs?: number;
}

interface Conditions extends Pick<SetRequest, 'compareValue' | 'compareRevision'> {
  /** Only in Wavetank. A sum of the conditions of a set: 4, 8, 16 and 32. If one does not hold for an existing key, the code is 1. @default 0 */
  flags?: number;
}

export interface DeleteRequest extends KeyRequest, Conditions {}

export interface ExtendRequest extends KeyRequest, Conditions {
  /** The new time to live in milliseconds, from now. */
  expiresMs: number;
}

export interface ReadItem extends KeyRequest, WithMode {
  /** The revision to read; -1 for the newest. @default -1 */
  revision?: number;
}

export interface ReadRequest extends ReadItem, AtTime {}

interface Version {
  /** The revision of the key. The first one is 0. */
  revision: number;
  lastModified: Time;
}

interface WithValue {
  /** @format byte */
  value: string | null;
}

export interface WriteAnswer extends Routed, Version {}

export interface ExistsAnswer extends WriteAnswer {
  /** When the key expires. */
  expires: Time;
}

export interface GetAnswer extends ExistsAnswer, WithValue {}

export interface SetManyRequest {
  /** The writes. Each has its own result; the batch is not atomic. */
  items: SetRequest[];
  /** Must be false or omitted. @default false */
  checkOnly?: boolean;
}

export interface DeleteManyRequest extends Identified {
  /** The keys. In a transaction, each item has the same `transactionId`. */
  items: (Stored & Marked & Conditions & Pick<KeyRequest, 'key' | 'transactionId' | 'coordinatorKey'>)[];
  /** The key with which the transaction of the items was started. */
  coordinatorKey?: string;
}

export interface ReadManyRequest extends AtTime {
  /** The reads. Each has its own result. */
  items: ReadItem[];
  /** Must be zero or omitted: a batch of reads cannot be part of a transaction. */
  transactionId?: Time;
}

interface Row extends Result, Version {
  key: string;
  durability: number;
  /** The position of the row's hint in `routes`, counted from 1; 0 for none. */
  routeIndex: number;
}

interface BatchAnswer extends Result {
  timeElapsedMs: number;
  routes: RouteHint[];
}

export interface SetManyAnswer extends BatchAnswer {
  items: (Row & Served & { holderTransactionId: Time })[];
}

export interface DeleteManyAnswer extends BatchAnswer {
  items: (Row & Served)[];
}

export interface ReadManyAnswer extends BatchAnswer, Served {
  items: (Row & WithValue)[];
}

export interface BucketRequest extends InTransaction, AtTime, WithMode {
  /** The bucket, with or without its final slash. In a scan, the prefix of the keys. */
  prefixKey: string;
}

export interface RangeRequest extends Bounds, InTransaction, AtTime, WithMode {
  /** The bucket or key space. */
  prefix: string;
  /** The highest number of keys on the page; 0 for no limit. @default 0 */
  limit?: number;
  /** The `nextCursor` of the previous page. */
  cursor?: string;
}

export interface KeyEntry extends WithValue, Version {
  key: string;
}

export interface RowsAnswer extends Served {
  items: KeyEntry[];
}

export interface PageAnswer extends Served {
  items: KeyEntry[];
  nextCursor: string | null;
  hasMore: boolean;
}

export interface MirrorPageRequest {
  prefix: string;
  /** A partition from the first frame of a watch of the prefix. */
  partitionId: number;
  /** The `nextCursor` of the previous page. */
  cursor?: string;
}

export interface MirrorPageAnswer extends Result {
  items: KeyEntry[];
  /** Null on the last page. */
  nextCursor: string | null;
  /** The page shows no change after this time. */
  timestamp: Time;
}

export interface GetLockRequest extends Stored, Marked {
  /** The name of the lock. */
  resource: string;
}

export interface UnlockRequest extends GetLockRequest {
  /** Identifies the owner. @format byte */
  owner: string;
  /** A random number above 0 that tells acquisitions of one owner apart. Send it again only if the grant says `isClaimed`. */
  claim?: number;
}

interface LeaseRequest extends UnlockRequest {
  /** The lease in milliseconds, from now. */
  expiresMs: number;
}

export interface LockRequest extends LeaseRequest {
  /** Waits in line for a busy lock, for 0 to 750 ms. To keep the place, ask again within a second, with the same owner and claim, and a new operation id. */
  waitMs?: number;
}

export interface ExtendLockRequest extends LeaseRequest {
  /** Numbers the extensions of a claim from 1 on. One that arrives after a later one is refused. */
  serial?: number;
}

export interface LockAnswer extends Routed {
  /** Grows with each new owner. */
  fencingToken: number;
}

export interface GrantAnswer extends LockAnswer {
  /** The lock lasts at least this long from the first attempt. 0 if the owner held it already, and has got no new lease. Without a claim, a repeated answer lacks it. */
  grantedMs?: number;
  /** The lock has the claim of the request. */
  isClaimed?: boolean;
}

export interface LockInfoAnswer extends LockAnswer {
  /** @format byte */
  owner: string | null;
  /** When the lease ends. */
  expires: Time;
}

export interface SequenceRequest extends Marked {
  /** The name of the sequence. */
  name: string;
  /** Must be 1 or omitted: sequences are persistent. @default 1 */
  durability?: number;
}

export interface CreateSequenceRequest extends SequenceRequest {
  /** The first value is this one plus `increment`. @default 0 */
  initialValue?: number;
  /** The step between two values. @default 1 */
  increment?: number;
  /** The highest value; no limit if it is omitted. */
  maxValue?: number | null;
  /** How many values a leader reserves at a time; the node's setting if it is omitted. */
  blockSize?: number | null;
}

export interface UpdateSequenceRequest extends SequenceRequest {
  /** The next value is the one after this. */
  currentValue?: number | null;
  /** The new step between two values. */
  increment?: number | null;
  /** The new initial value. */
  initialValue?: number | null;
  /** The new highest value. */
  maxValue?: number | null;
  /** Removes the highest value. @default false */
  removeMaxValue?: boolean;
  /** How many values a leader reserves at a time. */
  blockSize?: number | null;
  /** Returns to the node's block size. @default false */
  removeBlockSize?: boolean;
}

export interface NextRequest extends SequenceRequest {
  /** A repeated request with the same key gets the same values. */
  idempotencyKey?: string | null;
}

export interface ReserveRequest extends NextRequest {
  /** The number of consecutive values. */
  count: number;
}

export interface SequenceAnswer extends Routed {
  /** Only `/v1/sequences/get` returns it. */
  sequence: {
    name: string;
    currentValue: number;
    initialValue: number;
    increment: number;
    maxValue: number | null;
    revision: number;
    durability: number;
    createdAt: Time;
    updatedAt: Time;
    blockSize: number | null;
    incarnation: number;
  } | null;
  /** The values from `start` to `end`, both included. `count` is 0 if none were taken. */
  allocation: { name: string | null; start: number; end: number; count: number; revision: number };
  revision: number;
}

export interface AcquireHoldRequest extends Marked {
  /** Identifies the holder. */
  holderId: string;
  /** The time that must stay readable. */
  timestamp: Time;
  /** The lease in milliseconds, from now. */
  leaseMs: number;
}

interface OfHold {
  /** The id that acquiring the hold returned. */
  holdId: string;
}

export interface RenewHoldRequest extends OfHold, Marked, Pick<AcquireHoldRequest, 'leaseMs'> {}

export interface ReleaseHoldRequest extends OfHold, Marked {}

export interface RenewHoldAnswer extends Result {
  leaseExpiry: Time;
}

export interface AcquireHoldAnswer extends RenewHoldAnswer {
  holdId: string;
}

export interface FloorAnswer extends Result {
  /** The earliest time that is held. */
  effectiveFloor: Time;
  liveHolds: number;
}

export interface HistoryHoldsRequest {
  /** 0 acquire, 1 renew, 2 release, 3 list. @default 0 */
  operation?: number;
  /** Identifies the holder; to acquire and to list. */
  holderId?: string;
  /** The partitions whose changes are held; to acquire. */
  partitions?: number[];
  /** The holds to renew or release. */
  holdIds?: string[];
  /** The changes after this time are kept; to acquire and to renew. */
  timestamp?: Time;
  /** The lease in milliseconds, from now; to acquire and to renew. */
  leaseMs?: number;
}

export interface HistoryHoldsAnswer extends Result {
  holds: { holdId: string; holderId: string; partitionId: number; timestamp: Time; leaseExpiry: Time }[];
}

export interface WatchScope extends Stored {
  /** What `scopeValue` names: 0 a key, 1 a prefix, 2 a key space. @default 0 */
  scopeKind?: number;
  /** The key, the prefix or the key space. */
  scopeValue?: string;
  /** The first key to watch in a key space. */
  startKey?: string;
  /** The end of the watched keys in a key space; it is not included. */
  endKey?: string;
  /** Sends changes without their values. @default false */
  keysOnly?: boolean;
  /** How many changes may wait for the reader; 0 for the node's setting. @default 0 */
  capacity?: number;
}

export interface WatchRequest extends WatchScope {
  /** Also sends a change of kind 3 when a key expires. Kahuna's clients know only 0 set, 1 deleted and 2 extended. @default false */
  expiries?: boolean;
  /** Sends watermarks more often in the first seconds. @default false */
  earlyProgress?: boolean;
  /** Watches only these partitions. */
  partitions?: number[];
  /** Begins with the changes after this time. */
  resumeFrom?: Time;
  /** Resumes each partition at the cursor of an earlier watch. */
  resumePartitions?: { partitionId: number; timestamp: Time; index?: number; cluster?: string }[];
}

export interface StartRequest {
  /** Any text that is not empty. Each request of the transaction repeats it. */
  coordinatorKey: string;
  /** 0 pessimistic, 1 optimistic. @default 0 */
  lockingType?: number;
  /** The timeout in milliseconds; 0 for 5,000, and at most 300,000. @default 0 */
  timeout?: number;
  /** The longest wait for admission in milliseconds; 0 for 5,000, and at most 30,000. @default 0 */
  admissionWaitMs?: number;
  /** 1 also validates the statement snapshots of a pessimistic transaction. @default 0 */
  readValidation?: number;
  /** 1 refuses ephemeral writes. @default 0 */
  decisionDurability?: number;
  /** Starts a snapshot: reads show this time, and writes are refused. */
  readTimestamp?: Time;
  /** Accepted as in Kahuna, but without effect: a commit is always answered once its decision is durable. @default false */
  asyncRelease?: boolean;
  /** 0 background, 1 low, 2 normal, 3 high, 4 critical. @default 0 */
  priority?: number;
  /** With 1, other writers take over this transaction's keys and abort it. @default 0 */
  conflictPolicy?: number | null;
  /** A label that watches report with each change of the transaction. */
  origin?: string;
}

export interface StartAnswer extends Served {
  transactionId: Time;
}

interface OfTransaction {
  /** The id that starting the transaction returned. */
  transactionId: Time;
  /** The key with which the transaction was started. */
  coordinatorKey: string;
}

export interface EndRequest extends OfTransaction {
  /** From an earlier answer that asked for a retry. With it, any node can find the decision. */
  recordAnchorKey?: string | null;
}

export interface RollbackAnswer extends Served {
  recordAnchorKey: string | null;
}

export interface CommitAnswer extends RollbackAnswer {
  /** The class of a refused commit; 0 for none. */
  refusal: number;
  /** Zero unless the commit wrote a persistent key. */
  commitTimestamp: Time;
}

interface TransactionLock extends OfTransaction, Stored, Identified {
  /** The lease in milliseconds; 0 for as long as the transaction lasts. @default 0 */
  expiresMs?: number;
  /** If the lock is taken, the refusal comes only when the transaction's turn has come, or after this time: 0 to 750 ms. Then ask again. @default 0 */
  waitMs?: number;
}

interface TransactionUnlock
  extends Pick<OfTransaction, 'transactionId'>, Pick<InTransaction, 'coordinatorKey'>, Stored {}

interface OfPrefix {
  /** The prefix. */
  key?: string;
  /** Another name for `key`; it takes precedence. */
  prefixKey?: string;
}

export interface KeyLockRequest extends Pick<KeyRequest, 'key'>, TransactionLock {
  /** Also get the key, once it is locked. Nodes before 0.8.0 ignore this. @default false */
  readsValue?: boolean;
}

export interface PrefixLockRequest extends OfPrefix, TransactionLock {}

export interface PrefixUnlockRequest extends OfPrefix, TransactionUnlock {}

export interface RangeLockRequest extends Pick<RangeRequest, 'prefix'>, Bounds, TransactionLock {
  /** 0 exclusive, 1 shared. @default 0 */
  mode?: number;
}

export interface RangeUnlockRequest extends Pick<RangeRequest, 'prefix'>, Bounds, TransactionUnlock {}

export interface TransactionLockAnswer extends Served {
  /** The transaction that holds the lock, if it is another one. */
  holderTransactionId: Time;
}

export interface KeyLockAnswer extends TransactionLockAnswer {
  /** With `readsValue`, if the lock was granted: the answer of `try-get` in this transaction. */
  read?: GetAnswer;
}

export interface ScriptRequest {
  /** The text of the script, in UTF-8. @format byte */
  script: string;
  /** A name for the plan cache. It is always checked against the text. */
  hash?: string | null;
  /** The values of the script's placeholders. `key` is a name such as `@amount`. */
  parameters?: { key: string; value: string | null }[];
  /** 0 background, 1 low, 2 normal, 3 high, 4 critical. @default 2 */
  priority?: number;
}

/** `value`, `revision` and `expires` repeat the first entry of `values`. */
export interface ScriptAnswer extends Served, WithValue {
  revision: number;
  expires: Time;
  values: (WithValue & Version & { key: string | null; expires: Time })[];
}

export interface EntityMessageRequest extends Marked {
  /** The entity's key: `__kahuna:entity:NAME:ID`. */
  key: string;
  /** The message, encoded by the entity's codec. @format byte */
  value: string;
  /** The operation id is an idempotency key: the reply is kept for the type's `idempotencyKeyMs`. */
  keepsReply?: boolean;
}

export interface JoinedCallsRequest {
  /** `body` is that of the route `path`; write an operation id of 2^53 or more as a string. `traceparent` replaces the header for this call. */
  readonly calls: readonly JoinedCall[];
}

export interface JoinedCall {
  readonly path: string;
  readonly body: Readonly<Record<string, unknown>>;
  readonly traceparent?: string;
}
