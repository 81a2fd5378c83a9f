/** `wavetank`: everything needed to write a service, test it and call it. It loads the simulator; `wavetank/client` does not. */

export { dataCodec, type DataCodec } from '../core/data/codec.js';
export { createMachine } from '../core/machine/actor-machine.js';
export type { Actor, ActorContext, ProtocolContext } from '../core/machine/actor.js';
export {
  defineEntity,
  type Entity,
  type EntityContext,
  type HandlerContext,
} from '../core/machine/entity.js';
export type { Access, Caller } from '../core/machine/caller.js';
export { defineEffect, EffectError, type Effect } from '../core/machine/effect.js';
export { defineWorkflow, type WorkflowMessage, type WorkflowState } from '../core/workflows/workflow.js';
export type { Result, Target } from '../core/machine/target.js';
export type { Flow, FlowStep } from '../core/workflows/flow.js';
export type { Machine } from '../core/machine/machine.js';
export { createClient } from './client/client.js';
export { WavetankError } from './client/common/error.js';
export { createMachineClient } from './client/machines/machine-client.js';
export { createReplicatedClient, type ReplicatedClient } from './client/machines/replicated-client.js';
export type { CommandContext } from '../core/replicated/context.js';
export { entriesIn, type KeyRange } from '../core/replicated/key-ranges.js';
export { defineReplicated } from '../sim/replicated/define.js';
export type { CommandStep, ReadsOf, Replicated, ReplicatedDefinition } from '../sim/replicated/definition.js';
export { defineExercise } from './exercises/define.js';
export type {
  Exercise,
  ExerciseDefinition,
  ExerciseStage,
  Stage,
  StageConditions,
  StageDefinition,
} from './exercises/exercise.js';
export { startEmbedded } from './store/embedded/embedded.js';
export type { Leadership } from './machines/start-replicated.js';
export { startReplicated, type ReplicatedNode } from './store/replicated/start.js';
export { defineSystem } from './machines/define.js';
export { entitySystem } from './store/systems.js';
export { storm } from '../sim/store/arbitraries.js';
export type { EntitySystem, EntitySystemOptions } from '../sim/store/entities/system.js';
export { linearizable } from '../sim/system/linearizable.js';
export { replicatedLog } from '../sim/system/replicated-log.js';
export { runSystem } from '../sim/system/run.js';
export { workloads } from '../sim/workload/ready/index.js';
