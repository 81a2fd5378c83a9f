/** `wavetank retention`, `wavetank compact` and `wavetank erase`: what the cluster keeps, and giving space back. */

import { Command, InvalidArgumentError } from 'commander';

import type { RetentionPolicy } from '../../../core/partition/mvcc/policies.js';
import type { PoliciesAnswer } from '../../protocol/retention-answers.js';
import { wholeNumber } from '../shared/arguments.js';
import { askOf, EXIT_CODES, tell, withAskOptions, type AskFlags } from './members.js';
import { refuseArguments } from '../shared/refuse.js';
import { table } from '../../support/table.js';
import { compactAll, eraseEverywhere, isDone, listPolicies, post } from './retention-requests.js';

interface SetFlags extends AskFlags {
  readonly keepRevisions?: number;
  readonly keepFor?: number;
  readonly removeAfter?: number;
}

/** Largest first. */
const UNITS_MS = { d: 86_400_000, h: 3_600_000, m: 60_000, s: 1_000, ms: 1 } as const;

export function retentionCommand(): Command {
  const command = withAskOptions(
    new Command('retention').description('show or change how long history and deleted keys are kept'),
  )
    .addHelpText(
      'after',
      `
The policy with the longest matching prefix applies. Without one, the settings of the nodes do.
${EXIT_CODES}

Examples:
  wavetank retention
  wavetank retention set jobs/ --keep-revisions 1 --remove-after 1h
  wavetank retention set audit/ --keep-revisions 0
  wavetank retention remove jobs/`,
    )
    .action(list);
  const set = withAskOptions(
    new Command('set').description('set the whole policy of a prefix; an omitted flag or 0 means no limit'),
  )
    .argument('<prefix>', 'the prefix of keys and locks; "" for all')
    .option(
      '--keep-revisions <n>',
      'keep this many old revisions; older ones are removed, and so are the values of deleted and expired keys',
      wholeNumber('--keep-revisions', 0),
    )
    .option(
      '--keep-for <time>',
      'keep superseded revisions and deleted values for this time, such as 90s, 12h or 30d',
      duration,
    )
    .option(
      '--remove-after <time>',
      'remove deleted keys and free locks completely after this time',
      duration,
    )
    .action(async (prefix: string, _flags, self: Command) => {
      const {
        keepRevisions,
        keepFor: keepMs,
        removeAfter: removeAfterMs,
        ...flags
      } = self.optsWithGlobals<SetFlags>();
      if ((keepRevisions ?? keepMs ?? removeAfterMs) === undefined)
        refuseArguments(
          self,
          'give --keep-revisions, --keep-for or --remove-after. `--keep-revisions 0` keeps everything.',
        );
      tell(
        await post(askOf(flags), 'set', { prefix, keepRevisions, keepMs, removeAfterMs }),
        flags.json === true,
      );
    });
  const remove = withAskOptions(new Command('remove').description('remove the policy of a prefix'))
    .argument('<prefix>', 'the prefix, exactly as it was set')
    .action(async (prefix: string, _flags, self: Command) => {
      const flags = self.optsWithGlobals<AskFlags>();
      tell(await post(askOf(flags), 'remove', { prefix }), flags.json === true);
    });
  for (const each of [set, remove])
    command.addCommand(each.showHelpAfterError('(add --help to see what is expected)').exitOverride());
  return command;
}

export function compactCommand(): Command {
  return withAskOptions(
    new Command('compact').description('apply the retention now, and free the disk space on all nodes'),
  )
    .addHelpText(
      'after',
      `
It removes only what retention allows (\`wavetank retention\`), and works while a full disk refuses writes.
--timeout is for reaching a node; the command then waits for as long as that node works.
${EXIT_CODES}

Example:
  wavetank compact`,
    )
    .action(async (flags: AskFlags) => tell(await compactAll(askOf(flags), withHint), flags.json === true));
}

export function eraseCommand(): Command {
  return withAskOptions(
    new Command('erase').description('remove a key with its history from memory and disk, permanently'),
  )
    .argument('<key>')
    .option('--no-compact', 'leave the files as they are, to erase more keys before one `wavetank compact`')
    .addHelpText(
      'after',
      `
It lists the copies that it cannot remove, such as backups. The key's name and last revision stay, so that no
revision repeats.
${EXIT_CODES}

Example:
  wavetank erase users/17`,
    )
    .action(async (key: string, flags: AskFlags & { readonly compact: boolean }) => {
      tell(await eraseEverywhere(askOf(flags), key, flags.compact), flags.json === true);
    });
}

async function list(flags: AskFlags): Promise<void> {
  const result = await listPolicies(askOf(flags));
  if (flags.json === true || !isDone(result)) return tell(result, flags.json === true);
  const { policies, defaults, nodeId } = result.answer;
  const row = (
    name: string,
    { keepRevisions, keepMs, removeAfterMs }: Omit<RetentionPolicy, 'prefix'>,
  ): string[] => [
    name,
    keepRevisions === 0 ? 'no limit' : `${keepRevisions}`,
    keepMs === 0 ? 'no limit' : timeText(keepMs),
    removeAfterMs === 0 ? 'never' : timeText(removeAfterMs),
  ];
  const rows = [
    ...policies.map((policy) => row(JSON.stringify(policy.prefix), policy)),
    row(`settings of node ${nodeId}`, defaults),
  ];
  process.stdout.write(table(['prefix', 'keep revisions', 'keep for', 'remove after'], rows));
}

function withHint({ policies, defaults }: PoliciesAnswer): string {
  const limitsAny = [defaults, ...policies].some(
    (one) => one.keepRevisions + one.keepMs + one.removeAfterMs > 0,
  );
  return limitsAny
    ? 'all nodes are compacted'
    : 'all nodes are compacted, but no retention is set, so all history and all deleted values stay: see `wavetank retention --help`';
}

function duration(text: string): number {
  const [, number, unit = 'ms'] = /^(?:(\d+)(ms|s|m|h|d)|0)$/.exec(text) ?? [];
  const ms = text === '0' ? 0 : Number(number) * UNITS_MS[unit as keyof typeof UNITS_MS];
  if (Number.isSafeInteger(ms)) return ms;
  throw new InvalidArgumentError(
    'A time is a whole number with one of the units ms, s, m, h and d, such as 30d; or 0.',
  );
}

function timeText(ms: number): string {
  const [unit, size] = Object.entries(UNITS_MS).find(([, each]) => ms % each === 0) ?? ['ms', 1];
  return `${ms / size}${unit}`;
}
