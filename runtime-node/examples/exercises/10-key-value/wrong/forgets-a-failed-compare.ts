/** The service does not remember a compareAndSet that has failed. Its late copy sets the value. */

import { service as correct } from '../reference.js';

export { server } from '../reference.js';

export const service: typeof correct = {
  ...correct,
  apply(data, request) {
    const before = { ...data.sessions };
    const answer = correct.apply(data, request);
    if (answer.type === 'Done' && answer.isSet === false) data.sessions = before;
    return answer;
  },
};

export const fails = { stage: 'late failures', property: 'linearizability' };
