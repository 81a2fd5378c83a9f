/** Mistakes in the lease clock, and in what reads show of expired keys. */

import { bugsOf, edit, under, type Bug } from './bug.js';

const TIMING = 'core/leases/timing.ts';
const CLOCK = 'core/partition/lease-clock.ts';
const KEY_VALUES = 'core/actors/key-values/key-values.ts';

const bug = bugsOf('services');

export const LEASE_CLOCK: readonly Bug[] = [
  under(
    'hot-keys',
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
    'hot-keys',
    bug(
      'lease-clock-runs-fast',
      'a leader counts the time twice on the lease clock',
      edit(TIMING, 'Math.max(0, now - origin - 1)', 'Math.max(0, 2 * (now - origin))'),
    ),
  ),
  under(
    'hot-keys',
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
    'hot-keys',
    bug(
      'expired-keys-on-later-pages',
      'the first page of a listing does not wait for the sweep',
      edit(KEY_VALUES, 'lapsed !== undefined || ahead || awaitsSweep', 'lapsed !== undefined || ahead'),
    ),
  ),
  under(
    'hot-keys',
    bug(
      'expiry-not-dated-back',
      'a key expires when the leader notices it, so a read of an earlier time shows it',
      edit('core/actors/expiry.ts', "space === 'key' && agoMs > 0", "space === 'key' && agoMs < 0"),
    ),
  ),
  under(
    'hot-keys',
    bug(
      'expiry-dated-too-early',
      'the history of a key says that it expired before it did',
      edit('core/actors/expiry.ts', 'turn.now.monotonic - endsAt - 1', 'turn.now.monotonic - endsAt + 100'),
    ),
  ),
];
