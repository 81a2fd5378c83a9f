/**
 * Shared code of the programs behind `httpService` and `mailServer`: their ports, their injected faults, and their reports to the
 * simulator.
 */

import type { Notice } from '../../../../sim/tester/processes/protocol.js';
import type { ServiceFaultKind } from '../../../../sim/scenario/fault.js';

/** The simulator puts a function that takes notices on the global object of each process. */
export const NOTIFY = Symbol.for('wavetank.notify');

export function notify(notice: Notice): void {
  (globalThis as unknown as { readonly [NOTIFY]: (notice: Notice) => void })[NOTIFY](notice);
}

/** The maximum size of a mail or of a request's body. */
export const MAX_BYTES = 16 << 20;

export function ports(): readonly number[] {
  return process.argv.slice(2).map(Number);
}

/** The host's message to a stand-in when a `ServiceFault` begins or ends. */
export interface ServiceMessage {
  readonly fault: ServiceFaultKind;
  readonly isOver: boolean;
}

/** One request, and the ways in which it can end. */
export interface Work {
  /** Answers that the service is unavailable. The request has no effect. */
  refuse(): void;
  /** Executes the request, and returns the function that sends the answer. */
  carryOut(): Promise<() => void>;
  /** Breaks the connection. */
  drop(): void;
}

/** Returns the function that serves a request under the faults that the host announces. */
export function createServing(): (work: Work) => Promise<void> {
  const active: string[] = [];
  const late: (() => void)[] = [];
  process.on('message', (message) => {
    const { fault, isOver } = message as ServiceMessage;
    if (!isOver) active.push(fault);
    else if (active.includes(fault)) active.splice(active.indexOf(fault), 1);
    if (!active.includes('late answer')) for (const send of late.splice(0)) send();
  });

  function isInjected(kind: ServiceFaultKind): boolean {
    if (active.includes(kind)) notify({ type: 'ServiceFaultInjected', kind });
    return active.includes(kind);
  }

  return async (work) => {
    if (isInjected('error')) return work.refuse();
    const send = await work.carryOut();
    if (isInjected('lost answer')) work.drop();
    else if (isInjected('late answer')) late.push(send);
    else send();
  };
}
