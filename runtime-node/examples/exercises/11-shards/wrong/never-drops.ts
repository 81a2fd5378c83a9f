/** The old group keeps its copy of a shard for ever. */

import type { Layout } from '../exercise.js';
import { service as correctService } from '../reference.js';

export { holdings, server } from '../reference.js';

export function service(layout: Layout): ReturnType<typeof correctService> {
  const correct = correctService(layout);
  return {
    ...correct,
    apply(data, command) {
      return command.type === 'Installed' ? { type: 'Done' } : correct.apply(data, command);
    },
  };
}

export const fails = { stage: 'moves', property: 'each move ends' };
