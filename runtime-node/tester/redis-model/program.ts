/** The model of Redis as a program. */

import { extname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { codeAt } from '../programs/loader/code.js';
import { programOf, type Program, type ProgramOptions } from '../programs/program.js';

const HERE = fileURLToPath(import.meta.url);
const CODE = codeAt(join(HERE, '..', `server${extname(HERE)}`));

/**
 * A model of one Redis server on port 6379, with Lua scripts, transactions and pub/sub. A command that it lacks fails the run.
 * It keeps its data in memory, so by default its host is not killed and loses no power.
 */
export async function redis(options: Pick<ProgramOptions, 'faults'> = {}): Promise<Program> {
  return programOf(await Promise.resolve(CODE), {
    faults: ['network', 'pause', 'slow reader', 'clock'],
    ...options,
  });
}
