/** A shard moves without its sessions. So the next group applies a repeated request again. */

import type { Layout } from '../exercise.js';
import { service as correctService } from '../reference.js';

export { holdings, server } from '../reference.js';

export function service(layout: Layout): ReturnType<typeof correctService> {
  const correct = correctService(layout);
  return {
    ...correct,
    apply(data, command) {
      if (command.type !== 'Transfer') return correct.apply(data, command);
      return correct.apply(data, { ...command, contents: { ...command.contents, sessions: {} } });
    },
  };
}

export const fails = { stage: 'lost answers', property: 'linearizability' };
