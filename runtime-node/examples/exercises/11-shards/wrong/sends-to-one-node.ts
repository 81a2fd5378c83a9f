/** A shard is sent only to the first node of its next group. */

import { server as correct } from '../reference.js';

export { holdings, service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  timeout: (state, timer, context) =>
    correct.timeout?.(state, timer, { ...context, nodesOf: (group) => context.nodesOf(group).slice(0, 1) }),
};

export const fails = { stage: 'moves', property: 'liveness' };
