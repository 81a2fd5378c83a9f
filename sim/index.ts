/** `wavetank/sim`: runs a system under seeded faults, checks its histories, and explains its failures. */

export { judgeHistory } from './check/history-files/judge.js';
export { readHistory } from './check/history-files/read.js';
export { checkIsolation } from './check/isolation/check.js';
export { checkLinearizable } from './check/linearizability/check.js';
export type { Operation } from './check/linearizability/history.js';
export type { Model } from './check/linearizability/model.js';
export { registerModel } from './check/linearizability/register-model.js';
export { explore, type ExploreOptions, type ExploreResult } from './explore/explore.js';
export { machineModel } from './explore/machine-model.js';
export type { StateModel } from './explore/model.js';
export { systemModel } from './explore/system-model.js';
export type { Assumptions } from './faults/assumptions.js';
export type { Fault } from './faults/fault.js';
export type { Scenario } from './faults/scenario.js';
export { parseScenario } from './faults/schema.js';
export { shrinkRun } from './shrink/run.js';
export { scenarioOf } from './store/profiles/profiles.js';
export { stormScenario } from './store/storm.js';
export { keyValueSystem, run } from './store/system.js';
export { chooseVariant } from './system/choose-variant.js';
export { defineSystem, type Definition } from './system/define.js';
export { linearizable } from './system/linearizable.js';
export {
  always,
  atEnd,
  eventually,
  sometimes,
  withProperties,
  type Cluster,
  type Member,
} from './system/properties.js';
export { recordSystem } from './system/record.js';
export { replicatedLog, type ReplicatedLog } from './system/replicated-log.js';
export { runSystem, type Report, type RunOptions } from './system/run.js';
export type { AnySystem, Profile, RunContext, RunHooks, System, Variant } from './system/system.js';
export { parseTrace, replayTrace, type Trace } from './trace/replay.js';
export { workloads } from './workload/ready/index.js';
export type { ClientContext, Workload } from './workload/workload.js';
export { drawBelow, drawBetween, drawChance, drawOne, type Stream } from './world/chance.js';
export { PropertyBroken } from './world/world.js';
export * from './deprecated.js';
