/** Lets the tests run Prisma on the engine of the simulator, whose connections the recorder can see. */

import { createRequire } from 'node:module';
import type * as Engine from '../../../programs/prisma/engine.js';
import { ENGINE_VARIABLE } from '../../../programs/prisma/versions.js';
import type { Setup } from '../events.js';

const PRISMA_COMMAND = /[\\/]prisma(?:[\\/]build[\\/]\w+\.js)?$/;

export function swapPrismaEngine({ client, engine }: NonNullable<Setup['prisma']>): void {
  const { env } = process;
  // `prisma generate` would copy the file of this variable into the project.
  if (PRISMA_COMMAND.test(process.argv[1] ?? '')) {
    if (env[ENGINE_VARIABLE] === engine) Reflect.deleteProperty(env, ENGINE_VARIABLE);
    return;
  }
  const swapped = (env[ENGINE_VARIABLE] ??= engine);
  const dlopen = process.dlopen.bind(process);
  let library: object | undefined;
  process.dlopen = (module, file, ...rest) => {
    if (file !== swapped) return dlopen(module, file, ...rest);
    library ??= (createRequire(engine)(engine) as typeof Engine).engineLibrary(client);
    Object.assign(module, { exports: library });
  };
}
