import { afterEach, expect, it, vi } from 'vitest';

import { createLease, leaseClock } from '../../../../runtime-node/store/client/lease.js';
import { suspendedMs } from '../../../../runtime-node/store/client/suspension.js';

afterEach(() => void vi.restoreAllMocks());

const lockFor = (expiresMs: number) =>
  createLease('job', leaseClock() + expiresMs, { moved: () => undefined, ended: () => undefined });

it('the signal is right when it is read after a pause, before any timer has run', () => {
  const locks = [lockFor(60_000), lockFor(60_000), lockFor(60_000)] as const;
  const heard = vi.fn();
  locks[0].signal.addEventListener('abort', heard);
  expect(locks[0].signal.aborted).toBe(false);

  vi.spyOn(performance, 'now').mockReturnValue(performance.now() + 60_001);

  expect(locks[0].signal.aborted).toBe(true);
  expect(heard).toHaveBeenCalledOnce();
  expect(() => locks[1].signal.throwIfAborted()).toThrow('its lease is over');
  expect(locks[2].signal.reason).toMatchObject({ code: 'lockDoesNotExist' });
});

it('a wall clock that is set does not end the lease', () => {
  const lock = lockFor(60_000);

  vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 3_600_000);

  expect(lock.signal.aborted).toBe(false);
});

it('a suspension of the machine counts, although the monotonic clock stood still', () => {
  const lock = lockFor(60_000);

  // Against that clock, the wall clock and the uptime have both gained two minutes.
  vi.spyOn(performance, 'now').mockReturnValue(performance.now() - 120_000);

  expect(lock.leftMs()).toBeLessThan(61_000);
  expect(suspendedMs()).toBeGreaterThan(119_000);
});
