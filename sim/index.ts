/** The public face of the simulator. */

export * from './check/history-files/index.js';
export * from './check/isolation/index.js';
export * from './check/linearizability/index.js';
export * from './check/locks/index.js';
export * from './check/sequences/index.js';
export { createNodeRules, type NodeObserver, type RuleSettings } from './store/check/node-rules.js';
export type * from './faults/fault.js';
export * from './explore/index.js';
export type * from './faults/scenario.js';
export * from './faults/schema.js';
export {
  ALL_PROFILES,
  describeProfile,
  profileNames,
  profileOfSeed,
  scenarioOf,
  type ProfileName,
} from './store/profiles/profiles.js';
export { drawConditions, drawFaults, sizesOf, type FaultKind, type Shore } from './faults/storm.js';
export { WEATHERS, type Weather } from './faults/generic-profiles.js';
export { keyValueRules } from './store/schema.js';
export { stormScenario } from './store/storm.js';
export type { KeyValueScenario, KeyValueSettings, NodeSettings } from './store/settings.js';
export {
  keyValueSystem,
  recordRun,
  run,
  type KeyValueRunOptions,
  type KeyValueSystem,
} from './store/system.js';
export { withThreads } from './store/threads/scenarios.js';
export { MOST_THREADS, type ThreadSettings } from './store/threads/settings.js';
export type { Assumptions } from './faults/assumptions.js';
export type { ClientContext, Workload } from './workload/workload.js';
export { chooseVariant } from './system/choose-variant.js';
export { defineSystem, type ClientsOf, type Definition } from './system/define.js';
export {
  always,
  atEnd,
  eventually,
  sometimes,
  withProperties,
  type Cluster,
  type Member,
  type Predicate,
  type Property,
} from './system/properties.js';
export { divergenceOf, firstDivergence, runOnceOrTwice } from './sweep/determinism.js';
export { createGuide, type Guide } from './sweep/guide.js';
export * from './sweep/report.js';
export * from './shrink/index.js';
export { runSystem, type Report, type RunOptions } from './system/run.js';
export { thrownInWords } from './system/authored.js';
export { chooseProfile } from './system/choose-profile.js';
export { linearizable } from './system/linearizable.js';
export { replicatedLog, type ReplicatedLog } from './system/replicated-log.js';
export { systemsOf } from './system/rules.js';
export { recordSystem } from './system/record.js';
export * from './why/describe.js';
export * from './why/probability.js';
export * from './why/suspects.js';
export type {
  AnySystem,
  Deployment,
  Desk,
  Profile,
  System,
  Trial,
  Variant,
  Verdict,
} from './system/system.js';
export { describeEffect, describeEvent, describeMessage } from './store/trace/describe.js';
export {
  formatTrace,
  TRACE_FORMAT,
  type SystemSource,
  type TraceAbout,
  type TraceHeader,
  type TraceLine,
} from './trace/record.js';
export { parseTrace, replayTrace, type Parting, type Replay, type Trace } from './trace/replay.js';
export { hashText, hashValue } from './trace/state-hash.js';
export * from './trace/tools.js';
export { startClients, type Client, type Clients, type Drawn, type Load } from './workload/clients.js';
export { workloads } from './workload/ready/index.js';
export * from './world/chance.js';
export * from './world/world.js';
export * from './recording/index.js';
