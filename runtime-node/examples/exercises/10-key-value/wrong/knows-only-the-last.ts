/** The service takes each number but the last one of a client for a new request. */

import { service as correct } from '../reference.js';

export { server } from '../reference.js';

export const service: typeof correct = {
  ...correct,
  apply(data, request) {
    if (request.type !== 'read' && data.sessions[request.client]?.number !== request.number)
      Reflect.deleteProperty(data.sessions, request.client);
    return correct.apply(data, request);
  },
};

export const fails = { stage: 'late requests', property: 'linearizability' };
