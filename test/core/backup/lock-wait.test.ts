import { expect, it } from 'vitest';

import { lockWaitFor } from '../../../core/backup/lock-wait.js';

it.each([
  ['the longest lease', { longestMs: 300_000, heldMs: 0, hasLocks: true }, 300_000],
  [
    'a longer lease from before the upgrade that is held',
    { longestMs: 5_000, heldMs: 9_000, hasLocks: true },
    9_000,
  ],
  ['a lease of an hour', { longestMs: 3_600_000, heldMs: 0, hasLocks: false }, 3_600_000],
  ['a minute if no lock was ever used', { longestMs: 0, heldMs: 0, hasLocks: false }, 60_000],
])('locks wait for %s', (_, leases, waitMs) => {
  expect(lockWaitFor(leases, undefined)).toEqual({ type: 'Known', waitMs });
});

it.each([
  ['above an hour', { longestMs: 3_600_001, heldMs: 0, hasLocks: true }],
  ['that an earlier release has not recorded', { longestMs: 0, heldMs: 5_000, hasLocks: true }],
])('the operator decides about a lease %s', (_, leases) => {
  expect(lockWaitFor(leases, undefined).type).toBe('Undecided');
  expect(lockWaitFor(leases, 0)).toEqual({ type: 'Known', waitMs: 0 });
});
