/** Files for `--system` that import the package, as those of users do. */

import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { projectFiles } from '../../runtime-node/cli/sim/new-files.js';
import { temporaryFolder } from '../runtime-node/adapter/support/temporary-folder.js';
import { defined } from '../support/defined.js';
import { MAIN } from './real-cluster.js';

export async function serviceFile(source: string): Promise<string> {
  const folder = await temporaryFolder();
  mkdirSync(join(folder, 'node_modules'));
  symlinkSync(join(MAIN, '../../../..'), join(folder, 'node_modules/wavetank'));
  symlinkSync(resolve('node_modules/fast-check'), join(folder, 'node_modules/fast-check'));
  writeFileSync(join(folder, 'service.ts'), source);
  return join(folder, 'service.ts');
}

export function registryFile(): Promise<string> {
  return serviceFile(defined(projectFiles('new', 'replicated-registry', '*')['service.ts']));
}
