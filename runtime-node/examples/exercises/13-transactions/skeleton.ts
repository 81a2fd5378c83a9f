import { createMachine, type Actor } from 'wavetank';
import type { Answer, Request, Step } from './exercise.js';

/** Your messages. `to` names the actor that gets one. */
type Message = { to: 'replica'; type: 'Transaction'; id: string; steps: Step[] };

const replica: Actor<{ lists: Record<string, number[]> }, Message, Request, Answer, 'sync'> = {
  initial: { lists: {} },
  start(_state, _context) {
    // `_context.setTimer('sync', ms)` calls `timeout` later.
  },
  request(_state, _request, _token, _context) {
    // Do the steps of `_request`, and answer with `_context.reply(_token, { lists })`.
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
