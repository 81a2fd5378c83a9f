/**
 * The features that change what nodes send, propose or store, each with the cluster version that enables it. The previous release
 * must not meet them, so each has a gate. When a version becomes `PREVIOUS_VERSION`, its features and their gates are deleted.
 */
export const FEATURES = {
  // Deletions and extensions of keys have conditions.
  conditionalChanges: 9,
  // A commit validates the read of a bucket without the keys of nested buckets.
  bucketObservations: 9,
  // The expiry of a key is a change that watches deliver.
  toldExpiries: 9,
  // An extension of a key has a timestamp, and a commit checks the expiry of each key that it has read.
  validatedExpiry: 9,
  // A version that a write with `noRevision` replaces leaves a placeholder in its key's history.
  placeholders: 9,
  // Several transactions share a one-round commit.
  sharedCommits: 9,
  // A request for a lock names the claim of its handle, and a lock keeps the leases that earlier claims count on.
  lockClaims: 9,
  // A leader keeps a request for a lock until its turn comes.
  lockWaiters: 9,
  // A write carries its client's mark, and is refused if the retry records since then are gone.
  marks: 9,
  // Backups have the leases of held locks.
  locksInBackups: 9,
  // The meta partition has the times of the cluster's backups.
  takenBackups: 9,
  // A key also ends by its date, unless it is marked as undated. Probes carry clocks.
  keyDates: 9,
  // A sequence keeps the allocation of each idempotency key in a row, for its whole time.
  allocationRows: 9,
  // Replicas compare the digests of their states, and a snapshot says whether its state came from a peer.
  comparedStates: 9,
  // A state and its blocks of old versions say whether `hotRevisions` has ever had another value than 1.
  ownBlocks: 9,
  // A node tells the others that its disk is almost full, and their leaders refuse new data for it.
  fullDisks: 9,
  // The record of an entity has the digest of the shape of `initial`.
  entityShapes: 9,
  // The record of an entity says after which revision the entity was created.
  entityStarts: 9,
  // A replicated service keeps idempotency keys by user. The header `Idempotency-Key` is itself the key, and not its digest with the command.
  userKeys: 9,
} as const;

export type Feature = keyof typeof FEATURES;
