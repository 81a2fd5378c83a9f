/** The worker thread of `thread-engine.ts`. Node runs all promise jobs before it calls the next immediate. */

import { setImmediate } from 'node:timers';
import { workerData } from 'node:worker_threads';
import type { Code } from '../loader/code.js';
import { noticeOwnError, takeOwnFault } from '../own-fault.js';
import { installGuards } from './guards.js';
import { Host } from './host.js';
import type { Order, ThreadData, TurnResult } from './thread-engine.js';
import { countLoadsIn } from './watchdog.js';

const { port, signal, loads } = workerData as ThreadData;
const codes = new Map<number, Code>();
/** A host is only created at its first turn, because only a turn has a reply that can report an error. */
const hosts = new Map<number, Host | (() => Host)>();

function answer(result: TurnResult): void {
  const fault = takeOwnFault();
  port.postMessage(fault === undefined ? result : { error: fault });
  Atomics.store(signal, 0, 1);
  Atomics.notify(signal, 0);
}

function takeTurn({ host: number, turn }: Extract<Order, { type: 'Turn' }>): void {
  let running: ReturnType<Host['turn']> | undefined;
  function resume(): void {
    try {
      if (running === undefined) {
        const known = hosts.get(number);
        const host = typeof known === 'function' ? known() : (known as Host);
        hosts.set(number, host);
        running = host.turn(turn);
      }
      const next = running.next();
      if (next.done === true) answer({ step: next.value });
      else setImmediate(resume);
    } catch (error) {
      noticeOwnError(error);
      answer({ error });
    }
  }
  resume();
}

countLoadsIn(loads);
installGuards();
port.on('message', (order: Order) => {
  switch (order.type) {
    case 'Load':
      return void codes.set(order.program, order.code);
    case 'Unload':
      return void codes.delete(order.program);
    case 'Open':
      return void hosts.set(
        order.host,
        () => new Host(codes.get(order.program) as Code, order.settings, order.boot),
      );
    case 'Turn':
      return takeTurn(order);
    case 'Dispose': {
      const host = hosts.get(order.host);
      if (host instanceof Host) host.dispose();
      hosts.delete(order.host);
    }
  }
});
