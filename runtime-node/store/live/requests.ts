/** The store's requests and the live page: those that it counts, and those that its port passes on to the API. */

import { nameIn } from '../../../core/operations/operation-table.js';
import type { ClientAnswer } from '../../../core/operations/command.js';
import type { TransactionAnswer, TransactionCall } from '../../../core/transactions/calls.js';
import type { Traffic } from '../../service/live/traffic.js';
import type { DirectBackend } from '../grpc/direct-path.js';
import { failureOf, isRepeatedAtOnce } from '../observe/request-outcomes.js';

/** `wavetank entity` and `wavetank workflow` make the same requests. */
const ENTITY_REQUESTS =
  /^(GET \/v1\/(entities\/|entity-ids\?|workflow-runs?\?|outboxes\/stuck$)|POST \/v1\/outboxes\/(retry|drop)$)/;

/** Of the messages to entities, the page sends only those to workflows. */
export function isRequestOfPage(method: string, url: string, workflowTypes: readonly string[]): boolean {
  return (
    ENTITY_REQUESTS.test(`${method} ${url}`) ||
    (method === 'POST' && workflowTypes.some((name) => url.startsWith(`/v1/entities/${name}/`)))
  );
}

export function measuring(backend: DirectBackend, traffic: Traffic): DirectBackend {
  function measured<Answer extends ClientAnswer | TransactionAnswer>(
    operation: string,
    key: string,
    answer: Promise<Answer>,
  ): Promise<Answer> {
    const startedAt = performance.now();
    const count = (given: Answer | undefined): void => {
      if (given === undefined || !isRepeatedAtOnce(given))
        traffic.add(operation, key, performance.now() - startedAt, failureOf(given));
    };
    answer.then(count, () => count(undefined));
    return answer;
  }

  backend.direct?.observe(traffic.add);
  return {
    ...backend,
    request: (call) => measured(call.operation.type, nameIn(call.operation), backend.request(call)),
    transact: (call) => measured(call.type, keyIn(call), backend.transact(call)),
  };
}

function keyIn(call: TransactionCall): string {
  return call.type === 'OperateInTransaction' && 'key' in call.operation ? call.operation.key : '';
}
