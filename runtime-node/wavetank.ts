/** What programs import as `wavetank`: enough to write a service, test it and call it. The subpaths have the rest. */

export { createMachine, dataCodec, defineEntity } from '../core/index.js';
export type {
  Actor,
  ActorContext,
  DataCodec,
  Entity,
  EntityContext,
  Machine,
  ProtocolContext,
} from '../core/index.js';
export { storm } from '../sim/arbitraries/index.js';
export { linearizable, replicatedLog, runSystem, workloads } from '../sim/index.js';
export { createClient, createMachineClient, WavetankError } from './client/index.js';
export { startEmbedded } from './embedded/index.js';
export { defineSystem, entitySystem } from './store/systems.js';
