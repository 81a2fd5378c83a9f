/** `wavetank/fast-check`: scenarios as arbitraries of fast-check. The simulator itself does not load that library. */

export { fault, faultSchedule } from './faults.js';
export { networkConditions, scenario, workload, type Constraints } from './scenario.js';
export { storm } from './storm.js';
export { entitySystem, type EntitySystemOptions } from '../store/entities/system.js';
export * from './deprecated.js';
