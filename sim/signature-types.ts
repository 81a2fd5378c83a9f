/** The other types that the signatures of `wavetank/sim` name. A project with `declaration` must be able to name them too. */

export type { Form } from './check/history-files/form.js';
export type { JudgeOptions, JudgedKey, JudgedModel, Judgement } from './check/history-files/judge.js';
export type { HistoryFormat } from './check/history-files/read.js';
export type { Outcome, RecordedOperation, Recording } from './check/history-files/recording.js';
export type { FailedCas } from './check/history-files/to-operations.js';
export type {
  Anomaly,
  AnomalyName,
  CycleClass,
  CycleName,
  CycleStep,
  DependencyKind,
  IsolationLevel,
  SingleName,
} from './check/isolation/anomaly.js';
export type { IsolationOptions, IsolationResult, IsolationStatistics } from './check/isolation/check.js';
export type { Element, HistoryModel, MicroOperation, Transaction } from './check/isolation/history.js';
export type {
  CheckOptions,
  CheckResult,
  KeyResult,
  Verdict as CheckVerdict,
} from './check/linearizability/check.js';
export type {
  BlockedOperation,
  Counterexample,
  DescribedContradiction,
  DescribedOperation,
} from './check/linearizability/counterexample.js';
export type { Contradiction, Hint } from './check/linearizability/model.js';
export type { RegisterState } from './check/linearizability/register-model.js';
export type { RegisterInput, RegisterOutput } from './check/linearizability/register-operations.js';
export type { ConflictRow } from './check/linearizability/report.js';
export type { ExploreVerdict, Progress } from './explore/explore.js';
export type {
  Bounds,
  Happened,
  MachineModel,
  MachineSpec,
  Names,
  Place,
  PossibleRequest,
  Projection,
  Watch,
  World as MachineWorld,
} from './explore/machine-spec.js';
export type { Always, Breach, Eventually, Property as ModelProperty, Sometimes } from './explore/model.js';
export type { SystemBound, SystemModel } from './explore/system-model.js';
export type { OpenedRecording, RecordingOptions } from './recording/open.js';
export type { RecordingFile } from './recording/segment.js';
export type {
  ClockFault,
  ClusterFault,
  DiskFault,
  FileDamage,
  LateTypes,
  MemberFault,
  NetworkFault,
  ProcessFault,
  ProgramFault,
  ServiceFaultKind,
  SessionFaultKind,
  OperatorStepKind,
  StepTrigger,
  SwappedDisk,
  Target,
} from './scenario/fault.js';
export type {
  Budgets,
  BuggifySettings as BendSettings,
  CalmSettings,
  ClockSettings,
  DiskSettings,
  HostSettings,
  NetworkSettings,
  WorkloadSettings,
} from './scenario/scenario.js';
export type { LastingCondition, LastingFault, LastingSettings } from './scenario/lasting.js';
export type { Parsed } from './scenario/schema.js';
export type { Problem } from './scenario/shape.js';
export type { Disruption, StepRule } from './scenario/step-rule.js';
export type { HostedNode } from './schedule/executor.js';
export type { Drawn as DrawnParts } from './shrink/parts.js';
export type { ShrinkOptions, ShrinkProgress, ShrinkStep, Shrunk } from './shrink/shrink.js';
export type { Size } from './shrink/size.js';
export type { Found } from './shrink/steps.js';
export type { Replay } from './store/defaults.js';
export type { ProfileName } from './store/profiles/services.js';
export type { KeyValueScenario } from './store/settings.js';
export type { KeyValueRunOptions, KeyValueSystem } from './store/system.js';
export type { LogDescription } from './system/log-views.js';
export type { Outcome as RunOutcome, RequestCounts } from './system/outcome.js';
export type { Description } from './system/plain-subject.js';
export type { Makers, PropertyMakers } from './system/properties.js';
export type { MessageFilter, Predicate, SeenFault } from './system/property.js';
export type { Verdict } from './system/system.js';
export type { Drawing, DrawnEntry } from './trace/drawing.js';
export type { TraceHeader as TraceHeaderOf } from './trace/record.js';
export type { Parting, Trace as TraceOf } from './trace/replay.js';
export type { ClientsOf } from './workload/custom.js';
export type { BroadcastOperation, BroadcastOptions } from './workload/ready/broadcast.js';
export type { CounterOperation, CounterOptions } from './workload/ready/counter.js';
export type { Consistency } from './workload/ready/final-reads.js';
export type { LockStep, LockWorkloadOptions } from './workload/ready/lock.js';
export type { LogOptions } from './workload/ready/log.js';
export type { Mapping, Outcome as AnswerOutcome, Update } from './workload/ready/mapping.js';
export type {
  CompareAndSet,
  Read as RegisterRead,
  RegisterOperation,
  Write as RegisterWrite,
} from './workload/ready/register-check.js';
export type { RegisterOptions } from './workload/ready/register.js';
export type {
  Change as ValueChange,
  Read as ReadAll,
  SetOperation,
  SetOptions,
} from './workload/ready/set.js';
export type { TransactionOperation, TransactionsOptions } from './workload/ready/transactions.js';
export type { Generate, UniqueIdsOptions } from './workload/ready/unique-ids.js';
export type { OperatorOperation } from './workload/ready/operator.js';
export type { ClientOptions, Judgement as WorkloadJudgement } from './workload/workload.js';
export type { Codec } from './world/encoding.js';
export type { MessageInfo } from './world/network.js';
export type { Failure, MachineOf } from './world/state.js';
