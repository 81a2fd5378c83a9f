/** A group drops a shard for the confirmation of an earlier move. */

import { server as correct } from '../reference.js';

export { holdings, service } from '../reference.js';

export const server: typeof correct = {
  ...correct,
  receive(state, message, context) {
    const shard = context.raft().data[message.shard];
    const isTaken = message.type === 'Installed' && shard !== undefined && shard.owner !== context.group;
    correct.receive?.(state, isTaken ? { ...message, version: shard.version } : message, context);
  },
};

export const fails = { stage: 'late transfers', property: 'some group keeps each shard' };
