/**
 * Converts the messages that an entity has left for itself: those of its timers, and the `then` of its open calls. They have the
 * version of the record, so they are converted by the handler that migrates the state, and only then.
 */

import { decodeOrThrow } from '../data/codec.js';
import { checkThen } from '../machine/context-arguments.js';
import type { Entity } from '../machine/entity.js';
import { textOf } from '../machine/error-text.js';
import { encodeWithin } from './encoding.js';
import type { EntityRecord, EntityTimer, Outgoing } from './record.js';

export function hasOldMessages(entity: Entity, { version }: EntityRecord): boolean {
  return version > 0 && version < entity.version && typeof entity.migrateMessage === 'function';
}

/** @throws Error */
export function convertedTimers(entity: Entity, { timers, version }: EntityRecord): readonly EntityTimer[] {
  return timers.map((timer) => ({ ...timer, message: convert(entity, timer.message, version) }));
}

/** @throws Error */
export function convertedCall(entity: Entity, { version }: EntityRecord, item: Outgoing): Outgoing {
  return item.next === null ? item : { ...item, next: convert(entity, item.next, version, checkThen) };
}

function convert(
  entity: Entity,
  bytes: Uint8Array,
  version: number,
  check?: (message: unknown) => void,
): Uint8Array {
  try {
    const message = entity.migrateMessage?.(decodeOrThrow(entity.codec, bytes, 'the message'), version);
    if (message === undefined) throw new Error('it must return the new message');
    check?.(message);
    return encodeWithin(entity, message, 'the new message');
  } catch (error) {
    throw new Error(`migrateMessage has failed for a message of version ${version}: ${textOf(error)}`, {
      cause: error,
    });
  }
}
