/** Only the server compares the versions. A copy of a transfer that is in the log twice overwrites later updates. */

import type { Layout } from '../exercise.js';
import { service as correctService, type Shard } from '../reference.js';

export { holdings, server } from '../reference.js';

export function service(layout: Layout): ReturnType<typeof correctService> {
  const correct = correctService(layout);
  return {
    ...correct,
    apply(data, command) {
      const shard = data[command.shard] as Shard;
      if (command.type === 'Transfer') shard.version = command.version - 1;
      return correct.apply(data, command);
    },
  };
}

export const fails = { stage: 'slow commits', property: 'linearizability' };
