/** Collects the sightings of each transaction from all partitions (`sightings.ts`). A member of a shared commit is such a transaction. */

import { mapGet } from '../collections/ordered-map.js';
import type { GroupId } from '../machine/units.js';
import type { CommitMember, TransactionId } from '../operations/transaction-command.js';
import { idOfMember } from '../transactions/names.js';
import type { Replayed } from './replay.js';
import type { Sighting } from './sightings.js';

export interface Evidence {
  readonly transaction: TransactionId;
  readonly memberOf?: Membership;
  /** By partition. */
  readonly sightings: ReadonlyMap<GroupId, Sighting>;
  /** Whether any partition has write intents of it, or keeps a record open for it. */
  readonly isOpen: boolean;
}

/** The place of a transaction in a shared commit. */
export interface Membership {
  /** The id under which the partitions store the commit. */
  readonly commit: TransactionId;
  readonly number: number;
}

export function collectEvidence(partitions: readonly Replayed[]): readonly Evidence[] {
  const seenIn = new Map<TransactionId, Replayed[]>();
  for (const partition of partitions) {
    for (const id of partition.sightings.keys())
      if (seenIn.get(id)?.push(partition) === undefined) seenIn.set(id, [partition]);
  }
  const found = new Map<TransactionId, Evidence>();
  for (const [id, witnesses] of seenIn) {
    const members = membersOf(id, witnesses);
    // The anchor of a member with a session also has a record under the session's id. It only repeats the commit's record.
    if (members.length === 0 && !found.has(id)) found.set(id, ofTransaction(id, witnesses));
    for (const member of members) found.set(idOfMember(id, member), ofMember(id, member, witnesses));
  }
  return [...found.values()];
}

/** The members on which any of these partitions has voted. */
function membersOf(commit: TransactionId, witnesses: readonly Replayed[]): readonly CommitMember[] {
  const members = new Map<number, CommitMember>();
  for (const { sightings } of witnesses)
    for (const [number, { member }] of sightings.get(commit)?.members ?? []) members.set(number, member);
  return [...members.values()];
}

function ofTransaction(transaction: TransactionId, witnesses: readonly Replayed[]): Evidence {
  const sightings = new Map<GroupId, Sighting>();
  let isOpen = false;
  for (const partition of witnesses) {
    const sighting = partition.sightings.get(transaction) as Sighting;
    sightings.set(partition.group, sighting);
    isOpen ||= sighting.isPrepared === true || hasOpenRecord(partition, transaction);
  }
  return { transaction, sightings, isOpen };
}

function ofMember(commit: TransactionId, member: CommitMember, witnesses: readonly Replayed[]): Evidence {
  const { number, groups } = member;
  const sightings = new Map<GroupId, Sighting>();
  let isOpen = false;
  for (const partition of witnesses.filter(({ group }) => groups.includes(group))) {
    const whole = partition.sightings.get(commit) as Sighting;
    const sighting = whole.members?.get(number) ?? ofProbed(whole);
    sightings.set(partition.group, sighting);
    isOpen ||=
      sighting.isPrepared === true ||
      (sighting.record?.state === 'Committed' && hasOpenRecord(partition, commit));
  }
  return { transaction: idOfMember(commit, member), memberOf: { commit, number }, sightings, isOpen };
}

/** Only a probe leaves a record of a shared commit that has no members. It counts for every member that writes in that partition. */
function ofProbed(whole: Sighting): Sighting {
  return whole.record?.state === 'Settled' ? { ...whole, isOnlyProbed: true } : whole;
}

function hasOpenRecord({ state }: Replayed, id: TransactionId): boolean {
  return mapGet(state.transactions.open, id) !== undefined;
}
