/** Simulates upgrades from an earlier release: `node dist/test/upgrades/sweep.js [COUNT] [FIRST SEED] [ITS CLUSTER VERSION]`. */

import { runSystem } from '../../sim/index.js';
import { upgradeSystem } from '../tools/upgrades/system.js';
import { loadRelease, RELEASE_COMMITS, type ReleaseNumber } from './release.js';

const [count = 100, first = 1, release = 9] = process.argv.slice(2).map(Number);
if (
  ![count, first].every((number) => Number.isSafeInteger(number) && number > 0) ||
  !(release in RELEASE_COMMITS)
) {
  process.stderr.write(
    'give the number of seeds and the first seed, as whole numbers of 1 or more, and the release as a cluster version from 1 to 9\n',
  );
  process.exit(2);
}

const system = upgradeSystem(await loadRelease(release as ReleaseNumber));
const reached = new Map(system.sometimes.map((feature) => [feature, 0]));
let failed = 0;
for (let seed = first; seed < first + count; seed += 1) {
  const report = runSystem(system, system.storm(seed));
  for (const [feature, runs] of reached) if (feature in report.reached) reached.set(feature, runs + 1);
  if ((seed - first + 1) % 50 === 0) process.stdout.write(`${seed - first + 1} seeds are done\n`);
  if (report.verdict === 'valid') continue;
  failed += 1;
  const { failure, excuse = '' } = report;
  const why =
    failure === undefined
      ? excuse
      : `${failure.property}, at ${Math.floor(failure.atUs / 1_000)} ms: ${failure.detail}`;
  process.stdout.write(`seed ${seed} is ${report.verdict}: ${why}\n`);
}
for (const [feature, runs] of reached) process.stdout.write(`${runs} runs: ${feature}\n`);
process.stdout.write(`${count - failed} of ${count} seeds are valid\n`);
process.exitCode = failed === 0 ? 0 : 1;
