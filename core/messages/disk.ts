/** The records that a node writes to its disk. `journal.ts` says which storage key holds which record. */

import type { Page } from '../collections/tree-node.js';
import type { LogIndex, NodeId, Term } from '../machine/units.js';
import type { ValueReference } from '../operations/entries.js';
import type { Configuration } from '../raft/configuration.js';
import type { Entry } from '../raft/messages.js';
import type { StoredClusterVersion } from '../versions/cluster-version.js';
import type { StoredIdentity } from './identity.js';

/** The values under a node's storage keys; `journal.ts` says which key holds which. @opaque */
export type Stored =
  | StoredHardState
  | StoredCommit
  | StoredSegment
  | StoredSnapshot
  | StoredChunk
  | StoredValue
  | StoredReplica
  | StoredIdentity
  | StoredClusterVersion;

/** Whether a record belongs to a group, and not to the node as a whole. */
export function isOfGroup(stored: Stored): stored is Exclude<Stored, StoredIdentity | StoredClusterVersion> {
  return stored.type !== 'Identity' && stored.type !== 'ClusterVersion';
}

/** Term and vote of a group (Raft figure 2, "persistent state"). */
export interface StoredHardState {
  readonly type: 'HardState';
  readonly term: Term;
  readonly vote: NodeId;
}

/**
 * The record of this node's replica of a partition that has a record in the partition map. After the replica is deleted (purged),
 * only this record and the term and vote remain.
 */
export interface StoredReplica {
  readonly type: 'Replica';
  readonly isPurged: boolean;
  /** The voters of the group's first configuration; empty for a replica that joined later. */
  readonly founders: readonly NodeId[];
  /**
   * The version of the partition map when this record was written. After a restart the node ignores older versions of the map for
   * this replica.
   */
  readonly mapVersion: number;
  /** The amount that the deleted logs of earlier replicas have added to `Identity.progress`, which must never decrease. */
  readonly progress: number;
  /** The last index and term of the replica's log when it was deleted (`raft/purged-log.ts`); 0 if it never was. */
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
}

/** A lower bound of the group's commit index. It is written some time after the commit. */
export interface StoredCommit {
  readonly type: 'Commit';
  readonly index: LogIndex;
}

/** Entries appended to a group's log in one turn. A later segment overrides an earlier one from its first index on. */
export interface StoredSegment {
  readonly type: 'Segment';
  readonly firstIndex: LogIndex;
  readonly entries: readonly Entry[];
}

/** Names the current snapshot of a group, and its first valid log segment. */
export interface StoredSnapshot extends SnapshotRecords {
  readonly type: 'Snapshot';
  readonly index: LogIndex;
  readonly term: Term;
  readonly config: Configuration;
  /** The number of the first log segment that still counts. */
  readonly firstSegment: number;
}

/** A snapshot as it lies on the disk. */
export interface SnapshotRecords {
  /** Unique for every snapshot that was begun. Chunks with another number belong to an obsolete snapshot. */
  readonly number: number;
  readonly chunks: number;
  /** The digest of all chunks, as in `SnapshotChunk`. */
  readonly digest: number;
  /** The generation of the state's separated values (`value-records.ts`); absent for the first generation. */
  readonly generation?: number;
  /**
   * The separated values that the snapshot no longer needs but whose records are not removed yet, and the blocks that are due to
   * be rewritten without their dead versions. A restart continues that work. Absent for none.
   */
  readonly superseded?: readonly LogIndex[];
  /** The state came from a peer, and does not count in a comparison yet (`actors/consensus/comparison.ts`). */
  readonly isCopy?: true;
}

/** A part of a snapshot. */
export interface StoredChunk {
  readonly type: 'SnapshotChunk';
  readonly bytes: Uint8Array;
}

/** A separated value of a partition. */
export interface StoredValue {
  readonly type: 'Value';
  readonly bytes: Uint8Array;
}

/** A page of keys with its record. */
export interface PageRecord {
  readonly page: Page;
  readonly bytes: Uint8Array;
}

export interface NewPage extends PageRecord {
  /** The separated values to which the page's entries refer. */
  readonly references: readonly ValueReference[];
}

/** Placeholders for records with a wrong checksum. They are unambiguous because no real value or chunk is empty. */
export const DAMAGED_VALUE: StoredValue = { type: 'Value', bytes: new Uint8Array(0) };
export const DAMAGED_CHUNK: StoredChunk = { type: 'SnapshotChunk', bytes: new Uint8Array(0) };

export function isDamagedRecord({ bytes }: { readonly bytes: Uint8Array }): boolean {
  return bytes.length === 0;
}
