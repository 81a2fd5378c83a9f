/** A group puts the requests of all shards into one of its own. */

import type { Layout } from '../exercise.js';
import { service as correctService } from '../reference.js';

export { holdings, server } from '../reference.js';

export function service(layout: Layout): ReturnType<typeof correctService> {
  const correct = correctService(layout);
  return {
    ...correct,
    apply(data, command) {
      return correct.apply(data, { ...command, shard: layout.group });
    },
  };
}

export const fails = { stage: 'fixed shards', property: 'linearizability' };
