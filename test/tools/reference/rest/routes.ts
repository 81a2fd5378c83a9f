/**
 * The description of each REST route: its purpose, its bodies and an example. Paths and permissions come from the table
 * of endpoints. `bodies.test.ts` sends the examples in this order.
 *
 * - `@group` begins a section.
 * - `@example` is the body, or the query, as JSON.
 * - `@status` lists the HTTP statuses other than 200 that come with the same answer.
 * - `@media` is the type of an answer that is not JSON.
 */

import type { UpgradeAnswer } from '../../../../runtime-node/store/client/upgrade-client.js';
import type {
  ChangeAnswer,
  MayStopAnswer,
  MembersAnswer,
} from '../../../../runtime-node/adapter/support/member-answers.js';
import type { PlacementReport } from '../../../../runtime-node/store/protocol/placement-report.js';
import type {
  CompactAnswer,
  EraseAnswer,
  PoliciesAnswer,
} from '../../../../runtime-node/store/protocol/retention-answers.js';
import type { HealthStatus, ServerStatus } from '../../../../runtime-node/store/protocol/server-status.js';
import type { StreamRequest } from '../../../../runtime-node/store/protocol/subscription-stream.js';
import type { ReloadAnswer, SelfAnswer } from '../../../../runtime-node/service/security/access-routes.js';
import type { GarbageReport } from '../../../../runtime-node/store/backups/garbage.js';
import type { BackupInfo } from '../../../../runtime-node/store/backups/info.js';
import type { RestoreAnswer } from '../../../../runtime-node/store/backups/service.js';
import type { MetricRow } from '../../../../runtime-node/store/rest/metric-rows.js';
import type { Membership } from '../../../../runtime-node/store/service/cluster.js';
import type { Left } from '../../../../runtime-node/store/service/leave.js';
import type { RoutingMap } from '../../../../runtime-node/store/service/routing.js';
import type * as ranges from '../../../../runtime-node/store/protocol/range-answers.js';
import type * as admin from './admin-bodies.js';
import type * as data from './data-bodies.js';
import type { EventPage, IdPage } from '../../../../runtime-node/store/protocol/entity-pages.js';
import type { RunAnswer } from '../../../../runtime-node/store/protocol/run-handle.js';
import type { RunPage } from '../../../../runtime-node/store/protocol/run-views.js';
import type { StuckAnswer } from '../../../../runtime-node/store/protocol/outbox-answers.js';

export interface Routes {
  /** Write a key, optionally under a condition. @group Keys @example {"key":"users/17","value":"QWRh","expiresMs":600000} */
  'POST /v1/kv/try-set': { body: data.SetRequest; answer: data.WriteAnswer };
  /** Read a key. @example {"key":"users/17"} */
  'POST /v1/kv/try-get': { body: data.ReadRequest; answer: data.GetAnswer };
  /** Read a key without its value. @example {"key":"users/17"} */
  'POST /v1/kv/try-exists': { body: data.ReadRequest; answer: data.ExistsAnswer };
  /** Give a key a new time to live. @example {"key":"users/17","expiresMs":600000} */
  'POST /v1/kv/try-extend': { body: data.ExtendRequest; answer: data.WriteAnswer };
  /** Delete a key. @example {"key":"users/17"} */
  'POST /v1/kv/try-delete': { body: data.DeleteRequest; answer: data.WriteAnswer };
  /** Write several keys. @example {"items":[{"key":"users/1","value":"QWRh"},{"key":"users/2","value":"Qm9i"}]} */
  'POST /v1/kv/try-set-many': { body: data.SetManyRequest; answer: data.SetManyAnswer };
  /** Read several keys. @example {"items":[{"key":"users/1"},{"key":"users/2"}]} */
  'POST /v1/kv/try-get-many': { body: data.ReadManyRequest; answer: data.ReadManyAnswer };
  /** Read several keys without their values. @example {"items":[{"key":"users/1"}]} */
  'POST /v1/kv/try-exists-many': { body: data.ReadManyRequest; answer: data.ReadManyAnswer };
  /** Delete several keys. @example {"items":[{"key":"users/2"}]} */
  'POST /v1/kv/try-delete-many': { body: data.DeleteManyRequest; answer: data.DeleteManyAnswer };
  /** Read one page of the keys between two bounds. @example {"prefix":"users","startKey":"users/0","endKey":"users/5","limit":100} */
  'POST /v1/kv/get-by-range': { body: data.RangeRequest; answer: data.PageAnswer };
  /** Read all keys of one bucket. With more than 4,096, the code is 100. @example {"prefixKey":"users/"} */
  'POST /v1/kv/get-by-bucket': { body: data.BucketRequest; answer: data.RowsAnswer };
  /** Read the keys with a prefix from all partitions. @example {"prefixKey":"us"} */
  'POST /v1/kv/scan-all-by-prefix': { body: data.BucketRequest; answer: data.RowsAnswer };
  /** Read a page of the keys with a prefix that one partition has now. A mirror gets its snapshot from these pages. @example {"prefix":"us","partitionId":1} */
  'POST /v1/kv/mirror-page': { body: data.MirrorPageRequest; answer: data.MirrorPageAnswer };

