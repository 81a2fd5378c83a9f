/** Names that a release exported from `wavetank/sim` and that are not part of the supported API. They keep working. Add none. */

export { /** @deprecated */ guessFormat } from './check/history-files/read.js';
export {
  /** @deprecated */ beginningWith,
  /** @deprecated */ toCasRegisterOperations,
  /** @deprecated */ toRegisterOperations,
  /** @deprecated */ toTextOperations,
  /** @deprecated */ type Converted,
} from './check/history-files/to-operations.js';
export { /** @deprecated */ toTransactions } from './check/history-files/to-transactions.js';
export { /** @deprecated */ UnreadableHistory } from './check/history-files/unreadable.js';
export { /** @deprecated */ findTransactionProblems } from './check/isolation/history.js';
export { /** @deprecated */ explainAnomalies } from './check/isolation/report.js';
export {
  /** @deprecated */ findHistoryNotes,
  /** @deprecated */ findHistoryProblems,
} from './check/linearizability/history.js';
export {
  /** @deprecated */ unconditional,
  /** @deprecated */ keyValueModel,
  /** @deprecated */ type KeyValueState,
} from './check/linearizability/key-value-model.js';
export type {
  /** @deprecated */ KeyValueInput,
  /** @deprecated */ KeyValueOutput,
  /** @deprecated */ SetCondition,
} from './check/linearizability/key-value-operations.js';
export {
  /** @deprecated */ determinize,
  /** @deprecated */ type NondeterministicModel,
} from './check/linearizability/model.js';
export {
  /** @deprecated */ casRegisterModel,
  /** @deprecated */ type CasRegisterInput,
  /** @deprecated */ type CasRegisterOutput,
} from './check/linearizability/register-model.js';
export { /** @deprecated */ explainCounterexample } from './check/linearizability/report.js';
export { /** @deprecated */ drawCounterexample } from './check/linearizability/svg.js';
export {
  /** @deprecated */ textModel,
  /** @deprecated */ textModelFor,
  /** @deprecated */ type TextInput,
  /** @deprecated */ type TextOutput,
  /** @deprecated */ type TextState,
} from './check/linearizability/text-model.js';
export {
  /** @deprecated */ checkLocks,
  /** @deprecated */ explainLocks,
  /** @deprecated */ type LockOptions,
  /** @deprecated */ type LockResult,
  /** @deprecated */ type LockRule,
  /** @deprecated */ type LockViolation,
} from './check/locks/check.js';
export {
  /** @deprecated */ describeLockOperation,
  /** @deprecated */ type LockAnswer,
  /** @deprecated */ type LockOperation,
  /** @deprecated */ type LockRequest,
} from './check/locks/history.js';
export {
  /** @deprecated */ checkSequences,
  /** @deprecated */ explainSequences,
  /** @deprecated */ type SequenceOptions,
  /** @deprecated */ type SequenceResult,
  /** @deprecated */ type SequenceRule,
  /** @deprecated */ type SequenceViolation,
} from './check/sequences/check.js';
export {
  /** @deprecated */ describeSequenceOperation,
  /** @deprecated */ type SequenceAnswer,
  /** @deprecated */ type SequenceOperation,
  /** @deprecated */ type SequenceRequest,
} from './check/sequences/history.js';
export {
  /** @deprecated */ createFingerprint,
  /** @deprecated */ put,
  /** @deprecated */ putBag,
  /** @deprecated */ putBytes,
  /** @deprecated */ putNumber,
  /** @deprecated */ putText,
  /** @deprecated */ putValue,
  /** @deprecated */ type Fingerprint,
} from './explore/fingerprint.js';
export type { /** @deprecated */ Flight, /** @deprecated */ MachineAction } from './explore/machine-spec.js';
export {
  /** @deprecated */ alwaysHolds,
  /** @deprecated */ eventuallyHolds,
  /** @deprecated */ sometimesHolds,
} from './explore/model.js';
export {
  /** @deprecated */ follow,
  /** @deprecated */ parseSchedule,
  /** @deprecated */ SCHEDULE_FORMAT,
  /** @deprecated */ startAfter,
  /** @deprecated */ type Followed,
  /** @deprecated */ type Schedule,
} from './explore/schedule.js';
export {
  /** @deprecated */ DEFAULT_SYSTEM_BOUND,
  /** @deprecated */ recordWay,
} from './explore/system-model.js';
export {
  /** @deprecated */ GENERIC_PROFILES as WEATHERS,
  /** @deprecated */ type GenericProfile as Weather,
} from './faults/generic-profiles.js';
export {
  /** @deprecated */ drawConditions,
  /** @deprecated */ drawFaults,
  /** @deprecated */ sizesOf,
  /** @deprecated */ type FaultKind,
  /** @deprecated */ type ClusterShape as Shore,
} from './faults/storm.js';
export { /** @deprecated */ isRecording } from './recording/format.js';
export type {
  /** @deprecated */ FILE_DAMAGES,
  /** @deprecated */ SWAPPED_DISKS,
  /** @deprecated */ changesMembers,
  /** @deprecated */ destroyed,
} from './scenario/fault.js';
export type {
  /** @deprecated */ Decisions,
  /** @deprecated */ Decision,
  /** @deprecated */ machinesOf,
} from './scenario/scenario.js';
export type { /** @deprecated */ SystemRules, /** @deprecated */ Systems } from './scenario/schema.js';
export { /** @deprecated */ describeProblem } from './scenario/shape.js';
export { /** @deprecated */ failureOf, /** @deprecated */ fatesOf } from './shrink/timed.js';
export {
  /** @deprecated */ passesOf,
  /** @deprecated */ shrink,
  /** @deprecated */ type Fails,
} from './shrink/shrink.js';
export { /** @deprecated */ describeSize, /** @deprecated */ sizeOf } from './shrink/size.js';
export type {
  /** @deprecated */ Candidate,
  /** @deprecated */ Hand,
  /** @deprecated */ Pass,
  /** @deprecated */ Steps,
} from './shrink/steps.js';
export { /** @deprecated */ describeShrunk } from './shrink/story.js';
export type { /** @deprecated */ NodeObserver } from './store/check/node-observer.js';
export { /** @deprecated */ createNodeRules } from './store/check/node-rules.js';
export { /** @deprecated */ type RuleSettings } from './store/check/node-rule-state.js';
export {
  /** @deprecated */ scenarioJsonSchema,
  /** @deprecated */ type TraceAbout,
  /** @deprecated */ type TraceHeader,
  /** @deprecated */ buildTimeline,
  /** @deprecated */ type Timeline,
} from './store/defaults.js';
export {
  /** @deprecated */ DEFAULT_NODE_BOUND,
  /** @deprecated */ nodeModel,
  /** @deprecated */ traceOf,
  /** @deprecated */ type NodeBound,
  /** @deprecated */ type NodeModel,
} from './store/models/node-model.js';
export {
  /** @deprecated */ DEFAULT_RAFT_BOUND,
  /** @deprecated */ raftModel,
  /** @deprecated */ type RaftBound,
  /** @deprecated */ type RaftModel,
} from './store/models/raft/raft-model.js';
export {
  /** @deprecated */ MISTAKES,
  /** @deprecated */ type Mistake,
} from './store/models/transactions/mistakes.js';
export {
  /** @deprecated */ DEFAULT_TRANSACTION_BOUND,
  /** @deprecated */ transactionModel,
  /** @deprecated */ type TransactionAction,
  /** @deprecated */ type TransactionBound,
  /** @deprecated */ type TransactionWorld,
} from './store/models/transactions/model.js';
export {
  /** @deprecated */ twoPhaseCommit,
  /** @deprecated */ type TwoPhaseAction,
  /** @deprecated */ type TwoPhaseState,
} from './store/models/two-phase-commit.js';
export { /** @deprecated */ profileOfSeed } from './store/profiles/default-sweep.js';
export { /** @deprecated */ ALL_PROFILES } from './store/profiles/profiles.js';
export {
  /** @deprecated */ describeProfile,
  /** @deprecated */ profileNames,
} from './store/profiles/services.js';
export { /** @deprecated */ keyValueRules } from './store/schema.js';
export type {
  /** @deprecated */ KeyValueSettings,
  /** @deprecated */ NodeSettings,
} from './store/settings.js';
export { /** @deprecated */ recordRun } from './store/system.js';
export { /** @deprecated */ withThreads } from './store/threads/scenarios.js';
export {
  /** @deprecated */ MAX_THREADS as MOST_THREADS,
  /** @deprecated */ type ThreadSettings,
} from './store/threads/settings.js';
export {
  /** @deprecated */ describeEffect,
  /** @deprecated */ describeEvent,
  /** @deprecated */ describeMessage,
} from './store/trace/describe.js';
export { /** @deprecated */ keyValueSubject } from './store/trace/key-value-subject.js';
export { /** @deprecated */ nodeSubject } from './store/trace/node-subject.js';
export { /** @deprecated */ tellFailure } from './story/failure.js';
export { /** @deprecated */ describeFault } from './story/fault-words.js';
export {
  /** @deprecated */ divergenceOf,
  /** @deprecated */ firstDivergence,
  /** @deprecated */ runOnceOrTwice,
} from './sweep/determinism.js';
export { /** @deprecated */ createGuide, /** @deprecated */ type Guide } from './sweep/guide.js';
export {
  /** @deprecated */ SWEEP_FORMAT,
  /** @deprecated */ type SweepReport,
  /** @deprecated */ type Shard,
  /** @deprecated */ type Stretch,
  /** @deprecated */ type SweepFailure,
  /** @deprecated */ type SweepPlan,
  /** @deprecated */ beginSweep,
  /** @deprecated */ SAME_TWICE,
  /** @deprecated */ type SeedResult,
  /** @deprecated */ createTally,
  /** @deprecated */ failureOfSeed,
  /** @deprecated */ mergeSweeps,
  /** @deprecated */ joinStretches,
  /** @deprecated */ remainingSeeds,
  /** @deprecated */ neverReached,
  /** @deprecated */ wouldHaveShown,
} from './sweep/report.js';
export { /** @deprecated */ verdictOf } from './sweep/verdict.js';
export { /** @deprecated */ ENOUGH_SEEDS } from './system/property.js';
export { /** @deprecated */ chooseProfile } from './system/choose-profile.js';
export {
  /** @deprecated */ plainSubject,
  /** @deprecated */ subjectOf,
  /** @deprecated */ type PlainSubjectSettings,
} from './system/plain-subject.js';
export { /** @deprecated */ systemsOf } from './system/rules.js';
export type {
  /** @deprecated */ Deployment,
  /** @deprecated Use `RunContext`. */ RunContext as Desk,
  /** @deprecated Use `RunHooks`. */ RunHooks as Trial,
} from './system/system.js';
export type {
  /** @deprecated */ AnyEffect,
  /** @deprecated */ AnyEvent,
  /** @deprecated */ AnyMachine,
} from './trace/any-machine.js';
export {
  /** @deprecated */ findCauses,
  /** @deprecated */ inFlight,
  /** @deprecated */ linesBehind,
  /** @deprecated */ requestOf,
  /** @deprecated */ type Causes,
  /** @deprecated */ type EventCause,
  /** @deprecated */ type Sent,
} from './trace/causes.js';
export {
  /** @deprecated */ compareTraces,
  /** @deprecated */ tellComparison,
  /** @deprecated */ type Comparison,
  /** @deprecated */ type NodeParting,
} from './trace/compare.js';
export {
  /** @deprecated */ parseCondition,
  /** @deprecated */ strikes,
  /** @deprecated */ type Condition,
} from './trace/condition/condition.js';
export { /** @deprecated */ ConditionError } from './trace/condition/lexer.js';
export {
  /** @deprecated */ command as debugCommand,
  /** @deprecated */ complete as debugCompletion,
  /** @deprecated */ type Completion,
} from './trace/debugger.js';
export { /** @deprecated */ tellConditionError } from './trace/debugger/moves.js';
export {
  /** @deprecated */ openSession,
  /** @deprecated */ tellPlace,
  /** @deprecated */ type Answer,
  /** @deprecated */ type Session,
} from './trace/debugger/session.js';
export {
  /** @deprecated */ toPerfetto,
  /** @deprecated */ type PerfettoEvent,
} from './trace/export/perfetto.js';
export { /** @deprecated */ rangeOf, /** @deprecated */ type Range } from './trace/export/range.js';
export { /** @deprecated */ SHIVIZ_PATTERN, /** @deprecated */ toShiViz } from './trace/export/shiviz.js';
export { /** @deprecated */ toSpaceTime } from './trace/export/space-time.js';
export {
  /** @deprecated */ happenedBefore,
  /** @deprecated */ vectorClocks,
  /** @deprecated */ type VectorClocks,
} from './trace/happened-before.js';
export {
  /** @deprecated */ formatTrace,
  /** @deprecated */ TRACE_FORMAT,
  /** @deprecated */ type SystemSource,
  /** @deprecated */ type TraceLine,
} from './trace/record.js';
export { /** @deprecated */ walkTrace, /** @deprecated */ type Walk } from './trace/replay.js';
export {
  /** @deprecated */ diffStates,
  /** @deprecated */ tellDiff,
  /** @deprecated */ type Change,
  /** @deprecated */ type DiffLimits,
  /** @deprecated */ type StateDiff,
} from './trace/state-diff.js';
export { /** @deprecated */ hashText, /** @deprecated */ hashValue } from './trace/state-hash.js';
export type {
  /** @deprecated */ Moment,
  /** @deprecated */ Contents,
  /** @deprecated */ StateField,
  /** @deprecated */ SystemSubject,
  /** @deprecated */ TraceSubject,
} from './trace/subject.js';
export { /** @deprecated */ tellMoment } from './trace/line-text.js';
export {
  /** @deprecated */ lastLine,
  /** @deprecated */ lastOfNode,
  /** @deprecated */ momentAt,
  /** @deprecated */ nextOfNode,
  /** @deprecated */ stateAt,
  /** @deprecated */ stateBefore,
} from './trace/timeline.js';
export { /** @deprecated */ unfoldCollection } from './trace/unfold.js';
export {
  /** @deprecated */ chainTo,
  /** @deprecated */ lastChange,
  /** @deprecated */ tellChain,
  /** @deprecated */ tellWhy,
  /** @deprecated */ type Chain,
  /** @deprecated */ type ChainLink,
  /** @deprecated */ type FieldChange,
} from './trace/why.js';
export { /** @deprecated */ describeProbability } from './why/describe.js';
export {
  /** @deprecated */ type ProbabilityOptions,
  /** @deprecated */ type ProbabilityPoint,
  /** @deprecated */ type FailureProbability,
  /** @deprecated */ failureProbability,
  /** @deprecated */ searchProbability,
} from './why/probability.js';
export { /** @deprecated */ startClients } from './workload/clients.js';
export type {
  /** @deprecated */ Client,
  /** @deprecated */ Clients,
  /** @deprecated */ Drawn,
  /** @deprecated */ Load,
} from './workload/load.js';
export { /** @deprecated */ thrownInWords } from './world/authored.js';
export { /** @deprecated */ streamOf, /** @deprecated */ draw } from './world/chance.js';
export { /** @deprecated */ ask } from './world/client-link.js';
export {
  /** @deprecated */ crashNode,
  /** @deprecated */ destroyDisk,
  /** @deprecated */ swapDisk,
  /** @deprecated */ rotDisk,
} from './world/crashes.js';
export { /** @deprecated */ createWorld } from './world/create-world.js';
export { /** @deprecated */ resumeDisk } from './world/disk-requests.js';
export { /** @deprecated */ runWorld } from './world/event-loop.js';
export { /** @deprecated */ armTimer } from './world/node-clocks.js';
export {
  /** @deprecated */ arrive,
  /** @deprecated */ takeTurnWith,
  /** @deprecated */ startSpare,
  /** @deprecated */ startNode,
  /** @deprecated */ reportSpace,
  /** @deprecated */ pauseNode,
  /** @deprecated */ wakeNode,
} from './world/turns.js';
export {
  /** @deprecated */ type WorldSettings,
  /** @deprecated */ type World,
  /** @deprecated */ type SimNode,
  /** @deprecated */ type Observer,
  /** @deprecated */ nodeOf,
  /** @deprecated */ nodesInUse,
  /** @deprecated */ callAt,
  /** @deprecated */ failureBy,
} from './world/state.js';
