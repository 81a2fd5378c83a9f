/** How far the first failure of a protocol's planted bug shrinks. */

import { runSystem, shrinkRun } from '../../../sim/index.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import { defined } from '../../support/defined.js';
import { PLANTED_BUGS, type PlantedBug } from './bugs.js';

export const PROTOCOL_BUGS: readonly PlantedBug[] = PLANTED_BUGS.filter(({ name }) =>
  /^(raft|kafka-isr|redlock|paxos|two-phase-commit|gossip|caspaxos|viewstamped)\//.test(name),
);

/** The goals, in events. */
export const SHRUNK_EVENTS = { median: 40, most: 120 } as const;

export interface ShrunkSize {
  readonly events: number;
  /** The verdict of the same schedule without the bug. Undefined if the bug is no variant of its system. */
  readonly withoutBug: string | undefined;
}

export async function shrunkSizeOf({ load, profile, seeds }: PlantedBug): Promise<ShrunkSize> {
  const system = await load('');
  const chosen = profile === undefined ? system : chooseProfile(system, profile);
  const quick = { ...system, machineOf: defined(formOf(system).shrinking.uncheckedMachineOf) };
  const seed = Array.from({ length: seeds }, (_, i) => i + 1).find(
    (each) => runSystem(quick, chosen.storm(each)).verdict === 'invalid',
  );
  const { size, scenario } = defined(shrinkRun(system, chosen.storm(defined(seed))));
  const { variant, ...correct } = scenario;
  return {
    events: defined(size.events),
    withoutBug: variant === undefined ? undefined : runSystem(system, correct).verdict,
  };
}
