/** The profiles as `wavetank sim` lists them: in its help, and with `--profiles`. */

import { PROGRAM_PROFILES } from '../../../sim/processes/storms.js';
import { PLACES } from '../../../sim/store/entities/scenario.js';
import { describeProfile, profileNames } from '../../../sim/store/profiles/services.js';
import { MIX } from '../../../sim/system/storms.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { RUNTIME_SYSTEM } from '../../modules/trace-source.js';
import { STORE_SEEDS_PER_RUNTIME_SEED } from './runtime-sweep.js';

type Row = readonly [name: string, about: string];

export function profileHelp(): string {
  const rowsOf = (profiles: Readonly<Record<string, { readonly about: string }>>): readonly Row[] =>
    Object.entries(profiles).map(([name, { about }]) => [name, about]);
  return `A profile is a kind of scenario. By default the seeds take turns at several. --profiles lists all of a system.

Profiles of programs:
${table(rowsOf(PROGRAM_PROFILES))}

Profiles of entities, among others:
${table(rowsOf(PLACES))}

Profiles of machines, among others:
  ${[...new Set(MIX), 'chains'].join(', ')}

Without --system, the command tests Wavetank's own store. For every ${STORE_SEEDS_PER_RUNTIME_SEED} seeds, the default sweep then also runs one
with the real client, API, transport and log files. --system ${RUNTIME_SYSTEM} runs only those.`;
}

/** @param system undefined for the store. */
export function profileList(system: AnySystem | undefined, asJson: boolean): string {
  const rows: readonly Row[] =
    system === undefined
      ? profileNames.map((name) => [name, describeProfile(name)])
      : (system.profiles ?? []).map(({ name, about }) => [name, about]);
  if (asJson) return JSON.stringify({ profiles: rows.map(([name, about]) => ({ name, about })) });
  return rows.length === 0 ? 'The system has no profiles.' : table(rows);
}

function table(rows: readonly Row[]): string {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.map(([name, about]) => `  ${name.padEnd(width)}  ${about}`).join('\n');
}
