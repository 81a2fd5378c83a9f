/** What lies under a node's storage keys: a group's term and vote, its log segments, its snapshot, separated values. */

import type { LogIndex } from '../../machine/units.js';
import type { StoredClusterVersion } from '../../versions/cluster-version.js';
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
import type { Entry } from '../../raft/messages.js';
import { CONFIGURATION } from './configuration.js';
import type { Decoded } from '../../data/decoded.js';
import {
  decoded,
  encoded,
  encodedPieces,
  keepable,
  malformed,
  positive,
  readUnsigned,
  skipField,
  writeUnsigned,
  type Reader,
  type Writer,
} from '../fields.js';
import { STORED_IDENTITY } from '../messages/identity.js';
import { payloadHome, readEntry, writeEntries, type PayloadHome } from './log-entries.js';
import { bool, digest, list, unsigned } from '../schema/kinds.js';
import { message } from '../schema/message.js';
import { oneOf } from '../schema/one-of.js';
import { optional } from '../schema/optional.js';
import { part } from '../schema/parts.js';
import { bytes } from '../schema/values.js';
import { readSeparated } from '../values.js';

/** The bytes for the disk. Equal values give equal bytes. */
export function encodeStored(stored: Stored): Uint8Array {
  return encoded(stored, STORED.write);
}

/** The same bytes in pieces: large values are not copied. */
export function encodeStoredPieces(stored: Stored): readonly Uint8Array[] {
  return encodedPieces(stored, STORED.write);
}

/** What the bytes from the disk hold, or why they hold nothing; never throws. */
export function decodeStored(encoding: Uint8Array): Decoded<Stored> {
  return decoded(encoding, 'a stored record', readStored);
}

function readStored(reader: Reader): Stored {
  let stored: Stored | undefined;
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    const read = STORED.read(reader, tag);
    if (read === undefined) skipField(reader, tag);
    else stored = read;
  }
  return stored ?? malformed(reader, 'Stored holds nothing that this version knows');
}

const HARD_STATE = message<StoredHardState>('HardState', {
  type: 'HardState',
  term: unsigned(1),
  vote: unsigned(2),
});

const SNAPSHOT = message<StoredSnapshot>('StoredSnapshot', {
  type: 'Snapshot',
  index: unsigned(1, positive),
  term: unsigned(2),
  config: part(7, CONFIGURATION),
  number: unsigned(3),
  chunks: unsigned(4, positive),
  digest: digest(5),
  firstSegment: unsigned(6),
  generation: optional(unsigned(8)),
  superseded: optional(list(9, eachPositive)),
});

function eachPositive(reader: Reader, numbers: readonly number[], what: string): readonly number[] {
  for (const number of numbers) positive(reader, number, what);
  return numbers;
}

const CHUNK = message<StoredChunk>('StoredChunk', {
  type: 'SnapshotChunk',
  bytes: bytes(1, (reader) => reader.bytes().slice()),
});

const VALUE = message<StoredValue>('StoredValue', {
  type: 'Value',
  bytes: bytes(1, (reader, what) => keepable(readSeparated(reader, what))),
});

const COMMIT = message<StoredCommit>('StoredCommit', { type: 'Commit', index: unsigned(1) });

const CLUSTER_VERSION = message<StoredClusterVersion>('StoredClusterVersion', {
  type: 'ClusterVersion',
  version: unsigned(1),
  beganLater: optional(bool(2)),
});

const REPLICA = message<StoredReplica>('StoredReplica', {
  type: 'Replica',
  isPurged: bool(1),
  founders: list(2, eachPositive),
  mapVersion: unsigned(3),
  progress: unsigned(4),
  lastIndex: unsigned(5),
  lastTerm: unsigned(6),
});

function writeSegment(writer: Writer, { firstIndex, entries }: StoredSegment): void {
  writeUnsigned(writer, 8, firstIndex);
  writeEntries(writer, 18, entries);
}

function readSegment(reader: Reader): StoredSegment {
  const start = reader.pos;
  let home: PayloadHome | undefined;
  let firstIndex = 0;
  const entries: Entry[] = [];
  while (reader.pos < reader.len) {
    const tag = reader.tag();
    switch (tag) {
      case 8:
        firstIndex = readUnsigned(reader, 'Segment.first_index');
        break;
      case 18:
        home ??= payloadHome(reader, start);
        entries.push(readEntry(reader, home));
        break;
      default:
        skipField(reader, tag);
    }
  }
  positive(reader, firstIndex, 'Segment.first_index');
  if (!Number.isSafeInteger(firstIndex + entries.length)) {
    malformed(
      reader,
      `Segment has ${entries.length} entries from index ${firstIndex} on, which passes 2^53 - 1`,
    );
  }
  return { type: 'Segment', firstIndex: firstIndex as LogIndex, entries };
}

const STORED = oneOf<Stored>({
  HardState: [1, HARD_STATE],
  Segment: [2, { write: writeSegment, read: readSegment }],
  Snapshot: [3, SNAPSHOT],
  SnapshotChunk: [4, CHUNK],
  Value: [5, VALUE],
  Identity: [6, STORED_IDENTITY],
  Commit: [7, COMMIT],
  ClusterVersion: [8, CLUSTER_VERSION],
  Replica: [9, REPLICA],
});
