/** The recorded result of a planted bug's sweep. `npm run bench -- shares` measures it again. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageFolder } from '../../../runtime-node/adapter/support/package-folder.js';

const FILE = 'test/tools/planted/shares.csv';

export interface Recorded {
  readonly profile: string;
  readonly seeds: number;
  readonly failing: number;
  /** The first seed that fails. */
  readonly first: number;
}

export function recordedOf(bug: string): Recorded {
  const row = readFileSync(join(packageFolder(), FILE), 'utf8')
    .split('\n')
    .map((line) => line.split(','))
    .find(([name]) => name === bug);
  if (row === undefined) throw new Error(`add ${bug} to ${FILE}`);
  const [, profile = '', seeds, failing, first] = row;
  return { profile, seeds: Number(seeds), failing: Number(failing), first: Number(first) };
}

/** With fewer failing seeds, the search has become worse for this bug. */
export function fewestFailing(bug: string): number {
  return Math.max(1, (2 * recordedOf(bug).failing) / 3);
}
