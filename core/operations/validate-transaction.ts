/** Checks the operations of coordinators, at the node that receives them. */

import type { KeyBound } from '../keys/key-span.js';
import { MAX_EXPIRES_MS, MAX_VALUE_BYTES } from './key-value-command.js';
import { MAX_MEMBERS } from './members.js';
import {
  MAX_WAIT_MS,
  type LockNeed,
  type Observation,
  type Participant,
  type PrepareOperation,
  type StagedWrite,
  type TransactionOperation,
} from './transaction-command.js';
import { brokenText, problemWithName, problemWithPlace } from './validate-name.js';

/** The highest number of keys that one part of a transaction writes. */
export const MAX_STAGED_WRITES = 20_000;

/** The highest number of observations that one command checks, and of locks that it acquires. */
export const MAX_OBSERVATIONS = 32_768;

/** The highest number of participants of a transaction. */
export const MAX_PARTICIPANTS = 4_096;

/** The longest id of a transaction, in UTF-16 units. */
export const MAX_TRANSACTION_ID_LENGTH = 256;

/** Returns the problem with the operation, as text for its sender; undefined for a valid one. */
export function problemWithTransaction(operation: TransactionOperation): string | undefined {
  const { transaction, group } = operation;
  const problem = problemWithName('name of a transaction', transaction) ?? problemWithGroup(group);
  if (problem !== undefined) return problem;
  if (transaction.length > MAX_TRANSACTION_ID_LENGTH) {
    return `the name of a transaction has ${transaction.length} characters; at most ${MAX_TRANSACTION_ID_LENGTH} are allowed`;
  }
  switch (operation.type) {
    case 'Prepare': {
      const { anchor, participants, ephemeral, writes, reads } = operation;
      const isOneRound = operation.oneRound === true;
      if (operation.members !== undefined || operation.refused !== undefined)
        return problemWithMembers(operation) ?? problemWithWrites(writes) ?? problemWithReads(reads);
      if (isOneRound && (writes.length === 0 || participants?.some((one) => one.group !== group) !== true))
        return 'each group of a one-round commit must write, and get the other participants';
      if (participants !== undefined && ((anchor !== group && !isOneRound) || ephemeral === true)) {
        return 'only the group that holds the record gets the participants';
      }
      if (participants === undefined && writes.length === 0) return 'nothing is written';
      return (
        problemWithGroup(anchor) ??
        problemWithParticipants(participants) ??
        problemWithWrites(writes) ??
        problemWithReads(reads)
      );
    }
    case 'CommitAtOnce':
      if (operation.writes.length === 0) return 'nothing is written';
      if (
        operation.participants === undefined ? operation.finishes !== undefined : operation.ephemeral === true
      )
        return 'only the group that holds the record gets the participants, and the transaction to finish';
      return (
        problemWithParticipants(operation.participants) ??
        problemWithWrites(operation.writes) ??
        problemWithReads(operation.reads)
      );
    case 'Validate':
      return problemWithReads(operation.reads);
    case 'Decide':
      return problemWithParticipants(operation.participants);
    case 'Settle':
    case 'Finish':
    case 'GetDecision':
      return undefined;
    case 'AcquireTransactionLocks':
      if (operation.needs.length === 0) return 'no locks are asked for';
      return (
        problemWithNeeds(operation.needs) ??
        problemWithDuration('leaseMs', operation.leaseMs) ??
        problemWithWait(operation.waitMs)
      );
    case 'ReleaseTransactionLocks':
      if (operation.needs?.length === 0) return 'no locks are named';
      return problemWithNeeds(operation.needs ?? []);
  }
}

/** Why a `Prepare` with members is invalid; undefined if it is valid. */
export function problemWithMembers(operation: PrepareOperation): string | undefined {
  const { group, members = [], writes, reads, participants, oneRound, ephemeral } = operation;
  if (members.length === 0 || oneRound !== true || participants !== undefined || ephemeral === true)
    return 'a shared commit takes one round, writes persistent keys, and has members in place of participants';
  let [last, written, read] = [0, 0, 0];
  for (const member of members) {
    if (member.number <= last || member.number > MAX_MEMBERS)
      return `the numbers of members must ascend from 1 to at most ${MAX_MEMBERS}`;
    if (member.writes === 0 || member.groups.length < 2 || !member.groups.includes(group))
      return `member ${member.number} must write in this partition and in another one`;
    last = member.number;
    written += member.writes;
    read += member.reads;
  }
  const isComplete = written === writes.length && read === reads.length;
  return isComplete ? undefined : 'the writes and reads of a shared commit must be those of its members';
}

