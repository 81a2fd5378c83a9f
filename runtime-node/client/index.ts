/** The client of a cluster: what programs import as `wavetank/client`. */

export { LockCode } from '../../core/operations/lock-command.js';
export {
  SequenceCode,
  type SequenceAllocation,
  type SequenceRecord,
} from '../../core/operations/sequence-command.js';
export { READ_MODES, type ReadMode, type Value } from '../../core/operations/command.js';
export type { Timestamp } from '../../core/clock/hybrid-clock.js';
export * from './client.js';
export {
  changeMembers,
  listMembers,
  transferLeader,
  type ClusterAsk,
  type ClusterResult,
  type MembersChange,
} from './cluster-client.js';
export type { Entities, EntityClient, EntityReadOptions } from './entities.js';
export type { EntityRevision } from '../protocol/entity-revision.js';
export * from './error.js';
export * from './machine-client.js';
export type { Hold, HoldOptions, Holds, SnapshotFloor } from './holds.js';
export type { ConnectionOptions, TlsOptions } from './http.js';
export type * from './key-options.js';
export type * from './keys.js';
export type * from './lock.js';
export type { AcquireOptions, LockInfo, LockOptions, Locks, Owner } from './locks.js';
export type * from './many-keys.js';
export type { AdminOptions } from './admin-port.js';
export type { Partitioning, ReplicaMove } from './partitioning.js';
export type * from '../protocol/range-answers.js';
export type * from '../protocol/placement-report.js';
export type { CallOptions } from './retry-policy.js';
export type * from './ranges.js';
export type { CreateSequenceOptions, ReserveOptions, Sequences, UpdateSequenceOptions } from './sequences.js';
export type {
  RunOptions,
  Script,
  ScriptEntry,
  ScriptOutcomeName,
  ScriptParameters,
  ScriptResult,
  Scripts,
} from './scripts.js';
export type { RangeLockOptions, Session, SessionKeys, SessionLockOptions, SessionState } from './session.js';
export type { SetAllResult } from './session-batch.js';
export type { BeginOptions, TransactionOptions, Transactions } from './transactions.js';
export type { CommitRefusal } from '../../core/operations/commit-refusal.js';
export type { ConflictPolicy, TransactionPriority } from '../../core/transactions/calls.js';
export * from './status-client.js';
export type { Moment, ValueInput } from './values.js';
export type {
  ChangeKind,
  HistoryHold,
  KeyChange,
  WatchCursor,
  WatchScope,
} from '../../core/watches/index.js';
export type { HistoryHolds } from './history-holds.js';
export type { Watch, WatchOptions } from './watch.js';
