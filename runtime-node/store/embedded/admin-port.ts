/** Direct calls of an embedded node about key ranges, placement, and the events and ids of entities. */

import { readBody } from '../rest/fields.js';
import type { PlacementBackend } from '../service/placement.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { AdminPort } from '../client/admin-port.js';
import { WavetankError } from '../../service/client/error.js';
import type { Fields } from '../../service/client/json-body.js';
import { PARTITIONING_ENDPOINTS } from '../endpoints/partitioning.js';
import { HostStopped } from '../../adapter/host/host.js';
import { codeOfRefusal } from '../../adapter/support/refusal.js';
import type { EntityNode } from '../service/entity-node.js';
import { ENTITY_QUERIES } from '../service/entity-queries.js';
import { RUN_QUERIES } from '../service/run-queries.js';

/** A call cannot be cancelled once it has begun. The node's own timeouts limit how long it takes. */
export function createInProcessAdminPort(
  backend: PlacementBackend,
  entities: EntityNode,
  closing: AbortSignal,
): AdminPort {
  return {
    async call({ operation, path, fields, kind }, { signal }) {
      if (closing.aborted)
        throw new WavetankError({ operation, code: 'closed', reason: 'the client is closed' });
      if (signal?.aborted === true)
        throw new WavetankError({ operation, code: 'cancelled', reason: 'cancelled by the caller' });
      const route = PARTITIONING_ENDPOINTS[`${kind === 'read' ? 'GET' : 'POST'} ${path}`];
      const query = ENTITY_QUERIES[path] ?? RUN_QUERIES[path];
      try {
        if (query !== undefined) return JSON.parse(await query(entities, fields)) as Fields;
        if (route === undefined) throw new Error(`there is no route ${path}`);
        return (await route.run(backend, readBody(JSON.stringify(fields)))) as Fields;
      } catch (error) {
        if (error instanceof HostStopped || closing.aborted)
          throw new WavetankError({
            operation,
            code: 'closed',
            reason: 'the node has stopped',
            isOutcomeUnknown: kind !== 'read',
          });
        if (!(error instanceof BadRequest)) throw error;
        throw new WavetankError({
          operation,
          code: error.status === 503 ? 'unavailable' : codeOfRefusal(error.message),
          reason: error.message,
          isOutcomeUnknown: kind !== 'read' && error.status >= 500,
        });
      }
    },
  };
}
