/** Only the leader's server knows which requests it has proposed. Its successor takes their copies for new requests. */

import type { KeyRequest } from '../../given/key-value-clients.js';
import type { Server } from '../../given/server.js';
import {
  server as correct,
  service as correctService,
  type Context,
  type Message,
  type State,
} from '../reference.js';

type Command = KeyRequest & { readonly isNew?: boolean };

export const service: typeof correctService = {
  ...correctService,
  apply(data, command: Command) {
    if (command.type !== 'read' && command.isNew === true)
      Reflect.deleteProperty(data.sessions, command.client);
    return correctService.apply(data, command);
  },
};

export const server: Server<State & { proposed: Record<number, number> }, KeyRequest, Message, Context> = {
  ...correct,
  initial: { ...correct.initial, proposed: {} },
  request(state, request, token, context) {
    if (request.type === 'read' || !context.raft().isLeader)
      return correct.request(state, request, token, context);
    const last = state.proposed[request.client] ?? 0;
    state.proposed[request.client] = Math.max(last, request.number);
    const command: Command = { ...request, isNew: request.number > last };
    context.propose(command, token);
  },
};

export const fails = { stage: 'crashes', property: 'linearizability' };
