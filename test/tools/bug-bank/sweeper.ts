/**
 * The main module of the process that holds all planted mistakes (`together.ts` copies this file beside them). It runs the
 * default sweep, seed after seed: first with the correct source, and then with every mistake that makes a difference there and
 * was not found yet.
 */

import { RECHECK_PERCENT, runTask } from '../../../runtime-node/service/sweep/task.js';
import { keyValueSystem, scenarioOf } from '../../../sim/index.js';
import { ALL_PROFILES } from '../../../sim/store/profiles/profiles.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { breachByThrow, breachOf, type Breach } from './breach.js';
import { partedAtStart, partedIn, planted } from './planted.js';

/** The order to the process: the next seeds, and the mistakes that are hunted. */
export interface SweepOrder {
  readonly seeds: readonly number[];
  readonly mistakes: readonly number[];
  /** The mistakes that have already been tried on the first seed. */
  readonly tried: readonly number[];
  /** The one seed under which each mistake is tried, by its place in `mistakes`; under all of them when absent. */
  readonly only?: readonly number[];
}

/** The reports of the process, one line of JSON each. */
export type SweepNews =
  /** These mistakes cannot be hunted in this process. */
  | { readonly type: 'apart'; readonly mistakes: readonly number[] }
  | {
      readonly type: 'seed';
      readonly seed: number;
      /** The failure of the correct source under this seed. The seed then says nothing about mistakes. */
      readonly unsound?: string;
      /** How many mistakes make a difference. */
      readonly parted: number;
    }
  | { readonly type: 'trying'; readonly seed: number; readonly mistake: number }
  | {
      readonly type: 'found';
      readonly seed: number;
      readonly mistake: number;
      readonly property: string;
      readonly detail: string;
    }
  | { readonly type: 'end' };

const say = (news: SweepNews): void => void process.stdout.write(`${JSON.stringify(news)}\n`);

const system = {
  ...keyValueSystem(),
  storm: (seed: number) => scenarioOf(ALL_PROFILES, seed),
} as unknown as AnySystem;

function trySeed(seed: number): Breach | undefined {
  let breach: Breach | undefined;
  try {
    runTask(
      { seeds: [seed] },
      system,
      { recheckPercent: RECHECK_PERCENT, from: seed },
      (result) => void (breach = breachOf(result)),
    );
  } catch (error) {
    return breachByThrow(error);
  }
  return breach;
}

const order = JSON.parse(process.argv[2] ?? '') as SweepOrder;
const open = new Set(order.mistakes);
const seedOf = new Map(order.mistakes.map((mistake, i) => [mistake, order.only?.[i]]));
const atStart = partedAtStart();
if (atStart.size > 0) say({ type: 'apart', mistakes: [...atStart] });
for (const mistake of atStart) open.delete(mistake);

for (const [place, seed] of order.seeds.entries()) {
  if (open.size === 0) break;
  let unsound: string | undefined;
  const here =
    order.only === undefined ? open : new Set([...open].filter((mistake) => seedOf.get(mistake) === seed));
  const parted = partedIn(here, () => (unsound = trySeed(seed)?.property));
  say({ type: 'seed', seed, parted: parted.size, ...(unsound === undefined ? {} : { unsound }) });
  if (unsound !== undefined) continue;
  for (const mistake of parted) {
    if (place === 0 && order.tried.includes(mistake)) continue;
    say({ type: 'trying', seed, mistake });
    planted.number = mistake;
    const breach = trySeed(seed);
    planted.number = 0;
    if (breach === undefined) continue;
    open.delete(mistake);
    say({ type: 'found', seed, mistake, ...breach });
  }
}
say({ type: 'end' });
