/** `wavetank/client`: the client of a cluster, and the definitions of entities, effects and workflows. It does not load the simulator. */

export type { Timestamp } from '../../core/clock/hybrid-clock.js';
export type { DataCodec } from '../../core/data/codec.js';
export type { Access, Caller } from '../../core/machine/caller.js';
export { defineEffect, EffectError, type Effect } from '../../core/machine/effect.js';
export {
  defineEntity,
  type Entity,
  type EntityContext,
  type HandlerContext,
} from '../../core/machine/entity.js';
export type { Result, Target } from '../../core/machine/target.js';
export type { ReadMode, Value } from '../../core/operations/key-value-command.js';
export type { SequenceAllocation, SequenceRecord } from '../../core/operations/sequence-command.js';
export type { KeyChange } from '../../core/watches/change.js';
export type { WatchCursor } from '../../core/watches/cursor.js';
export type { WatchScope } from '../../core/watches/frames.js';
export type { HistoryHold } from '../../core/watches/hold-records.js';
export type { Flow, FlowStep } from '../../core/workflows/flow.js';
export { defineWorkflow, type WorkflowMessage, type WorkflowState } from '../../core/workflows/workflow.js';
export type { AdminOptions } from './admin-port.js';
export type { CallOptions } from './common/call-options.js';
export { createClient, type ApplicationClient, type WavetankClient } from './client.js';
export { type ClientOptions } from './common/client-options.js';
export {
  changeMembers,
  listMembers,
  transferLeader,
  type ClusterRequest,
  type ClusterResult,
  type MembersChange,
} from './cluster-client.js';
export type { RunHandle } from '../protocol/run-handle.js';
export type { ListedRun, RunDescription } from '../protocol/run-views.js';
export type { Entities, EntityClient, EntityHandle } from './entities.js';
export { isWavetankError, WavetankError, type WavetankErrorCode } from './common/error.js';
export type { HistoryHolds } from './history-holds.js';
export type { Hold, HoldOptions, Holds } from './holds.js';
export type { TlsOptions } from './common/http-connections.js';
export type { KeyInfo, ReadOptions, SetOptions, WriteOptions } from './key-options.js';
export type { DeleteResult, ExtendResult, Keys, KeyValue, SetResult } from './keys.js';
export type { AcquireOptions, Lock, LockInfo, LockOptions, Locks } from './lock.js';
export { createMachineClient, type MachineClient } from './machines/machine-client.js';
export type {
  ItemResult,
  KeyItem,
  ManyKeys,
  ReadItem,
  ReadManyOptions,
  SetItem,
  ValueResult,
} from './many-keys.js';
export type { Partitioning } from './partitioning.js';
export type { Page, RangeOptions, Ranges, Row, RowsOptions } from './ranges.js';
export { createReplicatedClient, type ReplicatedClient } from './machines/replicated-client.js';
export type { RunOptions, Script, ScriptResult, Scripts } from './scripts.js';
export type { CreateSequenceOptions, ReserveOptions, Sequences, UpdateSequenceOptions } from './sequences.js';
export type { SessionKeys } from './session-needs.js';
export type { Session } from './session.js';
export type { BeginOptions, TransactionOptions, Transactions } from './transactions.js';
export type { Moment, ValueInput } from './values.js';
export type { Watch, WatchOptions } from './watch.js';
export type { PlacementReport } from '../protocol/placement-report.js';
export type { RangeMap } from '../protocol/range-answers.js';
export type * from './signature-types.js';
