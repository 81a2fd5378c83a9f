/**
 * Keeps a late node from beginning work whose caller has left. The end of a connection, or of a gRPC call, lies behind its request
 * in the socket. So a late node reads its sockets once more before it begins a request. A caller leaves when its deadline passes,
 * so this needs neither a header nor equal clocks, and works with every client.
 */

import type { FastifyInstance } from 'fastify';

import { NOTHING } from '../../../core/machine/refusals.js';
import { BadRequest } from '../../adapter/support/problem.js';
import type { DelayGate } from './delay-gate.js';

/** Calls `begin` at once, or after the next reading of the sockets. The order of the calls is kept. */
export type WhenCallersAreKnown = (begin: () => void) => void;

export function awaitingCallers(gate: Pick<DelayGate, 'isLate'>): WhenCallersAreKnown {
  let waiting: (() => void)[] = [];
  let unbegun = 0;

  function beginAll(due: readonly (() => void)[]): void {
    unbegun -= due.length;
    for (const begin of due) begin();
  }

  /** This runs in the same iteration of the event loop as the requests arrived. */
  function awaitReading(): void {
    setImmediate(beginAll, waiting);
    waiting = [];
  }

  return (begin) => {
    if (unbegun === 0 && !gate.isLate()) return begin();
    unbegun += 1;
    if (waiting.push(begin) === 1) setImmediate(awaitReading);
  };
}

export function dropLeftCallers(
  app: FastifyInstance,
  { gate, whenCallersAreKnown }: { gate: DelayGate; whenCallersAreKnown: WhenCallersAreKnown },
): void {
  app.addHook('preHandler', (request, reply, done) => {
    if (request.method !== 'POST') return done();
    whenCallersAreKnown(() => {
      if (!reply.raw.destroyed && request.raw.socket?.readableEnded !== true) return done();
      gate.abandoned();
      done(new BadRequest(`the client has gone; ${NOTHING.executed}`));
    });
  });
}
