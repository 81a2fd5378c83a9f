/** `wavetank/fast-check`: scenarios as arbitraries of fast-check. The simulator itself does not load that library. */

export { fault, faultSchedule } from './faults.js';
export { networkConditions, workload } from './scenario.js';
export { scenario, storm, type Constraints } from '../store/arbitraries.js';
export { entitySystem, type EntitySystem, type EntitySystemOptions } from '../store/entities/system.js';
export type { EntityWorld, WorldProperties } from '../store/entities/application.js';
export type { Cluster } from './faults.js';
