/** `wavetank shrink`: shrinks a failing scenario, and reports the result. */

import { Command } from 'commander';
import type { ShrunkRun } from '../../../sim/shrink/hooks.js';
import { failureText } from '../../../sim/story/report-text.js';
import { ALL_PROFILES } from '../../../sim/system/choose-profile.js';
import { isAboutCosts } from '../../../sim/system/cost-limits.js';
import { reportRun, shrinkFor, shrinkingOf } from '../../service/sweep/explain.js';
import { againByFile } from '../../service/sweep/reproduce.js';
import { inOwnTask } from '../../adapter/support/own-task.js';
import { wholeNumber } from '../shared/arguments.js';
import { pc } from '../../adapter/support/colours.js';
import { inputOf, NOTHING_FAILS, withInputOptions, type InputFlags } from './failing-input.js';
import { writeScenario, writeTrace, type WrittenTrace } from '../../service/sweep/failure-files.js';
import { withChosenSystem } from './scenario-file.js';
import { trySystem } from './system-file.js';
import type { AnySystem } from '../../../sim/system/system.js';

interface ShrinkFlags extends InputFlags {
  readonly out?: string;
  readonly trace?: string;
  readonly maxRuns?: number;
  readonly verbose?: boolean;
  readonly json?: boolean;
}

export function shrinkCommand(): Command {
  return withInputOptions(new Command('shrink'))
    .description('make a failing scenario small: fewer faults, operations and nodes, and lower fault rates')
    .option('--out <file>', 'write the small scenario to this file')
    .option('--trace <file>', 'write what every node did in the small run to this file')
    .option(
      '--max-runs <count>',
      'run at most this many candidates (default: a fixed amount of work)',
      wholeNumber('--max-runs', 1),
    )
    .option(
      '--verbose',
      'with a failure: also show all settings, the last states and the whole text of the check',
    )
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
A candidate is kept when it breaks the same property, or gives a wrong answer instead of a stall.
The result is deterministic: the same input shrinks the
same way, and the small scenario fails every time.

Exit codes: 0 shrunk, 2 bad input, 4 the scenario does not fail.

Examples:
  wavetank shrink --seed 42 --out small.json --trace small.jsonl
  wavetank shrink wavetank-failure-files/42.jsonl --out small.json
  wavetank shrink --seed 7 --profile partitions --max-runs 1000
  wavetank shrink --seed 7 --system ./my-system.ts

The trace of another system than ours names its file itself.`,
    )
    .action(async (file: string | undefined, given: ShrinkFlags, command: Command) => {
      const flags = await withChosenSystem(file, given, command);
      const { system, scenario } = await inputOf(file, flags, command);
      const options = { ...(flags.maxRuns && { shrinkRuns: flags.maxRuns }), quiet: flags.json === true };
      const shrunk = await trySystem(flags.system, command, () =>
        shrinkFor(options, system, scenario, file ?? `seed ${scenario.seed}`),
      );
      process.exitCode = shrunk === undefined ? NOTHING_FAILS : 0;
      if (shrunk === undefined) return printNothing(flags);
      if (flags.out !== undefined) writeScenario(flags.out, shrunk.scenario);
      await inOwnTask(() => {
        const trace =
          flags.trace === undefined
            ? undefined
            : writeTrace(flags.trace, shrunk.scenario, system, flags, shrunk.run);
        print(shrunk, system, trace, flags);
      });
    });
}

function print(
  shrunk: ShrunkRun,
  system: AnySystem,
  trace: WrittenTrace | undefined,
  flags: ShrinkFlags,
): void {
  const { failure, before, size, runs, unfinished, scenario } = shrunk;
  const told = reportRun(
    { ...failure, seed: scenario.seed, atMs: failure.atUs / 1_000 },
    scenario,
    system,
    trace,
    trace?.run ?? shrunk.run,
  );
  const file = flags.out ?? flags.trace;
  const again =
    file === undefined
      ? []
      : [{ label: 'again', command: againByFile(file, failure, { profile: ALL_PROFILES, ...flags }) }];
  const outcome = isAboutCosts(system, failure.property)
    ? { size: `${told.size}. It is not shrunk, because a smaller run has other costs` }
    : { shrinking: shrinkingOf(shrunk, system) };
  const report = { ...told, ...outcome, commands: [...again, ...told.commands] };
  const text =
    flags.json === true
      ? JSON.stringify({ fails: true, failure, before, size, runs, unfinished, scenario, report })
      : failureText(report, flags.verbose);
  process.stdout.write(`${text}\n`);
}

function printNothing({ json }: ShrinkFlags): void {
  process.stdout.write(
    json === true
      ? `${JSON.stringify({ fails: false })}\n`
      : `${pc.green('holds')}      the scenario does not fail, so there is nothing to shrink\n`,
  );
}
