/** Which messages between nodes may be large, and which of them have to keep their order. */

import type { NodeMessage } from '../../core/messages/node-message.js';
import type { RepairMessage } from '../../core/messages/repair.js';
import type { Outcome } from '../../core/operations/command.js';
import { valueBytesIn } from '../../core/operations/operation.js';
import type { MessageOrder } from '../adapter/transport/options.js';

/** A message above this size counts as large, because sending it would delay the heartbeats behind it. */
const LARGE_BYTES = 64 << 10;

/**
 * The appends and snapshot chunks of a partition keep their order. A follower refuses an append that overtakes another, and the
 * leader would then send all of them again. All other messages may be reordered, which Raft tolerates.
 */
export const MESSAGE_ORDER: MessageOrder<NodeMessage> = {
  seriesOf(message) {
    if (message.type === 'MemberMessage' || message.type === 'Detour')
      return MESSAGE_ORDER.seriesOf(message.message);
    if (message.type === 'SnapshotChunk') return message.group;
    return message.type === 'Group' && message.message.type === 'Append' ? message.group : undefined;
  },
  isLarge(message: NodeMessage | RepairMessage) {
    switch (message.type) {
      case 'MemberMessage':
      case 'Detour':
        return MESSAGE_ORDER.isLarge(message.message);
      case 'Group':
        return message.message.type === 'Append' && hasMoreThan(LARGE_BYTES, message.message.entries);
      case 'SnapshotChunk':
        return true;
      case 'RecordAnswer':
        return message.bytes.length > LARGE_BYTES;
      case 'Forward':
        return valueBytesIn(message.operation) > LARGE_BYTES;
      case 'ForwardAnswer':
        return message.result.type === 'Executed' && isLargeOutcome(message.result.outcome);
      case 'SessionForwarded':
        return message.answer.outcome !== undefined && isLargeOutcome(message.answer.outcome);
      default:
        return false;
    }
  },
  // A leader repeats its probe of a follower, with entries, at every heartbeat.
  placeOf(message) {
    if (message.type === 'MemberMessage') return MESSAGE_ORDER.placeOf?.(message.message);
    if (message.type === 'Detour') {
      const place = MESSAGE_ORDER.placeOf?.(message.message);
      return place === undefined ? undefined : `${message.to}/${place}`;
    }
    if (message.type !== 'Group' || message.message.type !== 'Append') return undefined;
    const { term, previousIndex, entries } = message.message;
    return entries.length === 0 ? undefined : `${term}/${previousIndex}`;
  },
  requestOf(message) {
    switch (message.type) {
      case 'MemberMessage':
        return MESSAGE_ORDER.requestOf?.(message.message);
      case 'Detour': {
        const request = MESSAGE_ORDER.requestOf?.(message.message);
        return request && { ...request, id: `${message.to}/${request.id}` };
      }
      case 'Forward':
      case 'ForwardAnswer':
        return { id: `${message.group}/${message.requestId}`, isAnswer: message.type === 'ForwardAnswer' };
      case 'SessionForwarded':
        return { id: message.id, isAnswer: true };
      default:
        return undefined;
    }
  },
};

/** The bytes of a row besides its key and its value. */
const ROW_BYTES = 32;

function isLargeOutcome(outcome: Outcome): boolean {
  if (outcome.family === undefined) return (outcome.value?.length ?? 0) > LARGE_BYTES;
  if (outcome.family !== 'page') return false;
  return (
    outcome.items.reduce((sum, { key, value }) => sum + ROW_BYTES + key.length + (value?.length ?? 0), 0) >
    LARGE_BYTES
  );
}

function hasMoreThan(bytes: number, entries: readonly { readonly payload: Uint8Array }[]): boolean {
  let sum = 0;
  for (const { payload } of entries) {
    sum += payload.length;
    if (sum > bytes) return true;
  }
  return false;
}
