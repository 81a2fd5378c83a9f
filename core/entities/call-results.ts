/**
 * Handles the result of a call, at the entity that made the call. If its handler fails, the outbox keeps the result. So a
 * finished effect never runs again, and the called entity need not keep the result.
 */

import { dataCodec, decodeOrThrow } from '../data/codec.js';
import { utf8Text } from '../data/utf8.js';
import { entityNamed, type AnyEntity, type Entity } from '../machine/entity.js';
import { textOf } from '../machine/error-text.js';
import type { Result } from '../machine/target.js';
import { parseEntityKey, type Envelope } from '../operations/entity-command.js';
import { encodeWithin } from './encoding.js';
import { RESULT_KINDS, type CallResult, type EntityRecord, type Outgoing } from './record.js';

/** The result of a call that this message carries; undefined if the message is no result. */
export function resultIn({ kind, from }: Envelope, message: Uint8Array): CallResult | undefined {
  const known = RESULT_KINDS.find((each) => each === kind);
  return known && { kind: known, from, message };
}

/** The message for the caller's handler: the `then` that it passed to `call`, with the `result` added. @throws Error */
export function messageForResult(
  { codec }: Entity,
  next: Uint8Array,
  ended: CallResult,
  types: readonly AnyEntity[] | undefined,
): Uint8Array {
  const then = decodeOrThrow(codec, next, 'the message for the result') as object;
  // The result was within the size limit of its sender. It must not get stuck at the receiver's limit.
  const encode = (result: Result<unknown>): Uint8Array =>
    encodeWithin({ codec, maxBytes: Infinity }, { ...then, result }, 'the result');
  const result = decoded(ended, types);
  try {
    return encode(result);
  } catch (error) {
    return encode({ ok: false, error: textOf(error), isOutcomeUnknown: true });
  }
}

function decoded(
  { kind, from, message }: CallResult,
  types: readonly AnyEntity[] | undefined,
): Result<unknown> {
  if (kind !== 'result') {
    const error = kind === 'drop' ? 'an operator has dropped the call' : (utf8Text(message) ?? '');
    return { ok: false, error, isOutcomeUnknown: kind !== 'failure' };
  }
  const { name } = parseEntityKey(from);
  const codec = from === '' ? dataCodec() : entityNamed(types, name)?.codec;
  if (codec === undefined)
    throw new Error(`this node hosts no entity "${name}", so it cannot read its reply`);
  return { ok: true, value: message.length === 0 ? undefined : decodeOrThrow(codec, message, 'the result') };
}

/**
 * The outbox with the result of a call stored in that call's item, after the handler of the result has failed. Undefined if the
 * message is no result of an open call, or the item already has a result.
 */
export function withResultKept(
  outbox: readonly Outgoing[] | undefined,
  envelope: Envelope,
  message: Uint8Array,
  error: string,
): readonly Outgoing[] | undefined {
  const result = resultIn(envelope, message);
  const open = outbox?.find(({ id }) => id === envelope.id);
  if (result === undefined || open === undefined || open.result !== undefined) return undefined;
  return outbox?.map((item) => (item === open ? { ...item, result, error } : item));
}

/** Whether the handler ran to produce this record. False if the record only stores or drops the result of a call, or updates the outbox. */
export function hasRunHandler({ envelope, message }: EntityRecord): boolean {
  return envelope === undefined || envelope.kind === 'send' || envelope.kind === 'call' || message.length > 0;
}
