/** The entry of a sweep's worker threads. They load their system as the command does. */

import { serveSweep } from '../../service/sweep/worker.js';
import { loadSystem } from './load-system.js';

await serveSweep(({ systemFile, profile, threads, variant }) =>
  loadSystem(systemFile, profile, threads, variant),
);