  /** Acquire a lock. It lasts at least `grantedMs` from your first attempt. That is 0 if the owner held it already, and has got no new lease. @group Locks @example {"resource":"jobs/nightly","owner":"d29ya2VyLTE=","expiresMs":600000} */
  'POST /v1/locks/try-lock': { body: data.LockRequest; answer: data.GrantAnswer };
  /** Give a lock a new lease. @example {"resource":"jobs/nightly","owner":"d29ya2VyLTE=","expiresMs":600000} */
  'POST /v1/locks/try-extend': { body: data.ExtendLockRequest; answer: data.GrantAnswer };
  /** Read the owner of a lock. @example {"resource":"jobs/nightly"} */
  'POST /v1/locks/get-info': { body: data.GetLockRequest; answer: data.LockInfoAnswer };
  /** Release a lock. @example {"resource":"jobs/nightly","owner":"d29ya2VyLTE="} */
  'POST /v1/locks/try-unlock': { body: data.UnlockRequest; answer: data.LockAnswer };

  /** Create a sequence. @group Sequences @example {"name":"orders","initialValue":1000} */
  'POST /v1/sequences/create': { body: data.CreateSequenceRequest; answer: data.SequenceAnswer };
  /** Change the given fields of a sequence. @example {"name":"orders","maxValue":999999} */
  'POST /v1/sequences/update': { body: data.UpdateSequenceRequest; answer: data.SequenceAnswer };
  /** Take the next value. @example {"name":"orders"} */
  'POST /v1/sequences/next': { body: data.NextRequest; answer: data.SequenceAnswer };
  /** Take several consecutive values. @example {"name":"orders","count":10} */
  'POST /v1/sequences/reserve': { body: data.ReserveRequest; answer: data.SequenceAnswer };
  /** Read a sequence. @example {"name":"orders"} */
  'POST /v1/sequences/get': { body: data.SequenceRequest; answer: data.SequenceAnswer };
  /** Delete a sequence. @example {"name":"orders"} */
  'POST /v1/sequences/delete': { body: data.SequenceRequest; answer: data.SequenceAnswer };

  /** Run a script as one transaction. @group Transactions @example {"script":"cmV0dXJuIEBh","parameters":[{"key":"@a","value":"1"}]} */
  'POST /v1/kv/try-execute-tx-script': { body: data.ScriptRequest; answer: data.ScriptAnswer };
  /** Start a transaction. Requests for keys join it with `transactionId`, `coordinatorKey` and an operation id. @example {"coordinatorKey":"c1","timeout":300000} */
  'POST /v1/kv/start-tx-session': { body: data.StartRequest; answer: data.StartAnswer };
  /** Lock a key in a transaction. @example {"key":"users/1","transactionId":{"n":1,"l":1767225600000,"c":0},"coordinatorKey":"c1","operationIdLow":1} */
  'POST /v1/kv/try-acquire-exclusive-lock': { body: data.KeyLockRequest; answer: data.KeyLockAnswer };
  /** Lock a prefix in a transaction. @example {"key":"carts/","transactionId":{"n":1,"l":1767225600000,"c":0},"coordinatorKey":"c1","operationIdLow":2} */
  'POST /v1/kv/try-acquire-prefix-lock': { body: data.PrefixLockRequest; answer: data.TransactionLockAnswer };
  /** Release the lock on a prefix. @example {"key":"carts/","transactionId":{"n":1,"l":1767225600000,"c":0}} */
  'POST /v1/kv/try-release-prefix-lock': {
    body: data.PrefixUnlockRequest;
    answer: data.TransactionLockAnswer;
  };
  /** Lock a range of keys in a transaction. @example {"prefix":"carts","startKey":"carts/1","endKey":"carts/5","transactionId":{"n":1,"l":1767225600000,"c":0},"coordinatorKey":"c1","operationIdLow":3} */
  'POST /v1/kv/try-acquire-range-lock': { body: data.RangeLockRequest; answer: data.TransactionLockAnswer };
  /** Release the lock on a range. @example {"prefix":"carts","startKey":"carts/1","endKey":"carts/5","transactionId":{"n":1,"l":1767225600000,"c":0}} */
  'POST /v1/kv/try-release-range-lock': { body: data.RangeUnlockRequest; answer: data.TransactionLockAnswer };
  /** Commit a transaction. @example {"transactionId":{"n":1,"l":1767225600000,"c":0},"coordinatorKey":"c1"} */
  'POST /v1/kv/commit-tx-session': { body: data.EndRequest; answer: data.CommitAnswer };
  /** Roll a transaction back. @example {"transactionId":{"n":1,"l":1767225600000,"c":0},"coordinatorKey":"c1"} */
  'POST /v1/kv/rollback-tx-session': { body: data.EndRequest; answer: data.RollbackAnswer };

