/** The model of Redis as a program. */

import { existsSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { bundleProgram, type Bundle } from '../bundle.js';
import { programOf, type Program, type ProgramOptions } from '../program.js';

/** Without `process`, the Lua engine loads none of its code for files and terminals. The setting prints 1.0 as "1", as Lua 5.1 does. */
const DEFINE = {
  process: 'undefined',
  'process.env.FENGARICONF': JSON.stringify('{"LUA_COMPAT_FLOATSTRING":true}'),
};

let bundle: Promise<Bundle> | undefined;

/**
 * A model of one Redis server on port 6379, with Lua scripts, transactions and pub/sub. A command that it lacks fails the run.
 * It keeps its data in memory, so by default its host is not killed and loses no power.
 */
export async function redis(options: Pick<ProgramOptions, 'faults'> = {}): Promise<Program> {
  const built = fileURLToPath(new URL('./server.js', import.meta.url));
  bundle ??= bundleProgram(existsSync(built) ? built : built.replace(/js$/, 'ts'), { define: DEFINE });
  return programOf(await bundle, { faults: ['network', 'pause', 'slow reader', 'clock'], ...options });
}
