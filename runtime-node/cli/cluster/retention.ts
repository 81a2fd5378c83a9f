/** `wavetank retention`, `wavetank compact` and `wavetank erase`: control which data the cluster keeps, and free disk space. */

import { Command } from 'commander';

import { entityKey } from '../../../core/operations/entity-command.js';
import type { RetentionPolicy } from '../../../core/partition/mvcc/policies.js';
import { describePrefix, type PoliciesAnswer } from '../../store/protocol/retention-answers.js';
import { wholeNumber } from '../shared/arguments.js';
import { duration, durationText } from '../shared/durations.js';
import { askOf, EXIT_CODES, tell, withAskOptions, type AskFlags } from './members.js';
import { refuseArguments } from '../shared/refuse.js';
import { table } from '../../adapter/support/table.js';
import { compactAll, eraseEverywhere, isDone, listPolicies, post } from './retention-requests.js';

interface SetFlags extends AskFlags {
  readonly keepRevisions?: number;
  readonly keepFor?: number;
  readonly removeAfter?: number;
}

const ENTITY = 'the prefix is a type of entity or workflow: NAME, or NAME/PREFIX for some of its ids';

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
  wavetank retention set --entity account --keep-for 30d
  wavetank retention remove jobs/`,
    )
    .action(list);
  const set = withAskOptions(
    new Command('set').description('set the whole policy of a prefix; an omitted flag or 0 means no limit'),
  )
    .argument('<prefix>', 'the prefix of keys and locks; "" for all')
    .option('--entity', ENTITY)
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
        await post(askOf(flags), 'set', {
          prefix: prefixOf(prefix, self),
          keepRevisions,
          keepMs,
          removeAfterMs,
        }),
        flags.json === true,
      );
    });
  const remove = withAskOptions(new Command('remove').description('remove the policy of a prefix'))
    .argument('<prefix>', 'the prefix, exactly as it was set')
    .option('--entity', ENTITY)
    .action(async (prefix: string, _flags, self: Command) => {
      const flags = self.optsWithGlobals<AskFlags>();
      tell(await post(askOf(flags), 'remove', { prefix: prefixOf(prefix, self) }), flags.json === true);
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
    keepMs === 0 ? 'no limit' : durationText(keepMs),
    removeAfterMs === 0 ? 'never' : durationText(removeAfterMs),
  ];
  const rows = [
    ...policies.map((policy) => row(describePrefix(policy.prefix), policy)),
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

/** The key prefix of a retention policy. With `--entity`, the text names an entity type, and the prefix of that type's keys is returned. */
function prefixOf(text: string, self: Command): string {
  if (self.opts<{ readonly entity?: true }>().entity !== true) return text;
  const [, name, ids = ''] = /^([\w-]{1,64})(?:\/(.*))?$/s.exec(text) ?? [];
  return name === undefined
    ? refuseArguments(self, 'with --entity, write the name of a type, or NAME/PREFIX for some of its ids.')
    : entityKey(name, ids);
}
