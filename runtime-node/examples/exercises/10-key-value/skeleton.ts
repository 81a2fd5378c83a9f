import type { KeyAnswer as Answer, KeyRequest as Request } from '../given/key-value-clients.js';
import type { ReplicatedService, Server, ServerContext } from '../given/server.js';

// To run on your own Raft, copy your solution of `compaction` to raft.ts, and export its functions `raft` and `status` from here.

/** Replicated, and a part of each snapshot. */
interface Data {
  values: Record<string, number>;
}

export const service: ReplicatedService<Data, Request, Answer> = {
  initial: { values: {} },
  apply(_data, _request) {
    return { type: 'Done', value: null, isSet: false };
  },
};

/** The messages between servers, and the state of one. You need them only for reads that write nothing. */
type Message = { type: 'Hello' };
type State = object;
type Context = ServerContext<Data, Request, Answer, Message>;

export const server: Server<State, Request, Message, Context> = {
  initial: {},
  request(_state, request, token, context) {
    context.propose(request, token);
  },
};
