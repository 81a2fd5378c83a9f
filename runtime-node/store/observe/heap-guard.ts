/** What a node of the store does about a full heap: its machine refuses writes that add data (`core/actors/full-nodes.ts`). */

import { HEAP_REMEDY } from '../../../core/actors/full-nodes.js';
import { hostRequest } from '../../../core/messages/admin.js';
import type { HeapAdvice, HeapGuard } from '../../adapter/host/heap-watch.js';
import type { NodeHost } from '../node-host.js';

export const HEAP_ADVICE: HeapAdvice = {
  refusal: 'writes that add data are refused, reads and deletes go on',
  remedy: HEAP_REMEDY,
};

export function heapGuardOf(host: Pick<NodeHost, 'request'>): HeapGuard {
  return {
    advice: HEAP_ADVICE,
    // The request fails only if the node is stopping.
    report: (isFull) => void host.request(hostRequest({ type: 'ReportHeap', isFull })).catch(() => undefined),
  };
}
