/** An application that checks its keys, locks and sequence whenever an operator has done something to its cluster. */

import { expect } from 'vitest';

import { createClient, type ApplicationClient, type Lock } from '../../runtime-node/client/index.js';

export interface CheckingClient {
  /** Checks what the application has got so far, and then writes a key with this name and takes new numbers. */
  check(step: string, endpoints: readonly string[]): Promise<void>;
  /** Takes the job's lock, and counts on it until the next check. */
  beginJob(endpoints: readonly string[]): Promise<void>;
  /** The keys that a copy of the cluster must have, if it is made now. */
  keys(): readonly string[];
  /** The next check is on a new cluster. It expects these keys, and none of the later ones. */
  goBackTo(keys: readonly string[]): void;
  close(): Promise<void>;
}

/** Longer than a restore takes, so that the new cluster runs within the lease. */
const LEASE_MS = 15_000;
const PATIENCE_MS = 120_000;

export function createCheckingClient(): CheckingClient {
  const clients: ApplicationClient[] = [];
  const written: string[] = [];
  const highest = new Map<string, number>();
  let kept: readonly string[] = [];
  let job: Lock | undefined;
  /** False if another cluster has granted the job's lock. The job then uses its whole lease. */
  let canEndJob = false;

  function connect(endpoints: readonly string[]): ApplicationClient {
    const client = createClient({ endpoints, timeoutMs: PATIENCE_MS });
    clients.push(client);
    return client;
  }

  function expectHigher(step: string, counter: string, given: number): void {
    expect(given, `${counter} after "${step}"`).toBeGreaterThan(highest.get(counter) ?? -1);
    highest.set(counter, given);
  }

  async function checkLocks(step: string, { locks }: ApplicationClient): Promise<void> {
    let rival = await locks.acquire('job', { expiresMs: LEASE_MS });
    if (!rival.isAcquired) {
      if (canEndJob) await job?.release();
      rival = await locks.acquireOrThrow('job', { expiresMs: LEASE_MS, waitMs: PATIENCE_MS });
    }
    expect(job?.leftMs() ?? 0, `the lease of the first holder after "${step}"`).toBe(0);
    expectHigher(step, 'the fencing token', rival.fencingToken);
    await rival.release();
    const fleeting = await locks.acquireOrThrow('fleeting', {
      expiresMs: 1_000,
      waitMs: PATIENCE_MS,
      ephemeral: true,
    });
    expectHigher(step, 'the ephemeral fencing token', fleeting.fencingToken);
  }

  return {
    async check(step, endpoints) {
      const client = connect(endpoints);
      await checkLocks(step, client);
      for (const endpoint of endpoints) {
        const { keys } = connect([endpoint]);
        const values = await Promise.all(written.map((key) => keys.getText(key)));
        expect(
          values.filter((value) => typeof value === 'string'),
          `the keys at ${endpoint} after "${step}"`,
        ).toEqual(kept);
      }
      if (written.length === 0) await client.sequences.create('invoices');
      expectHigher(step, 'the value of the sequence', await client.sequences.next('invoices'));
      expectHigher(step, 'the revision', (await client.keys.set('last step', step)).revision);
      await client.keys.set(step, step);
      written.push(step);
      kept = [...kept, step];
    },
    async beginJob(endpoints) {
      job = await connect(endpoints).locks.acquireOrThrow('job', {
        expiresMs: LEASE_MS,
        waitMs: PATIENCE_MS,
      });
      expectHigher('the start of a job', 'the fencing token', job.fencingToken);
      canEndJob = true;
    },
    keys: () => kept,
    goBackTo(keys) {
      kept = keys;
      canEndJob = false;
    },
    async close() {
      for (const client of clients) await client[Symbol.asyncDispose]();
    },
  };
}
