/** A shard does not remember a compareAndSet that has failed. Its late copy sets the value. */

import type { Layout } from '../exercise.js';
import { service as correctService } from '../reference.js';

export { holdings, server } from '../reference.js';

export function service(layout: Layout): ReturnType<typeof correctService> {
  const correct = correctService(layout);
  return {
    ...correct,
    apply(data, command) {
      const contents = data[command.shard]?.contents;
      const before = { ...contents?.sessions };
      const answer = correct.apply(data, command);
      if (contents && answer.type === 'Done' && answer.isSet === false) contents.sessions = before;
      return answer;
    },
  };
}

export const fails = { stage: 'late failures', property: 'linearizability' };
