/** The kind and the size of the store's messages, for the simulated network. */

import type { NodeMessage } from '../../core/messages/node-message.js';

/**
 * The name of a message's kind. For a Raft message it is the Raft type, such as `Append` or `VoteRequest`. For any other message
 * it is its own type, such as `SnapshotChunk`, `Heartbeats` or `Forward`.
 */
export function kindOf(message: unknown): string {
  const known = message as NodeMessage;
  return known.type === 'Group' ? known.message.type : known.type;
}

const HEAD_BYTES = 40;
const ENTRY_BYTES = 12;

/** The approximate size of the wire encoding, which is exact enough to simulate a slow link. */
export function bytesOf(message: unknown): number {
  const known = message as NodeMessage;
  if (known.type === 'Detour') return HEAD_BYTES + bytesOf(known.message);
  if (known.type === 'SnapshotChunk') return HEAD_BYTES + known.bytes.length;
  if (known.type === 'Heartbeats' || known.type === 'HeartbeatAnswers') {
    return HEAD_BYTES + ENTRY_BYTES * known.items.length;
  }
  if (known.type !== 'Group') return 2 * HEAD_BYTES;
  const { message: raft } = known;
  switch (raft.type) {
    case 'Append':
      return raft.entries.reduce((sum, { payload }) => sum + ENTRY_BYTES + payload.length, HEAD_BYTES);
    default:
      return HEAD_BYTES;
  }
}
