/**
 * Helpers with which the host runs effects (calls from entities to outside services). The host sees attempts appear and disappear
 * in the node's state, runs them, and sends each outcome to its entity as a message.
 */

import { mapForEach, mapGet } from '../../collections/ordered-map.js';
import { radixForEach, radixGet } from '../../collections/radix-array.js';
import { utf8Bytes } from '../../data/utf8.js';
import { storedReason } from '../../machine/error-text.js';
import type { AttemptFailure } from '../../machine/retries.js';
import type { ClientCall } from '../../operations/command.js';
import { plainEnvelope, type Envelope } from '../../operations/entity-command.js';
import type { EffectAttempt } from './courier-state.js';
import type { Entities } from './state.js';

export interface PlacedAttempt {
  readonly group: number;
  readonly attempt: EffectAttempt;
}

/** The attempts that a step has started, and those that it has ended. */
export function changedAttempts(
  before: Entities | undefined,
  after: Entities | undefined,
): { readonly started: readonly PlacedAttempt[]; readonly ended: readonly PlacedAttempt[] } {
  return { started: onlyIn(after, before), ended: onlyIn(before, after) };
}

/** The attempts that a step has aborted without ending them. */
export function abortedAttempts(
  before: Entities | undefined,
  after: Entities | undefined,
): readonly PlacedAttempt[] {
  return onlyIn(after, before, 'aborted');
}

function onlyIn(
  one: Entities | undefined,
  other: Entities | undefined,
  list: 'attempts' | 'aborted' = 'attempts',
): readonly PlacedAttempt[] {
  const found: PlacedAttempt[] = [];
  if (one === undefined || one.partitions === other?.partitions) return found;
  radixForEach(one.partitions, ({ courier: { [list]: attempts } }, group) => {
    const others = other && radixGet(other.partitions, group)?.courier[list];
    if (attempts === undefined || attempts === others) return;
    mapForEach(attempts, (id, attempt) => {
      if (others === undefined || mapGet(others, id) !== attempt) found.push({ group, attempt });
    });
  });
  return found;
}

/** The idempotency key of a call. It is the same for all its attempts, and differs from that of every other call. */
export function idempotencyKeyOf(group: number, { id, idempotencyKey }: EffectAttempt): string {
  return idempotencyKey ?? `${group}-${id}`;
}

/**
 * Builds the request that reports the outcome of an effect's attempt to its entity.
 *
 * @param outcome the result in the default codec, or why the attempt has failed.
 */
export function reportOf({ key, id }: EffectAttempt, outcome: Uint8Array | AttemptFailure): ClientCall {
  return { operation: { type: 'AskEntity', key, ...messageOf(id, outcome) }, isInternal: true };
}

export function messageOf(
  id: string,
  outcome: Uint8Array | AttemptFailure,
): { readonly message: Uint8Array; readonly envelope: Envelope } {
  if (outcome instanceof Uint8Array) return { message: outcome, envelope: plainEnvelope('result', id) };
  const { reason, isFinal, isUnstorable, retryAfterMs } = outcome;
  const envelope = plainEnvelope(isUnstorable ? 'unknown' : isFinal ? 'failure' : 'attempt', id);
  return {
    message: utf8Bytes(storedReason(reason)),
    envelope: retryAfterMs === undefined ? envelope : { ...envelope, pauseMs: Math.max(1, retryAfterMs) },
  };
}
