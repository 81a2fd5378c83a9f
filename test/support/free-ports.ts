/**
 * Ports for servers that start later, or stop and start again.
 *
 * A port from `listen(0)` is not safe for that: as soon as it is closed, the system may give it to any other socket. These ports lie below
 * the range from which the system chooses, and each worker of the tests has its own part of them.
 */

import { randomInt } from 'node:crypto';
import { createServer } from 'node:net';

const PARTS = 4;
const PORTS_PER_PART = 2_500;
/** Concurrent test runs, with one worker each, give their number in `TEST_RUN`. */
const PART = Number(process.env.TEST_RUN ?? process.env.VITEST_POOL_ID ?? 0) % PARTS;
const FIRST_PORT = 10_000 + PART * PORTS_PER_PART;

// Start at a random port, so that two runs on one computer seldom collide.
let next = randomInt(PORTS_PER_PART);

export async function freePorts(count: number): Promise<readonly number[]> {
  const ports: number[] = [];
  for (let tried = 0; ports.length < count; tried += 1) {
    if (tried === PORTS_PER_PART) throw new Error(`there are no ${count} free ports from ${FIRST_PORT} on`);
    next = (next + 1) % PORTS_PER_PART;
    const port = FIRST_PORT + next;
    if (await isFree(port)) ports.push(port);
  }
  return ports;
}

/** The first of several free ports that follow each other. */
export async function freePortsInARow(count: number): Promise<number> {
  for (;;) {
    const [first = 0, ...others] = await freePorts(count);
    if (others.every((port, i) => port === first + i + 1)) return first;
  }
}

export function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer()
      .once('error', () => resolve(false))
      .listen(port, '127.0.0.1', () => server.close(() => resolve(true)));
  });
}
