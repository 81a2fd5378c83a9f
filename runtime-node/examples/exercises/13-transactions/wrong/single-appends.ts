/** The log has single appends, and a message has only a few entries. So a read sees a part of a transaction. */

import { createMachine } from 'wavetank';
import { replica } from '../reference.js';

const changed: typeof replica = {
  ...replica,
  receive(state, message, context) {
    replica.receive?.(
      state,
      message.type === 'Sync' ? message : { ...message, entries: message.entries.slice(0, 5) },
      context,
    );
  },
  request(state, request, token, context) {
    replica.request?.(state, request, token, context);
    for (const entries of [state.log, state.outbox]) {
      const last = entries.at(-1);
      if (last?.id === request.id)
        entries.splice(
          -1,
          1,
          ...last.appends.map((append) => ({ id: String(append.value), appends: [append] })),
        );
    }
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica: changed } });
}

export const fails = { stage: 'read committed', property: 'read-committed' };
