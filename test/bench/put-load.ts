/** Clients that write without a break, for the benches of key ranges. A write that is refused is sent again, and its time goes on. */

import { openHttpWire } from './http-wire.js';

export interface PutLoad {
  /** Begins a measurement; the function that it returns ends it. */
  measure(): () => PutFigures;
  /** Waits for the writes that are under way. */
  stop(): Promise<void>;
}

export interface PutFigures {
  readonly perSecond: number;
  /** Of the writes that ended in this time or still wait at its end. */
  readonly longestMs: number;
  /** Answers other than success. */
  readonly refused: number;
}

const RETRY_AFTER_MS = 10;

/** @param nodeOf the node to ask for a key. Without an answer, each client keeps to one node, whichever leads. */
export async function startPutLoad(
  endpoints: readonly string[],
  clients: number,
  nextKey: () => string,
  nodeOf: (key: string) => number | undefined = () => undefined,
): Promise<PutLoad> {
  // Each client has a connection to each node.
  const ports = endpoints.map((endpoint) => Number(new URL(endpoint).port));
  const wire = await openHttpWire(ports, clients * ports.length);
  const sentAt = new Map<number, number>();
  const tallies = new Set<{ done: number; longestMs: number; refused: number }>();
  let isStopping = false;

  async function write(client: number): Promise<void> {
    const key = nextKey();
    const startedAt = performance.now();
    sentAt.set(client, startedAt);
    const lane = client * ports.length + (((nodeOf(key) ?? client + 1) - 1) % ports.length);
    while (
      !(await new Promise((answered) => wire.ask(lane, { type: 'put', key }, answered))) &&
      !isStopping
    ) {
      for (const tally of tallies) tally.refused += 1;
      await new Promise((resolve) => setTimeout(resolve, RETRY_AFTER_MS));
    }
    for (const tally of tallies) {
      tally.done += 1;
      tally.longestMs = Math.max(tally.longestMs, performance.now() - startedAt);
    }
  }

  const running = Promise.all(
    Array.from({ length: clients }, async (_, client) => {
      while (!isStopping) await write(client);
    }),
  );
  return {
    measure() {
      const tally = { done: 0, longestMs: 0, refused: 0 };
      const startedAt = performance.now();
      tallies.add(tally);
      return () => {
        tallies.delete(tally);
        const now = performance.now();
        const longestMs = Math.max(tally.longestMs, now - Math.min(...sentAt.values()));
        return { perSecond: (1_000 * tally.done) / (now - startedAt), longestMs, refused: tally.refused };
      };
    },
    async stop() {
      isStopping = true;
      await running;
      wire.close();
    },
  };
}
