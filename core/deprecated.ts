/** Names that a release exported from `wavetank/core` and that are not part of the supported API. They keep working. Add none. */

export { /** @deprecated */ isStateKey } from './actors/background-writer/journal.js';
export type {
  /** @deprecated */ ChunkCut,
  /** @deprecated */ SnapshotReceiving,
  /** @deprecated */ SnapshotSending,
  /** @deprecated */ SnapshotWriting,
} from './actors/background-writer/state.js';
export {
  /** @deprecated */ generationKey,
  /** @deprecated */ valueKey,
} from './actors/background-writer/value-records.js';
export type {
  /** @deprecated */ ValueStore,
  /** @deprecated */ GroupValues,
  /** @deprecated */ HeldValue,
  /** @deprecated */ ValuePlace,
  /** @deprecated */ ValuesWriting,
  /** @deprecated */ Superseded,
  /** @deprecated */ ValueLoad,
  /** @deprecated */ ValueWait,
  /** @deprecated */ ReadWait,
  /** @deprecated */ SendingWait,
  /** @deprecated */ PageLoad,
  /** @deprecated */ EMPTY_VALUE_STORE,
  /** @deprecated */ emptyGroupValues,
  /** @deprecated */ OpenValues,
  /** @deprecated */ openStore,
  /** @deprecated */ knownValues,
  /** @deprecated */ presentValues,
  /** @deprecated */ changeValues,
} from './actors/background-writer/values.js';
export type { /** @deprecated */ PendingRead, /** @deprecated */ Waiter } from './actors/consensus/state.js';
export type { /** @deprecated */ ClientRequest } from './actors/gateway/state.js';
export { /** @deprecated */ sizeOfGroup } from './actors/group-contents.js';
export {
  /** @deprecated */ IDENTITY_RECORD,
  /** @deprecated */ isMuted,
  /** @deprecated */ type IdentityActor,
  /** @deprecated */ type Identity,
  /** @deprecated */ type Stranger,
  /** @deprecated */ type HeardIdentity,
  /** @deprecated */ type recoverIdentity,
  /** @deprecated */ type storedIdentity,
  /** @deprecated */ type optionsOfMember,
  /** @deprecated */ type progressOf,
  /** @deprecated */ type withProgress,
  /** @deprecated */ type isFounder,
} from './actors/identity/state.js';
export { /** @deprecated */ describeIdentity } from './actors/identity/status.js';
export { /** @deprecated */ linkAlarm } from './actors/links.js';
export type {
  /** @deprecated */ MembershipActor,
  /** @deprecated */ Membership,
  /** @deprecated */ Leaving,
  /** @deprecated */ GroupWork,
  /** @deprecated */ AdminTask,
  /** @deprecated */ AdminOrigin,
  /** @deprecated */ AdminStage,
  /** @deprecated */ MemberSurvey,
  /** @deprecated */ emptyMembership,
} from './actors/membership/state.js';
export type { /** @deprecated */ Addressed } from './actors/outbox.js';
export type { /** @deprecated */ RangeCounts } from './actors/ranges/state.js';
export { /** @deprecated */ whyNotServing } from './actors/reach.js';
export type { /** @deprecated */ Link } from './actors/turn.js';
export {
  /** @deprecated */ clockStatusOf,
  /** @deprecated */ type ClusterTime,
} from './clock/cluster-time.js';
export { /** @deprecated */ RUN_TAGS, /** @deprecated */ nextName } from './clock/hybrid-clock.js';
export {
  /** @deprecated */ type DeadlineHeap,
  /** @deprecated */ addDeadline,
  /** @deprecated */ dropEarliest,
} from './collections/deadlines.js';
export {
  /** @deprecated */ type Fifo,
  /** @deprecated */ emptyFifo,
  /** @deprecated */ fifoPush,
  /** @deprecated */ fifoPeek,
  /** @deprecated */ fifoPop,
  /** @deprecated */ fifoToArray,
  /** @deprecated */ fifoFrom,
} from './collections/fifo.js';
export {
  /** @deprecated */ type OrderedMap,
  /** @deprecated */ emptyOrderedMap,
  /** @deprecated */ mapGet,
  /** @deprecated */ mapSet,
  /** @deprecated */ mapAppend,
  /** @deprecated */ mapDelete,
  /** @deprecated */ mapForEach,
  /** @deprecated */ type MapEntry,
  /** @deprecated */ mapFloor,
} from './collections/ordered-map.js';
export { /** @deprecated */ forEachLoaded } from './collections/paged-map.js';
export {
  /** @deprecated */ type RadixArray,
  /** @deprecated */ emptyRadixArray,
  /** @deprecated */ radixGet,
  /** @deprecated */ radixSet,
  /** @deprecated */ radixDelete,
  /** @deprecated */ radixSlice,
  /** @deprecated */ radixFilter,
  /** @deprecated */ radixForEach,
  /** @deprecated */ radixVisitFrom,
  /** @deprecated */ radixFirstDifference,
} from './collections/radix-array.js';
export { /** @deprecated */ sha256, /** @deprecated */ useSha256OfPlatform } from './collections/sha256.js';
export {
  /** @deprecated */ forEachUnpackedLeaf as forEachLeaf,
  /** @deprecated */ PageFault,
  /** @deprecated */ type Page,
} from './collections/tree-node.js';
export { /** @deprecated */ toBase64, /** @deprecated */ fromBase64 } from './data/base64.js';
export { /** @deprecated */ decodeOrThrow } from './data/codec.js';
export {
  /** @deprecated */ mixWord,
  /** @deprecated */ mixNumber,
  /** @deprecated */ mixText,
  /** @deprecated */ mixBytes,
  /** @deprecated */ finish,
} from './data/digest.js';
export { /** @deprecated */ writeValue, /** @deprecated */ readValue } from './data/tagged-json.js';
export { /** @deprecated */ utf8Bytes, /** @deprecated */ utf8Text } from './data/utf8.js';
export { /** @deprecated */ type EntityInput } from './entities/input.js';
export {
  /** @deprecated */ handleMessage,
  /** @deprecated */ failMessage,
  /** @deprecated */ stateInRecord,
} from './entities/handle.js';
export {
  /** @deprecated */ type EntityRecord,
  /** @deprecated */ type EntityTimer,
  /** @deprecated */ NO_ENTITY_RECORD,
} from './entities/record.js';
export {
  /** @deprecated */ type KeySpan,
  /** @deprecated */ type Bounded,
  /** @deprecated */ isBetween,
  /** @deprecated */ isInSpan,
  /** @deprecated */ lowestOf,
  /** @deprecated */ endsWithin,
  /** @deprecated */ covers,
  /** @deprecated */ mayMatch,
  /** @deprecated */ describeSpan,
} from './keys/key-span.js';
export {
  /** @deprecated */ FIRST_PARTITION,
  /** @deprecated */ keySpaceOf,
  /** @deprecated */ bucketNamed,
  /** @deprecated */ partitionOfKey,
  /** @deprecated */ partitionOfKeySpace,
  /** @deprecated */ jumpHash,
} from './keys/partition-of-key.js';
export { /** @deprecated */ xxHash32 } from './keys/xxhash32.js';
export {
  /** @deprecated */ ImpossibleState,
  /** @deprecated */ present,
  /** @deprecated */ unreachable,
} from './machine/assert.js';
export {
  /** @deprecated */ type Buggifier as Bend,
  /** @deprecated Use `buggify`. */ buggify as isBent,
} from './machine/bend.js';
export {
  /** @deprecated */ type HandlerBatch,
  /** @deprecated */ isEntity,
  /** @deprecated */ entityNamed,
  /** @deprecated */ problemWithEntities,
  /** @deprecated */ MAX_ENTITY_BYTES,
} from './machine/entity.js';
export { /** @deprecated */ COLD_PREFIX } from './machine/machine.js';
export type { /** @deprecated */ Tunable } from './machine/tunable.js';
export {
  /** @deprecated */ type DirectCall,
  /** @deprecated */ isTransactionAnswer,
  /** @deprecated */ isClientAnswer,
  /** @deprecated */ isRangeAnswer,
  /** @deprecated */ isAdminAnswer,
  /** @deprecated */ type AdminRequest,
  /** @deprecated */ type ReportSpace,
  /** @deprecated */ type AdminCommand,
  /** @deprecated */ type ListMembers,
  /** @deprecated */ type ChangeMembers,
  /** @deprecated */ type NewMember,
  /** @deprecated */ type NodePriority,
  /** @deprecated */ type TransferLeadership,
  /** @deprecated */ type HandOver,
  /** @deprecated */ type FinalizeUpgrade,
  /** @deprecated */ type AdminOutcome,
  /** @deprecated */ ADMIN_OUTCOMES,
  /** @deprecated */ ADMIN_REFUSALS,
  /** @deprecated */ type AdminRefusal,
  /** @deprecated */ type AdminAnswer,
  /** @deprecated */ type MembersReport,
  /** @deprecated */ type MemberUpgrade,
  /** @deprecated */ type MemberReport,
  /** @deprecated */ type GroupReport,
  /** @deprecated */ type PeerReport,
} from './messages/admin.js';
export {
  /** @deprecated */ type Stored,
  /** @deprecated */ isOfGroup,
  /** @deprecated */ type StoredHardState,
  /** @deprecated */ type StoredReplica,
  /** @deprecated */ type StoredCommit,
  /** @deprecated */ type StoredSegment,
  /** @deprecated */ type StoredSnapshot,
  /** @deprecated */ type SnapshotRecords,
  /** @deprecated */ type StoredChunk,
  /** @deprecated */ type StoredValue,
  /** @deprecated */ type PageRecord,
  /** @deprecated */ type NewPage,
} from './messages/disk.js';
export { /** @deprecated */ groupMessagesOf } from './messages/group-messages.js';
export type {
  /** @deprecated */ IdentityMessage,
  /** @deprecated */ IdentityAsk,
  /** @deprecated */ IdentityAnswer,
  /** @deprecated */ ProgressNote,
  /** @deprecated */ Founder,
  /** @deprecated */ MemberProgress,
  /** @deprecated */ StoredIdentity,
} from './messages/identity.js';
export {
  /** @deprecated */ type NodeMessage,
  /** @deprecated */ type ClusterMessage,
  /** @deprecated */ type SessionMessage,
  /** @deprecated */ type SessionForward,
  /** @deprecated */ type SessionForwarded,
  /** @deprecated */ MAX_PATH,
  /** @deprecated */ type WaitProbe,
  /** @deprecated */ type Condemn,
  /** @deprecated */ type GroupMessage,
  /** @deprecated */ type SpokenMessage,
  /** @deprecated */ type SnapshotChunk,
  /** @deprecated */ type CarriedValue,
  /** @deprecated */ type SnapshotAnswer,
  /** @deprecated */ type Heartbeats,
  /** @deprecated */ type GroupHeartbeat,
  /** @deprecated */ type Beat,
  /** @deprecated */ type Tally,
  /** @deprecated */ type HeartbeatAnswers,
  /** @deprecated */ type GroupHeartbeatAnswer,
  /** @deprecated */ type Forward,
  /** @deprecated */ type ForwardAnswer,
  /** @deprecated */ type ForwardResult,
  /** @deprecated */ type TryAgain,
  /** @deprecated */ type Fence,
  /** @deprecated */ type Executed,
  /** @deprecated */ type RosterAsk,
  /** @deprecated */ type RosterNews,
  /** @deprecated */ type SurveyAsk,
  /** @deprecated */ type SurveyAnswer,
  /** @deprecated */ type AdminForward,
  /** @deprecated */ type ForwardedCommand,
  /** @deprecated */ type AdminForwarded,
  /** @deprecated */ type MemberMessage,
} from './messages/node-message.js';
export {
  /** @deprecated */ type RangeRequest,
  /** @deprecated */ type RangeCommand,
  /** @deprecated */ type RangeStatus,
  /** @deprecated */ type RangeAnswer,
  /** @deprecated */ type MeasuredRange,
  /** @deprecated */ MAX_BORDER_LENGTH,
  /** @deprecated */ isRangeSuccess,
  /** @deprecated */ isDeterminate,
} from './messages/range-admin.js';
export {
  /** @deprecated */ MAIN_THREAD,
  /** @deprecated */ MAX_THREADS,
  /** @deprecated */ type ThreadPost,
  /** @deprecated */ threadAddress,
  /** @deprecated */ threadOfAddress,
} from './messages/thread-post.js';
export type { /** @deprecated */ NodeEffect } from './node/host.js';
export { /** @deprecated */ delivered, /** @deprecated */ isIdentityMessage } from './node/member-mail.js';
export type {
  /** @deprecated */ NodeState,
  /** @deprecated */ GroupState,
  /** @deprecated */ Held,
} from './node/state.js';
export {
  /** @deprecated */ type ValuesStatus,
  /** @deprecated */ type NodeStatus,
  /** @deprecated */ describeNode,
  /** @deprecated */ mapOfNode,
  /** @deprecated */ isHostedBy,
  /** @deprecated */ leaderHintOf,
} from './node/status.js';
export { /** @deprecated */ originOf, /** @deprecated */ tokenOnMain } from './node/threads/direct.js';
export { /** @deprecated */ threadOfGroup } from './node/threads/main-thread.js';
export {
  /** @deprecated */ groupTransferOf as parcelOf,
  /** @deprecated */ type GroupTransfer as Parcel,
} from './node/threads/parcel.js';
export {
  /** @deprecated */ moveEvent,
  /** @deprecated */ type PostToMain,
  /** @deprecated */ type PostToWorker,
} from './node/threads/posts.js';
export { /** @deprecated */ usageOfNode } from './node/threads/shares.js';
export type { /** @deprecated */ Threads, /** @deprecated */ Usage } from './node/threads/state.js';
export { /** @deprecated */ createWorkerThread } from './node/threads/worker-thread.js';
export {
  /** @deprecated */ OWN_REQUEST_ID_PREFIX,
  /** @deprecated */ type Trim,
  /** @deprecated */ type Expiry as Lapse,
  /** @deprecated */ type SequenceTake,
} from './operations/command.js';
export { /** @deprecated */ COMMIT_REFUSALS } from './machine/commit-refusal.js';
export {
  /** @deprecated */ type AskEntityOperation,
  /** @deprecated */ ENTITY_KEY_PREFIX,
  /** @deprecated */ MAX_ENTITY_ID_LENGTH,
  /** @deprecated */ entityKey,
  /** @deprecated */ isEntityKey,
  /** @deprecated */ parseEntityKey,
  /** @deprecated */ describeEntityKey,
} from './operations/entity-command.js';
export {
  /** @deprecated */ HoldCode,
  /** @deprecated */ HOLDS_GROUP,
  /** @deprecated */ HISTORY_HOLD_KEY_PREFIX,
  /** @deprecated */ isAboutHistoryHold,
  /** @deprecated */ type HoldWrite,
  /** @deprecated */ type HoldOperation,
  /** @deprecated */ type AcquireHoldOperation,
  /** @deprecated */ type RenewHoldOperation,
  /** @deprecated */ type ReleaseHoldOperation,
  /** @deprecated */ type GetFloorOperation,
  /** @deprecated */ type SetFloorOperation,
  /** @deprecated */ type HoldOutcome,
  /** @deprecated */ MAX_HOLDER_LENGTH,
} from './operations/hold-command.js';
export {
  /** @deprecated */ ALL_SET_FLAGS,
  /** @deprecated */ RESERVED_KEY_PREFIX,
  /** @deprecated */ MAX_VALUE_BYTES,
  /** @deprecated */ MAX_EXPIRES_MS,
  /** @deprecated */ type Value,
  /** @deprecated */ type KeyValueOperation,
  /** @deprecated */ type KeyValueRead,
  /** @deprecated */ type ReadMode,
  /** @deprecated */ READ_MODES,
} from './operations/key-value-command.js';
export { /** @deprecated */ type LockOperation } from './operations/lock-command.js';
export {
  /** @deprecated */ isRead,
  /** @deprecated */ nameIn,
  /** @deprecated */ isRangeOperation,
} from './operations/operation-table.js';
export {
  /** @deprecated */ groupOfOperation,
  /** @deprecated */ describeOperation,
  /** @deprecated */ isAboutHolds,
  /** @deprecated */ valueBytesIn,
  /** @deprecated */ type Refusal,
  /** @deprecated */ refusalOf,
  /** @deprecated */ refusal,
} from './operations/operation.js';
export {
  /** @deprecated */ MAP_PREFIX,
  /** @deprecated */ MAP_HEAD_KEY,
  /** @deprecated */ RangeCode,
  /** @deprecated */ MOVE_PHASES,
  /** @deprecated */ type MovePhase,
  /** @deprecated */ type RangeOperation,
  /** @deprecated */ type RangeWrite,
  /** @deprecated */ type RangeRead,
  /** @deprecated */ type MoveWrite,
  /** @deprecated */ type ChangeMapOperation,
  /** @deprecated */ type MapWrite,
  /** @deprecated */ type BeginSending,
  /** @deprecated */ type BeginReceiving,
  /** @deprecated */ EXPORT_PARTS,
  /** @deprecated */ type ExportPart,
  /** @deprecated */ type ExportRange,
  /** @deprecated */ type Cursor,
  /** @deprecated */ FIRST_CURSOR,
  /** @deprecated */ type Batch,
  /** @deprecated */ BATCH_BYTES,
  /** @deprecated */ valueBytesOfBatch,
  /** @deprecated */ type MovedKey,
  /** @deprecated */ type MovedPage,
  /** @deprecated */ type MovedRetry,
  /** @deprecated */ type ImportRange,
  /** @deprecated */ type FreezeRange,
  /** @deprecated */ type CedeRange,
  /** @deprecated */ type ActivateRange,
  /** @deprecated */ type CancelMove,
  /** @deprecated */ type PurgeRange,
  /** @deprecated */ type MeasureRange,
  /** @deprecated */ type RangeOutcome,
  /** @deprecated */ type RangeSize,
  /** @deprecated */ type RangeLoad,
} from './operations/range-command.js';
export {
  /** @deprecated */ SEQUENCE_KEY_PREFIX,
  /** @deprecated */ type SequenceOperation,
  /** @deprecated */ type SequenceRecord,
  /** @deprecated */ type SequenceAllocation,
} from './operations/sequence-command.js';
export {
  /** @deprecated */ transactionPrefix,
  /** @deprecated */ type TransactionOperation,
  /** @deprecated */ type TransactionWrite,
  /** @deprecated */ type TransactionRead,
  /** @deprecated */ type CommitAtOnceOperation,
  /** @deprecated */ type ValidateOperation,
  /** @deprecated */ type GetDecisionOperation,
  /** @deprecated */ type TransactionLockOperation,
  /** @deprecated */ type AcquireTransactionLocks,
  /** @deprecated */ LINE_MS,
  /** @deprecated */ type ReleaseTransactionLocks,
  /** @deprecated */ type LockNeed,
  /** @deprecated */ type KeyLock,
  /** @deprecated */ type PrefixLock,
  /** @deprecated */ type RangeLock,
  /** @deprecated */ type CommittedKey,
} from './operations/transaction-command.js';
export {
  /** @deprecated */ MAX_SEQUENCE_NAME_LENGTH,
  /** @deprecated */ MAX_IDEMPOTENCY_KEY_BYTES,
  /** @deprecated */ MAX_SEQUENCE_COUNT,
  /** @deprecated */ problemWithSequence,
} from './operations/validate-sequence.js';
export {
  /** @deprecated */ MAX_STAGED_WRITES,
  /** @deprecated */ MAX_OBSERVATIONS,
  /** @deprecated */ MAX_PARTICIPANTS,
  /** @deprecated */ MAX_TRANSACTION_ID_LENGTH,
  /** @deprecated */ problemWithTransaction,
} from './operations/validate-transaction.js';
export {
  /** @deprecated */ MAX_REQUEST_ID_LENGTH,
  /** @deprecated */ problemWithId,
  /** @deprecated */ problemWith,
  /** @deprecated */ problemWithRequest,
} from './operations/validate.js';
export type {
  /** @deprecated */ Contents,
  /** @deprecated */ Paged,
  /** @deprecated */ Separated as KeptApart,
  /** @deprecated */ NOTHING_SEPARATED as NOTHING_KEPT_APART,
  /** @deprecated */ Answer,
  /** @deprecated */ Change,
  /** @deprecated */ nextStamp,
  /** @deprecated */ endOfLease,
  /** @deprecated */ withRetention,
} from './partition/contents.js';
export {
  /** @deprecated */ type HasEnded,
  /** @deprecated */ expiriesIn as lapsesIn,
} from './partition/expired.js';
export {
  /** @deprecated */ MAX_HISTORY,
  /** @deprecated */ MAX_UNPAGED_HISTORY,
  /** @deprecated */ MAX_HISTORY_BYTES,
  /** @deprecated */ MAX_VERSIONS_BYTES,
  /** @deprecated */ NEVER_WRITTEN,
} from './partition/key-entry.js';
export {
  /** @deprecated */ type KeyEntry,
  /** @deprecated */ type KeyVersion,
} from './operations/entries.js';
export type { /** @deprecated */ LockEntry } from './partition/lock-entry.js';
export {
  /** @deprecated */ forEachOfPage,
  /** @deprecated */ forEachPageOf,
  /** @deprecated */ mayReferTo,
  /** @deprecated */ type AtHand,
  /** @deprecated */ type ArchivedHistory as Past,
  /** @deprecated */ type HistoryPage as PastPage,
} from './partition/mvcc/archived-revisions.js';
export {
  /** @deprecated */ holdIdOf,
  /** @deprecated */ liveHolds,
  /** @deprecated */ lowestHeld,
} from './partition/mvcc/holds.js';
export {
  /** @deprecated */ forEachReference,
  /** @deprecated */ isLive,
} from './partition/mvcc/key-history.js';
export {
  /** @deprecated */ floorOf,
  /** @deprecated */ type Retention,
  /** @deprecated */ type Holds,
  /** @deprecated */ type HoldEntry,
} from './partition/mvcc/retention.js';
export { /** @deprecated */ type Floor } from './operations/entries.js';
export { /** @deprecated */ answerRead } from './partition/execute.js';
export { /** @deprecated */ type Applied } from './partition/partition.js';
export {
  /** @deprecated */ isFrozen,
  /** @deprecated */ ownsKey,
  /** @deprecated */ type OwnedRange,
  /** @deprecated */ type Ownership,
} from './partition/ranges/ownership.js';
export type { /** @deprecated */ RetryRecord } from './partition/retry-blocks.js';
export {
  /** @deprecated */ type RetryTable,
  /** @deprecated */ EMPTY_RETRY_TABLE,
  /** @deprecated */ forEachRetryAfter,
  /** @deprecated */ countRetries,
  /** @deprecated */ packRetries,
  /** @deprecated */ rememberRequest,
  /** @deprecated */ forgetOldRequests,
} from './partition/retry-table.js';
export {
  /** @deprecated */ keysLookedAt,
  /** @deprecated */ MAX_PAGE_BYTES,
  /** @deprecated */ MAX_PAGE_ITEMS,
} from './partition/scan.js';
export {
  /** @deprecated */ MAX_KEYED_ALLOCATIONS,
  /** @deprecated */ KEYED_ALLOCATION_MS,
  /** @deprecated */ type SequenceBlock,
  /** @deprecated */ planReservation,
  /** @deprecated */ roomIn,
  /** @deprecated */ valueAfter,
  /** @deprecated */ runFrom,
  /** @deprecated */ blockLeft,
  /** @deprecated */ takeFromBlock,
} from './partition/sequence-block.js';
export type {
  /** @deprecated */ SequenceEntry,
  /** @deprecated */ KeyedAllocation,
} from './partition/sequence-entry.js';
export { /** @deprecated */ isAhead } from './partition/transactions/blocking.js';
export { /** @deprecated */ forEachUnfinished } from './partition/transactions/transaction-records.js';
export {
  /** @deprecated */ type Transactions,
  /** @deprecated */ NO_TRANSACTIONS,
  /** @deprecated */ type TransactionRecord,
  /** @deprecated */ type HasTransactions,
  /** @deprecated */ intentOn,
  /** @deprecated */ preparedIn,
  /** @deprecated */ type withPrepared,
  /** @deprecated */ type withoutPrepared,
  /** @deprecated */ type mayShowAt,
} from './partition/transactions/write-intents.js';
export {
  /** @deprecated */ isReference,
  /** @deprecated */ keptValue,
  /** @deprecated */ type ValueOf,
  /** @deprecated */ NOTHING_APART,
  /** @deprecated */ shownValue,
  /** @deprecated */ sizeOf,
  /** @deprecated */ isValueOf,
  /** @deprecated */ keptEquals,
  /** @deprecated */ valuesEqual,
} from './partition/value-reference.js';
export {
  /** @deprecated */ type ValueReference,
  /** @deprecated */ type KeptValue,
} from './operations/entries.js';
export {
  /** @deprecated */ leadersInOrder,
  /** @deprecated */ bestLeader,
  /** @deprecated */ isMisplaced,
  /** @deprecated */ isOutranked,
} from './placement/leaders.js';
export type {
  /** @deprecated */ MapHead,
  /** @deprecated */ RangeDescriptor,
  /** @deprecated */ RangeMove,
  /** @deprecated */ PartitionRecord,
} from './placement/map-records.js';
export {
  /** @deprecated */ FIRST_REJOINED_ID,
  /** @deprecated */ nodeOfMember,
} from './placement/member-id.js';
export {
  /** @deprecated */ type PartitionMap,
  /** @deprecated */ mapIn,
  /** @deprecated */ mapVersion,
  /** @deprecated */ headOf,
  /** @deprecated */ rangeAt,
  /** @deprecated */ isRegistered,
  /** @deprecated */ rangesOf,
  /** @deprecated */ rangeAfter,
  /** @deprecated */ rangeBefore,
  /** @deprecated */ partitionRecord,
  /** @deprecated */ versionOfRecord,
  /** @deprecated */ partitionRecords,
  /** @deprecated */ partitionsOf,
  /** @deprecated */ isRemoved,
  /** @deprecated */ type MapChange,
  /** @deprecated */ changeOf,
} from './placement/partition-map.js';
export {
  /** @deprecated */ META_GROUP,
  /** @deprecated */ ROSTER_KEY,
  /** @deprecated */ type Roster,
  /** @deprecated */ type Member,
  /** @deprecated */ DEFAULT_PRIORITY,
  /** @deprecated */ MAX_PRIORITY,
  /** @deprecated */ MAX_MEMBERS,
  /** @deprecated */ MAX_ADDRESS_LENGTH,
  /** @deprecated */ type FoundingVoters,
  /** @deprecated */ foundingRoster,
  /** @deprecated */ memberOf,
  /** @deprecated */ memberOfNode,
  /** @deprecated */ rosterOfNodes,
  /** @deprecated */ rosterVoters,
  /** @deprecated */ rosterLearners,
  /** @deprecated */ problemWithRoster,
  /** @deprecated */ nameNodes,
  /** @deprecated */ listedNodes,
} from './placement/roster.js';
export { /** @deprecated */ listed } from './machine/listed.js';
export {
  /** @deprecated */ routeKey,
  /** @deprecated */ routeOperation,
  /** @deprecated */ type RangePart,
  /** @deprecated */ firstPart,
  /** @deprecated */ routeLock,
  /** @deprecated */ isOutdated,
} from './placement/routing.js';
export {
  /** @deprecated */ type PlacedConfiguration,
  /** @deprecated */ simpleConfiguration,
  /** @deprecated */ isJoint,
  /** @deprecated */ hasVote,
  /** @deprecated */ isMember,
  /** @deprecated */ membersOf,
  /** @deprecated */ votersOf,
  /** @deprecated */ leaveJoint,
  /** @deprecated */ majorityOf,
  /** @deprecated */ hasQuorum,
  /** @deprecated */ reachedByQuorum,
  /** @deprecated */ describeConfiguration,
} from './raft/configuration.js';
export {
  /** @deprecated */ leaseDurationMs,
  /** @deprecated */ holdsLease,
  /** @deprecated */ openLeaseRound,
  /** @deprecated */ extendLease,
} from './raft/lease.js';
export {
  /** @deprecated */ type RaftLog,
  /** @deprecated */ emptyLogAfter,
  /** @deprecated */ termAt,
  /** @deprecated */ appendEntry,
  /** @deprecated */ truncateFrom,
  /** @deprecated */ dropThrough,
  /** @deprecated */ entriesFrom,
  /** @deprecated */ payloadBytes,
  /** @deprecated */ lastNotAbove,
  /** @deprecated */ isUpToDate,
} from './raft/log.js';
export type {
  /** @deprecated */ PreVoteRequest,
  /** @deprecated */ PreVoteAnswer,
  /** @deprecated */ VoteRequest,
  /** @deprecated */ VoteAnswer,
  /** @deprecated */ Append,
  /** @deprecated */ AppendAccepted,
  /** @deprecated */ AppendRefused,
  /** @deprecated */ Heartbeat,
  /** @deprecated */ HeartbeatAnswer,
  /** @deprecated */ ReadIndexRequest,
  /** @deprecated */ ReadIndexAnswer,
  /** @deprecated */ ReadIndexRefused,
  /** @deprecated */ InstallSnapshot,
  /** @deprecated */ CampaignNow,
  /** @deprecated */ NotMember,
} from './raft/messages.js';
export {
  /** @deprecated */ NO_LEASE,
  /** @deprecated */ type Lease,
  /** @deprecated */ type ReadAsk,
  /** @deprecated */ type ReadRound,
  /** @deprecated */ type SentRound,
} from './raft/read-state.js';
export {
  /** @deprecated */ type Role,
  /** @deprecated */ type Transfer,
  /** @deprecated */ type Durable,
  /** @deprecated */ type UnsyncedWrite,
  /** @deprecated */ type VoteHeard,
  /** @deprecated */ type Progress,
  /** @deprecated */ type InFlight,
  /** @deprecated */ type Rest,
  /** @deprecated */ AWAKE,
  /** @deprecated */ restartRaft,
  /** @deprecated */ newestOf,
} from './raft/state.js';
export {
  /** @deprecated */ tick,
  /** @deprecated */ receive,
  /** @deprecated */ settleMembers,
  /** @deprecated */ closeReads,
  /** @deprecated */ closeTurn,
} from './raft/step.js';
export {
  /** @deprecated */ complete,
  /** @deprecated */ type Candidate as ScriptCandidate,
  /** @deprecated */ type Completions as ScriptCompletions,
} from './script/complete.js';
export type { /** @deprecated */ Evaluation as ScriptEvaluation } from './script/evaluation.js';
export { /** @deprecated */ FUNCTION_NAMES as SCRIPT_FUNCTIONS } from './script/functions.js';
export {
  /** @deprecated */ highlight,
  /** @deprecated */ type Highlight as ScriptHighlight,
  /** @deprecated */ type HighlightKind as ScriptHighlightKind,
} from './script/highlight.js';
export {
  /** @deprecated */ DEFAULT_SCRIPT_LIMITS,
  /** @deprecated */ MAX_PAGE_ENTRIES,
  /** @deprecated */ MAX_SLEEP_MS,
} from './script/limits.js';
export {
  /** @deprecated */ parseScript,
  /** @deprecated */ type Parsed as ParsedScript,
  /** @deprecated */ type ParseLimits,
} from './script/parser.js';
export {
  /** @deprecated */ DEFAULT_PLAN_CACHE_LIMITS,
  /** @deprecated */ emptyPlanCache,
  /** @deprecated */ findPlan,
  /** @deprecated */ type PlanCache,
  /** @deprecated */ type PlanCacheLimits,
  /** @deprecated */ type PlanWanted,
} from './script/plan-cache.js';
export type {
  /** @deprecated */ Mode as ScriptMode,
  /** @deprecated */ Plan as ScriptPlan,
} from './script/plan.js';
export type { /** @deprecated */ Script } from './script/syntax.js';
export { /** @deprecated */ KEYWORDS as SCRIPT_KEYWORDS } from './script/token.js';
export {
  /** @deprecated */ withDefaultTuning,
  /** @deprecated */ limitsHistory,
  /** @deprecated */ configuresPlacement,
  /** @deprecated */ checkNodeOptions,
} from './settings/options.js';
export {
  /** @deprecated */ NODE_TUNING,
  /** @deprecated */ OPTIONAL_TUNABLES,
  /** @deprecated */ TUNABLE_NAMES,
  /** @deprecated */ DEFAULT_TUNING,
  /** @deprecated */ problemWithTunable,
  /** @deprecated */ problemWithSetting,
} from './settings/tuning.js';
export {
  /** @deprecated */ type TransactionRequest,
  /** @deprecated */ type TransactionCall,
  /** @deprecated */ SessionCode,
  /** @deprecated */ TRANSACTION_PRIORITIES,
  /** @deprecated */ type StartTransaction,
  /** @deprecated */ type SessionOptions,
  /** @deprecated */ type TransactionHandle,
  /** @deprecated */ type OperateInTransaction,
  /** @deprecated */ type SessionOperation,
  /** @deprecated */ type LockInTransaction,
  /** @deprecated */ type UnlockInTransaction,
  /** @deprecated */ type CommitTransaction,
  /** @deprecated */ type RollbackTransaction,
  /** @deprecated */ type RunScript,
  /** @deprecated */ type TransactionAnswer,
  /** @deprecated */ type SessionAnswer,
  /** @deprecated */ type RunAnswer,
} from './transactions/calls.js';
export { /** @deprecated */ timestampOf } from './transactions/names.js';
export type { /** @deprecated */ SessionState } from './transactions/session-state.js';
export { /** @deprecated */ newSession, /** @deprecated */ stepSession } from './transactions/session.js';
export {
  /** @deprecated */ FIRST_CLUSTER_VERSION as PREVIOUS_CLUSTER_VERSION,
  /** @deprecated */ CLUSTER_VERSION,
  /** @deprecated */ CLUSTER_VERSION_RECORD,
  /** @deprecated */ type StoredClusterVersion,
  /** @deprecated */ type UpgradePhase,
  /** @deprecated */ type Upgrade,
  /** @deprecated */ isUpgradePending,
} from './versions/cluster-version.js';
export {
  /** @deprecated */ type Checksum,
  /** @deprecated */ crc32,
  /** @deprecated */ crc32OfWord,
  /** @deprecated */ crc32OfNumber,
} from './wal/checksum.js';
export {
  /** @deprecated */ type LiveRecord,
  /** @deprecated */ type LiveRecords,
  /** @deprecated */ createLiveRecords,
} from './wal/live-records.js';
export {
  /** @deprecated */ type LogImage,
  /** @deprecated */ type PlacedRecord,
  /** @deprecated */ createLogImage,
} from './wal/log-image.js';
export {
  /** @deprecated */ type LogChange,
  /** @deprecated */ type RecordPlace,
  /** @deprecated */ RECORD_HEADER_BYTES,
  /** @deprecated */ ALIGNMENT,
  /** @deprecated */ recordBytes,
  /** @deprecated */ layOutRecord,
  /** @deprecated */ sealRecord,
  /** @deprecated */ payloadOf,
  /** @deprecated */ type RecordHeader,
  /** @deprecated */ headerAt,
  /** @deprecated */ changesOf,
  /** @deprecated */ readChanges,
} from './wal/record.js';
export {
  /** @deprecated */ type RecoveredLog,
  /** @deprecated */ type StateDrop,
  /** @deprecated */ type Recovery,
  /** @deprecated */ type LogReader,
  /** @deprecated */ readLog,
} from './wal/recovery.js';
export {
  /** @deprecated */ type FolderId,
  /** @deprecated */ SEGMENT_HEADER_BYTES,
  /** @deprecated */ type SegmentHeader,
  /** @deprecated */ encodeSegmentHeader,
  /** @deprecated */ decodeSegmentHeader,
  /** @deprecated */ segmentSeed,
  /** @deprecated */ type DurableMark,
  /** @deprecated */ MARK_PLACE_BYTES,
  /** @deprecated */ MARK_FILE_BYTES,
  /** @deprecated */ encodeMark,
  /** @deprecated */ decodeMark,
} from './wal/segment.js';
export {
  /** @deprecated */ type Removal,
  /** @deprecated */ type WriteOrder,
  /** @deprecated */ orderOf,
} from './wal/write-order.js';
export {
  /** @deprecated */ decodeFrame,
  /** @deprecated */ decodeNodeMessage,
  /** @deprecated */ encodeFrame,
  /** @deprecated */ encodeFramePieces,
  /** @deprecated */ encodeNodeMessage,
} from './wire/messages/node-message.js';
export {
  /** @deprecated */ decodeTransactionCall,
  /** @deprecated */ encodeTransactionCall,
} from './wire/messages/session.js';
export {
  /** @deprecated */ decodeCommand,
  /** @deprecated */ encodeCommand,
} from './wire/operations/command.js';
export { /** @deprecated */ decodeEntityRecord } from './wire/records/entity-record.js';
export { /** @deprecated */ withPageLoaded } from './wire/records/leaf-pages.js';
export { /** @deprecated */ findStoredRetry as findRetry } from './wire/records/retry-blocks.js';
export { /** @deprecated */ decodeRoster, /** @deprecated */ encodeRoster } from './wire/records/roster.js';
export {
  /** @deprecated */ decodeStored,
  /** @deprecated */ encodeStored,
  /** @deprecated */ encodeStoredPieces,
} from './wire/records/stored.js';
export { /** @deprecated */ ENTITY_NAME } from './machine/definition-fields.js';
export {
  /** @deprecated */ MAX_HOLDS,
  /** @deprecated */ RETRY_WINDOW,
} from './operations/default-bounds.js';
