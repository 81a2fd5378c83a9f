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
export { createClient } from './store/client/client.js';
export { WavetankError } from './service/client/error.js';
export { createMachineClient } from './service/machine-clients/machine-client.js';
export {
  createReplicatedClient,
  type ReplicatedClient,
} from './service/machine-clients/replicated-client.js';
export type { CommandContext } from '../core/replicated/context.js';
export { entriesIn, type KeyRange } from '../core/replicated/key-ranges.js';
export { defineReplicated } from '../sim/replicated/define.js';
export type { CommandStep, ReadsOf, Replicated, ReplicatedDefinition } from '../sim/replicated/definition.js';
export { defineExercise } from './tools/exercises/define.js';
export type {
  Exercise,
  ExerciseDefinition,
  ExerciseStage,
  Stage,
  StageConditions,
  StageDefinition,
} from './tools/exercises/exercise.js';
export { startEmbedded } from './store/embedded/embedded.js';
export type { Leadership } from './service/machines/start-replicated.js';
export { startReplicated, type ReplicatedNode } from './store/replicated/start.js';
export { defineSystem } from './service/machines/define.js';
export { entitySystem } from './store/systems.js';
export { storm } from '../sim/store/arbitraries.js';
export type { EntitySystem, EntitySystemOptions } from '../sim/store/entities/system.js';
export { linearizable } from '../sim/system/linearizable.js';
export { replicatedLog } from '../sim/system/replicated-log.js';
export { runSystem } from '../sim/system/run.js';
export { workloads } from '../sim/workload/ready/index.js';
