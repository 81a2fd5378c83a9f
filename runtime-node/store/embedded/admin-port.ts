/** Calls about key ranges and placement, straight into the node of this process. */

import { readBody } from '../rest/fields.js';
import type { PlacementBackend } from '../service/placement.js';
import { BadRequest } from '../../support/problem.js';
import type { AdminPort } from '../../client/admin-port.js';
import { WavetankError } from '../../client/error.js';
import type { Fields } from '../../client/rest-fields.js';
import { PARTITIONING_ENDPOINTS } from '../endpoints/partitioning.js';

/** A call that has begun runs to its end, which the node's own timeouts bound. */
export function createInProcessAdminPort(backend: PlacementBackend, closing: AbortSignal): AdminPort {
  return {
    async call({ operation, path, fields, kind }, { signal }) {
      if (closing.aborted)
        throw new WavetankError({ operation, code: 'closed', reason: 'the client is closed' });
      if (signal?.aborted === true)
        throw new WavetankError({ operation, code: 'cancelled', reason: 'cancelled by the caller' });
      const route = PARTITIONING_ENDPOINTS[`${kind === 'read' ? 'GET' : 'POST'} ${path}`];
      if (route === undefined) throw new Error(`there is no route ${path}`);
      try {
        return (await route.run(backend, readBody(JSON.stringify(fields)))) as Fields;
      } catch (error) {
        if (!(error instanceof BadRequest)) throw error;
        throw new WavetankError({ operation, code: 'invalidInput', reason: error.message });
      }
    },
  };
}
