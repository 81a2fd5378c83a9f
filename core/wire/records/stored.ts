/** The values under a node's storage keys: a group's term and vote, its log segments, its snapshot, and separated values. */

import type { Decoded } from '../../data/decoded.js';
import type {
  Stored,
  StoredChunk,
  StoredCommit,
  StoredHardState,
  StoredReplica,
  StoredSegment,
  StoredSnapshot,
  StoredValue,
} from '../../messages/disk.js';
import type { StoredClusterVersion } from '../../versions/cluster-version.js';
import { decoded, encoded, encodedPieces, keepable, malformed, positive, type Reader } from '../fields.js';
import { STORED_IDENTITY } from '../messages/identity.js';
import { hotMessage } from '../schema/hot-message.js';
import { bool, digest, list, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { oneOf } from '../schema/one-of.js';
import { optional } from '../schema/optional.js';
import { part } from '../schema/parts.js';
import { bytes } from '../schema/values.js';
import { readSeparated } from '../values.js';
import { CONFIGURATION } from './configuration.js';
import { logEntries } from './log-entries.js';

/** The bytes for the disk. Equal values give equal bytes. */
export function encodeStored(stored: Stored): Uint8Array {
  return encoded({ body: stored }, STORED.write);
}

/** The same bytes in pieces: large values are not copied. */
export function encodeStoredPieces(stored: Stored): readonly Uint8Array[] {
  return encodedPieces({ body: stored }, STORED.write);
}

/** Decodes a stored record, or returns why the bytes hold none; never throws. */
export function decodeStored(encoding: Uint8Array): Decoded<Stored> {
  return decoded(encoding, 'a stored record', readStored);
}

function readStored(reader: Reader): Stored {
  return STORED.read(reader).body;
}

/** Term and vote of a group (Raft figure 2, "persistent state"). */
const HARD_STATE = message<StoredHardState>('HardState', {
  type: 'HardState',
  term: unsigned(1),
  vote: unsigned(2), // The node that got this node's vote in this term; 0 for none.
});

/** Names the valid snapshot of a group, and its valid log segments. */
const SNAPSHOT = message<StoredSnapshot>('StoredSnapshot', {
  type: 'Snapshot',
  index: unsigned(1, positive), // The last entry that the snapshot covers, and its term.
  term: unsigned(2),
  config: part(7, CONFIGURATION), // The members at that index.
  number: unsigned(3), // The snapshot's own number, which is in the keys of its chunks.
  chunks: unsigned(4, positive),
  digest: digest(5), // The digest of all chunks.
  firstSegment: unsigned(6), // The number of the first valid log segment.
  generation: optional(unsigned(8)), // A number that is part of the storage keys of the separately stored values.
  /**
   * The numbers of the records that the state no longer refers to, and of the blocks that have unused versions to clean out. Each
   * is 1 or more.
   */
  superseded: optional(list(9, eachPositive)),
  /** The state came from a peer, and all voters have not had the same digest since. From cluster version 9 on. */
  isCopy: optional(bool(10)),
});

function eachPositive(reader: Reader, numbers: readonly number[], what: string): readonly number[] {
  for (const number of numbers) positive(reader, number, what);
  return numbers;
}

/** A part of a snapshot. */
const CHUNK = message<StoredChunk>('StoredChunk', {
  type: 'SnapshotChunk',
  bytes: bytes(1, (reader) => reader.bytes().slice()), // An encoded StateChunk.
});

/** A separated value, a page of archived revisions (PageVersions), or a VersionBlock. At most 80 MiB. */
const VALUE = message<StoredValue>('StoredValue', {
  type: 'Value',
  bytes: bytes(1, (reader, what) => keepable(readSeparated(reader, what))),
});

/** A lower bound of a group's commit index. It is written some time after the commit. */
const COMMIT = message<StoredCommit>('StoredCommit', { type: 'Commit', index: unsigned(1) });

/** The upgrade to this cluster version is finalized. */
const CLUSTER_VERSION = message<StoredClusterVersion>('StoredClusterVersion', {
  type: 'ClusterVersion',
  version: unsigned(1),
  beganLater: optional(bool(2)), // The cluster began after version 1.
});

/** A replica that the partition map has created or removed. */
const REPLICA = message<StoredReplica>('StoredReplica', {
  type: 'Replica',
  isPurged: bool(1),
  founders: list(2, eachPositive), // The voters of its first configuration; none for a replica that joined later.
  mapVersion: unsigned(3), // The node ignores older versions of the partition map for this replica.
  /** The amount that the deleted logs of earlier replicas have added to the node's `progress`, which must never decrease. */
  progress: unsigned(4),
  lastIndex: unsigned(5), // The last index and term of the replica's log when it was deleted.
  lastTerm: unsigned(6),
});

/** Entries appended to a group's log in one turn. A later segment overrides an earlier one from its first index on. */
const SEGMENT = hotMessage<StoredSegment>(
  'Segment',
  { type: 'Segment', firstIndex: unsigned(1, positive), entries: logEntries(2) },
  (reader, { firstIndex, entries: { length } }) => {
    if (!Number.isSafeInteger(firstIndex + length))
      malformed(reader, `Segment has ${length} entries from index ${firstIndex} on, which passes 2^53 - 1`);
  },
);

/** The value of one storage key. */
export const STORED = hotMessage<{ readonly body: Stored }>('Stored', {
  body: oneOf<Stored>(
    {
      Segment: [2, SEGMENT],
      HardState: [1, HARD_STATE],
      Snapshot: [3, SNAPSHOT],
      SnapshotChunk: [4, CHUNK],
      Value: [5, VALUE],
      Identity: [6, STORED_IDENTITY],
      Commit: [7, COMMIT],
      ClusterVersion: [8, CLUSTER_VERSION],
      Replica: [9, REPLICA],
    },
    'Stored holds nothing that this version knows',
  ),
});
