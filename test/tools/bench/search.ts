/** How well the search finds planted bugs: their shares of seeds, each kind of storm with the same CPU time, and guided sweeps next to plain ones. */

import { fileURLToPath } from 'node:url';
import { loadSystem } from '../../../runtime-node/tools/systems/load-system.js';
import { chooseVariant, runSystem, type AnySystem } from '../../../sim/index.js';
import { createGuide } from '../../../sim/sweep/guide.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { formOf } from '../../../sim/system/form-of.js';
import { MIX } from '../../../sim/system/storms.js';
import { PLANTED_BUGS } from '../planted/bugs.js';
import { fewestFailing } from '../planted/recorded.js';
import { failuresOf } from '../planted/share.js';
import type { Section } from './table.js';

const PROTOCOLS = ['raft', 'kafka-isr', 'redlock'];
const KINDS = [...new Set(MIX), 'chains'];
const CPU_SECONDS = 4;
/** Where the compared sweeps begin, and how long each is at most. */
const STARTS = [1, 1_001, 2_001, 3_001];
const MOST_SEEDS = 256;

async function loadBugs(): Promise<readonly (readonly [string, AnySystem])[]> {
  const bugs: (readonly [string, AnySystem])[] = [];
  for (const protocol of PROTOCOLS) {
    const file = new URL(`../../../../runtime-node/examples/gallery/${protocol}/system.ts`, import.meta.url);
    const system = await loadSystem(fileURLToPath(file));
    for (const bug of Object.keys(system.variants ?? {}))
      bugs.push([`${protocol}/${bug}`, chooseVariant(system, bug)]);
  }
  return bugs;
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export async function benchShares(): Promise<Section> {
  const rows: (string | number)[][] = [];
  const notes: string[] = [];
  for (const bug of PLANTED_BUGS) {
    const failing = (await failuresOf(bug)).map(({ seed }) => seed);
    rows.push([bug.name, bug.profile ?? 'default', bug.seeds, failing.length, failing[0] ?? '']);
    if (failing.length < fewestFailing(bug.name))
      notes.push(`${bug.name} has lost more than a third of the failing seeds that shares.csv records.`);
  }
  return {
    title: 'Seeds that find each planted bug',
    columns: ['Bug', 'Profile', 'Seeds', 'Failing', 'First'],
    rows,
    notes,
  };
}

export async function benchStorms(): Promise<Section> {
  const countFailures = (system: AnySystem): number => {
    let failures = 0;
    for (let seed = 1, until = cpuSeconds() + CPU_SECONDS; cpuSeconds() < until; seed += 1)
      if (runSystem(system, system.storm(seed)).verdict === 'invalid') failures += 1;
    return failures;
  };
  const rows = (await loadBugs()).map(([name, system]) => ({
    name,
    counts: KINDS.map((kind) => countFailures(chooseProfile(system, kind))),
  }));
  const found = KINDS.map((_, column) => rows.filter(({ counts }) => counts[column] !== 0).length);
  return {
    title: `Failing runs in ${CPU_SECONDS} CPU seconds, by kind of storm`,
    columns: ['bug', ...KINDS],
    rows: [...rows.map(({ name, counts }) => [name, ...counts]), [`bugs found, of ${rows.length}`, ...found]],
    notes: [],
  };
}

export async function benchGuidance(): Promise<Section> {
  const runsToFail = (system: AnySystem, from: number, isGuided: boolean): number => {
    const guide = createGuide(system, from);
    // The checks of each step change no run of these systems.
    const quick = { ...system, machineOf: formOf(system).shrinking.uncheckedMachineOf ?? system.machineOf };
    for (let number = 1; number < MOST_SEEDS; number += 1) {
      const scenario = isGuided ? guide.next(number) : system.storm(from + number - 1);
      const report = runSystem(quick, scenario);
      if (report.verdict === 'invalid') return number;
      guide.learn(scenario, report);
    }
    return MOST_SEEDS;
  };
  const rows = (await loadBugs()).map(([name, system]) => {
    const [plain = [], guided = []] = [false, true].map((isGuided) =>
      STARTS.map((from) => runsToFail(system, from, isGuided)),
    );
    return { name, plain, guided };
  });
  return {
    title: `Runs until the first failure, from the seeds ${STARTS.join(', ')}`,
    columns: ['bug', 'plain', 'guided'],
    rows: [
      ...rows.map(({ name, plain, guided }) => [name, plain.join(' '), guided.join(' ')]),
      ['all together', sum(rows.flatMap(({ plain }) => plain)), sum(rows.flatMap(({ guided }) => guided))],
    ],
    notes: [`A sweep that finds nothing counts as ${MOST_SEEDS} runs.`],
  };
}
