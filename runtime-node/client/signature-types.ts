/** The other types that the signatures of `wavetank/client` name. A project with `declaration` must be able to name them too. */

export type { Decoded } from '../../core/data/decoded.js';
export type { PublishedEvent } from '../../core/entities/event-page.js';
export type { CallResult, Outgoing } from '../../core/entities/record.js';
export type { Added } from '../../core/machine/added.js';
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
export type { EntityRevision } from '../protocol/entity-revision.js';
export type { ChangeAnswer, MemberAnswer, MembersAnswer } from '../support/member-answers.js';
export type { OutboxItem } from '../protocol/outbox-answers.js';
export type {
  Move,
  PastMove,
  ReportedNode,
  ReportedPartition,
  ReportedRange,
} from '../protocol/placement-report.js';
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
} from '../protocol/range-answers.js';
export type { Limits } from '../protocol/run-handle.js';
export type { StepFilter } from '../protocol/run-views.js';
export type { CommonOptions } from './common/client-options.js';
export type { ApplicationEntities, EntityAskOptions, EntityReadOptions } from './entities.js';
export type { WavetankErrorDetails } from './common/error.js';
export type { SnapshotFloor } from './holds.js';
export type { SetConditions, SpaceOptions } from './key-options.js';
export type { Owner } from './lock.js';
export type { ItemOutcome } from './many-keys.js';
export type { ReplicaMove } from './partitioning.js';
export type { ScriptEntry, ScriptOutcomeName, ScriptParameters } from './scripts.js';
export type { SetAllResult } from './session-batch.js';
export type { RangeLockOptions, SessionLockOptions } from './session-needs.js';
export type { SessionState } from './session.js';
export type { Workflows } from './workflows.js';