  /** Send up to 128 calls of the routes above, in at most 64 KiB. They run independently and in no order. The answer has a line `{"call":0,"status":200,"body":{…}}` for each call, as soon as it ends: its index, and what its own route would answer. A status of 4xx for the whole request means that no call was executed. @group Joined calls @media application/x-ndjson @example {"calls":[{"path":"/v1/kv/try-get","body":{"key":"users/17"}},{"path":"/v1/locks/get-info","body":{"resource":"jobs/nightly"}}]} */
  'POST /v1/calls': { body: data.JoinedCallsRequest };

  /** Watch keys. The answer is a stream of server-sent events. @group Watches and holds @media text/event-stream @example {"scopeKind":1,"scopeValue":"users/"} */
  'POST /v1/kv/watch': { body: data.WatchRequest };
  /** Watch keys from a browser's `EventSource`. Each event has an id from which the watch resumes. @media text/event-stream @example {"scopeKind":1,"scopeValue":"users/"} */
  'GET /v1/kv/watch': { query: data.WatchScope & admin.ResumeQuery };
  /** Acquire, renew, release or list history holds, which keep changes for a watch that will resume. @example {"operation":0,"holderId":"indexer","partitions":[1],"timestamp":{"n":1,"l":1767225600000,"c":0},"leaseMs":600000} */
  'POST /v1/kv/history-holds': { body: data.HistoryHoldsRequest; answer: data.HistoryHoldsAnswer };
  /** Keep a past time readable. @example {"holderId":"report","timestamp":{"n":1,"l":1767225600000,"c":0},"leaseMs":600000} */
  'POST /v1/kv/snapshot-hold/acquire': { body: data.AcquireHoldRequest; answer: data.AcquireHoldAnswer };
  /** Give a snapshot hold a new lease. @example {"holdId":"0123456789abcdef0123456789abcdef","leaseMs":600000} */
  'POST /v1/kv/snapshot-hold/renew': { body: data.RenewHoldRequest; answer: data.RenewHoldAnswer };
  /** Read the earliest time that is held. */
  'GET /v1/kv/snapshot-floor': { answer: data.FloorAnswer };
  /** Release a snapshot hold. @example {"holdId":"0123456789abcdef0123456789abcdef"} */
  'POST /v1/kv/snapshot-hold/release': { body: data.ReleaseHoldRequest; answer: data.Result };

