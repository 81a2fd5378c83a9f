/** The service skips a repeated request, but does not know its first answer. */

import { service as correct } from '../reference.js';

export { server } from '../reference.js';

export const service: typeof correct = {
  ...correct,
  apply(data, request) {
    const isRepeated = request.type !== 'read' && data.sessions[request.client]?.number === request.number;
    return isRepeated ? { type: 'Done', isSet: true } : correct.apply(data, request);
  },
};

export const fails = { stage: 'lost answers', property: 'linearizability' };
