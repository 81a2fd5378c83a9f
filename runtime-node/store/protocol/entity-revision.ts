/** Converts the stored record of an entity to the revision that a reader gets. */

import { decodeOrThrow } from '../../../core/data/codec.js';
import type { AnyEntity, Entity } from '../../../core/machine/entity.js';
import { stateInRecord } from '../../../core/entities/handle.js';
import type { KeyValueOutcome } from '../../../core/operations/key-value-command.js';
import { decodeEntityRecord } from '../../../core/wire/records/entity-record.js';
import { isDestroyed } from '../../../core/entities/record.js';

/** An entity after one message. */
export interface EntityRevision<State, Message, Reply> {
  /** The number of the revision: 0 for the first message. */
  readonly revision: number;
  readonly state: State;
  /** The version of the code that stored the state. */
  readonly version: number;
  /** The message, and the time that its handler saw. */
  readonly message: Message;
  readonly now: number;
  readonly reply: Reply | undefined;
  /** Why the message failed, if it did. */
  readonly error: string | undefined;
}

/** Decodes the outcome of a read of an entity's key. @throws Error when the entity's code cannot read it. */
export function revisionOf(
  type: AnyEntity,
  { value, revision }: KeyValueOutcome,
): EntityRevision<unknown, unknown, unknown> {
  const record = decodeEntityRecord(value ?? new Uint8Array(0));
  if (!record.ok) throw new Error(record.reason);
  const { version, now, reply, error } = record.value;
  // Tolerate a message that cannot be decoded. The record may be that of a message which failed for just this reason.
  const message = type.codec.decode(record.value.message);
  return {
    revision,
    state: stateInRecord(type as Entity, record.value),
    version,
    message: message.ok ? message.value : undefined,
    now,
    reply: reply === null ? undefined : decodeOrThrow(type.codec, reply, 'the reply'),
    error: error === '' ? undefined : error,
  };
}

/** Whether a read has found the record of a destroyed entity. */
export function isGone({ value }: KeyValueOutcome): boolean {
  const record = decodeEntityRecord(value ?? new Uint8Array(0));
  return record.ok && isDestroyed(record.value);
}
