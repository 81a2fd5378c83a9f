/** The service ignores the key. */

import { service as correct } from '../reference.js';

export { server } from '../reference.js';

export const service: typeof correct = {
  ...correct,
  apply: (data, request) => correct.apply(data, { ...request, key: 'k1' }),
};

export const fails = { stage: 'no faults', property: 'linearizability' };
