/** A move does not go through the sessions. So its late copy undoes a later move. */

import type { Layout } from '../exercise.js';
import { service as correctService } from '../reference.js';

export { holdings, server } from '../reference.js';

export function service(layout: Layout): ReturnType<typeof correctService> {
  const correct = correctService(layout);
  return {
    ...correct,
    apply(data, command) {
      const shard = data[command.shard];
      if (command.type !== 'move' || shard?.owner !== layout.group) return correct.apply(data, command);
      shard.owner = command.group;
      shard.version += 1;
      return { type: 'Done' };
    },
  };
}

export const fails = { stage: 'a late move', property: 'a shard is where it was moved' };