  /** Send a message to an entity. The body is the message. With the header `Idempotency-Key`, a request that is repeated within the type's `idempotencyKeyMs` takes effect once. The start of a run that exists with another input gets status 409. @group Entities @example {"add":1} */
  'POST /v1/entities/:name/*': { body: unknown; answer: admin.EntityReply };
  /** Read the state of an entity. */
  'GET /v1/entities/:name/*': { query: admin.RevisionQuery; answer: admin.EntityState };
  /** Read the events of an entity after a revision. If there are none, it waits up to three seconds. @example {"name":"counter","id":"a"} */
  'GET /v1/entity-events': { query: admin.EventQuery; answer: EventPage };
  /** Subscribe to many entities in one stream. The data of each server-sent event is a page of `GET /v1/entity-events`, or the `status` and `message` of its error, with the place of its `subscription`. @media text/event-stream @example {"subscriptions":[{"name":"counter","id":"a"}]} */
  'POST /v1/entity-events': { body: StreamRequest };
  /** Read a page of the ids of a type. @example {"name":"counter"} */
  'GET /v1/entity-ids': { query: admin.IdQuery; answer: IdPage };
  /** Read a page of the runs of workflows. @example {} */
  'GET /v1/workflow-runs': { query: admin.RunsQuery; answer: RunPage };
  /** Read the status and the steps of a run. @example {"name":"order","id":"a"} */
  'GET /v1/workflow-run': { query: admin.RunQuery; answer: RunAnswer };
  /** List the stuck messages in the partitions that this node leads. */
  'GET /v1/outboxes/stuck': { answer: StuckAnswer };
  /** Try a stuck message again now. @status 400 503 @example {"name":"counter","id":"a","message":"0"} */
  'POST /v1/outboxes/retry': { body: admin.OutboxRequest; answer: ChangeAnswer };
  /** Remove a message from an outbox. @status 400 503 @example {"name":"counter","id":"a","message":"0"} */
  'POST /v1/outboxes/drop': { body: admin.OutboxRequest; answer: ChangeAnswer };
  /** Send an encoded message to an entity, as the TypeScript client does. @example {"key":"__kahuna:entity:counter:a","value":"MQ=="} */
  'POST /v1/entities/ask': { body: data.EntityMessageRequest; answer: data.GetAnswer };

  /** Check that the process responds. @group Monitoring @media text/plain */
  'GET /livez': object;
  /** Check that the node takes requests and votes in all its partitions. @media text/plain @status 503 */
  'GET /readyz': object;
  /** Check that every partition keeps its quorum if this node stops now. @status 503 */
  'GET /v1/cluster/may-stop': { answer: MayStopAnswer };
  /** Read the metrics, in the text format of Prometheus. @media text/plain */
  'GET /metrics': object;
  /** Read the state of the node and its partitions. */
  'GET /v1/status': { answer: ServerStatus };
  /** Read the node's health, in Kahuna's form. @status 503 */
  'GET /v1/cluster/health': { answer: Omit<HealthStatus, 'storageFault'> & admin.Faults };
  /** A status page for browsers. Programs get the text `Kahuna.Server`. @media text/plain */
  'GET /': object;
  /** Read the fields of the status page. */
  'GET /v1/dashboard/summary': { answer: Record<string, string | number | boolean> };
  /** Read the metrics as JSON. */
  'GET /v1/dashboard/metrics': {
    answer: { rows: MetricRow[]; omitted: number; sampledAtUnixMs: number; monotonicMs: number };
  };

  /** Place a key space by ranges instead of its hash. @group Ranges and placement @status 400 409 @example {"keySpace":"users"} */
  'POST /v1/ranges/register': { body: admin.KeySpaceRequest; answer: ranges.RegisterAnswer };
  /** Split a range at a key. @status 400 409 @example {"keySpace":"users","splitKey":"users/5"} */
  'POST /v1/ranges/split': { body: admin.SplitRequest; answer: ranges.SplitAnswer };
  /** Read the key ranges. */
  'GET /v1/ranges': { query: admin.KeySpaceQuery; answer: ranges.RangeMap };
  /** Read the splits and merges that the load calls for. @status 409 */
  'GET /v1/ranges/plan': { answer: ranges.RangePlan };
  /** Read the map by which a client finds the leader for a name. */
  'GET /v1/cluster/routing': { query: admin.KeySpaceQuery; answer: RoutingMap };
  /** Merge one pair of small neighbouring ranges in each key space. @status 409 */
  'POST /v1/ranges/merge': { answer: ranges.MergeAnswer };
  /** Place a key space by its hash again. @status 400 409 @example {"keySpace":"users"} */
  'POST /v1/ranges/unregister': { body: admin.KeySpaceRequest; answer: ranges.UnregisterAnswer };
  /** Read which node has which partition, in Kahuna's form. */
  'GET /v1/cluster/placement': { answer: ranges.Placement };
  /** Read the replicas, sizes, load and moves of all partitions. @status 409 503 504 */
  'GET /v1/cluster/placement/report': { answer: PlacementReport | ChangeAnswer };
  /** Read the same report, with the moves that would begin next. @status 409 503 504 */
  'GET /v1/cluster/placement/plan': { answer: PlacementReport | ChangeAnswer };
  /** Set the number of replicas of a partition. @status 409 @example {"partitionId":1,"replicationFactor":3} */
  'POST /v1/cluster/replication-factor': {
    body: admin.ReplicationFactorRequest;
    answer: ranges.ReplicationFactorAnswer;
  };
  /** Move a replica to another node. @status 400 409 503 504 @example {"partitionId":1,"fromNodeId":1,"toNodeId":4} */
  'POST /v1/cluster/placement/move': { body: admin.MoveRequest; answer: ChangeAnswer };

