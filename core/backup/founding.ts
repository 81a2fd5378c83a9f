/**
 * The stored records with which the nodes of a new cluster begin when it has data from the start, as after a restore. All its
 * nodes are founding members, in term 1.
 */

import { emptyJournal, putChunk, recordWrite } from '../actors/background-writer/journal.js';
import { IDENTITY_RECORD } from '../actors/identity/state.js';
import { uniqueId } from '../actors/unique-id.js';
import { mixBytes } from '../data/digest.js';
import type { StorageChange } from '../machine/machine.js';
import { logIndex, NO_NODE, term, type GroupId, type NodeId } from '../machine/units.js';
import type { Stored } from '../messages/disk.js';
import { OWN_REQUEST_ID_PREFIX, type Command, type RequestId } from '../operations/command.js';
import type { ValueReference } from '../operations/entries.js';
import { withoutCache } from '../partition/paging/paged-maps.js';
import { applyCommand, type PartitionState } from '../partition/partition.js';
import { RETRY_WINDOW } from '../operations/default-bounds.js';
import { simpleConfiguration } from '../raft/configuration.js';
import { encodeChunk, FIRST_CHUNK } from '../wire/records/snapshot-chunk.js';

const CHUNK_BYTES = 256 << 10;

/** The id of the cluster that is founded with this seed. */
export function foundedClusterId(seed: string): string {
  return uniqueId(`cluster of ${seed}`, 0);
}

/** The identity of a founding node. All ids derive from the seed, so each computer can write its own folder. */
export function foundingIdentity(
  seed: string,
  voters: readonly NodeId[],
  node: NodeId,
): StorageChange<Stored> {
  const storageOf = (id: NodeId): string => uniqueId(`storage of ${seed}`, id);
  const value: Stored = {
    type: 'Identity',
    node,
    storage: storageOf(node),
    cluster: foundedClusterId(seed),
    member: node,
    founders: voters.map((id) => ({ node: id, storage: storageOf(id) })),
    heard: [],
    since: 0,
    isStale: false,
  };
  return { type: 'Put', key: IDENTITY_RECORD, value };
}

/** Applies a write to a state that has no log yet. */
export function withFoundingWrite(
  state: PartitionState,
  name: string,
  operation: Command['operation'],
): PartitionState {
  const { applied: basis, lastModified: stampedAt } = state;
  const requestId = `${OWN_REQUEST_ID_PREFIX}founding-${name}` as RequestId;
  return applyCommand(state, logIndex(basis + 1), { requestId, basis, stampedAt, operation }, RETRY_WINDOW)
    .state;
}

export interface SnapshotPiece {
  readonly changes: readonly StorageChange<Stored>[];
  /** The separated values and pages to which the chunk refers. The caller must store their records in generation 0 of the group. */
  readonly references: readonly ValueReference[];
}

/**
 * Yields the storage changes, one chunk at a time, that make a state the snapshot of a group without a log. Yields nothing for a
 * state that never applied an entry.
 */
export function* snapshotChanges(
  group: GroupId,
  given: PartitionState,
  voters: readonly NodeId[],
): Generator<SnapshotPiece> {
  if (given.applied === 0) return;
  const state = withoutCache(given);
  let [chunks, digest] = [0, 0];
  for (let place = FIRST_CHUNK; place.in !== 'end'; chunks += 1) {
    const references: ValueReference[] = [];
    const { bytes, next } = encodeChunk(state, place, CHUNK_BYTES, (reference) => {
      references.push(reference);
      return 0;
    });
    yield { changes: [putChunk(group, 0, chunks, bytes)], references };
    digest = mixBytes(digest, bytes);
    place = next;
  }
  const snapshot = { index: state.applied, term: term(1), config: simpleConfiguration(voters), state };
  const write = {
    hardState: { term: term(1), vote: NO_NODE },
    append: undefined,
    snapshot,
    replacesLog: true,
  };
  const { changes } = recordWrite(emptyJournal(group), write, { number: 0, chunks, digest });
  yield { changes: changes.filter(({ type }) => type === 'Put'), references: [] };
}
