/** The marks of a client's writes (`core/operations/mark.ts`), for the ports over HTTP and in process. */

import { MarkedCall, type Marks } from '../../../core/operations/marked-call.js';
import { groupOfOperation } from '../../../core/operations/operation.js';
import type { ClientRequest, PointRequest } from './port.js';
import { changesSomething, isDoneOnce } from './request.js';

/**
 * Undefined for a request that needs no mark. A session remembers its own operations, and an entity remembers an idempotency key
 * for its stated time, however many writes come between.
 */
export function markedCall(marks: Marks, ask: ClientRequest): MarkedCall | undefined {
  if (!isDoneOnce(ask) || !changesSomething(ask) || 'keepsReply' in ask) return undefined;
  const write = ask as PointRequest;
  return new MarkedCall(marks, {
    hashedTo: (partitions) =>
      groupOfOperation('name' in write ? { ...write, name: write.name.trim() } : write, partitions),
    key: 'key' in write && !('ephemeral' in write && write.ephemeral === true) ? write.key : undefined,
  });
}
