/** `wavetank extend`: gives a key a new time to live. */

import { Command } from 'commander';

import { wholeNumber } from '../shared/arguments.js';
import { conditionsOf, refusedByCondition, withConditions, type ConditionFlags } from './conditions.js';
import { infoJson, noKey, withKeyValueOptions } from './key-value.js';
import { done, no, PROCESS_IO, runService, type CommandIo, type ServiceFlags } from '../shared/service.js';

export function extendCommand(io: CommandIo = PROCESS_IO): Command {
  const command = new Command('extend')
    .description('give a key a new time to live, from now')
    .argument('<key>')
    .argument(
      '<ms>',
      'the new time to live; it may be shorter than the remaining one',
      wholeNumber('<ms>', 1),
    );
  return withConditions(withKeyValueOptions(command))
    .addHelpText(
      'after',
      `
Exit codes: 0 extended, 1 there is no such key or a condition refused, 2 bad arguments, 3 unknown whether it was extended,
69 the cluster does not answer.

Example:
  wavetank extend sessions/17 60000`,
    )
    .action((key: string, ms: number, flags: ServiceFlags & ConditionFlags) =>
      runService(io, flags, async ({ keys }) => {
        const result = await keys.extend(key, ms, {
          ...conditionsOf(flags),
          ephemeral: flags.ephemeral === true,
        });
        if (result.conditionFailed) return refusedByCondition('extend', key, result);
        if (!result.extended) return no(noKey(key), 'doesNotExist');
        return done(`${JSON.stringify(key)} lives for ${ms} ms from now`, 'extended', infoJson(result));
      }),
    );
}
