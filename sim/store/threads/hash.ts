/** The hash by which a replay is compared with its trace. */

import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeEffect } from '../../../core/node/host.js';
import type { NodeState } from '../../../core/node/state.js';
import { encodeNodeMessage } from '../../../core/wire/messages/node-message.js';
import { hashValue } from '../../trace/state-hash.js';
import { isThreaded } from './machine.js';

/**
 * Hashes a state or the effects of a step. For a node with threads, the hash leaves out the messages between threads, because a
 * message that a replay has decoded may have undefined fields where the original had none. Their effects are hashed when they
 * arrive. For the same reason, a message on a detour is hashed by its encoding: the third node sends what it has received.
 */
export function hashOfStep(value: unknown): number {
  if (Array.isArray(value)) return hashValue(value.some(sendsDetour) ? value.map(withEncodedDetours) : value);
  const state = value as NodeState;
  if (typeof value !== 'object' || value === null || !isThreaded(state)) return hashValue(value);
  const machines = state.machines.map((own) =>
    own.threads?.returning.root === undefined
      ? own
      : { ...own, threads: { ...own.threads, returning: null } },
  );
  return hashValue([
    state.groups,
    machines,
    [...state.toWorkers, ...state.toMain].map(({ length }) => length),
  ]);
}

type Send = Extract<NodeEffect, { readonly type: 'Send' }>;

function isDetour(message: NodeMessage): boolean {
  return (message.type === 'MemberMessage' ? message.message : message).type === 'Detour';
}

function sendsDetour(item: unknown): item is Send {
  const { type, messages } = (item ?? {}) as Partial<Send>;
  return type === 'Send' && messages?.some(isDetour) === true;
}

function withEncodedDetours(item: unknown): unknown {
  if (!sendsDetour(item)) return item;
  return {
    ...item,
    messages: item.messages.map((each) => (isDetour(each) ? encodeNodeMessage(each) : each)),
  };
}
