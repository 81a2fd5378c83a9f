import type { ReplicatedService, Server, ServerContext } from '../given/server.js';
import type { Answer, Holdings, Layout, Request } from './exercise.js';

// To run on your own Raft, copy your solution of `compaction` to raft.ts, and export its functions `raft` and `status` from here.

/** Replicated in one group, and a part of each snapshot. */
interface Data {
  /** By shard. */
  owners: Record<number, number>;
}

/** Add the commands that a server proposes by itself. */
type Command = Request;

export function service({ owners }: Layout): ReplicatedService<Data, Command, Answer> {
  return {
    initial: { owners },
    apply(_data, _command) {
      // Begin with the values and the sessions of one shard.
      return { type: 'Done', value: null, isSet: false };
    },
  };
}

/** What the checks see of the data of a group. */
export function holdings(_data: Data, _group: number): Holdings {
  return { serves: [], keeps: [] };
}

/** The messages between the servers of different groups. */
type Message = { type: 'Hello' };
type Context = ServerContext<Data, Command, Answer, Message>;

export const server: Server<object, Request, Message, Context> = {
  initial: {},
  request(_state, request, token, context) {
    context.propose(request, token);
  },
};
