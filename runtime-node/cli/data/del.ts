/** `wavetank del`: deletes a key. */

import { Command } from 'commander';

import { conditionsOf, refusedByCondition, withConditions, type ConditionFlags } from './conditions.js';
import { infoJson, noKey, withKeyValueOptions } from './key-value.js';
import { done, no, PROCESS_IO, runService, type CommandIo, type ServiceFlags } from '../shared/service.js';

export function delCommand(io: CommandIo = PROCESS_IO): Command {
  return withConditions(withKeyValueOptions(new Command('del').description('delete a key').argument('<key>')))
    .addHelpText(
      'after',
      `
Exit codes: 0 deleted, 1 there was no such key or a condition refused, 2 bad arguments, 3 unknown whether it was deleted,
69 the cluster does not answer.

Examples:
  wavetank del greeting
  wavetank del greeting --if-value hello`,
    )
    .action((key: string, flags: ServiceFlags & ConditionFlags) =>
      runService(io, flags, async ({ keys }) => {
        const result = await keys.delete(key, {
          ...conditionsOf(flags),
          ephemeral: flags.ephemeral === true,
        });
        if (result.conditionFailed) return refusedByCondition('delete', key, result);
        if (!result.deleted) return no(noKey(key), 'doesNotExist');
        return done(
          `deleted ${JSON.stringify(key)}, revision ${result.revision}`,
          'deleted',
          infoJson(result),
        );
      }),
    );
}
