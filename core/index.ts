/** `wavetank/core`: pure state machines. Write your own, or drive the node of the store from your own host. */

export { dataCodec, type DataCodec } from './data/codec.js';
export { createMachine, type ActorsState, type MachineOptions } from './machine/actor-machine.js';
export type { Actor, ActorContext, ProtocolContext } from './machine/actor.js';
export { assert } from './machine/assert.js';
export { buggify } from './machine/bend.js';
export {
  defineEntity,
  type Entity,
  type EntityContext,
  type EntityDefinition,
  type HandlerContext,
} from './machine/entity.js';
export type { Access, Caller } from './machine/caller.js';
export { defineEffect, EffectError, type Effect } from './machine/effect.js';
export { defineWorkflow, type WorkflowMessage, type WorkflowState } from './workflows/workflow.js';
export type { Result, Target } from './machine/target.js';
export type { Flow, FlowStep } from './workflows/flow.js';
export type {
  Boot,
  Clocks,
  HostEffect,
  HostEvent,
  Machine,
  Step,
  StorageChange,
  StoredRecord,
  Turn,
} from './machine/machine.js';
export { EMPTY_OUTBOX, release, writeThenSend, type Outbox } from './machine/outbox.js';
export { monotonicMs, nodeId, revision, wallMs, writeNumber, type NodeId } from './machine/units.js';
export type { NodeAnswer } from './messages/admin.js';
export type { NodeEvent } from './node/host.js';
export { createNode } from './node/node.js';
export type { Operation, RequestId } from './operations/command.js';
export { SetFlag } from './operations/key-value-command.js';
export { DEFAULT_RAFT_OPTIONS } from './raft/defaults.js';
export { prepareScript } from './script/plan-cache.js';
export { describeProblem } from './script/problem.js';
export { startScript, stepScript } from './script/step.js';
export { DEFAULT_NODE_OPTIONS, type NodeOptions } from './settings/options.js';
export { KeyValueCode } from './operations/key-value-command.js';
export { LockCode } from './operations/lock-command.js';
export { SequenceCode } from './operations/sequence-command.js';
export { ScriptCode } from './script/effects.js';
export { type Timestamp, ZERO_TIMESTAMP, compareTimestamps, nextTimestamp } from './clock/hybrid-clock.js';
export { groupId, term, logIndex, NO_NODE } from './machine/units.js';
export type { Command } from './operations/command.js';
export {
  type TransactionId,
  transactionIdOf,
  TransactionCode,
  type PrepareOperation,
  type DecideOperation,
  type Decision,
  type SettleOperation,
  type FinishOperation,
  type TransactionOutcome,
} from './operations/transaction-command.js';
export { executeRead } from './partition/execute.js';
export { type PartitionState, EMPTY_PARTITION, applyNothing, applyCommand } from './partition/partition.js';
export { forEachPrepared } from './partition/transactions/write-intents.js';
export type { RaftWrite } from './raft/durability.js';
export { entryAt } from './raft/log.js';
export type { RaftMessage } from './raft/messages.js';
export {
  type RaftOptions,
  type RaftState,
  type DurableImage,
  restoreRaft,
  nextDeadline,
} from './raft/state.js';
export { type RaftInput, type RaftEffect, type RaftStep, stepRaft } from './raft/step.js';
export { intentsIn } from './partition/transactions/blocking.js';
export type * from './signature-types.js';
