/** Names that a release exported from `wavetank/client` and that are not part of the supported API. They keep working. Add none. */

export type { /** @deprecated */ CommitRefusal } from '../../core/operations/commit-refusal.js';
export { /** @deprecated */ READ_MODES } from '../../core/operations/key-value-command.js';
export { /** @deprecated */ LockCode } from '../../core/operations/lock-command.js';
export { /** @deprecated */ SequenceCode } from '../../core/operations/sequence-command.js';
export type {
  /** @deprecated */ ConflictPolicy,
  /** @deprecated */ TransactionPriority,
} from '../../core/transactions/calls.js';
export type { /** @deprecated */ ChangeKind } from '../../core/watches/change.js';
export { /** @deprecated */ type CommonOptions, /** @deprecated */ clientOver } from './client.js';
export type {
  /** @deprecated Use `ClusterRequest`. */ ClusterRequest as ClusterAsk,
} from './cluster-client.js';
export type { /** @deprecated */ EntityReadOptions } from './entities.js';
export type { /** @deprecated */ WavetankErrorDetails } from './error.js';
export type { /** @deprecated */ SnapshotFloor } from './holds.js';
export type { /** @deprecated */ ConnectionOptions } from './http-connections.js';
export type {
  /** @deprecated */ SpaceOptions,
  /** @deprecated */ SetConditions,
  /** @deprecated */ spaceOf,
  /** @deprecated */ modeOf,
  /** @deprecated */ readFields,
  /** @deprecated */ setOperation,
} from './key-options.js';
export type { /** @deprecated */ createKeys } from './keys.js';
export type {
  /** @deprecated */ AcquiredLock,
  /** @deprecated */ acquiredLock,
  /** @deprecated */ refusedLock,
  /** @deprecated */ Owner,
} from './lock.js';
export type { /** @deprecated */ ItemOutcome, /** @deprecated */ createManyKeys } from './many-keys.js';
export type { /** @deprecated */ ReplicaMove } from './partitioning.js';
export type { /** @deprecated */ createRanges } from './ranges.js';
export type {
  /** @deprecated */ ScriptEntry,
  /** @deprecated */ ScriptOutcomeName,
  /** @deprecated */ ScriptParameters,
} from './scripts.js';
export type { /** @deprecated */ SetAllResult } from './session-batch.js';
export type {
  /** @deprecated */ RangeLockOptions,
  /** @deprecated */ SessionLockOptions,
} from './session-needs.js';
export type { /** @deprecated */ SessionState } from './session.js';
export { /** @deprecated */ type NodeReport, /** @deprecated */ askStatus } from './status-client.js';
export type { /** @deprecated */ EntityRevision } from '../protocol/entity-revision.js';
export type {
  /** @deprecated */ ReportedNode,
  /** @deprecated */ ReportedPartition,
  /** @deprecated */ ReportedRange,
  /** @deprecated */ Move,
  /** @deprecated */ PastMove,
} from '../protocol/placement-report.js';
export type {
  /** @deprecated */ RoutingMode,
  /** @deprecated */ RangeDescriptor,
  /** @deprecated */ KeySpaceRanges,
  /** @deprecated */ LeaderOnly,
  /** @deprecated */ RegisterAnswer,
  /** @deprecated */ UnregisterAnswer,
  /** @deprecated */ SplitStatus,
  /** @deprecated */ SplitAnswer,
  /** @deprecated */ MergeAnswer,
  /** @deprecated */ RangePlan,
  /** @deprecated */ MeasuredRange,
  /** @deprecated */ ReplicationFactorAnswer,
  /** @deprecated */ Placement,
  /** @deprecated */ PartitionState,
  /** @deprecated */ ReplicaRole,
  /** @deprecated */ PartitionPlacement,
} from '../protocol/range-answers.js';
