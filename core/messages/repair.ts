/** The messages between replicas that repair damage on a disk (`actors/background-writer/repair.ts`). */

import type { Page } from '../collections/tree-node.js';
import { term, type GroupId, type LogIndex, type Term } from '../machine/units.js';
import type { NodeMessage } from './node-message.js';

export type RepairMessage = RecordAsk | RecordAnswer | CopyAsk | DigestNote;

/** Asks for a separated value, a record of history, or a page of keys. */
export interface RecordAsk {
  readonly type: 'RecordAsk';
  readonly group: GroupId;
  readonly index: LogIndex;
  /** The sender's applied log index when it found the damage. A receiver that has applied less may not have the record yet. */
  readonly applied: LogIndex;
  /**
   * Set if the record is a page of keys. Replicas divide their keys into pages differently, so the receiver builds this page from
   * its own entries.
   */
  readonly page?: Page;
}

export interface RecordAnswer {
  readonly type: 'RecordAnswer';
  readonly group: GroupId;
  readonly index: LogIndex;
  /** Empty if the sender has no such record. A replica whose own copy is damaged does not answer. */
  readonly bytes: Uint8Array;
}

/** Asks for a copy of the receiver's state. It is repeated until the copy has arrived. */
export interface CopyAsk {
  readonly type: 'CopyAsk';
  readonly group: GroupId;
  /** The last entry of the sender's snapshot. A copy of an older state would be useless to the sender. */
  readonly index: LogIndex;
  readonly term: Term;
}

/** The digest of the sender's state after the entry at `index` (`actors/consensus/comparison.ts`). */
export interface DigestNote {
  readonly type: 'DigestNote';
  readonly group: GroupId;
  readonly index: LogIndex;
  readonly digest: number;
  /** The sender's state came from a peer, so it does not count towards a majority. */
  readonly isCopy: boolean;
  /** It answers a note of the receiver, and gets no answer itself. */
  readonly isAnswer: boolean;
}

/**
 * A copy of a state for a repair is sent in chunks, like a leader's snapshot. Any replica may send a copy, so its chunks have
 * this term, which no leader has.
 */
export const COPY_TERM: Term = term(0);

/**
 * Casts a repair message to `NodeMessage`, which is a released union and cannot get new members. Code that reads the messages of
 * a node widens them to `NodeMessage | RepairMessage`.
 */
export function repairMessage(message: RepairMessage): NodeMessage {
  return message as unknown as NodeMessage;
}
