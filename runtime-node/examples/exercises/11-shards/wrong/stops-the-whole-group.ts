/** A group serves no shard while it hands one over. */

import type { Layout } from '../exercise.js';
import { service as correctService } from '../reference.js';

export { holdings, server } from '../reference.js';

export function service(layout: Layout): ReturnType<typeof correctService> {
  const correct = correctService(layout);
  return {
    ...correct,
    apply(data, command) {
      const isBusy = Object.values(data).some(
        ({ owner, contents }) => owner !== layout.group && contents !== null,
      );
      const isOfClient = command.type !== 'Transfer' && command.type !== 'Installed';
      return isBusy && isOfClient
        ? { type: 'WrongGroup', group: layout.group }
        : correct.apply(data, command);
    },
  };
}

export const fails = { stage: 'a stuck move', property: 'shards that stay are served' };
