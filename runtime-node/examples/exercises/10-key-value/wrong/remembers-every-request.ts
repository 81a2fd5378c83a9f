/** The service keeps the answer to each request for ever. */

import { service as correct } from '../reference.js';

export { server } from '../reference.js';

export const service: typeof correct = {
  ...correct,
  apply(data, request) {
    if (request.type === 'read') return correct.apply(data, request);
    return correct.apply(data, { ...request, client: 1_000 * request.client + request.number });
  },
};

export const fails = { stage: 'many requests', property: 'the state stays small' };
