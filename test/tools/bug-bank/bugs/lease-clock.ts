/** Mistakes in the lease clock, and in what reads show of expired keys. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const TIMING = 'core/leases/timing.ts';
const CLOCK = 'core/partition/lease-clock.ts';
const KEY_VALUES = 'core/actors/key-values/key-values.ts';

const bug = bugsOf('services');

export const LEASE_CLOCK: readonly Bug[] = [
  under(
    'expiries',
    bug(
      'lease-begins-again',
      'a new leader gives every lease its whole length again',
      edit(
        TIMING,
        'leftMs === undefined || origin === undefined',
        'leftMs === undefined || origin === undefined || leftMs > 0',
      ),
    ),
  ),
  under(
    'expiries',
    bug(
      'lease-clock-runs-fast',
      'a leader counts the time twice on the lease clock',
      edit(TIMING, 'Math.max(0, now - origin - 1)', 'Math.max(0, 2 * (now - origin))'),
    ),
  ),
  under(
    'expiries',
    bug(
      'lease-of-an-older-mark',
      'a lease counts from the mark before its entry',
      edit(CLOCK, 'const mark = marks[low];', 'const mark = marks[Math.max(0, low - 1)];'),
    ),
  ),
  under(
    'ranges',
    bug(
      'moved-lease-begins-again',
      'a key has its whole time to live again at the target of a move',
      edit(
        'core/partition/ranges/export.ts',
        '(leftOf(clock, entry) ?? entry.expiresMs)',
        'Math.max(leftOf(clock, entry) ?? 0, entry.expiresMs)',
      ),
    ),
  ),
  under(
    'expiries',
    bug(
      'expired-keys-on-later-pages',
      'the first page of a listing does not wait for the sweep',
      edit(KEY_VALUES, 'lapsed !== undefined || ahead || awaitsSweep', 'lapsed !== undefined || ahead'),
    ),
  ),
  under(
    'expiries',
    bug(
      'expiry-not-dated-back',
      'a key expires when the leader notices it, so a read of an earlier time shows it',
      edit('core/actors/expiry.ts', "space === 'key' && agoMs > 0", "space === 'key' && agoMs < 0"),
    ),
  ),
  under(
    'expiries',
    bug(
      'expiry-dated-too-early',
      'the history of a key says that it expired before it did',
      edit('core/actors/expiry.ts', 'turn.now.monotonic - endsAt - 1', 'turn.now.monotonic - endsAt + 100'),
    ),
  ),
  under(
    'expiries',
    bug(
      'write-passes-an-expiry',
      'a write advances the time of the partition past the end of a key that is not swept yet',
      edit(
        'core/actors/consensus/execute.ts',
        '  if (opened.submitted === 1) expireKeysFirst(turn, opened);\n',
        '',
      ),
    ),
  ),
  under(
    'months',
    bug(
      'no-ticks',
      'leaders never tick, so every restart begins every lease again',
      edit(
        'core/actors/consensus/ticks.ts',
        'const endsSoon =',
        'if (firstEnd !== NEVER) return undefined;\n  const endsSoon =',
      ),
    ),
  ),
  under(
    'months',
    bug(
      'timer-begins-again',
      'a new owner gives every timer its whole delay again',
      edit(
        'core/actors/entities/timers.ts',
        '? leaseClockOf(turn, group) : 0',
        '? 0 * leaseClockOf(turn, group) : 0',
      ),
    ),
  ),
  under(
    'months',
    bug(
      'ended-leases-stay-armed',
      'a leader never forgets a lease that has ended',
      edit('core/leases/leases.ts', 'armed: mapDelete(leases.armed, space + name),', 'armed: leases.armed,'),
    ),
  ),
];
