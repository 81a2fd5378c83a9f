/** The modules that load and run code. */

import { loaders, type Loader } from '../loader/loader.js';
import { moduleApi } from '../loader/module-api.js';
import type { Modules } from './refusing.js';
import { workerModule } from './threads/worker.js';
import { vmModule } from './vm.js';

export const LOADER_MODULES: Modules = {
  worker_threads: workerModule,
  vm: vmModule,
  module: (process) => moduleApi(loaders.get(process) as Loader),
};
