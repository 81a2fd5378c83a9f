/** Checks answers against the reference model: each must be the result of the entry or state that it names. */

import { ZERO_TIMESTAMP, type Timestamp } from '../../../../core/clock/hybrid-clock.js';
import { bucketNamed } from '../../../../core/keys/partition-of-key.js';
import type { Operation, Outcome, ReadOperation } from '../../../../core/operations/command.js';
import type { SetFloorOperation } from '../../../../core/operations/hold-command.js';
import { KeyValueCode, type KeyValueRead } from '../../../../core/operations/key-value-command.js';
import { describeOperation } from '../../../../core/operations/operation.js';
import {
  SequenceCode,
  type ReserveSequenceOperation,
  type SequenceOutcome,
  type SequenceRecord,
} from '../../../../core/operations/sequence-command.js';
import { floorsAt } from './floors.js';
import { hasFloorFrom, wrongFloorRead } from './holds.js';
import { wrongRead } from './keys.js';
import { wrongLockRead } from './locks.js';
import { describeDecisions } from './members.js';
import { ownsAllAt, ownsAt } from './ownership.js';
import { broken, NO_EFFECT } from './reference.js';
import { describeSequence, wrongGift } from './sequences.js';
import type { Effect, Reference } from './state.js';
import { stateAt } from './timeline.js';
import { blockedRead, wrongRevision, wrongTransactionRead } from './transactions.js';
import { isRead, nameIn } from '../../../../core/operations/operation-table.js';
import { answersIn } from '../../../../core/operations/joined-writes.js';

/** Describes what is wrong with the reported outcome of a request; undefined if it is right. */
export function wrongOutcome(
  reference: Reference,
  effect: Effect | undefined,
  told: Outcome,
): string | undefined {
  const { outcome, read, first, parts } = effect ?? NO_EFFECT;
  if (read !== undefined) return wrongAnswer(reference, first, read, told);
  if (parts !== undefined) {
    const answers = answersIn(told) ?? [];
    if (answers.length !== parts.length) return `there it had ${parts.length} writes, not ${answers.length}`;
    const wrong = answers.map((answer, place) => wrongOutcome(reference, parts[place], answer.outcome));
    return wrong.find((each) => each !== undefined);
  }
  const expected = outcome === undefined ? 'nothing' : describe(outcome);
  if (describe(told) !== expected) return `there it had ${expected}, not ${describe(told)}`;
  return outcome?.family === 'transaction' && told.family === 'transaction'
    ? wrongRevision(outcome, told)
    : undefined;
}

function wrongAnswer(
  reference: Reference,
  index: number,
  operation: ReadOperation,
  told: Outcome,
): string | undefined {
  const { keys, locks, sequences } = reference;
  switch (operation.type) {
    case 'Get':
    case 'Exists':
    case 'Scan':
      return (
        notOwned(reference, index, operation) ??
        blockedRead(reference, index, operation, told) ??
        wrongRead(
          keys,
          index,
          operation,
          told,
          (key) => ownsAt(reference, key, index),
          floorsAt(reference.floors, index),
        )
      );
    case 'ExportRange':
    case 'MeasureRange':
      // The data that a range move exports is checked later, when the target partition takes over the range.
      return undefined;
    case 'Validate':
    case 'GetDecision':
      return told.family === 'transaction'
        ? wrongTransactionRead(reference, index, operation, told)
        : 'no answer to that';
    case 'GetLock':
      return wrongLockRead(locks, index, operation, told);
    case 'GetSequence': {
      const fact = stateAt(sequences.facts, operation.name, index);
      const record = told.family === 'sequence' ? told.record : null;
      const seen = record === null ? undefined : describeSequence(record, []);
      const expected = fact?.record && describeSequence(fact.record, []);
      return seen === expected ? undefined : `it was ${expected ?? 'not there'}`;
    }
    case 'GetFloor':
      return wrongFloorRead(reference.pasts, index, told);
  }
}

/**
 * Describes why the partition must not answer the read; undefined if it may. A scan that names a partition, and no range, asks
 * for whatever keys that partition has, so it is always allowed.
 */
function notOwned(reference: Reference, index: number, operation: KeyValueRead): string | undefined {
  if (operation.type !== 'Scan')
    return ownsAt(reference, operation.key, index) ? undefined : 'the partition did not own the key';
  const isOfRange = operation.group === undefined || operation.inRange === true;
  if (!isOfRange || ownsAllAt(reference, bucketNamed(operation.prefix), operation, index)) return undefined;
  return 'the partition did not own all of the range';
}

/** All fields of an outcome that its family specifies, as text. */
function describe(outcome: Outcome): string {
  const stamp = ({ wall, counter, node }: Timestamp): string => `${wall}.${counter}.${node}`;
  switch (outcome.family) {
    case undefined: {
      const { code, revision, value, lastModified, expires = ZERO_TIMESTAMP } = outcome;
      const held = value === null ? 'no value' : `[${value.join(' ')}]`;
      return `code ${code}, revision ${revision}, ${held}, of ${stamp(lastModified)} until ${stamp(expires)}`;
    }
    case 'page':
      return `code ${outcome.code}, ${outcome.items.length} keys`;
    case 'lock': {
      const { code, fencingToken, owner, expires } = outcome;
      return `code ${code}, token ${fencingToken}, ${owner?.join(' ') ?? 'no owner'} until ${stamp(expires)}`;
    }
    case 'transaction': {
      const { code, at = ZERO_TIMESTAMP, decisions } = outcome;
      return `code ${code} of ${stamp(at)}${describeDecisions(decisions)}`;
    }
    case 'sequence': {
      const { code, record, allocation } = outcome;
      const values = allocation && [allocation.start, allocation.end, allocation.count, allocation.revision];
      return `code ${code}, ${values?.join(' ') ?? 'no values'}, ${describeRecord(record)}`;
    }
    case 'range':
      return `code ${outcome.code}, ${outcome.phase}`;
    case 'hold':
      return `code ${outcome.code}, hold ${outcome.hold} until ${stamp(outcome.expires)}, ${outcome.live} from ${stamp(outcome.floor)}`;
  }
}

