/** `wavetank costs`: measures the costs of a machine at several cluster sizes. */

import { Command, InvalidArgumentError, Option } from 'commander';
import {
  canMeasureCosts,
  costScenario,
  costsCsv,
  DEFAULT_COST_PROFILE,
  measureCosts,
  type CostRow,
} from '../../../sim/costs/table.js';
import { costTable } from '../../../sim/costs/text.js';
import { many, oneLine } from '../../../sim/story/rows.js';
import type { AnySystem } from '../../../sim/system/system.js';
import { writeScenario } from '../../service/sweep/failure-files.js';
import { createProgress } from '../../service/sweep/progress.js';
import { againByFile } from '../../service/sweep/reproduce.js';
import { loadSystem } from '../../tools/systems/load-system.js';
import { wholeNumber } from '../shared/arguments.js';
import { refuseArguments, refuseCaught } from '../shared/refuse.js';
import { requireSize } from '../shared/role-sizes.js';
import { trySystem, variantOption } from './system-file.js';
import { FAILURE_FOLDER } from '../../adapter/support/ignored-folder.js';

interface CostFlags {
  readonly system: string;
  readonly variant?: string;
  readonly nodes?: readonly number[];
  readonly seeds: number;
  readonly from: number;
  readonly profile: string;
  readonly csv?: boolean;
  readonly json?: boolean;
}

/** The maximum number of nodes in a scenario. */
const MAX_NODES = 64;
const EXIT_CODES = { valid: 0, invalid: 1, unknown: 3 } as const;

export function costsCommand(): Command {
  return new Command('costs')
    .description(
      'count the messages, bytes and waiting times of your machine, for several sizes of the cluster',
    )
    .requiredOption('--system <file>', 'the system that this .ts, .js or .mjs file exports')
    .addOption(variantOption())
    .option(
      '--nodes <sizes>',
      'the sizes of the cluster, such as 3,5,9 (default: `nodes` of the system)',
      sizesOf,
    )
    .option('--seeds <count>', 'runs for each size', wholeNumber('--seeds', 1), 5)
    .option('--from <seed>', 'the first seed', wholeNumber('--from', 0), 1)
    .option('--profile <name>', 'the kind of faults; `calm` has none', DEFAULT_COST_PROFILE)
    .option('--csv', 'print a line of CSV for each run, instead of the medians')
    .addOption(new Option('--json', 'print one JSON object with the costs of each run').conflicts('csv'))
    .addHelpText(
      'after',
      `
Exit codes: 0 all runs are valid, 1 a run broke a property or a limit, 2 bad input, 3 a run is unknown.

Examples:
  wavetank costs --system broadcast.ts --nodes 5,10,25
  wavetank costs --system broadcast.ts --seeds 50 --csv > costs.csv`,
    )
    .action(printCosts);
}

function sizesOf(text: string): readonly number[] {
  const sizes = text.split(',').map(Number);
  if (sizes.every((size) => Number.isInteger(size) && size >= 1 && size <= MAX_NODES)) return sizes;
  throw new InvalidArgumentError(`--nodes wants sizes from 1 to ${MAX_NODES}, for example --nodes 3,5,9.`);
}

async function printCosts(flags: CostFlags, command: Command): Promise<void> {
  const { seeds, from, profile } = flags;
  const system = await loadSystem(flags.system, profile, undefined, flags.variant).catch((error: unknown) =>
    refuseCaught(command, error),
  );
  if (!canMeasureCosts(system))
    refuseArguments(
      command,
      `${flags.system} has no machine of defineSystem, so there are no messages to count`,
    );
  const sizes = [...new Set(flags.nodes ?? system.sizes)].sort((a, b) => a - b);
  for (const nodes of sizes) requireSize(system, nodes, command);
  const goal = { name: system.name, seeds: sizes.length * seeds, seconds: Infinity, unit: 'runs' };
  const progress = createProgress(goal, false);
  const rows = await trySystem(flags.system, command, () =>
    sizes.flatMap((nodes) =>
      Array.from({ length: seeds }, (_, i) => {
        const row = measureCosts(system, { nodes, seed: from + i, profile });
        progress.advance();
        return row;
      }),
    ),
  ).finally(() => progress.finish());
  process.stdout.write(outputOf(system.name, rows, flags));
  const worst =
    rows.find(({ verdict }) => verdict === 'invalid') ?? rows.find(({ problem }) => problem !== undefined);
  if (worst === undefined) return;
  process.stderr.write(`${problemLines(system, rows, worst, flags).join('\n')}\n`);
  process.exitCode = EXIT_CODES[worst.verdict];
}

function outputOf(
  system: string,
  runs: readonly CostRow[],
  { csv, json, seeds, profile }: CostFlags,
): string {
  if (json === true) return `${JSON.stringify({ system, profile, runs })}\n`;
  if (csv === true) return costsCsv(runs);
  const faults = profile === DEFAULT_COST_PROFILE ? 'without faults' : `profile ${profile}`;
  return `${[`${oneLine(system)}: medians of ${many(seeds, 'seed')}, ${faults}`, ...costTable(runs)].join('\n')}\n`;
}

/** Describes the run that had a problem, and saves its scenario to a file, because no seed of `wavetank sim` produces that scenario. */
function problemLines(
  system: AnySystem,
  rows: readonly CostRow[],
  worst: CostRow,
  flags: CostFlags,
): readonly string[] {
  const { nodes, seed, problem = '' } = worst;
  const file = `${FAILURE_FOLDER}/${seed}-of-${nodes}-nodes.json`;
  writeScenario(file, costScenario(system, { nodes, seed, profile: flags.profile }));
  const leftOut = rows.filter(({ isLeftOut }) => isLeftOut === true).length;
  const count = rows.filter((row) => row.problem !== undefined).length;
  return [
    `${count} of ${many(rows.length, 'run')} did not pass${leftOut === 0 || (flags.csv ?? flags.json) === true ? '' : `; the table leaves out ${leftOut}`}`,
    `  seed ${seed} with ${many(nodes, 'node')}: ${oneLine(problem)}`,
    `  ${againByFile(file, { property: problem }, flags)}`,
  ];
}
