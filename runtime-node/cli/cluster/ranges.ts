/** `wavetank ranges`: shows and changes the key spaces that are placed by ranges. */

import { Command } from 'commander';

import type { CallOptions } from '../../service/client/call-options.js';
import type { WavetankClient } from '../../store/client/client.js';
import { isWavetankError } from '../../service/client/error.js';
import type { PlacementReport } from '../../store/protocol/placement-report.js';
import {
  measuredTable,
  plannedRangeMoves,
  planTable,
  rangeTable,
} from '../../store/protocol/placement-tables.js';
import { keyText } from '../../store/protocol/range-words.js';
import { tables } from '../../adapter/support/table.js';
import { addSubcommands, EXIT_CODES, resultOf, runAdmin, withAdminOptions } from '../shared/admin-call.js';
import { done, type CommandResult } from '../shared/service.js';

const KEY_SPACE = 'the text before the last / of its keys';
/** After this time the ranges are shown without their figures. */
const REPORT_TIMEOUT_MS = 3_000;

export function rangesCommand(): Command {
  const command = withAdminOptions(new Command('ranges').description('show the key ranges, or change them'))
    .option('--key-space <name>', 'show only this key space')
    .option('--dry-run', 'measure each range, and show the splits and merges that this calls for')
    .addHelpText(
      'after',
      `
Keys, size and writes are those of a range's whole partition, except with --dry-run.
\`wavetank placement\` shows splits and merges with their reasons.
${EXIT_CODES}

Examples:
  wavetank ranges register users
  wavetank ranges split users users/5
  wavetank ranges --key-space users`,
    )
    .action(
      ({ keySpace = '', dryRun }: { readonly keySpace?: string; readonly dryRun?: boolean }, self: Command) =>
        runAdmin(self, (client, options) =>
          dryRun === true ? plan(client, keySpace) : list(client, keySpace, options),
        ),
    );
  return addSubcommands(command, [registerCommand(), unregisterCommand(), splitCommand(), mergeCommand()]);
}

async function list(client: WavetankClient, keySpace: string, options: CallOptions): Promise<CommandResult> {
  const { keySpaces } = await client.getRanges(keySpace);
  const ranges = keySpaces.flatMap((space) =>
    space.descriptors.map((range) => ({ keySpace: space.keySpace, ...range })),
  );
  if (ranges.length === 0) {
    const which = keySpace === '' ? 'every key space' : keyText(keySpace);
    return done(`${which} is placed by its hash; \`wavetank ranges register\` changes that`, 'got', {
      keySpaces,
      partitions: [],
    });
  }
  const used = new Set(ranges.map(({ partitionId }) => partitionId));
  const partitions =
    (await reportIfAny(client, options.timeoutMs))?.partitions.filter(({ partitionId }) =>
      used.has(partitionId),
    ) ?? [];
  return done(tables(rangeTable({ ranges, partitions })).trimEnd(), 'got', { keySpaces, partitions });
}

async function plan(client: WavetankClient, keySpace: string): Promise<CommandResult> {
  const answer = await client.planRanges();
  const ranges = answer.ranges.filter((range) => keySpace === '' || range.keySpace === keySpace);
  const moves = plannedRangeMoves(ranges);
  const text =
    tables(measuredTable(ranges), planTable(moves)) +
    (moves.length === 0 ? 'no split or merge is planned' : '');
  const shown = { ...answer, ranges };
  return resultOf(shown, text.trimEnd());
}

/**
 * Fetches the placement report; undefined if the request fails. Unlike the list of ranges, the report needs a permission and a
 * leader of the meta partition.
 */
export function reportIfAny(
  client: WavetankClient,
  timeoutMs: number = REPORT_TIMEOUT_MS,
): Promise<PlacementReport | undefined> {
  return client.getPlacementReport({ timeoutMs }).catch((error: unknown) => {
    if (isWavetankError(error)) return undefined;
    throw error;
  });
}

function registerCommand(): Command {
  return new Command('register')
    .description('place a key space by ranges, so that it can be split; no key moves')
    .argument('<key-space>', KEY_SPACE)
    .action((keySpace: string, _flags: unknown, self: Command) =>
      runAdmin(self, async (client) => {
        const answer = await client.registerKeyRange(keySpace);
        const name = keyText(keySpace);
        return resultOf(answer, answer.seeded ? `registered ${name}` : `unchanged: ${name} is registered`);
      }),
    );
}

function unregisterCommand(): Command {
  return new Command('unregister')
    .description('place a key space by its hash again; its keys move back to one partition')
    .argument('<key-space>', KEY_SPACE)
    .action((keySpace: string, _flags: unknown, self: Command) =>
      runAdmin(self, async (client, options) =>
        resultOf(
          await client.removeKeyRange(keySpace, options),
          `${keyText(keySpace)} is placed by its hash`,
        ),
      ),
    );
}

function splitCommand(): Command {
  return new Command('split')
    .description('move the upper part of a range to a new partition')
    .argument('<key-space>', KEY_SPACE)
    .argument('<key>', 'the first key of the upper part, with its key space: users/5')
    .action((keySpace: string, key: string, _flags: unknown, self: Command) =>
      runAdmin(self, async (client, options) => {
        const answer = await client.splitRange(keySpace, key, options);
        return resultOf(
          answer,
          `split at ${keyText(key)}: the upper part is in partition ${answer.newPartitionId}`,
        );
      }),
    );
}

function mergeCommand(): Command {
  return new Command('merge')
    .description('merge one pair of small neighbouring ranges with few writes in each key space')
    .action((_flags: unknown, self: Command) =>
      runAdmin(self, async (client, options) => {
        const answer = await client.mergeRanges(options);
        const { merges } = answer;
        const nothing = 'nothing to merge: no two neighbours are both small (rangeMergeMinSize) and quiet';
        return resultOf(
          answer,
          merges === 0 ? nothing : `merged ${merges} pair${merges === 1 ? '' : 's'} of ranges`,
        );
      }),
    );
}
