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
export type { AdminOptions } from '../store/client/admin-port.js';
export type { CallOptions } from '../service/client/call-options.js';
export { createClient, type ApplicationClient, type WavetankClient } from '../store/client/client.js';
export { type ClientOptions } from '../service/client/client-options.js';
export {
  changeMembers,
  listMembers,
  transferLeader,
  type ClusterRequest,
  type ClusterResult,
  type MembersChange,
} from '../store/client/cluster-client.js';
export type { RunHandle } from '../store/protocol/run-handle.js';
export type { ListedRun, RunDescription } from '../store/protocol/run-views.js';
export type { Entities, EntityClient, EntityHandle } from '../store/client/entities.js';
export { isWavetankError, WavetankError, type WavetankErrorCode } from '../service/client/error.js';
export type { HistoryHolds } from '../store/client/history-holds.js';
export type { Hold, HoldOptions, Holds } from '../store/client/holds.js';
export type { TlsOptions } from '../service/client/http-connections.js';
export type { KeyInfo, ReadOptions, SetOptions, WriteOptions } from '../store/client/key-options.js';
export type { DeleteResult, ExtendResult, Keys, KeyValue, SetResult } from '../store/client/keys.js';
export type { AcquireOptions, Lock, LockInfo, LockOptions, Locks } from '../store/client/lock.js';
export { createMachineClient, type MachineClient } from '../service/machine-clients/machine-client.js';
export type {
  ItemResult,
  KeyItem,
  ManyKeys,
  ReadItem,
  ReadManyOptions,
  SetItem,
  ValueResult,
} from '../store/client/many-keys.js';
export type { Partitioning } from '../store/client/partitioning.js';
export type { Mirror, MirrorOptions } from '../store/client/mirror.js';
export type { Page, RangeOptions, Ranges, Row, RowsOptions } from '../store/client/ranges.js';
export {
  createReplicatedClient,
  type ReplicatedClient,
} from '../service/machine-clients/replicated-client.js';
export type { RunOptions, Script, ScriptResult, Scripts } from '../store/client/scripts.js';
export type {
  CreateSequenceOptions,
  ReserveOptions,
  Sequences,
  UpdateSequenceOptions,
} from '../store/client/sequences.js';
export type { SessionKeys } from '../store/client/session-needs.js';
export type { Session } from '../store/client/session.js';
export type { BeginOptions, TransactionOptions, Transactions } from '../store/client/transactions.js';
export type { Moment, ValueInput } from '../store/client/values.js';
export type { Watch, WatchOptions } from '../store/client/watch.js';
export type { PlacementReport } from '../store/protocol/placement-report.js';
export type { RangeMap } from '../store/protocol/range-answers.js';
export type * from './signature-types.js';
