/** What a host does about effects: it follows the attempts in the node's state, and sends their outcomes as messages. */

import { mapForEach, mapGet } from '../../collections/ordered-map.js';
import { radixForEach, radixGet } from '../../collections/radix-array.js';
import { utf8Bytes } from '../../data/utf8.js';
import { storedReason } from '../../entities/encoding.js';
import type { ClientCall } from '../../operations/command.js';
import { plainEnvelope } from '../../operations/entity-command.js';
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

function onlyIn(one: Entities | undefined, other: Entities | undefined): readonly PlacedAttempt[] {
  const found: PlacedAttempt[] = [];
  if (one === undefined || one.partitions === other?.partitions) return found;
  radixForEach(one.partitions, ({ courier: { attempts } }, group) => {
    const others = other && radixGet(other.partitions, group)?.courier.attempts;
    if (attempts === others) return;
    mapForEach(attempts, (id, attempt) => {
      if (others === undefined || mapGet(others, id) !== attempt) found.push({ group, attempt });
    });
  });
  return found;
}

/** The same for all attempts of a call, and never that of another call. */
export function idempotencyKeyOf(group: number, { id }: EffectAttempt): string {
  return `${group}-${id}`;
}

/** @param outcome the result in the default codec, or why the attempt has failed. */
export function reportOf({ key, id }: EffectAttempt, outcome: Uint8Array | string): ClientCall {
  const hasFailed = typeof outcome === 'string';
  const message = hasFailed ? utf8Bytes(storedReason(outcome)) : outcome;
  const envelope = plainEnvelope(hasFailed ? 'attempt' : 'result', id);
  return { operation: { type: 'AskEntity', key, message, envelope }, isInternal: true };
}
