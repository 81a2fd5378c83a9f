/**
 * Parses a key/value request into an operation.
 *
 * Some defaults deliberately differ from Kahuna's: an omitted `durability` means persistent, an omitted `revision` means the
 * newest, a null `value` is a value, and no flag at all is a plain set. In gRPC an omitted number means 0, because proto3 cannot
 * distinguish the two. `readMode` is one of Kahuna's numbers, or one of Wavetank's names such as `stale`.
 */

import type { Timestamp } from '../../../../core/clock/hybrid-clock.js';
import type { Revision } from '../../../../core/machine/units.js';
import type { HandledFields } from '../../../../core/operations/handled-fields.js';
import {
  SetFlag,
  type KeyRead,
  type KeyValueOperation,
  type KeyValueRead,
  type KeyValueWrite,
  type SetOperation,
  type WriteConditions,
} from '../../../../core/operations/key-value-command.js';
import { INT32, INT64, LIFETIME, type RequestReader } from '../request-reader.js';
import {
  fieldsOfMode,
  problemWithDurability,
  problemWithTimestamp,
  readDurability,
  readReadMode,
  readReadTimestamp,
  identifiedUnless,
  refused,
  withStorage,
  type InSession,
  type ParsedRequest,
} from './request.js';
import { readSession } from './session.js';

const NEWEST = -1;
/**
 * Kahuna's flags `AbortWhenDoomed` and `YieldToOlderReaders`. They only choose which of two conflicting transactions fails, and when.
 * So they are dropped here.
 */
const CONFLICT_HINTS = 256 | 512;

/** @throws BadRequest, like all readers in this file. */
export function readSet(reader: RequestReader): ParsedRequest {
  const expiresMs = reader.integer('expiresMs', LIFETIME, 0);
  const { flags, compareValue, compareRevision } = readConditions(reader);
  const set: SetOperation = {
    type: 'Set',
    key: reader.text('key'),
    value: reader.bytes('value'),
    flags,
    compareValue,
    compareRevision,
    ...(expiresMs === 0 ? {} : { expiresMs }),
  };
  const problem = expiresMs < 0 ? `expiresMs must not be negative, but is ${expiresMs}` : undefined;
  return finish(reader, set, problem ?? problemWithFlags(set));
}

function readConditions(reader: RequestReader): WriteConditions {
  return {
    flags: reader.integer('flags', INT32, SetFlag.none) & ~CONFLICT_HINTS,
    compareValue: reader.bytes('compareValue'),
    // This is a cast, because `revision()` would fail an assertion on a bad value. The core validates the revision later and
    // refuses the request.
    compareRevision: reader.integer('compareRevision', INT64, 0) as Revision,
  };
}

/** A comparison without its flag would be dropped. Clients send zeros, -1 and empty values for fields that they do not use. */
function problemWithFlags({ flags, compareValue, compareRevision }: WriteConditions): string | undefined {
  if (compareRevision > 0 && (flags & SetFlag.ifEqualToRevision) === 0)
    return `compareRevision has no effect without its flag: add ${SetFlag.ifEqualToRevision} to flags`;
  if (compareValue !== null && compareValue.length > 0 && (flags & SetFlag.ifEqualToValue) === 0)
    return `compareValue has no effect without its flag: add ${SetFlag.ifEqualToValue} to flags`;
  return undefined;
}

function conditionsField(conditions: WriteConditions): { readonly conditions?: WriteConditions } {
  return conditions.flags === SetFlag.none ? {} : { conditions };
}

/** @param session the session of the batch, if the request is one of its rows. */
export function readDelete(reader: RequestReader, session = readSession(reader)): ParsedRequest {
  const conditions = readConditions(reader);
  const operation = { type: 'Delete', key: reader.text('key'), ...conditionsField(conditions) } as const;
  return finish(reader, operation, problemWithFlags(conditions), session);
}

export function readExtend(reader: RequestReader): ParsedRequest {
  const expiresMs = reader.integer('expiresMs', LIFETIME, 0);
  const conditions = readConditions(reader);
  const problem =
    expiresMs > 0 ? problemWithFlags(conditions) : `expiresMs must be 1 or more, but is ${expiresMs}`;
  return finish(
    reader,
    { type: 'Extend', key: reader.text('key'), expiresMs, ...conditionsField(conditions) },
    problem,
  );
}

export function readGet(reader: RequestReader): ParsedRequest {
  return readPoint(reader, 'Get', readReadTimestamp(reader));
}

export function readExists(reader: RequestReader): ParsedRequest {
  return readPoint(reader, 'Exists', readReadTimestamp(reader));
}

/** Parses a read of one key. `at` is passed in, because all rows of a batch share one timestamp. */
export function readPoint(
  reader: RequestReader,
  type: 'Get' | 'Exists',
  at: Timestamp | undefined,
): ParsedRequest {
  const key = reader.text('key');
  const mode = readReadMode(reader, at);
  const revision = reader.integer('revision', INT64, NEWEST);
  if (mode === 'linearizable' && revision === NEWEST && at === undefined)
    return finish(reader, { type, key });
  const operation: KeyValueRead = {
    type,
    key,
    ...(typeof mode === 'string' ? fieldsOfMode(mode) : {}),
    ...(revision === NEWEST ? {} : { revision: revision as Revision }),
    ...(at === undefined ? {} : { at }),
  };
  return finish(reader, operation, typeof mode === 'string' ? problemWithTime(revision, at) : mode.reason);
}

function problemWithTime(revision: number, at: Timestamp | undefined): string | undefined {
  if (revision < NEWEST || !Number.isSafeInteger(revision))
    return `revision must be ${NEWEST} (the newest) or more, but is ${revision}`;
  if (at === undefined) return undefined;
  if (revision !== NEWEST)
    return `either a revision or a readTimestamp, not both; with a readTimestamp send revision ${NEWEST}`;
  return problemWithTimestamp(at);
}

/**
 * The common last step of all readers: adds the durability, the operation id and the session. Keys, values and flags are
 * validated later, by the core.
 */
function finish(
  reader: RequestReader,
  bare: KeyValueOperation,
  problem?: string,
  session: InSession | string | undefined = readSession(reader),
): ParsedRequest {
  const durability = readDurability(reader);
  const operation: KeyValueOperation = withStorage(bare, durability);
  const refusal = problem ?? problemWithDurability(durability);
  if (typeof session === 'string') return refused(operation, session);
  if (session === undefined || refusal !== undefined) return identifiedUnless(refusal, operation, reader);
  return { type: 'InSession', session, operation };
}

/** A new field is read here, unless only nodes set it. For gRPC, it also needs a number in `grpc/protos`. */
export type Handled = HandledFields<
  KeyValueWrite | KeyRead,
  {
    Set: 'key' | 'value' | 'flags' | 'compareValue' | 'compareRevision' | 'expiresMs' | 'ephemeral';
    Delete: 'key' | 'conditions' | 'erases' | 'belowRevision' | 'ephemeral';
    Extend: 'key' | 'expiresMs' | 'conditions' | 'ephemeral';
    Get: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
    Exists: 'key' | 'mode' | 'revision' | 'at' | 'tombstone' | 'statement' | 'ephemeral';
  }
>;
