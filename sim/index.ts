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
export type { Topology } from './faults/topology.js';
export type { Fault } from './scenario/fault.js';
export type { Scenario } from './scenario/scenario.js';
export { shrinkRun } from './shrink/run.js';
export { parseScenario, parseTrace, replayTrace, type Trace } from './store/defaults.js';
export { scenarioOf } from './store/profiles/profiles.js';
export { openRecording } from './store/recording.js';
export { stormScenario } from './store/storm.js';
export { keyValueSystem, run } from './store/system.js';
export { chooseVariant } from './system/choose-variant.js';
export type { CostLimits } from './system/cost-limits.js';
export type { Costs, CostTimes } from './system/costs.js';
export { defineSystem } from './system/define.js';
export type { Definition } from './system/definition.js';
export type {
  ClusterOfRoles,
  DefinitionWithRoles,
  Role,
  RoleMakers,
  SystemWithRoles,
} from './system/role-types.js';
export { linearizable } from './system/linearizable.js';
export { always, atEnd, eventually, sometimes, withProperties } from './system/properties.js';
export type { Cluster, Member, Property } from './system/property.js';
export { recordSystem } from './system/record.js';
export { replicatedLog, type ReplicatedLog } from './system/replicated-log.js';
export { runSystem, type Report, type RunOptions } from './system/run.js';
export type { AnySystem, Profile, RunContext, RunHooks, System, Variant } from './system/system.js';
export { workloads } from './workload/ready/index.js';
export type { LogOperation } from './workload/ready/log.js';
export type { ClientContext, Workload } from './workload/workload.js';
export { drawBelow, drawBetween, drawChance, drawOne, type Stream } from './world/chance.js';
export { PropertyBroken } from './world/state.js';
export type * from './signature-types.js';
