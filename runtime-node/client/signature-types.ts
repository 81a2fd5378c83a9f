/** The other types that the signatures of `wavetank/client` name. A project with `declaration` must be able to name them too. */

export type { Decoded } from '../../core/data/decoded.js';
export type { PublishedEvent } from '../../core/entities/event-page.js';
export type { CallResult, Outgoing } from '../../core/entities/record.js';
export type { Arbitrary } from '../../core/machine/arbitrary.js';
export type { AnyEffect, EffectDefinition } from '../../core/machine/effect.js';
export type { AnyEntity, EntityDefinition, EntityStep } from '../../core/machine/entity.js';
export type { Checked, Schema, SchemaIssue } from '../../core/machine/standard-schema.js';
export type { Then } from '../../core/machine/target.js';
export type { CommitRefusal } from '../../core/machine/commit-refusal.js';
export type { SpecialReadMode } from '../../core/operations/key-value-command.js';
export type { ConflictPolicy, TransactionPriority } from '../../core/transactions/calls.js';
export type { ChangeKind } from '../../core/watches/change.js';
export type { HoldRecord } from '../../core/watches/hold-records.js';
export type { RunStatus } from '../../core/workflows/run-state.js';
export type { RunStep, RunSummary } from '../../core/workflows/run-view.js';
export type { WorkflowControl } from '../../core/workflows/control.js';
export type { WorkflowDefinition } from '../../core/workflows/workflow.js';
export type { EntityRevision } from '../store/protocol/entity-revision.js';
export type { ChangeAnswer, MemberAnswer, MembersAnswer } from '../adapter/support/member-answers.js';
export type { OutboxItem } from '../store/protocol/outbox-answers.js';
export type {
  Move,
  PastMove,
  ReportedNode,
  ReportedPartition,
  ReportedRange,
} from '../store/protocol/placement-report.js';
export type {
  KeySpaceRanges,
  LeaderOnly,
  MeasuredRange,
  MergeAnswer,
  PartitionPlacement,
  PartitionState,
  Placement,
  RangeDescriptor,
  RangePlan,
  RegisterAnswer,
  ReplicaRole,
  ReplicationFactorAnswer,
  RoutingMode,
  SplitAnswer,
  SplitStatus,
  UnregisterAnswer,
} from '../store/protocol/range-answers.js';
export type { Limits } from '../store/protocol/run-handle.js';
export type { StepFilter } from '../store/protocol/run-views.js';
export type { CommonOptions } from '../service/client/client-options.js';
export type { ApplicationEntities, EntityAskOptions, EntityReadOptions } from '../store/client/entities.js';
export type { WavetankErrorDetails } from '../service/client/error.js';
export type { SnapshotFloor } from '../store/client/holds.js';
export type { SetConditions, SpaceOptions } from '../store/client/key-options.js';
export type { Owner } from '../store/client/lock.js';
export type { ItemOutcome } from '../store/client/many-keys.js';
export type { ReplicaMove } from '../store/client/partitioning.js';
export type { ScriptEntry, ScriptOutcomeName, ScriptParameters } from '../store/client/scripts.js';
export type { SetAllResult } from '../store/client/session-batch.js';
export type { RangeLockOptions, SessionLockOptions } from '../store/client/session-needs.js';
export type { SessionState } from '../store/client/session.js';
export type { Workflows } from '../store/client/workflows.js';
