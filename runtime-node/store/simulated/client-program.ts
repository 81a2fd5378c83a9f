/**
 * The client program for simulating Wavetank's own runtime (`runtime-system.ts`). It makes all kinds of call at the same time, and
 * tells the checks what the real client has answered.
 */

import { repeat } from './callers/caller.js';
import { transact, useRegister, watch } from './callers/keys.js';
import { useShelves } from './callers/listings.js';
import { holdAsKnownOwner, holdAsNewOwner, reportHandles } from './callers/locks.js';
import { useMirror } from './callers/mirrors.js';
import { runScripts } from './callers/scripts.js';
import { runSeries } from './callers/series.js';

await Promise.all([
  repeat(useRegister, 1_200),
  repeat(transact, 2_500),
  repeat(runScripts, 2_000),
  repeat(watch, 200),
  process.env['HAS_MIRRORS'] === 'true' && repeat(useMirror, 1_000),
  repeat(useShelves, 700),
  repeat(holdAsNewOwner, 1_000),
  repeat(holdAsKnownOwner, 400),
  reportHandles(),
  repeat(runSeries, 300),
  repeat(runSeries, 300),
]);
