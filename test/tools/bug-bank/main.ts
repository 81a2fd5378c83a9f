/** `npm run bank`: which seed is the first to find each planted mistake, and after how much CPU time. */

import { parseArgs } from 'node:util';
import { BUGS, LEGAL, type Bug } from './bugs.js';
import { compare, comparisonTable, type Comparison } from './compare.js';
import { GUARDS } from './guards.js';
import { hasOwnSystem, hunt } from './mutant.js';
import { OUT_OF_REACH } from './out-of-reach.js';
import { reseed } from './reseed.js';
import { jsonOf, lineOf, tableOf, type Result } from './results.js';
import { sweep } from './sweep.js';
import {
  cleanCommit,
  describeSample,
  drawSample,
  readSample,
  SAMPLE_SIZE,
  SWEEP_SEEDS,
  writeSample,
  type Sample,
} from './sample.js';

const { values } = parseArgs({
  options: {
    bug: { type: 'string', multiple: true },
    category: { type: 'string' },
    every: { type: 'string' },
    profile: { type: 'string' },
    'first-seed': { type: 'string' },
    'max-seeds': { type: 'string' },
    jobs: { type: 'string' },
    json: { type: 'boolean', default: false },
    legal: { type: 'boolean', default: false },
    guided: { type: 'boolean', default: false },
    sample: { type: 'boolean', default: false },
    sweep: { type: 'boolean', default: false },
    table: { type: 'boolean', default: false },
    size: { type: 'string' },
    draw: { type: 'string' },
    compare: { type: 'string' },
    reseed: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
});

if (values.help) {
  console.log(`npm run bank -- [options]

Which seed of the simulator is the first to find each planted mistake, and after how much CPU time.

  --table           print the result of the last sample, and run nothing
  --sample          run the default sweep with a random sample of the mistakes, and write sample.json
  --size N          with --sample: so many mistakes (${SAMPLE_SIZE})
  --draw TEXT       with --sample: the seed of the choice (the commit)
  --bug ID          only this mistake; may be given more than once
  --category NAME   only the mistakes of a category
  --every N         only every Nth mistake
  --sweep           all in one process, in the default sweep: the first seed of \`wavetank sim --seeds N\` that fails
  --profile NAME    without --sweep: hunt the mistakes of the store in this profile; \`all\` is the default sweep
  --first-seed N    where each hunt begins (1)
  --max-seeds N     where it gives up (5000; with --sweep, --sample or --reseed ${SWEEP_SEEDS})
  --jobs N          processes at once, for mistakes that have one of their own (1)
  --guided          let a guide choose the scenarios by what the earlier ones reached
  --compare N       hunt N times both ways, from seeds that are far apart, and set the medians side by side
  --reseed NAME     give this scenario of traces/scenarios the first seed with which it finds its mistake
  --legal           the legal changes instead: none may be found
  --json            print JSON

Without --sweep each mistake has a process of its own and is hunted in its own profile, or in the default sweep if it has none.

Exit codes: 0 as it should be, 1 a mistake was not found or a legal change was, 2 bad arguments.`);
  process.exit(0);
}

const firstSeed = countOf('first-seed', 1);
const isShort = values.sweep || values.sample || values.reseed !== undefined;
const maxSeeds = countOf('max-seeds', isShort ? SWEEP_SEEDS : 5_000);
const seeds = Array.from({ length: maxSeeds }, (_, i) => firstSeed + i);
const chosen = (values.legal ? LEGAL : BUGS).filter(
  ({ id, category }, place) =>
    (place + 1) % countOf('every', 1) === 0 &&
    (values.bug === undefined || values.bug.includes(id)) &&
    (values.category === undefined || values.category === category),
);
if (chosen.length === 0) refuse('no such mistake in the bank; they are in test/tools/bug-bank/bugs');
if (
  (values.table || values.sample) &&
  (values.legal ||
    chosen.length < BUGS.length ||
    firstSeed !== 1 ||
    values.guided ||
    values.profile !== undefined)
)
  refuse(
    'the sample is of the whole bank and the default sweep: it takes only --size, --draw and --max-seeds',
  );

const found = new Map<Bug, Result | undefined>();
if (values.table || values.sample) {
  const sample = values.sample ? await renewSample() : readSample();
  console.log(values.json ? JSON.stringify(sample) : `${describeSample(sample)}\n\n${OUT_OF_REACH}`);
} else if (values.reseed !== undefined) {
  const guard = GUARDS.find(({ scenario }) => scenario === values.reseed);
  const seed = await reseed(guard ?? refuse('no such scenario; they are in guards.ts'), seeds);
  console.log(
    `${values.reseed}: ${seed === undefined ? `none of ${maxSeeds} seeds finds the mistake` : `seed ${seed}`}`,
  );
  process.exitCode = seed === undefined ? 1 : 0;
} else if (values.compare !== undefined) {
  const starts = { firstSeed, hunts: countOf('compare', 1), maxSeeds };
  const compared: Comparison[] = [];
  for (const bug of chosen) compared.push(await compare(bug, starts));
  console.log(values.json ? JSON.stringify(compared) : comparisonTable(compared, starts));
} else {
  await (values.sweep ? sweepAll(chosen) : huntEach());
  const results = new Map(chosen.map((bug) => [bug, found.get(bug)]));
  console.log(values.json ? jsonOf(results) : tableOf(results, firstSeed));
  process.exitCode = [...results.values()].some((result) => (result === undefined) !== values.legal) ? 1 : 0;
}

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

function countOf(flag: keyof typeof values, usual: number): number {
  const count = Number(values[flag] ?? usual);
  return Number.isSafeInteger(count) && count >= 1
    ? count
    : refuse(`--${flag} wants a whole number of 1 or more`);
}

function tell(bug: Bug, result: Result | undefined): void {
  found.set(bug, result);
  if (!values.json) console.error(lineOf(bug, result, maxSeeds));
}

async function renewSample(): Promise<Sample> {
  const commit = cleanCommit() ?? refuse('the result names its commit: commit your changes first');
  const { draw = commit } = values;
  const drawn = drawSample(BUGS, countOf('size', SAMPLE_SIZE), draw);
  await sweepAll(drawn);
  const mistakes = drawn.map((bug) => {
    const result = found.get(bug);
    return { id: bug.id, ...(result && { seed: result.seed, property: result.property }) };
  });
  const sample = { commit, draw, bank: BUGS.length, seeds: maxSeeds, mistakes };
  writeSample(sample);
  return sample;
}

async function sweepAll(mutants: readonly Bug[]): Promise<void> {
  await sweep({
    mutants,
    seeds,
    onFound: tell,
    onSeed: (seed, left, unsound) => {
      const why =
        unsound === undefined ? '' : `; without a mistake it breaks "${unsound}", so it counts for none`;
      if (!values.json) console.error(`seed ${seed} is done, ${left.length} are left${why}`);
    },
  });
}

async function huntEach(): Promise<void> {
  const queue = [...chosen];
  await Promise.all(
    Array.from({ length: countOf('jobs', 1) }, async () => {
      for (let bug = queue.shift(); bug !== undefined; bug = queue.shift()) {
        const { profile } = values;
        const mutant = profile === undefined || hasOwnSystem(bug) ? bug : { ...bug, profile };
        tell(bug, await hunt(mutant, { seeds, guided: values.guided }));
      }
    }),
  );
}
