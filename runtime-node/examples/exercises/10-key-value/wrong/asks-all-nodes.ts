/** A read waits for the confirmations of all nodes. */

import { server as correct } from '../reference.js';

export { service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  receive: (state, message, context) =>
    correct.receive?.(state, message, { ...context, peers: [...context.peers, ...context.peers] }),
};

export const fails = { stage: 'a fault that lasts', property: 'a healthy majority is ready' };
