/** Prints as JSON how many KB three simulated nodes and their simulator allocate for one operation of each row that is named. */

import { countAllocation } from './allocation.js';
import { rowNamed } from './counted-rows.js';
import { countSimulated, startSimulatedCluster } from './simulated-counts.js';

const OPERATIONS = 300;

const world = startSimulatedCluster();
const allocated = countAllocation();
const kilobytes: Record<string, number> = {};
for (const name of process.argv.slice(2)) {
  const before = allocated();
  countSimulated(world, rowNamed(name), OPERATIONS);
  kilobytes[name] = Math.round((allocated() - before) / OPERATIONS / 1_024);
}
process.stdout.write(JSON.stringify(kilobytes));