  /** Take a full backup. @group Backups */
  'POST /v1/backups/full': { answer: BackupInfo };
  /** Take a full backup. Every backup covers the whole cluster, so this equals `/v1/backups/full`. */
  'POST /v1/backups/coordinated': { answer: BackupInfo };
  /** Take a backup of the changes since an earlier one. @example {} */
  'POST /v1/backups/incremental': { body: admin.IncrementalRequest; answer: BackupInfo };
  /** List the backups. */
  'GET /v1/backups': { answer: BackupInfo[] };
  /** List a backup and those on which it builds. */
  'GET /v1/backups/:id/chain': { answer: BackupInfo[] };
  /** Read a chain of backups completely, and check it. @example {"leafBackupId":"3f2b8c1e-5a47-4d09-9c63-0e1f2a3b4c5d"} */
  'POST /v1/backups/validate-chain': { body: admin.ChainRequest; answer: BackupInfo[] };
  /** Write the data folder of a new cluster of one node. The node needs `--restore-root`. @example {"leafBackupId":"3f2b8c1e-5a47-4d09-9c63-0e1f2a3b4c5d","targetDir":"/var/restore/copy"} */
  'POST /v1/restore': { body: admin.RestoreRequest; answer: RestoreAnswer };
  /** Delete the backups that the retention does not keep. @example {"dryRun":true} */
  'POST /v1/backups/gc': { query: admin.DryRunQuery; answer: GarbageReport };

  /** Set the retention policy of a prefix. @group Retention @status 400 409 503 504 @example {"prefix":"logs/","keepRevisions":10} */
  'POST /v1/retention/set': { body: admin.PolicyRequest; answer: ChangeAnswer };
  /** List the retention policies. @status 503 504 */
  'GET /v1/retention': { answer: PoliciesAnswer | ChangeAnswer };
  /** Remove the retention policy of a prefix. @status 400 409 503 504 @example {"prefix":"logs/"} */
  'POST /v1/retention/remove': { body: Pick<admin.PolicyRequest, 'prefix'>; answer: ChangeAnswer };
  /** Remove a key with its history. @status 400 409 503 504 @example {"key":"users/17"} */
  'POST /v1/retention/erase': { body: admin.EraseRequest; answer: EraseAnswer };
  /** Apply the retention now, and free the disk space of this node. @status 409 503 504 @example {"rewritesFiles":false} */
  'POST /v1/retention/compact': { body: admin.CompactRequest; answer: CompactAnswer };

  /** Read the user and the permissions of the caller. @group Access */
  'GET /v1/access/self': { answer: SelfAnswer };
  /** Read the roles, users and token ids that are in force. */
  'GET /v1/access': { answer: admin.AccessRules };
  /** Make this node read its access file and certificates again. @status 409 */
  'POST /v1/access/reload': { answer: ReloadAnswer };

  /** List the members, with their liveness and lag. @group Members and upgrades @status 503 504 */
  'GET /v1/cluster/members': { answer: MembersAnswer };
  /** List the members, in Kahuna's form. */
  'GET /v1/cluster/membership': { answer: Membership };
  /** Add, promote or remove members, or set their priorities, in one step. @status 400 409 503 504 @example {"priorities":[{"nodeId":1,"priority":2}]} */
  'POST /v1/cluster/change': { body: admin.ChangeRequest; answer: ChangeAnswer };
  /** Transfer the leadership of a partition. @status 400 409 503 504 @example {"partitionId":1,"nodeId":2} */
  'POST /v1/cluster/transfer': { body: admin.TransferRequest; answer: ChangeAnswer };
  /** Read the program and the cluster version of each member. @status 503 504 */
  'GET /v1/cluster/upgrade': { answer: UpgradeAnswer };
  /** Enable the new formats. Earlier releases cannot run in the cluster afterwards. @status 409 503 504 */
  'POST /v1/cluster/upgrade/finalize': { answer: ChangeAnswer };
  /** Move this node's replicas away, and remove it from the cluster. @status 409 503 504 */
  'POST /v1/cluster/leave': { answer: Left };
}
