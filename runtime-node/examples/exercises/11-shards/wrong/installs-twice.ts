/** A group installs the second copy of a transfer too, and loses the writes between the copies. */

import type { Layout } from '../exercise.js';
import { service as correctService } from '../reference.js';

export { holdings, server } from '../reference.js';

export function service(layout: Layout): ReturnType<typeof correctService> {
  const correct = correctService(layout);
  return {
    ...correct,
    apply(data, command) {
      const shard = data[command.shard];
      if (command.type === 'Transfer' && shard?.version === command.version) shard.version -= 1;
      return correct.apply(data, command);
    },
  };
}

export const fails = { stage: 'slow commits', property: 'linearizability' };
