/**
 * An outbox: messages that must not be sent before a write is durable. For machines whose messages promise something.
 *
 * An immutable value, kept in a machine's state.
 */

import type { Persist, Send, StorageChange } from './machine.js';
import { writeNumber, type NodeId, type WriteNumber } from './units.js';

/** Holds messages back until the writes before them are durable. Use it with `writeThenSend` and `release`. */
export interface Outbox<Message> {
  /** The number of writes so far. */
  readonly writes: number;
  /** Messages that wait for a write, oldest first. */
  readonly held: readonly { readonly write: number; readonly to: NodeId; readonly message: Message }[];
}

/** The outbox of a machine that has just started. */
export const EMPTY_OUTBOX: Outbox<never> = { writes: 0, held: [] };

/** Makes a durable write, and a message that waits for it and all earlier ones. Without a message only the write. */
export function writeThenSend<Message, Stored>(
  outbox: Outbox<Message>,
  changes: readonly StorageChange<Stored>[],
  to?: NodeId,
  message?: Message,
): { readonly outbox: Outbox<Message>; readonly effect: Persist<Stored> } {
  const write = outbox.writes + 1;
  const held = to === undefined || message === undefined ? [] : [{ write, to, message }];
  return {
    outbox: { writes: write, held: [...outbox.held, ...held] },
    effect: { type: 'Persist', write: writeNumber(write), changes },
  };
}

/** Takes the messages out of an outbox that may be sent, now that this write and all earlier ones are durable. */
export function release<Message>(
  outbox: Outbox<Message>,
  through: WriteNumber,
): { readonly outbox: Outbox<Message>; readonly effects: readonly Send<Message>[] } {
  const free = outbox.held.filter(({ write }) => write <= through);
  return {
    outbox: { ...outbox, held: outbox.held.filter(({ write }) => write > through) },
    effects: free.map(({ to, message }) => ({ type: 'Send', to, messages: [message] })),
  };
}
