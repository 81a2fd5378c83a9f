/** The other types that the signatures of `wavetank/core` name. A project with `declaration` must be able to name them too. */

export type { IdentityStatus } from './actors/identity/status.js';
export type { ClockStatus } from './clock/cluster-time.js';
export type { Decoded } from './data/decoded.js';
export type { KeyBound } from './keys/key-span.js';
export type { ActorMachine } from './machine/actor-machine.js';
export type { Addressable, SendTime } from './machine/actor.js';
export type { Arbitrary } from './machine/arbitrary.js';
export type { AnyEntity, EntityStep, HostedEntities, TimeLimit } from './machine/entity.js';
export type {
  Halt,
  InternalMessage,
  MessageReceived,
  Persist,
  Read,
  ReadCompleted,
  ReadFailed,
  Reply,
  RequestReceived,
  Send,
  SetTimer,
  TimerFired,
  WriteCompleted,
  WriteFailed,
} from './machine/machine.js';
export type { Checked, Schema, SchemaIssue } from './machine/standard-schema.js';
export type { GroupId, LogIndex, MonotonicMs, Revision, Term, WallMs, WriteNumber } from './machine/units.js';
export type { NodeRequest } from './messages/admin.js';
export type { NodeMachine } from './node/host.js';
export type { GroupStatus } from './node/status.js';
export type {
  ClientAnswer,
  ClientCall,
  Outcome,
  ReadOperation,
  Told,
  WriteOperation,
} from './operations/command.js';
export type { CommitRefusal } from './machine/commit-refusal.js';
export type {
  DeleteOperation,
  ExistsOperation,
  ExtendOperation,
  GetOperation,
  KeyRead,
  KeyValueOutcome,
  KeyValueWrite,
  PageItem,
  PageOutcome,
  ScanOperation,
  SetOperation,
  SpecialReadMode,
  WriteConditions,
} from './operations/key-value-command.js';
export type {
  AcquireLockOperation,
  ExtendLockOperation,
  GetLockOperation,
  LockOutcome,
  LockWrite,
  ReleaseLockOperation,
} from './operations/lock-command.js';
export type {
  CreateSequenceOperation,
  DeleteSequenceOperation,
  GetSequenceOperation,
  ReserveSequenceOperation,
  SequenceOutcome,
  SequenceWrite,
  UpdateSequenceOperation,
} from './operations/sequence-command.js';
export type {
  Answer as ScriptAnswer,
  BeginEffect,
  CommitEffect,
  Effect as ScriptEffect,
  Entry as ScriptEntry,
  LockNeed as ScriptLockNeed,
  OperateEffect,
  Priority as ScriptPriority,
  RollbackEffect,
  ScriptDelete,
  ScriptExtend,
  ScriptPageRead,
  ScriptPointRead,
  ScriptSet,
  SleepEffect,
  StoreOperation as ScriptOperation,
  TransactionOptions as ScriptTransactionOptions,
} from './script/effects.js';
export type { ScriptInput, ScriptOutcome, ScriptStep } from './script/evaluation.js';
export type { ScriptLimits } from './script/limits.js';
export type { PreparedScript } from './script/plan-cache.js';
export type { SyntaxProblem } from './script/problem.js';
export type { Parameter as ScriptParameter, ScriptRequest } from './script/step.js';
export type { FullNodeOptions, ThreadedNodeOptions } from './settings/options.js';
export type { FullTuning, NodeTuning, TunableName } from './settings/tuning.js';
export type { ConflictPolicy, TransactionPriority } from './transactions/calls.js';
export type { ClusterVersion } from './versions/cluster-version.js';
export type {
  StagedWrite,
  StagedSet,
  StagedDelete,
  StagedExtend,
  Observation,
  KeyObservation,
  RangeObservation,
  Participant,
  Since,
} from './operations/transaction-command.js';
export type { PreparedTransaction } from './partition/transactions/write-intents.js';
export type { Configuration } from './raft/configuration.js';
export type { Entry, Snapshot } from './raft/messages.js';
export type { Members, Reconfigured, ReconfigurationRefusal } from './raft/reconfigure.js';
export type { Proposal } from './raft/replication.js';
export type { TransferRefusal, TransferStart } from './raft/transfer.js';
export type { Outgoing, TurnContext } from './raft/turn.js';
