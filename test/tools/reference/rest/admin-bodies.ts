/** The requests of the administrative routes, and the answers that have no type in the source. See `data-bodies.ts`. */

export interface ResumeQuery {
  /** The id of the last event that was received. The header `Last-Event-ID` takes precedence. */
  lastEventId?: string;
}

export interface RevisionQuery {
  /** The revision to read; the newest if it is omitted. */
  revision?: number;
}

export interface EntityReply {
  /** The handler's reply, if it gave one. */
  reply?: unknown;
  revision: number;
  /** Why a workflow has ignored a start. */
  warning?: string;
}

export interface EntityState {
  revision: number;
  state: unknown;
  /** The version of the code that stored the state. */
  version: number;
  /** The message that led to this revision. */
  message?: unknown;
  /** The time that the handler saw, in milliseconds since 1970. */
  now: number;
  reply?: unknown;
  /** Why the message failed, if it did. */
  error?: string;
  /** `NAME/ID` of the entity that sent the message. */
  from?: string;
  /** The user who sent the message. */
  user?: string;
  timers?: { dueAt: number; name?: string; message?: unknown }[];
  /** The revision before this one, if revisions have jumped after a restore or a recovery. */
  follows?: number;
  outbox?: { id: string; kind: string; to: string; error?: string }[];
  /** Present if the outbox has more items than are shown: above 1,000, and for a long outbox of an old revision. */
  outboxCount?: number;
}

export interface EventQuery {
  name: string;
  id: string;
  /** A revision, or -1 for all events. Without it, the answer has only the newest revision. */
  after?: number;
  /** Events are in the entity's codec, as base64. */
  encoded?: boolean;
}

export interface IdQuery {
  name: string;
  /** The beginning of the ids. */
  prefix?: string;
  /** The cursor of the previous page. */
  cursor?: string;
}

export interface RunsQuery {
  /** The workflow; all by default. */
  name?: string;
  /** The beginning of the ids. */
  prefix?: string;
  status?: 'running' | 'done' | 'failed' | 'cancelled';
  /** Only runs that started at least this long ago. */
  olderThanMs?: number;
  version?: number;
  /** The cursor of the previous page. */
  cursor?: string;
}

export interface RunQuery {
  name: string;
  id: string;
  /** How many steps, up to 1,000. @default 100 */
  steps?: number;
  /** The `earlierSteps` of another answer. */
  before?: number;
  /** Only the steps that have not ended. */
  open?: boolean;
}

export interface OutboxRequest {
  /** The name and the id of the sender. */
  name: string;
  id: string;
  /** The id of the message in its outbox. */
  message: string;
}

export interface Faults {
  /** Always null: a node exits at a fatal fault. */
  fatalFault: null;
  /** Why the disk counts as stalled, if it does. */
  storageFault: string | null;
  /** Always empty: all partitions of a node share one disk. */
  partitionStorageFaults: string[];
}

export interface KeySpaceQuery {
  /** Shows only this key space. */
  keySpace?: string;
}

export interface KeySpaceRequest {
  /** The text before the last `/` of the keys. */
  keySpace: string;
}

export interface SplitRequest extends KeySpaceRequest {
  /** The first key of the new range. */
  splitKey: string;
}

export interface ReplicationFactorRequest {
  /** The partition. */
  partitionId: number;
  /** The number of replicas; 0 for the cluster's factor. @default 0 */
  replicationFactor?: number;
}

export interface MoveRequest {
  /** The partition. */
  partitionId: number;
  /** The node that has the replica. */
  fromNodeId: number;
  /** The node that gets it. */
  toNodeId: number;
}

export interface IncrementalRequest {
  /** The backup to build on; the cluster's newest one if it is omitted. */
  parentBackupId?: string | null;
}

export interface ChainRequest {
  /** The last backup of the chain. */
  leafBackupId: string;
}

export interface RestoreRequest extends ChainRequest {
  /** The folder to write, within the node's `--restore-root`. */
  targetDir: string;
  /** The time to restore, in milliseconds since 1970; 0 for the end of the chain. @default 0 */
  targetTimeMs?: number;
  /** How long the restored node grants no lock, in milliseconds. By default it waits for the longest lease that the backups know. */
  lockWaitMs?: number;
  /** How many values each sequence skips. By default it skips a million, and a million for each second of its age. */
  skip?: number;
}

export interface DryRunQuery {
  /** With true, the answer says what would be deleted. */
  dryRun: boolean;
}

export interface PolicyRequest {
  /** The prefix of the names. The empty one matches all. */
  prefix: string;
  /** How many old revisions of a key are kept; 0 for no limit. @default 0 */
  keepRevisions?: number;
  /** How long old revisions are kept, in milliseconds; 0 for no limit. @default 0 */
  keepMs?: number;
  /** When a deleted or expired key is removed, in milliseconds; 0 for never. @default 0 */
  removeAfterMs?: number;
}

export interface EraseRequest {
  /** The key. Give this or `entity`. */
  key?: string;
  /** An entity, as `NAME/ID`. */
  entity?: string;
  /** The `revision` of an earlier answer. With it, this node only removes the values from its watch history. */
  erasedRevision?: number;
}

export interface CompactRequest {
  /** With false, the retention is applied but no file is rewritten. @default true */
  rewritesFiles?: boolean;
}

export interface AccessRules {
  /** Equal on nodes with the same rules. */
  digest: string;
  /** The permissions of each role. */
  roles: Record<string, string[]>;
  users: Record<string, { roles: string[]; tokens: { id: string; expires?: string; revoked?: string }[] }>;
  revokedCertificates: string[];
  /** Who last changed the file with `wavetank access`. */
  lastChange?: { at: string; user: string; host: string };
}

export interface ChangeRequest {
  /** The nodes to add. `endpoint` is the HOST:PORT for other nodes; the default `role` is `Voter`. */
  add?: { nodeId: number; endpoint: string; role?: 'Voter' | 'Learner' }[];
  /** The ids of learners that become voters. */
  promote?: number[];
  /** The ids of the nodes to remove. */
  remove?: number[];
  /** Leaders are chosen among the voters with the highest priority. */
  priorities?: { nodeId: number; priority: number }[];
}

export interface TransferRequest {
  /** The partition; 0 for the meta partition. */
  partitionId: number;
  /** The new leader; 0 lets the cluster choose. @default 0 */
  nodeId?: number;
}

/** The answer to a request that was not understood, not allowed or not executed. */
export interface Problem {
  /** A name for programs, such as `BadRequest`, `Unauthorized` or `Forbidden`. */
  error: string;
  /** The cause and the remedy. */
  message: string;
}
