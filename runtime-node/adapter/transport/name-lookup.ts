/**
 * Looks up the name of one peer, so that a slow or failing name costs the other peers nothing.
 *
 * Node asks the system's resolver on a pool of four threads, of which two may do lookups, and a lookup cannot be cancelled. So:
 * - a name has one lookup at a time, however many attempts wait for it;
 * - names whose last lookup was slow take turns, which leaves a thread for all others;
 * - while a lookup is slow or fails for the moment, the last known addresses are used.
 */

import type { LookupAddress } from 'node:dns';
import { lookup as lookUpInSystem } from 'node:dns/promises';
import type { LookupFunction } from 'node:net';

export type Resolve = (host: string) => Promise<LookupAddress[]>;

const resolveInSystem: Resolve = (host) => lookUpInSystem(host, { all: true });

/** A lookup that takes longer is slow, and an attempt waits no longer for it. */
export const SLOW_LOOKUP_MS = 500;

/** Resolves when the newest lookup of a slow name has ended. There is one queue for the process, like the thread pool. */
let slowLookups: Promise<unknown> = Promise.resolve();

type Waiter = (error: NodeJS.ErrnoException | undefined) => void;

/** @param complain is called when a lookup is slow or has failed. */
export function createNameLookup(complain: (why: string) => void, resolve = resolveInSystem): LookupFunction {
  const waiters = new Set<Waiter>();
  let known: LookupAddress[] = [];
  let isUnderWay = false;
  let wasSlow = false;

  async function run(host: string): Promise<void> {
    const startedAt = performance.now();
    let failure: NodeJS.ErrnoException | undefined;
    try {
      known = await resolve(host);
    } catch (error) {
      const { code = 'no code' } = error as NodeJS.ErrnoException;
      if (code === 'ENOTFOUND') known = [];
      failure = Object.assign(new Error(`the lookup of the name ${host} failed (${code})`), { code });
    }
    wasSlow = performance.now() - startedAt >= SLOW_LOOKUP_MS;
    isUnderWay = false;
    for (const waiter of waiters) waiter(failure);
  }

  return (host, { all }, callback) => {
    const waiter: Waiter = (error) => {
      clearTimeout(timeout);
      waiters.delete(waiter);
      const [first] = known;
      if (first === undefined) return callback(error ?? new Error(`the name ${host} has no address`), []);
      if (error !== undefined) complain(`${error.message}; its last address is used`);
      if (all === true) callback(null, known);
      else callback(null, first.address, first.family);
    };
    const late = (): void =>
      waiter(new Error(`the lookup of the name ${host} takes more than ${SLOW_LOOKUP_MS} ms`));
    const timeout = setTimeout(late, SLOW_LOOKUP_MS).unref();
    waiters.add(waiter);
    if (isUnderWay) return;
    isUnderWay = true;
    if (wasSlow) slowLookups = slowLookups.then(() => run(host));
    else void run(host);
  };
}
