/** The simulated clients give their writes marks, by the rules of the real client (`core/operations/marked-call.ts`). */

import { isClientAnswer, type NodeAnswer, type NodeRequest } from '../../core/messages/admin.js';
import { MarkedCall, Marks, newsOf } from '../../core/operations/marked-call.js';
import { isRead } from '../../core/operations/operation-table.js';
import { groupOfOperation } from '../../core/operations/operation.js';
import type { Attempts } from '../workload/load.js';
import type { KeyValueSettings } from './settings.js';

export type Marking = (request: NodeRequest, client: number) => Attempts<NodeRequest, NodeAnswer> | undefined;

/**
 * With a tiny `retryWindow`, all writes get marks. Otherwise a run forgets no request, and its clients stand for those that send
 * only an operation id. A mark never ages here, so that many calls begin with one that is too old.
 */
export function createMarking({
  tinyLimits = [],
  partitions,
}: Pick<KeyValueSettings, 'tinyLimits' | 'partitions'>): Marking {
  if (!tinyLimits.includes('retryWindow')) return () => undefined;
  const ofClients: Marks[] = [];
  return (request, client) => {
    if (!('operation' in request) || isRead(request.operation) || 'keepsReply' in request.operation)
      return undefined;
    const { operation } = request;
    const call = new MarkedCall((ofClients[client] ??= new Marks(() => 0)), {
      hashedTo: (count) => groupOfOperation(operation, count),
      key: 'key' in operation && !('ephemeral' in operation) ? operation.key : undefined,
    });
    return () => {
      const mark = call.send();
      return {
        request: { ...request, mark },
        heard: (answer) =>
          isClientAnswer(answer) ? call.ended(mark, newsOf(answer, partitions)) : undefined,
      };
    };
  };
}
