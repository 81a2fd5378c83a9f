/** `wavetank why`: finds the moment at which a failure became likely. */

import { Command } from 'commander';
import { recordSystem } from '../../../sim/system/record.js';
import { describeProbability, describeSuspects } from '../../../sim/why/describe.js';
import { failureProbability } from '../../../sim/why/probability.js';
import { findSuspects } from '../../../sim/why/suspects.js';
import { wholeNumber } from '../shared/arguments.js';
import { inputOf, NOTHING_FAILS, withInputOptions, type InputFlags } from './failing-input.js';
import { withChosenSystem } from './scenario-file.js';
import { trySystem } from './system-file.js';
import { rewriteLine } from '../../adapter/support/terminal.js';

interface WhyFlags extends InputFlags {
  readonly runs: number;
  readonly points: number;
  readonly json?: boolean;
}

export function whyCommand(): Command {
  return withInputOptions(new Command('why'))
    .description('show when a failure became likely, by running it again from earlier moments')
    .option('--runs <count>', 'continuations from each moment', wholeNumber('--runs', 1), 30)
    .option(
      '--points <count>',
      'the number of parts into which the run is first cut',
      wholeNumber('--points', 1),
      6,
    )
    .option('--json', 'print one JSON object, which `wavetank view` can open')
    .addHelpText(
      'after',
      `
A continuation has the same requests, other delays and losses, and half of the later faults. The steepest rise is
narrowed down by bisection. Then the run is repeated without each fault and named message. That takes some hundred
runs, so give it a shrunk scenario.

Exit codes: 0 explained, 2 bad input, 4 the scenario does not fail.

Examples:
  wavetank why wavetank-failure-files/42-small.jsonl
  wavetank why small.json --system service.ts --runs 100`,
    )
    .action(why);
}

async function why(file: string | undefined, given: WhyFlags, command: Command): Promise<void> {
  const flags = await withChosenSystem(file, given, command);
  const { system, scenario } = await inputOf(file, flags, command);
  const show = (text: string): void => void (process.stderr.isTTY && rewriteLine(process.stderr, text));
  let runs = 0;
  const text = await trySystem(flags.system, command, () => {
    const found = failureProbability(system, scenario, {
      ...flags,
      onPoint: () => show(`${(runs += flags.runs)} runs`),
    });
    show('');
    process.exitCode = found === undefined ? NOTHING_FAILS : 0;
    if (found === undefined) {
      return flags.json === true
        ? JSON.stringify({ fails: false, scenario })
        : 'holds      the scenario does not fail, so there is nothing to explain';
    }
    const suspects = findSuspects(system, scenario, found.failure.atUs);
    if (flags.json === true) return JSON.stringify({ fails: true, ...found, suspects, scenario });
    return [
      describeProbability(found, scenario, recordSystem(system, scenario).lines, system),
      describeSuspects(suspects, found.failure.property),
    ].join('\n\n');
  });
  process.stdout.write(`${text}\n`);
}
