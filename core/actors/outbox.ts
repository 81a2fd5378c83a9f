/** The output of a turn for the host: messages to other nodes, answers to clients, and reads and changes of the storage. */

import { nextTimestamp, type Timestamp } from '../clock/hybrid-clock.js';
import { added } from '../collections/list.js';
import type { Clocks, Read, StorageChange } from '../machine/machine.js';
import type { NodeId } from '../machine/units.js';
import type { NodeAnswer } from '../messages/admin.js';
import type { Stored } from '../messages/disk.js';
import type { NodeMessage } from '../messages/node-message.js';
import type { NodeOptions } from '../settings/options.js';
import type { ChangeNotice } from '../watches/change.js';

export interface Outbox {
  /** The messages that may be sent at once, and the messages that wait for this turn's write and all earlier ones. */
  messages: readonly Addressed[];
  heldMessages: readonly Addressed[];
  replies: readonly Reply[];
  changes: readonly StorageChange<Stored>[];
  reads: readonly Read[];
  /** The changes of keys that this turn has applied, for the feed of watches. */
  notices: readonly ChangeNotice[];
  /** Why the node must stop; undefined while it need not. */
  halt: string | undefined;
}

export interface Addressed {
  readonly to: NodeId;
  readonly message: NodeMessage;
}

/** The answer to a client of this node. */
export interface Reply {
  readonly token: number;
  readonly answer: NodeAnswer;
}

interface HasOutbox {
  readonly outbox: Outbox;
}

/** Sends a message without waiting for the disk. The message must not depend on a write that a crash could undo. */
export function sendAtOnce({ outbox }: HasOutbox, to: NodeId, message: NodeMessage): void {
  outbox.messages = added(outbox.messages, { to, message });
}

/** Sends a message that may leave when everything that this turn and earlier ones write is durable. */
export function sendWhenWritten({ outbox }: HasOutbox, to: NodeId, message: NodeMessage): void {
  outbox.heldMessages = added(outbox.heldMessages, { to, message });
}

/** Reports a change of a partition in `Step.notices`. */
export function notify({ outbox }: HasOutbox, notice: ChangeNotice): void {
  outbox.notices = added(outbox.notices, notice);
}

export function reply({ outbox }: HasOutbox, token: number, answer: NodeAnswer): void {
  outbox.replies = added(outbox.replies, { token, answer });
}

export function store({ outbox }: HasOutbox, change: StorageChange<Stored>): void {
  outbox.changes = added(outbox.changes, change);
}

/** The newest timestamp that this node gave. */
export interface HybridClock {
  newest: Timestamp;
}

/** A timestamp that is later than all that this node gave before. */
export function newTimestamp({
  clock,
  options,
  now,
}: {
  readonly clock: HybridClock;
  readonly options: Pick<NodeOptions, 'node'>;
  readonly now: Clocks;
}): Timestamp {
  clock.newest = nextTimestamp(clock.newest, options.node, now.wall);
  return clock.newest;
}
