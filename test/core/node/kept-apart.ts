/** Shared support for the tests of separated values and pages: requests to a node, and the records on its disk. */

import type { ClientCall, Operation } from '../../../core/operations/command.js';
import type { TestNode } from './support.js';
import { counterOfFile } from '../../support/counter.js';

/** A token that no other request of the file has. */
export const newToken: () => number = counterOfFile();

/** Sends a request, and completes the resulting writes, but not the reads. Returns the token. */
export function ask(node: TestNode, request: ClientCall): number {
  const asked = newToken();
  node.turn({ type: 'RequestReceived', token: asked, request });
  while (node.underWay.length > 0) node.complete();
  return asked;
}

export function coldKeys(node: TestNode): readonly string[] {
  return node.stored.flatMap(({ key }) => (key.startsWith('cold/') ? [key] : []));
}

/** Lets time pass, fires the node's timers, and completes its disk work. Returns the number of disk reads. */
export function pass(node: TestNode, ms: number): number {
  const until = node.now + ms;
  let reads = 0;
  const goTo = (time: number): void => {
    node.wall += time - node.now;
    node.now = time;
  };
  for (;;) {
    while (node.underWay.length + node.reading.length > 0) {
      while (node.underWay.length > 0) node.complete();
      reads += node.reading.length;
      node.answerReads();
    }
    if (node.timerAt > until) break;
    goTo(Math.max(node.now, node.timerAt));
    node.turn({ type: 'TimerFired' });
  }
  goTo(until);
  return reads;
}

/** Executes the operations in one turn. */
export function execute(node: TestNode, count: number, make: (i: number) => Operation): void {
  node.turn(
    ...Array.from({ length: count }, (_, i) => {
      return { type: 'RequestReceived', token: newToken(), request: { operation: make(i) } } as const;
    }),
  );
  pass(node, 0);
}
