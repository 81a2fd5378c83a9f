/** The service remembers no request, and applies each copy. */

import { service as correct } from '../reference.js';

export { server } from '../reference.js';

export const service: typeof correct = {
  ...correct,
  apply: (data, request) => correct.apply({ ...data, sessions: {} }, request),
};

export const fails = { stage: 'lost answers', property: 'linearizability' };
