/** `npm run bank`: which seed is the first to find each planted mistake, and after how much CPU time. */

import { parseArgs } from 'node:util';
import { BUGS, LEGAL, type Bug } from './bugs.js';
import { compare, comparisonTable, type Comparison } from './compare.js';
import { hasOwnSystem, hunt } from './mutant.js';
import { jsonOf, lineOf, tableOf, type Result } from './results.js';
import { sweep } from './sweep.js';
import { secondsUntil, timeSweep } from './sweep-cost.js';
import {
  DEFAULT_SWEEP,
  describeRecords,
  formatRecords,
  foundBy,
  SWEEP_SEEDS,
  writeRecords,
  type SweepRecord,
  type SweepRecords,
} from './sweep-record.js';

const { values } = parseArgs({
  options: {
    bug: { type: 'string', multiple: true },
    category: { type: 'string' },
    every: { type: 'string', default: '1' },
    profile: { type: 'string' },
    'first-seed': { type: 'string', default: '1' },
    'max-seeds': { type: 'string' },
    jobs: { type: 'string', default: '1' },
    json: { type: 'boolean', default: false },
    legal: { type: 'boolean', default: false },
    guided: { type: 'boolean', default: false },
    recorded: { type: 'boolean', default: false },
    sweep: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
    write: { type: 'boolean', default: false },
    compare: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});

if (values.help) {
  console.log(`npm run bank -- [options]

Which seed of the simulator is the first to find each planted mistake, and after how much CPU time.

  --table           print the recorded results of the default sweep, and run nothing
  --bug ID          only this mistake; may be given more than once
  --category NAME   only the mistakes of a category
  --every N         only every Nth mistake
  --sweep           all in one process, in the default sweep: the first seed of \`wavetank sim --seeds N\` that fails
  --write           with --sweep: write the results to default-sweep.json
  --profile NAME    without --sweep: hunt the mistakes of the store in this profile; \`all\` is the default sweep
  --recorded        only the recorded seed of each; those that it no longer finds are hunted from the first seed on
  --first-seed N    where each hunt begins (1)
  --max-seeds N     where it gives up (5000; with --sweep ${SWEEP_SEEDS})
  --jobs N          processes at once, for mistakes that have one of their own (1)
  --guided          let a guide choose the scenarios by what the earlier ones reached
  --compare N       hunt N times both ways, from seeds that are far apart, and set the medians side by side
  --legal           the legal changes instead: none may be found
  --json            print JSON

Without --sweep each mistake has a process of its own and is hunted in its own profile, or in the default sweep if it has none.

Exit codes: 0 as it should be, 1 a mistake was not found or a legal change was, 2 bad arguments.`);
  process.exit(0);
}

const firstSeed = Number(values['first-seed']);
const maxSeeds = Number(values['max-seeds'] ?? (values.sweep ? SWEEP_SEEDS : 5_000));
const seeds = Array.from({ length: maxSeeds }, (_, i) => firstSeed + i);
const chosen = (values.legal ? LEGAL : BUGS).filter(
  ({ id, category }, place) =>
    (place + 1) % Number(values.every) === 0 &&
    (values.bug === undefined || values.bug.includes(id)) &&
    (values.category === undefined || values.category === category),
);
if (chosen.length === 0) {
  console.error('no such mistake in the bank; `npm run bank -- --table` lists all');
  process.exit(2);
}

if (values.table) {
  if (values.legal) {
    console.error('legal changes have no recorded results; use --legal --sweep to run them');
    process.exit(2);
  }
  const table = values.json
    ? formatRecords(chosen, DEFAULT_SWEEP).trimEnd()
    : describeRecords(chosen, DEFAULT_SWEEP);
  // The table is larger than the buffer of a pipe, so the process must not exit before it is written.
  await new Promise((resolve) => process.stdout.write(`${table}\n`, resolve));
  process.exit(0);
}

if (values.write && (!values.sweep || firstSeed !== 1 || values.legal)) {
  console.error('--write needs --sweep from seed 1 on: the record is of the default sweep');
  process.exit(2);
}

if (values.compare !== undefined) {
  const starts = { firstSeed, hunts: Number(values.compare), maxSeeds };
  const compared: Comparison[] = [];
  for (const bug of chosen) compared.push(await compare(bug, starts));
  console.log(values.json ? JSON.stringify(compared) : comparisonTable(compared, starts));
  process.exit(0);
}

const found = new Map<Bug, Result | undefined>();
if (values.sweep) await sweepChosen();
else {
  if (values.recorded) await tryRecorded();
  await huntOthers();
}
const results = new Map(chosen.map((bug) => [bug, found.get(bug)]));
console.log(values.json ? jsonOf(results) : tableOf(results, firstSeed));
process.exitCode = [...results.values()].some((result) => (result === undefined) !== values.legal) ? 1 : 0;

function tell(bug: Bug, result: Result | undefined): void {
  found.set(bug, result);
  if (!values.json) console.error(lineOf(bug, result, maxSeeds));
}

async function sweepChosen(): Promise<void> {
  let records: SweepRecords = DEFAULT_SWEEP;
  const keep = (...news: readonly (readonly [Bug, SweepRecord])[]): void => {
    records = { ...records, ...Object.fromEntries(news.map(([{ id }, record]) => [id, record])) };
    if (values.write) writeRecords(BUGS, records);
  };
  const costs = chosen.every(hasOwnSystem) ? [] : await timeSweep(seeds);
  await sweep({
    mutants: chosen,
    seeds,
    onFound: (bug, result) => {
      const { seed, property } = result;
      const seconds = hasOwnSystem(bug) ? (result.seconds ?? 0) : secondsUntil(costs, result);
      tell(bug, { ...result, seconds });
      keep([bug, { seed, property, seconds: Math.round(100 * seconds) / 100 }]);
    },
    onSeed: (seed, left, unsound) => {
      const why =
        unsound === undefined ? '' : `; without a mistake it breaks "${unsound}", so it counts for none`;
      if (!values.json) console.error(`seed ${seed} is done, ${left.length} are left${why}`);
      keep(...left.map((bug) => [bug, { seed }] as const));
    },
  });
  const missed = chosen.filter((bug) => !found.has(bug));
  keep(...missed.map((bug) => [bug, { seed: maxSeeds }] as const));
}

/** Those that the default sweep finds, each under its seed. */
async function tryRecorded(): Promise<void> {
  const seedOf = ({ id }: Bug): number => foundBy(DEFAULT_SWEEP, id) ?? 0;
  const known = chosen.filter((bug) => seedOf(bug) > 0);
  const recorded = [...new Set(known.map(seedOf))].sort((a, b) => a - b);
  await sweep({ mutants: known, seeds: recorded, seedOf, onFound: tell });
}

async function huntOthers(): Promise<void> {
  const queue = chosen.filter((bug) => !found.has(bug));
  await Promise.all(
    Array.from({ length: Number(values.jobs) }, async () => {
      for (let bug = queue.shift(); bug !== undefined; bug = queue.shift()) {
        const { profile } = values;
        const mutant = profile === undefined || hasOwnSystem(bug) ? bug : { ...bug, profile };
        tell(bug, await hunt(mutant, { seeds, guided: values.guided }));
      }
    }),
  );
}
