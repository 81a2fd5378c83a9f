/** `wavetank watch`: prints the changes of keys as they are committed. */

import { once } from 'node:events';
import { Command, Option } from 'commander';

import type { KeyChange } from '../../../core/watches/change.js';
import type { WatchScope } from '../../../core/watches/frames.js';
import type { WavetankClient } from '../../store/client/client.js';
import { wholeNumber } from '../shared/arguments.js';
import { moment, valueJson } from './key-value.js';
import {
  failure,
  PROCESS_IO,
  timeJson,
  timeText,
  withConnectionOptions,
  type ServiceFlags,
} from '../shared/service.js';
import { stopOnSignals } from '../shared/signals.js';

interface WatchFlags extends ServiceFlags {
  readonly key?: boolean;
  readonly range?: boolean;
  readonly start?: string;
  readonly end?: string;
  readonly keysOnly?: boolean;
  readonly from?: number;
  readonly count?: number;
}

export function watchCommand(): Command {
  const command = new Command('watch')
    .description('print the changes of keys as they are committed')
    .argument('<prefix>', "'' for all keys")
    .addOption(new Option('--key', 'watch exactly this key').conflicts(['range', 'start', 'end']))
    .option('--range', 'watch this key space, such as users, without deeper keys')
    .option('--start <key>', 'the first key of the range; implies --range')
    .option('--end <key>', 'the first key after the range; implies --range')
    .option('--keys-only', 'leave out the values')
    .option(
      '--from <time>',
      'begin with the changes after this time: ISO 8601, or milliseconds since 1970',
      (text) => moment(text, '--from'),
    )
    .option('--count <changes>', 'end after this many changes', wholeNumber('--count', 1))
    .option('--json', 'print one JSON object for each change');
  return withConnectionOptions(command)
    .addHelpText(
      'after',
      `
Once it is open, the watch continues on any node that answers, for as long as it takes, and across splits and
merges. Ctrl-C ends it.

Exit codes: 0 ended, 1 missed changes are no longer kept, 2 bad arguments, 69 the cluster does not answer.

Examples:
  wavetank watch users/
  wavetank watch greeting --key --count 1
  wavetank watch users --start users/a --end users/n --json`,
    )
    .action(async (name: string, flags: WatchFlags) => {
      try {
        await PROCESS_IO.with(flags, (client) => print(client, scopeOf(name, flags), flags));
      } catch (error) {
        const { text, json, exitCode } = failure(error);
        if (flags.json === true) PROCESS_IO.out(JSON.stringify({ ...json, exitCode }));
        else PROCESS_IO.complain(String(text));
        PROCESS_IO.exit(exitCode);
      }
    });
}

function scopeOf(name: string, { key, range, start, end }: WatchFlags): WatchScope {
  if (key === true) return { key: name };
  return (range ?? start ?? end) === undefined ? { prefix: name } : { keySpace: name, start, end };
}

async function print({ keys }: WavetankClient, scope: WatchScope, flags: WatchFlags): Promise<void> {
  const { keysOnly = false, from } = flags;
  const watch = keys.watch(scope, { keysOnly, ...(from === undefined ? {} : { from }) });
  await watch.opened;
  stopOnSignals(() => watch.close());
  if (process.stderr.isTTY) process.stderr.write('watching; Ctrl-C ends it\n');
  let printed = 0;
  for await (const change of watch) {
    const line = flags.json === true ? jsonLine(change) : textLine(change);
    if (!process.stdout.write(`${line}\n`)) await once(process.stdout, 'drain');
    printed += 1;
    if (printed === flags.count) return;
  }
}

function textLine({ kind, key, revision, value, expires }: KeyChange): string {
  const words = [kind, JSON.stringify(key), `revision ${revision}`];
  if (expires.wall !== 0 && kind !== 'expired') words.push(`until ${timeText(expires)}`);
  if (value === null) return words.join(' ');
  const text = valueJson(value)['value'];
  return `${words.join(' ')}: ${text === null ? `${value.length} bytes that are no text` : JSON.stringify(text)}`;
}

function jsonLine({
  kind,
  key,
  value,
  revision,
  expires,
  commitTimestamp,
  transactionId,
  origin,
  partition,
}: KeyChange): string {
  const times = {
    expires: timeJson(expires),
    commitTimestamp: timeJson(commitTimestamp),
    transactionId: timeJson(transactionId),
  };
  return JSON.stringify({ kind, key, ...valueJson(value), revision, ...times, origin, partition });
}
