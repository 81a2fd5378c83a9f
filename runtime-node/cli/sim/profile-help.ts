/** The profiles of all products, in the help of `wavetank sim`. */

import { PROGRAM_PROFILES } from '../../../sim/tester/processes/storms.js';
import { PLACES } from '../../../sim/store/entities/scenario.js';
import { MIX } from '../../../sim/system/storms.js';
import { RUNTIME_SYSTEM } from '../../service/modules/trace-source.js';
import { table, type Row } from './profile-list.js';
import { STORE_SEEDS_PER_RUNTIME_SEED } from './runtime-sweep.js';

export function profileHelp(): string {
  const rowsOf = (profiles: Readonly<Record<string, { readonly about: string }>>): readonly Row[] =>
    Object.entries(profiles).map(([name, { about }]) => [name, about]);
  return `A profile is a kind of scenario. By default the seeds take turns at several. --profiles lists all of a system.

Profiles of programs:
${table(rowsOf(PROGRAM_PROFILES))}

Profiles of entities, among others:
${table(rowsOf(PLACES))}

Profiles of machines, among others:
  ${[...new Set(MIX), 'chains', 'lasting'].join(', ')}

Without --system, the command tests Wavetank's own store. For every ${STORE_SEEDS_PER_RUNTIME_SEED} seeds, the default sweep then also runs one
with the real client, API, transport and log files. --system ${RUNTIME_SYSTEM} runs only those.`;
}
