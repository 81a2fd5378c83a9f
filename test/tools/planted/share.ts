/** Which seeds of its sweep find a planted bug. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runSweep } from '../../../runtime-node/service/sweep/sweep.js';
import { SAME_TWICE, type SweepFailure } from '../../../sim/sweep/report.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { EXCEPTION, IMPURE, INVALID_EFFECT, NOT_CARRIED } from '../../../sim/system/guard.js';
import { AUTHORED } from '../../../sim/world/authored.js';
import type { PlantedBug } from './bugs.js';

/** A system that fails in these ways is broken by something other than its planted bug. */
const MISUSE = [SAME_TWICE, EXCEPTION, IMPURE, INVALID_EFFECT, NOT_CARRIED, AUTHORED];

export async function failuresOf(
  { load, seeds, profile, breaks }: PlantedBug,
  from = 1,
): Promise<readonly SweepFailure[]> {
  const folder = await mkdtemp(join(tmpdir(), 'wavetank-planted-'));
  try {
    const system = await load(folder);
    const chosen = profile === undefined ? system : chooseProfile(system, profile);
    const { failures } = await runSweep(chosen, { from, seeds, keepGoing: true, quiet: true });
    return failures.filter(
      ({ verdict, property }) =>
        verdict === 'invalid' && (breaks?.test(property) ?? !MISUSE.includes(property)),
    );
  } finally {
    await rm(folder, { recursive: true, force: true });
  }
}
