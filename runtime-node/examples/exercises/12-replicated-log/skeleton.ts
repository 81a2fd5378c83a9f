import { createMachine, type Actor } from 'wavetank';
import type { Answer, Request } from './exercise.js';

/** Your messages. `to` names the actor that gets one. */
type Message = { to: 'replica'; type: 'Append'; value: number };

const replica: Actor<{ log: number[] }, Message, Request, Answer, 'gossip'> = {
  initial: { log: [] },
  start(_state, _context) {
    // `_context.setTimer('gossip', ms)` calls `timeout` later.
  },
  request(_state, _request, _token, _context) {
    // Answer with `_context.reply(_token, answer)`, now or in a later handler.
  },
  receive(_state, _message, _context) {
    // `_context.from` is the sender.
  },
  timeout(_state, _name, _context) {
    // Send again what may have been lost.
  },
};

export function machine({ node, nodes }: { node: number; nodes: number }) {
  return createMachine({ node, nodes, actors: { replica } });
}
