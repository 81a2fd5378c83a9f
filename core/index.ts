/** The public face of the core: pure machines, and what their hosts need to drive them. */

export * from './machine/index.js';
export type * from './machine/actor.js';
export * from './machine/actor-machine.js';
export { clockStatusOf, type ClockStatus, type ClusterTime } from './clock/cluster-time.js';
export * from './clock/hybrid-clock.js';
export * from './collections/deadlines.js';
export * from './data/digest.js';
export * from './collections/fifo.js';
export * from './collections/ordered-map.js';
export * from './collections/radix-array.js';
export * from './collections/sha256.js';
export * from './data/utf8.js';
export * from './data/base64.js';
export * from './data/codec.js';
export * from './data/tagged-json.js';
export * from './entities/define.js';
export * from './entities/handle.js';
export * from './entities/record.js';
export * from './operations/entity-command.js';
export { decodeEntityRecord } from './wire/records/entity-record.js';
export { groupMessagesOf } from './messages/group-messages.js';
export { linkAlarm } from './actors/links.js';
export * from './messages/admin.js';
export type * from './messages/identity.js';
export type * from './messages/node-message.js';
export { IDENTITY_RECORD, isMuted } from './actors/identity/state.js';
export type * from './actors/identity/state.js';
export { describeIdentity, type IdentityStatus } from './actors/identity/status.js';
export { delivered, isIdentityMessage } from './node/member-mail.js';
export { FIRST_REJOINED_ID, nodeOfMember } from './placement/member-id.js';
export type * from './actors/membership/state.js';
export { createNode } from './node/node.js';
export type * from './node/host.js';
export * from './settings/options.js';
export * from './messages/node-message.js';
export {
  CLUSTER_VERSION,
  CLUSTER_VERSION_RECORD,
  isUpgradePending,
  FIRST_CLUSTER_VERSION as PREVIOUS_CLUSTER_VERSION,
  type ClusterVersion,
  type StoredClusterVersion,
  type Upgrade,
  type UpgradePhase,
} from './versions/cluster-version.js';
export * from './messages/disk.js';
export * from './placement/leaders.js';
export * from './placement/roster.js';
export { whyNotServing } from './actors/reach.js';
export * from './node/status.js';
export * from './settings/tuning.js';
export type * from './node/state.js';
export type * from './actors/background-writer/values.js';
export { generationKey, valueKey } from './actors/background-writer/value-records.js';
export * from './operations/command.js';
export * from './operations/hold-command.js';
export * from './operations/key-value-command.js';
export { floorOf } from './partition/mvcc/retention.js';
export type * from './partition/mvcc/retention.js';
export { holdIdOf, liveHolds, lowestHeld } from './partition/mvcc/holds.js';
export * from './operations/lock-command.js';
export type * from './partition/lock-entry.js';
export * from './operations/sequence-command.js';
export * from './operations/commit-refusal.js';
export * from './operations/transaction-command.js';
export type * from './partition/transactions/write-intents.js';
export {
  forEachPrepared,
  intentOn,
  NO_TRANSACTIONS,
  preparedIn,
} from './partition/transactions/write-intents.js';
export { forEachUnfinished } from './partition/transactions/transaction-records.js';
export { intentsIn, isAhead } from './partition/transactions/blocking.js';
export * from './operations/validate-transaction.js';
export * from './partition/sequence-block.js';
export type * from './partition/sequence-entry.js';
export type * from './partition/contents.js';
export * from './partition/key-entry.js';
export { forEachReference, isLive } from './partition/mvcc/key-history.js';
export {
  forEachOfPage,
  forEachPageOf,
  mayReferTo,
  type AtHand,
  type Past,
  type PastPage,
} from './partition/mvcc/archived-revisions.js';
export * from './partition/value-reference.js';
export * from './partition/expired.js';
export * from './operations/operation.js';
export * from './partition/partition.js';
export * from './partition/retry-table.js';
export { keysLookedAt, MAX_PAGE_BYTES, MAX_PAGE_ITEMS } from './partition/scan.js';
export * from './operations/validate.js';
export * from './operations/validate-sequence.js';
export * from './keys/partition-of-key.js';
export * from './keys/xxhash32.js';
export * from './raft/configuration.js';
export * from './raft/lease.js';
export * from './raft/log.js';
export * from './raft/messages.js';
export { NO_LEASE, type Lease, type ReadAsk, type ReadRound, type SentRound } from './raft/read-state.js';
export * from './raft/state.js';
export * from './raft/step.js';
export type { Outgoing, TurnContext } from './raft/turn.js';
export type { RaftWrite } from './raft/durability.js';
export type { Members, Reconfigured, ReconfigurationRefusal } from './raft/reconfigure.js';
export type { Proposal } from './raft/replication.js';
export type { TransferRefusal, TransferStart } from './raft/transfer.js';
export * from './script/index.js';
export * from './transactions/calls.js';
export { newSession, stepSession } from './transactions/session.js';
export type { SessionState } from './transactions/session-state.js';
export { timestampOf } from './transactions/names.js';
export * from './wire/index.js';
export * from './wal/index.js';
export { isStateKey } from './actors/background-writer/journal.js';

export { forEachLoaded } from './collections/paged-map.js';
export { forEachLeaf, PageFault, type Page } from './collections/tree-node.js';
export { withPageLoaded } from './wire/records/leaf-pages.js';

export { findStoredRetry as findRetry } from './wire/records/retry-blocks.js';

export * from './messages/range-admin.js';
export * from './operations/range-command.js';
export { isFrozen, ownsKey, type OwnedRange, type Ownership } from './partition/ranges/ownership.js';
export * from './keys/key-span.js';
export type * from './placement/map-records.js';
export * from './placement/partition-map.js';
export * from './placement/routing.js';
export type { RangeCounts } from './actors/ranges/state.js';
export { sizeOfGroup } from './actors/group-contents.js';
export * from './node/threads/index.js';
