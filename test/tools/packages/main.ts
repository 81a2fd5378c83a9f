/** `npm run packages`: installs other people's packages below `dist`, runs them in the simulator, and compares the results with the manual's. */

import { parseArgs } from 'node:util';
import { check } from '../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../runtime-node/adapter/support/own-task.js';
import { runSystem } from '../../../sim/system/run.js';
import { installDatabasePackages } from './databases/install.js';
import { runOutside } from './databases/outside.js';
import { DATABASE_CASES } from './databases/systems.js';
import { install } from './install.js';
import { caseOf, CASES, systemOf, type Case } from './systems.js';

const VERSIONS = {
  democracy: '3.1.3',
  ioredis: '5.11.1',
  liferaft: '1.0.0',
  memdown: '1.4.1',
  'rate-limiter-flexible': '11.7.1',
  redis: '6.4.0',
  'redis-semaphore': '5.8.0',
  redlock: '5.0.0-beta.2',
  'safe-redis-leader': '0.0.6',
  scuttlebutt: '5.6.15',
  ws: '8.23.4',
  'y-websocket': '2.1.0',
  yjs: '13.6.33',
};

const { values, positionals } = parseArgs({
  options: {
    seeds: { type: 'string', default: '20' },
    story: { type: 'string' },
    databases: { type: 'boolean', default: false },
    outside: { type: 'boolean', default: false },
  },
  allowPositionals: true,
});
const seeds = Number(values.seeds);
if (!Number.isSafeInteger(seeds) || seeds < 1) throw new Error('--seeds takes a whole number of 1 or more');

// The old packages call `new Buffer`.
process.noDeprecation = true;
const names =
  positionals.length > 0
    ? positionals
    : Object.keys(values.databases || values.outside ? DATABASE_CASES : CASES);
if (names.some((name) => name in CASES)) install(import.meta.dirname, VERSIONS);
if (names.some((name) => name in DATABASE_CASES)) installDatabasePackages();

async function sweep(name: string): Promise<void> {
  const system = await systemOf(name);
  const failing = new Map<string, number[]>();
  for (let seed = 1; seed <= seeds; seed += 1) {
    const { failure, verdict } = await inOwnTask(() => runSystem(system, system.storm(seed)));
    const what = failure?.property ?? 'a run has a verdict';
    if (verdict !== 'valid') failing.set(what, [...(failing.get(what) ?? []), seed]);
  }
  const results = [...failing].map(
    ([what, all]) => `${all.length} of ${seeds} seeds break "${what}", first seed ${all[0]}`,
  );
  report(name, results.join('; ') || `${seeds} seeds pass`, [...failing.keys()], caseOf(name).breaks);
}

async function confirm(name: string): Promise<void> {
  const chosen = DATABASE_CASES[name];
  if (chosen === undefined)
    throw new Error(`--outside takes only these cases: ${Object.keys(DATABASE_CASES).join(', ')}`);
  const findings = await runOutside(chosen);
  const results = [...findings].map(([what, detail]) => `breaks "${what}": ${detail}`);
  report(name, results.join('; ') || 'passes', [...findings.keys()], chosen.breaksOutside ?? chosen.breaks);
}

function report(
  name: string,
  result: string,
  broken: readonly string[],
  reported: Case['breaks'] = [],
): void {
  // A program that waits for ever is said to hang if it has no socket or timer left.
  const properties = new Set(broken.map((what) => (what === 'no program hangs' ? 'liveness' : what)));
  const isAsReported = [...properties].toSorted().join() === [reported].flat().toSorted().join();
  console.log(`${name.padEnd(23)}${result}${isAsReported ? '' : '  (the manual says otherwise)'}`);
  if (!isAsReported) process.exitCode = 1;
}

async function tell(name: string, from: number): Promise<void> {
  const story = await check(await systemOf(name), { from, seeds: 1 }).catch(String);
  console.log(story ?? `seed ${from} of "${name}" passes`);
}

for (const name of names)
  if (values.outside) await confirm(name);
  else await (values.story === undefined ? sweep(name) : tell(name, Number(values.story)));
