/**
 * Preloaded into each simulated node. The scenario's `host.eventUs` pays for each read from a socket. This file adds the work that
 * follows a read, so a connection, an HTTP request and an executed call each have their own cost, as on a real node.
 */

import { Server } from 'node:http';
import { SINK, type FactSink } from '../../../../../runtime-node/tester/facts.js';
import type { NodeProbe } from '../../../../../sim/store/processes/node-monitor.js';

/** In milliseconds. They are far above those of a real node, so that a few hundred calls overload a cluster. */
const COSTS = { connection: 10, httpRequest: 5, call: 20, message: 0.5 };

const cell = new Int32Array(new SharedArrayBuffer(4));
/** The simulator counts a blocking wait as work: the process's clock goes on, and its event loop is late. */
const work = (ms: number): unknown => Atomics.wait(cell, 0, 0, ms);

const { emit } = Server.prototype;
Server.prototype.emit = function (this: Server, ...given: Parameters<typeof emit>): boolean {
  const event: unknown = given[0];
  if (event === 'connection') work(COSTS.connection);
  if (event === 'request') work(COSTS.httpRequest);
  return emit.apply(this, given);
} as typeof emit;

// The node's program shows each turn of its machine to the simulator's monitor, just before it takes that turn.
const sink = Reflect.get(globalThis, SINK) as FactSink;
const probe = sink.probe.bind(sink);
sink.probe = (seen: NodeProbe): void => {
  probe(seen);
  for (const { type } of seen.type === 'Stepped' ? seen.turn.events : []) {
    if (type === 'RequestReceived') work(COSTS.call);
    if (type === 'MessageReceived') work(COSTS.message);
  }
};
