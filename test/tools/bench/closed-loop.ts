/** A fixed number of clients, of which each makes its next call when the last one has ended. */

import type { Answers } from './offered-load.js';

export interface Loop {
  readonly outstanding: number;
  readonly seconds: number;
}

/** Resolves when every call has ended. @param call gets the number of its client, and rejects if it has failed. */
export async function offerCalls(
  call: (client: number) => Promise<unknown>,
  { outstanding, seconds }: Loop,
): Promise<Answers> {
  const until = performance.now() + 1_000 * seconds;
  const latenciesMs: number[] = [];
  let failed = 0;
  let late = 0;

  async function keepCalling(client: number): Promise<void> {
    for (let begunAt = performance.now(); begunAt < until; begunAt = performance.now()) {
      try {
        await call(client);
        const now = performance.now();
        latenciesMs.push(now - begunAt);
        if (now > until) late += 1;
      } catch {
        failed += 1;
      }
    }
  }

  await Promise.all(Array.from({ length: outstanding }, (_, client) => keepCalling(client)));
  return { latenciesMs, failed, late };
}
