/** The profiles as `wavetank sim --profiles` lists them. */

import type { AnySystem } from '../../../sim/system/system.js';

export type Row = readonly [name: string, about: string];

/** @param system undefined for the store. */
export async function profileList(system: AnySystem | undefined, asJson: boolean): Promise<string> {
  const rows: readonly Row[] =
    system === undefined
      ? await rowsOfStore()
      : (system.profiles ?? []).map(({ name, about }) => [name, about]);
  if (asJson) return JSON.stringify({ profiles: rows.map(([name, about]) => ({ name, about })) });
  return rows.length === 0 ? 'The system has no profiles.' : table(rows);
}

export function table(rows: readonly Row[]): string {
  const width = Math.max(...rows.map(([name]) => name.length));
  return rows.map(([name, about]) => `  ${name.padEnd(width)}  ${about}`).join('\n');
}

async function rowsOfStore(): Promise<readonly Row[]> {
  const { describeProfile, profileNames } = await import('../../../sim/store/profiles/services.js');
  return profileNames.map((name) => [name, describeProfile(name)]);
}