function problemWithGroup(group: number): string | undefined {
  if (Number.isSafeInteger(group) && group >= 1) return undefined;
  return `the partition must be a whole number of 1 or more, but is ${group}`;
}

function problemWithParticipants(participants: readonly Participant[] | undefined): string | undefined {
  if (participants === undefined) return undefined;
  if (participants.length === 0) return 'the list of participants is empty';
  const problem = tooMany('participants', participants.length, MAX_PARTICIPANTS);
  if (problem !== undefined) return problem;
  const seen = new Set<string>();
  for (const { group, ephemeral } of participants) {
    const wrong = problemWithGroup(group);
    if (wrong !== undefined) return wrong;
    seen.add(`${group} ${ephemeral === true}`);
  }
  return seen.size === participants.length ? undefined : 'a participant is named twice';
}

function problemWithWrites(writes: readonly StagedWrite[]): string | undefined {
  const problem = tooMany('writes', writes.length, MAX_STAGED_WRITES);
  if (problem !== undefined) return problem;
  const keys = new Set<string>();
  for (const write of writes) {
    const wrong = problemWithWrite(write);
    if (wrong !== undefined) return wrong;
    if (keys.has(write.key)) return `the key "${write.key}" is written twice`;
    keys.add(write.key);
  }
  const bytes = bytesOfStaged(writes);
  // All writes are in one message, and in one record of a snapshot.
  return bytes > MAX_VALUE_BYTES
    ? `the keys and values that are written have ${bytes} bytes; at most ${MAX_VALUE_BYTES} are allowed`
    : undefined;
}

/** The size of the keys and values. */
export function bytesOfStaged(writes: readonly StagedWrite[]): number {
  let bytes = 0;
  for (const write of writes)
    bytes += write.key.length + (write.type === 'Set' ? (write.value?.length ?? 0) : 0);
  return bytes;
}

function problemWithWrite(write: StagedWrite): string | undefined {
  const { key } = write;
  const problem = problemWithName('key', key) ?? problemWithPlace('keys', key);
  if (problem !== undefined) return problem;
  if ('revisions' in write && (!Number.isSafeInteger(write.revisions) || write.revisions < 1)) {
    return `revisions must be a whole number of 1 or more, but is ${write.revisions}`;
  }
  if (!('expiresMs' in write) || write.expiresMs === undefined) return undefined;
  return problemWithDuration('expiresMs', write.expiresMs);
}

function problemWithReads(reads: readonly Observation[]): string | undefined {
  const problem = tooMany('observations', reads.length, MAX_OBSERVATIONS);
  if (problem !== undefined) return problem;
  for (const read of reads) {
    const wrong = read.type === 'Key' ? problemWithKey(read) : problemWithRange(read);
    if (wrong !== undefined) return wrong;
  }
  return undefined;
}

function problemWithKey({ key, revision }: Extract<Observation, { type: 'Key' }>): string | undefined {
  if (!Number.isSafeInteger(revision) || revision < -1) {
    return `the revision of a key must be a whole number of -1 or more, but is ${revision}`;
  }
  return problemWithName('key', key);
}

interface Bounded {
  readonly prefix: string;
  readonly from?: KeyBound;
  readonly to?: KeyBound;
}

function problemWithRange({ prefix, from, to }: Bounded): string | undefined {
  for (const bound of [from, to]) {
    if (bound !== undefined && !bound.key.isWellFormed()) return brokenText('a bound');
  }
  return problemWithName('prefix', prefix);
}

function problemWithNeeds(needs: readonly LockNeed[]): string | undefined {
  const problem = tooMany('locks', needs.length, MAX_OBSERVATIONS);
  if (problem !== undefined) return problem;
  for (const need of needs) {
    const wrong = need.type === 'KeyLock' ? problemWithName('key', need.key) : problemWithRange(need);
    if (wrong !== undefined) return wrong;
  }
  return undefined;
}

function problemWithDuration(what: string, ms: number): string | undefined {
  if (Number.isSafeInteger(ms) && ms >= 1 && ms <= MAX_EXPIRES_MS) return undefined;
  return `${what} must be a whole number from 1 to ${MAX_EXPIRES_MS}, but is ${ms}`;
}

export function problemWithWait(ms: number | undefined): string | undefined {
  if (ms === undefined || (Number.isSafeInteger(ms) && ms >= 0 && ms <= MAX_WAIT_MS)) return undefined;
  return `waitMs must be a whole number from 0 to ${MAX_WAIT_MS}, but is ${ms}: to wait longer, ask again after each answer`;
}

function tooMany(what: string, count: number, most: number): string | undefined {
  return count > most ? `there are ${count} ${what}; at most ${most} are allowed` : undefined;
}
