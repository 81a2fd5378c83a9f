/** `npm run packages`: installs other people's packages below `dist`, runs them in the simulator, and compares the results with the manual's. */

import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { check } from '../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../runtime-node/support/own-task.js';
import { runSystem } from '../../../sim/system/run.js';
import { CASES, systemOf } from './systems.js';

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
  options: { seeds: { type: 'string', default: '20' }, story: { type: 'string' } },
  allowPositionals: true,
});
const seeds = Number(values.seeds);
if (!Number.isSafeInteger(seeds) || seeds < 1) throw new Error('--seeds takes a whole number of 1 or more');

// The old packages call `new Buffer`.
process.noDeprecation = true;
const cwd = import.meta.dirname;
writeFileSync(join(cwd, 'package.json'), JSON.stringify({ type: 'module', dependencies: VERSIONS }));
execFileSync('npm', ['install', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error'], {
  cwd,
  stdio: ['ignore', 'ignore', 'inherit'],
});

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
  const isAsReported = [...failing.keys()].join() === (CASES[name]?.breaks ?? '');
  console.log(
    `${name.padEnd(23)}${results.join('; ') || `${seeds} seeds pass`}${isAsReported ? '' : '  (the manual says otherwise)'}`,
  );
  if (!isAsReported) process.exitCode = 1;
}

async function tell(name: string, from: number): Promise<void> {
  const story = await check(await systemOf(name), { from, seeds: 1 }).catch(String);
  console.log(story ?? `seed ${from} of "${name}" passes`);
}

for (const name of positionals.length > 0 ? positionals : Object.keys(CASES))
  await (values.story === undefined ? sweep(name) : tell(name, Number(values.story)));
