/**
 * The model of a partition after each committed command of a transaction: the prepared parts, the write intents on keys, the
 * decisions, and which observations still hold.
 */

import { compareTimestamps, ZERO_TIMESTAMP, type Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { mapGet } from '../../../../core/collections/ordered-map.js';
import type { KeyBound } from '../../../../core/keys/key-span.js';
import type { Outcome } from '../../../../core/operations/command.js';
import type { KeyValueRead } from '../../../../core/operations/key-value-command.js';
import {
  TransactionCode,
  type Observation,
  type Participant,
  type StagedWrite,
  type TransactionOutcome,
  type TransactionRead,
  type TransactionWrite,
} from '../../../../core/operations/transaction-command.js';
import type { PartitionState } from '../../../../core/partition/partition.js';
import { floorsAt, untilOfKey, untilOfRange, type Floors } from './floors.js';
import { isThere, publishKey, unlessRemoved, type Keys, type LeaseStart, type Moment } from './keys.js';
import { canValidate, isWritable, ownsAt, type Owner } from './ownership.js';
import { latest, put, stateAt, type Timeline } from './timeline.js';
import type { Window } from './window.js';
import { bucketNamed, keySpaceOf } from '../../../../core/keys/partition-of-key.js';

/** A part of a transaction that is prepared here. */
export interface PreparedFact {
  readonly at: Timestamp;
  readonly anchor: number;
  readonly writes: readonly StagedWrite[];
  /** For the anchor of a one-round commit: the floors at the prepare, from which new keys get their revisions. */
  readonly floors?: Floors;
  /** Absent if the times to live of the writes count from the settling. */
  readonly leasesFrom?: LeaseStart;
}

export interface RecordFact {
  readonly state: 'voted' | 'undecided' | 'committed' | 'aborted' | 'settled';
  /** The commit timestamp if the transaction is committed, or the time of its preparation if it is undecided. */
  readonly at: Timestamp | undefined;
  readonly participants: readonly Participant[];
  /** Whether the transaction is finished. `closedAt` is the index of the entry that finished it, or 0 before that. */
  readonly closed: boolean;
  readonly closedAt: number;
}

/** In these timelines, null marks an item that was removed again. */
export interface TransactionFacts {
  readonly prepared: Timeline<PreparedFact | null>;
  /** By key: the transaction that has a write intent on it. */
  readonly intents: Timeline<string | null>;
  readonly records: Timeline<RecordFact>;
}

export function createTransactionFacts(): TransactionFacts {
  return { prepared: new Map(), intents: new Map(), records: new Map() };
}

export interface HasFacts extends Owner {
  readonly keys: Keys;
  readonly floors: Timeline<Floors>;
  readonly transactions: TransactionFacts;
  readonly window: Window;
}

/** The effect of a command of a transaction. */
export interface Done {
  readonly outcome: TransactionOutcome;
  /** The keys that the command wrote. */
  readonly wrote: readonly string[];
  /** The prepared part that it settled, if any. */
  readonly settled?: PreparedFact;
}

/**
 * The context in which the model executes a command of a transaction or a move. `window` is the retry window: a transaction that
 * began more log entries ago is refused.
 */
export interface Course extends Moment {
  readonly window: number;
  readonly startsLeases?: true | undefined;
  /** Advances the partition's clock to this timestamp. */
  readonly comeTo: (at: Timestamp) => void;
}

export function intentOf({ transactions }: HasFacts, key: string, index: number): string | undefined {
  return stateAt(transactions.intents, key, index) ?? undefined;
}

export function writeTransaction(facts: HasFacts, course: Course, operation: TransactionWrite): Done {
  const { transaction } = operation;
  const { prepared, records } = facts.transactions;
  const part = latest(prepared, transaction) ?? undefined;
  const { index } = course;
  const record = unlessForgotten(facts, latest(records, transaction), index - 1);
  if ('writes' in operation && part === undefined && record === undefined) {
    const isServed =
      operation.writes.every(({ key }) => isWritable(facts, key)) &&
      operation.reads.every((read) => canValidate(facts, read, index));
    if (!isServed) return told('aborted');
  }
  if ('finishes' in operation && operation.finishes !== undefined) {
    const isPutOff = course.isJoined === true && record === undefined && isTooOld(course, operation);
    if (!isPutOff)
      writeTransaction(facts, course, {
        type: 'Finish',
        group: operation.group,
        transaction: operation.finishes,
      });
  }
  if (record?.state === 'voted' && operation.type !== 'Settle') return told('prepared', { at: record.at });
  const receipt: RecordFact = {
    state: 'settled',
    at: undefined,
    participants: [],
    closed: true,
    closedAt: index,
  };
  switch (operation.type) {
    case 'Prepare': {
      if (part !== undefined) return told('prepared', { at: part.at });
      const { writes, reads, participants, anchor } = operation;
      if (record !== undefined && record.state !== 'undecided') return told('aborted');
      if (record === undefined && isTooOld(course, operation)) return told('mustRetry');
      if (record !== undefined && writes.length === 0) return told('prepared', { at: record.at });
      if (isInTheWay(facts, index, transaction, writes, reads)) return told('aborted');
      const at = course.stamp();
      if (record === undefined && participants !== undefined) {
        put(records, transaction, index, {
          state: operation.oneRound === true ? 'voted' : 'undecided',
          at,
          participants,
          closed: false,
          closedAt: 0,
        });
      }
      if (writes.length > 0) {
        const promises = operation.oneRound === true && anchor === operation.group;
        put(prepared, transaction, index, {
          at,
          anchor,
          writes,
          ...(promises && { floors: course.floors }),
          ...(course.startsLeases && {
            leasesFrom: { index, stampedAt: course.stampedAt, isUndated: course.isUndated },
          }),
        });
        for (const { key } of writes) put(facts.transactions.intents, key, index, transaction);
      }
      return told('prepared', { at });
    }
    case 'CommitAtOnce': {
      const { group, writes, reads, participants, notBefore } = operation;
      if (record?.state === 'committed') return told('committed', { at: record.at });
      if (record?.state === 'undecided') return told('errored');
      if (record !== undefined) return told('aborted');
      if (isTooOld(course, operation)) return told('mustRetry');
      if (part !== undefined) return told('errored');
      if (isInTheWay(facts, index, transaction, writes, reads)) return told('aborted');
      const own = course.stamp();
      const at = notBefore !== undefined && compareTimestamps(own, notBefore) < 0 ? notBefore : own;
      course.comeTo(at);
      const wrote = writes.map((write) => publishKey(facts.keys, course, write, at));
      if (operation.unrecorded === true) return { ...told('committed', { at }), wrote };
      put(records, transaction, index, {
        state: 'committed',
        at,
        participants: participants ?? [{ group }],
        closed: participants === undefined,
        closedAt: participants === undefined ? index : 0,
      });
      return { ...told('committed', { at }), wrote };
    }
    case 'Decide': {
      const { decision, participants = [] } = operation;
      if (record?.state === 'committed') return told('committed', { at: record.at });
      if (record?.state === 'aborted') return told('aborted');
      const mine = record?.state === 'undecided' ? record : undefined;
      if (mine === undefined && isTooOld(course, operation)) return told('mustRetry');
      if (operation.oneRound === true) {
        if (record === undefined) put(records, transaction, index, receipt);
        return told('aborted');
      }
      if (mine === undefined || decision.type === 'Abort') {
        const some = mine?.participants ?? participants;
        put(records, transaction, index, {
          state: 'aborted',
          at: undefined,
          participants: some,
          closed: true,
          closedAt: index,
        });
        return told('aborted');
      }
      if (mine.at !== undefined && compareTimestamps(decision.at, mine.at) < 0) return told('invalidInput');
      put(records, transaction, index, { ...mine, state: 'committed', at: decision.at });
      return told('committed', { at: decision.at });
    }
    case 'Settle': {
      const { decision } = operation;
      if (record?.state === 'voted') {
        const ended: RecordFact =
          decision.type === 'Commit'
            ? { ...record, state: 'committed', at: decision.at }
            : { ...receipt, state: 'aborted' };
        put(records, transaction, index, ended);
      } else if (operation.oneRound === true) return told('done');
      if (record === undefined) put(records, transaction, index, receipt);
      if (part === undefined) return told('done');
      put(prepared, transaction, index, null);
      for (const { key } of part.writes) put(facts.transactions.intents, key, index, null);
      if (decision.type === 'Abort') return { ...told('done'), settled: part };
      const moment = { ...course, floors: part.floors ?? course.floors };
      const wrote = part.writes.map((write) =>
        publishKey(facts.keys, moment, write, decision.at, part.leasesFrom),
      );
      course.comeTo(decision.at);
      return { ...told('done'), wrote, settled: part };
    }
    case 'Finish': {
      if (record?.state === 'undecided') return told('undecided');
      if (record !== undefined && !record.closed)
        put(records, transaction, index, { ...record, closed: true, closedAt: index });
      return told('done');
    }
  }
}

/**
 * The record, unless the partition has dropped it by the end of this entry. That of a finished transaction is kept for the retry
 * window, because until then a delayed request of the transaction may still be accepted.
 */
function unlessForgotten(
  { window }: HasFacts,
  record: RecordFact | undefined,
  index: number,
): RecordFact | undefined {
  return record?.closed === true && record.closedAt <= (window.forgottenAt[index] ?? 0) ? undefined : record;
}

type Tellable = Exclude<keyof typeof TransactionCode, 'locked' | 'unlocked' | 'rolledBack' | 'alreadyLocked'>;

function told(code: Tellable, more: { readonly at?: Timestamp | undefined } = {}): Done {
  const { at } = more;
  const outcome = { family: 'transaction', code: TransactionCode[code] } as const;
  return { outcome: at === undefined ? outcome : { ...outcome, at }, wrote: [] };
}

function isTooOld({ index, window }: Course, { since }: { readonly since?: number }): boolean {
  return since !== undefined && index - since > window;
}

/**
 * Whether the transaction conflicts: another one has an intent on a key that it writes or has read, a key that it read has
 * changed, or a key that it extends does not exist.
 */
function isInTheWay(
  facts: HasFacts,
  index: number,
  transaction: string,
  writes: readonly StagedWrite[],
  reads: readonly Observation[],
): boolean {
  const isForeign = (key: string): boolean => {
    const holder = intentOf(facts, key, index);
    return holder !== undefined && holder !== transaction;
  };
  return (
    writes.some(({ key }) => isForeign(key)) ||
    writes.some(({ type, key }) => type === 'Extend' && !isThere(latest(facts.keys, key))) ||
    reads.some((read) => !holds(facts, index, transaction, read))
  );
}

/**
 * Whether a transaction's earlier read (an observation) is still true in the state at an index, and no other transaction has a
 * write intent that would change it.
 */
function holds(facts: HasFacts, index: number, transaction: string, observation: Observation): boolean {
  const { keys, transactions } = facts;
  const isForeign = (key: string): boolean => {
    const holder = stateAt(transactions.intents, key, index) ?? transaction;
    return holder !== transaction;
  };
  // A key that was removed may have been written after the read, and left no trace. So a read that is older than such a removal
  // cannot be validated.
  const floors = floorsAt(facts.floors, index);
  const until =
    observation.type === 'Key' ? untilOfKey(floors, observation.key) : untilOfRange(floors, observation);
  const isTooOld = compareTimestamps(observation.at ?? ZERO_TIMESTAMP, until) < 0;
  if (observation.type === 'Key') {
    const { key, exists, revision, expires } = observation;
    const fact = unlessRemoved(stateAt(keys, key, index));
    if (fact === undefined && isTooOld) return false;
    if (expires !== undefined && compareTimestamps(fact?.expires ?? ZERO_TIMESTAMP, expires) !== 0)
      return false;
    return !isForeign(key) && (fact?.revision ?? -1) === revision && isThere(fact) === exists;
  }
  if (isTooOld) return false;
  const { prefix, from, to, at } = observation;
  const isNested = (key: string): boolean =>
    observation.inBucket === true && keySpaceOf(key) !== bucketNamed(prefix);
  const isMeant = (key: string): boolean =>
    isWithin({ prefix, from, to }, key) && !isNested(key) && ownsAt(facts, key, index);
  for (const key of transactions.intents.keys()) if (isMeant(key) && isForeign(key)) return false;
  for (const key of keys.keys()) {
    if (!isMeant(key)) continue;
    const fact = stateAt(keys, key, index);
    if (fact === undefined) continue;
    const { lastModified, lapsedAt, extendedAt = ZERO_TIMESTAMP } = fact;
    if ([lastModified, lapsedAt, extendedAt].some((changed) => compareTimestamps(changed, at) > 0))
      return false;
  }
  return true;
}

interface Range {
  readonly prefix: string;
  readonly from: KeyBound | undefined;
  readonly to: KeyBound | undefined;
}

export function isWithin({ prefix, from, to }: Range, key: string): boolean {
  return (
    key.startsWith(prefix) &&
    (from === undefined || key > from.key || (from.inclusive && key === from.key)) &&
    (to === undefined || key < to.key || (to.inclusive && key === to.key))
  );
}

/** The reason why a read of a key or a page at this index must wait; undefined if it may be answered. */
export function blockedRead(
  { transactions }: HasFacts,
  index: number,
  operation: KeyValueRead,
  told: Outcome,
): string | undefined {
  if (operation.mode === 'stale' || transactions.intents.size === 0) return undefined;
  const { at } = operation;
  const isInTheWay = (key: string): boolean => {
    const holder = stateAt(transactions.intents, key, index) ?? undefined;
    if (holder === undefined) return false;
    const part = stateAt(transactions.prepared, holder, index);
    return at === undefined || (part?.at !== undefined && compareTimestamps(part.at, at) <= 0);
  };
  const isShown = (key: string): boolean => {
    if (operation.type !== 'Scan') return key === operation.key && operation.revision === undefined;
    const { prefix, from, to } = operation;
    const isOnPage = told.family === 'page' && (!told.hasMore || key <= told.lastKey);
    return isOnPage && isWithin({ prefix, from, to }, key);
  };
  for (const key of transactions.intents.keys()) {
    if (isShown(key) && isInTheWay(key)) return `${key} had an intent, which may be committed`;
  }
  return undefined;
}

/** Describes what is wrong with the answer to a request about the state at an index; undefined if it is right. */
export function wrongTransactionRead(
  facts: HasFacts,
  index: number,
  operation: TransactionRead,
  outcome: TransactionOutcome,
): string | undefined {
  const { code } = outcome;
  if (operation.type === 'Validate') {
    const isSo = operation.reads.every(
      (read) => canValidate(facts, read, index) && holds(facts, index, operation.transaction, read),
    );
    const right = isSo ? TransactionCode.done : TransactionCode.aborted;
    return code === right ? undefined : `what it had seen ${isSo ? 'still held' : 'held no more'}`;
  }
  const { transaction } = operation;
  if (transaction.endsWith('.')) return undefined;
  const record = stateAt(facts.transactions.records, transaction, index);
  if (code === TransactionCode.doesNotExist && unlessForgotten(facts, record, index) === undefined)
    return undefined;
  const right = codeOf(record);
  if (code !== right) return `it was ${record?.state ?? 'not known'}`;
  const isTimely =
    record?.state !== 'committed' ||
    (outcome.at !== undefined && record.at !== undefined && compareTimestamps(outcome.at, record.at) === 0);
  return isTimely ? undefined : 'it was committed at another time';
}

function codeOf(record: RecordFact | undefined): TransactionCode {
  switch (record?.state) {
    case undefined:
    case 'settled':
      return TransactionCode.doesNotExist;
    case 'voted':
      return TransactionCode.prepared;
    case 'undecided':
      return TransactionCode.undecided;
    case 'committed':
      return TransactionCode.committed;
    case 'aborted':
      return TransactionCode.aborted;
  }
}

/** Describes how a replica's state of a transaction differs from the model; undefined if they match. */
export function wrongTransaction(
  { prepared, intents, records }: TransactionFacts,
  name: string,
  { transactions, applied, retries }: PartitionState,
): string | undefined {
  const part = stateAt(prepared, name, applied) ?? undefined;
  const held = mapGet(transactions.prepared, name);
  if ((part === undefined) !== (held === undefined)) {
    return `${held === undefined ? 'not ' : ''}prepared, but it must ${part === undefined ? 'not ' : ''}be`;
  }
  if (part !== undefined && held !== undefined) {
    if (compareTimestamps(part.at, held.preparedAt) !== 0) return 'prepared at another time than it was';
    if (part.anchor !== held.anchor) return `with the anchor ${held.anchor}, but it is ${part.anchor}`;
    const keys = held.writes.map(({ key }) => key).join(' ');
    const right = part.writes.map(({ key }) => key).join(' ');
    if (keys !== right) return `about to write ${keys}, but it must be ${right}`;
    for (const { key } of part.writes) {
      const holder = mapGet(transactions.intents, key);
      if (holder !== stateAt(intents, key, applied))
        return `with an intent of ${holder ?? 'nobody'} on ${key}`;
    }
  }
  const record = stateAt(records, name, applied);
  // The replica may have dropped this record. A request that comes so late is refused for its age.
  if (record?.closed === true && record.closedAt <= retries.forgotten) return undefined;
  const open = mapGet(transactions.open, name);
  const known = open ?? mapGet(transactions.closed, name);
  const state = known?.oneRound === true ? 'voted' : known?.state.toLowerCase();
  if (state !== record?.state)
    return `as ${state ?? 'unknown'}, but it must be ${record?.state ?? 'unknown'}`;
  if (known === undefined || record === undefined) return undefined;
  if ((open === undefined) !== record.closed)
    return `as ${record.closed ? 'unfinished' : 'finished'}, and it is not`;
  const isTimely = record.at === undefined || compareTimestamps(known.at, record.at) === 0;
  return isTimely ? undefined : `${state} at another time than it was`;
}
