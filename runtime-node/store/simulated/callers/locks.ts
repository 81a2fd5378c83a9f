/** A simulated client's use of locks. It reports each handle for as long as its signal is not aborted. */

import { setTimeout as sleep } from 'node:timers/promises';
import { LEASE_MS } from '../../../../sim/store/processes/client-checks.js';
import { isWavetankError } from '../../../service/client/error.js';
import type { AcquireOptions, Lock } from '../../client/lock.js';
import { call, client, connections, tell, unlessExpected } from './caller.js';
import { below, oneOf, unique } from './chance.js';

const REPORT_EVERY_MS = 120;
const LEASES_MS = [LEASE_MS / 3, LEASE_MS, 3 * LEASE_MS].map(Math.round);
const HOST = process.env['HOSTNAME'] ?? '';
/** All clients share the last name. */
const OWNERS = [HOST, HOST, HOST, 'worker'];

const handles = new Set<Lock>();

export async function reportHandles(): Promise<never> {
  for (;;) {
    for (const handle of handles) report(handle);
    await sleep(REPORT_EVERY_MS);
  }
}

function report(handle: Lock): void {
  const { resource: lock, owner, fencingToken: token, signal } = handle;
  if (signal.aborted) handles.delete(handle);
  else tell({ type: 'holds', lock, owner: String(owner), token });
}

async function acquire(name: string, options: AcquireOptions): Promise<Lock> {
  const lock = await client.locks.acquire(name, { retryMs: 200, ...options });
  if (!lock.isAcquired) return lock;
  handles.add(lock);
  report(lock);
  return lock;
}

/** Compares a new handle with the last request for its lease. After late answers, the client asks for more than its caller did. */
function reportLease(handle: Lock, owner: string): void {
  const before = `"owner":"${Buffer.from(owner).toString('base64')}","expiresMs":`;
  const sent = connections.lastSent(before);
  tell({
    type: 'counts',
    leftMs: handle.leftMs(),
    sinceSentMs: sent === undefined ? 0 : performance.now() - sent.at,
    askedMs: sent === undefined ? LEASE_MS : Number.parseInt(sent.request.split(before)[1] ?? '', 10),
    waitMs: Number(/"waitMs":(\d+)/.exec(sent?.request.split(before)[1]?.split('}')[0] ?? '')?.[1] ?? 0),
  });
}

/** Each acquisition has an owner of its own, so the history says who held the lock when. */
export async function holdAsNewOwner(): Promise<void> {
  const owner = unique();
  const options = { owner, expiresMs: LEASE_MS, autoExtend: below(2) === 0, waitMs: oneOf([0, LEASE_MS]) };
  let lock = undefined as Lock | undefined;
  await call('lock', 'job', { owner, request: { type: 'acquire', leaseMs: LEASE_MS } }, async () => {
    lock = await acquire('job', options);
    return lock.isAcquired ? { type: 'locked', token: lock.fencingToken } : { type: 'refused' };
  });
  const held = lock;
  if (held?.isAcquired !== true) return;
  reportLease(held, owner);
  await sleep(below(2 * LEASE_MS));
  await call('lock', 'job', { owner, request: { type: 'release' } }, async () => ({
    type: (await held.release()) ? 'released' : 'refused',
  }));
}

/**
 * The owner has a fixed name, as many workers do. It acquires the lock while it still holds it, changes
 * the length of its lease, and releases only some of its handles.
 */
export async function holdAsKnownOwner(): Promise<void> {
  const options = {
    owner: oneOf(OWNERS),
    expiresMs: oneOf(LEASES_MS),
    autoExtend: below(4) === 0,
    waitMs: LEASE_MS,
  };
  const lock = await acquire('role', options).catch(unlessExpected);
  if (lock?.isAcquired !== true) return;
  for (let extensions = below(3); extensions > 0; extensions -= 1)
    await lock.extend(oneOf(LEASES_MS)).catch(unlessLost);
  if (options.autoExtend || below(3) === 0)
    setTimeout(() => void lock.release().catch(unlessExpected), below(LEASE_MS));
  // The other client gets its turn when the lease ends.
  if (below(2) === 0) await sleep(below(2 * LEASE_MS));
}

function unlessLost(error: unknown): undefined {
  const isLost = isWavetankError(error) && ['lockDoesNotExist', 'invalidOwner'].includes(error.code);
  return isLost ? undefined : unlessExpected(error);
}
