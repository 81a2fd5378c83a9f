/** `wavetank set`: writes a key, with conditions and a time to live where they are asked for. */

import { Command } from 'commander';

import type { SetOptions } from '../../store/client/key-options.js';
import type { SetResult } from '../../store/client/keys.js';
import type { ValueInput } from '../../store/client/values.js';
import { wholeNumber } from '../shared/arguments.js';
import { conditionsOf, refusedByCondition, withConditions, type ConditionFlags } from './conditions.js';
import { infoJson, withKeyValueOptions } from './key-value.js';
import { refuseArguments } from '../shared/refuse.js';
import {
  done,
  PROCESS_IO,
  runService,
  type CommandIo,
  type ServiceFlags,
  type CommandResult,
} from '../shared/service.js';

interface SetFlags extends ServiceFlags, ConditionFlags {
  readonly null?: boolean;
  readonly expires?: number;
  /** Commander's name for `--no-revision`: true unless it is given. */
  readonly revision: boolean;
}

export function setCommand(io: CommandIo = PROCESS_IO): Command {
  const command = new Command('set')
    .description('write a key')
    .argument('<key>')
    .argument('[value]', 'the value, or - to read it from stdin');
  withKeyValueOptions(command)
    .option('--null', 'write no value (null), which is not the same as an empty one')
    .option('--expires <ms>', 'the time to live (default: no expiry)', wholeNumber('--expires', 1));
  return withConditions(command)
    .option('--no-revision', 'do not keep the replaced value in the history of the key')
    .addHelpText(
      'after',
      `
Exit codes: 0 written, 1 a condition refused, 2 bad arguments, 3 unknown whether it was written, 69 the cluster does
not answer.

Examples:
  wavetank set greeting hello
  wavetank set greeting hi --if-value hello
  wavetank set sessions/17 Ada --expires 60000 --ephemeral
  wavetank set photos/1 - < photo.jpg`,
    )
    .action(async (key: string, value: string | undefined, flags: SetFlags, self: Command) => {
      const input = await inputOf(value, flags, self);
      await runService(io, flags, async ({ keys }) =>
        tell(key, await keys.set(key, input, optionsOf(flags))),
      );
    });
}

async function inputOf(value: string | undefined, flags: SetFlags, command: Command): Promise<ValueInput> {
  if (flags.null === true) {
    if (value === undefined) return null;
    return refuseArguments(
      command,
      `either a value or --null, but not both: the value given is ${JSON.stringify(value)}`,
    );
  }
  if (value === undefined) return refuseArguments(command, "missing required argument 'value' (or --null)");
  return value === '-' ? readStdin() : value;
}

function optionsOf(flags: SetFlags): SetOptions {
  const { expires, revision, ephemeral } = flags;
  return {
    ...conditionsOf(flags),
    noRevision: !revision,
    ...(expires === undefined ? {} : { expiresMs: expires }),
    ephemeral: ephemeral === true,
  };
}

function tell(key: string, result: SetResult): CommandResult {
  if (!result.written) return refusedByCondition('set', key, result);
  return done(`set ${JSON.stringify(key)}, revision ${result.revision}`, 'set', infoJson(result));
}

async function readStdin(): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of process.stdin) chunks.push(chunk as Uint8Array);
  return Buffer.concat(chunks);
}