function describeRecord(record: SequenceRecord | null): string {
  return record === null ? 'no record' : describeSequence(record, []);
}

/** A write's answer names an index. The entry there must belong to the request, and must have produced that answer. */
export function checkWritten(
  reference: Reference,
  node: number,
  requestId: string | undefined,
  index: number,
  told: Outcome,
  operation?: Operation,
): void {
  const whole = reference.effects[index];
  if (whole === undefined || isPutOff(told)) return;
  const effects = effectsOf(whole, requestId, operation);
  const first = reference.cluster.writes.get(requestId ?? '');
  // The write took effect in another partition, and its retry record has moved here with the key's range. So check the answer
  // against that partition.
  if (first !== undefined && first.reference !== reference && effects.length === 0)
    return checkWritten(first.reference, node, requestId, first.index, told, operation);
  const wrongs = effects.map((effect) => wrongOutcome(reference, effect, told));
  const wrong = wrongs.includes(undefined)
    ? undefined
    : (wrongs[0] ?? `there stands request ${whole.requestId ?? 'none'}`);
  if (wrong === undefined) return;
  broken(
    'answers are true',
    reference,
    `node ${node} answers request ${requestId ?? 'without id'} with ${describe(told)} from index ${index}; ${wrong}`,
  );
}

/**
 * The effects in a log entry that may belong to this write. An entry may join several independent writes. One of them that has no
 * request id can be matched only by its operation.
 */
function effectsOf(
  whole: Effect,
  requestId: string | undefined,
  operation: Operation | undefined,
): readonly Effect[] {
  if (whole.parts === undefined || whole.requestId === requestId)
    return requestId === undefined || whole.requestId === requestId ? [whole] : [];
  return whole.parts.filter(
    (part) =>
      part.requestId === requestId &&
      part.operation !== undefined &&
      (requestId !== undefined ||
        (operation !== undefined && describeOperation(part.operation) === describeOperation(operation))),
  );
}

/** Whether the outcome only says that the client must ask again. */
export function isPutOff(told: Outcome): boolean {
  return told.code === refusalCode(told, 'mustRetry');
}

/** Whether the outcome only says that the request is invalid. */
export function isInvalid(told: Outcome): boolean {
  return told.code === refusalCode(told, 'invalidInput');
}

/** Whether the outcome has the code `errored`. */
export function isErrored(told: Outcome): boolean {
  return told.code === KeyValueCode.errored;
}

function refusalCode(told: Outcome, why: 'mustRetry' | 'invalidInput'): number {
  if (told.family !== 'sequence') return KeyValueCode[why];
  return SequenceCode[why];
}

/** A read's answer must match the state at the index that it names. */
export function checkRead(
  reference: Reference,
  node: number,
  operation: ReadOperation,
  index: number,
  told: Outcome,
): void {
  if (index >= reference.effects.length || isPutOff(told)) return;
  const wrong = wrongAnswer(reference, index, operation, told);
  if (wrong === undefined) return;
  broken(
    'answers are true',
    reference,
    `node ${node} answers a read of ${nameIn(operation)} with ${describe(told)}, from index ${index}; there ${wrong}`,
  );
}

/** Whether the entry at an index belongs to this request. A read has an entry only if it had to go through the log. */
export function isOfRequest(
  { effects }: Reference,
  index: number,
  requestId: string | undefined,
  operation: Operation,
): boolean {
  const effect = effects[index];
  // Match a read by its operation: the node logs it under a request id of its own, not the client's.
  if (isRead(operation)) {
    return effect?.read !== undefined && describeRead(effect.read) === describeRead(operation);
  }
  if (requestId === undefined || effect === undefined || effect.read !== undefined) return false;
  return effectsOf(effect, requestId, operation).length > 0;
}

/** Describes a read including its timestamp, so that reads of one key at different timestamps do not match. */
function describeRead(operation: Operation): string {
  const at = 'at' in operation ? operation.at : undefined;
  return `${describeOperation(operation)} at ${at?.wall}.${at?.counter}.${at?.node}`;
}

/**
 * Checks an answer to `SetFloor`, which sets the earliest time whose history a partition must keep. A leader may answer without a
 * log entry only if the partition already has that floor or a newer one.
 */
export function checkKnownFloor(
  reference: Reference,
  node: number,
  { position }: SetFloorOperation,
  index: number,
): void {
  if (index >= reference.effects.length || hasFloorFrom(reference.pasts, position, index)) return;
  broken(
    'answers are true',
    reference,
    `node ${node} answers from index ${index} that it has a floor from position ${position}; there it has none so new`,
  );
}

/** Sequence values that were served from memory must come from a committed block, and must not have been given to anybody else. */
export function checkGift(
  reference: Reference,
  node: number,
  requestId: string | undefined,
  operation: ReserveSequenceOperation,
  index: number,
  told: SequenceOutcome,
): void {
  if (index >= reference.effects.length || isPutOff(told)) return;
  const wrong = wrongGift(reference.sequences, index, requestId, operation, told);
  if (wrong === undefined) return;
  broken('values are given once', reference, `node ${node}: ${wrong}`);
}
