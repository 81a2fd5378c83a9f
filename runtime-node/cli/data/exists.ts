/** `wavetank exists`: says whether a key exists. */

import { Command } from 'commander';

import { infoJson, noKey, readOptions, withReadOptions, type ReadFlags } from './key-value.js';
import { done, no, PROCESS_IO, runService, type CommandIo } from '../shared/service.js';

export function existsCommand(io: CommandIo = PROCESS_IO): Command {
  return withReadOptions(new Command('exists').description('check whether a key exists').argument('<key>'))
    .addHelpText(
      'after',
      `
Exit codes: 0 it exists, 1 it does not, 2 bad arguments, 3 that version is no longer kept, 69 the cluster does not
answer.

Example:
  wavetank exists greeting && echo hello`,
    )
    .action((key: string, flags: ReadFlags) =>
      runService(io, flags, async ({ keys }) => {
        const found = await keys.stat(key, readOptions(flags));
        if (found === undefined) return no(noKey(key, flags), 'doesNotExist');
        return done(`${JSON.stringify(key)} exists, revision ${found.revision}`, 'exists', infoJson(found));
      }),
    );
}
