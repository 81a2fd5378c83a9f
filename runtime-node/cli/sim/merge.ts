/** `wavetank merge`: combines the reports of a sweep's shards. */

import { Command } from 'commander';
import { mergeSweeps, remainingSeeds, type SweepFailure } from '../../../sim/sweep/report.js';
import { verdictOf } from '../../../sim/sweep/verdict.js';
import { STORE_SYSTEM } from '../../../sim/system/forms.js';
import { refuseCaught } from '../shared/refuse.js';
import { SIM_EXIT_CODES } from '../../service/sweep/report-text.js';
import { againBySeed } from '../../service/sweep/reproduce.js';
import { describeCoverage, describeSweep, sweepJson } from '../../service/sweep/sweep-text.js';
import { readSweep } from '../../service/sweep/report-file.js';
import { writeOutput } from '../../adapter/support/output-file.js';

interface MergeFlags {
  readonly out?: string;
  readonly coverage?: boolean;
  readonly json?: boolean;
}

export function mergeCommand(): Command {
  return new Command('merge')
    .description("merge the reports of a sweep's shards")
    .argument('<reports...>', 'files written by `wavetank sim --report`')
    .option('--out <file>', 'write the whole report to this file')
    .option('--coverage', 'show the coverage of the sweep and the effects of its faults')
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
Exit codes: as those of \`wavetank sim\`; seeds that are missing make the verdict unknown (3).

Example:
  wavetank merge part-*.json --coverage`,
    )
    .action((files: readonly string[], flags: MergeFlags, command: Command) => {
      let merged;
      try {
        merged = mergeSweeps(files.map(readSweep));
      } catch (error) {
        return refuseCaught(command, error);
      }
      // The user's system file may have another path on this computer, so print a placeholder for it.
      const system = merged.system === STORE_SYSTEM ? {} : { system: `FILE-OF-${merged.system}` };
      const again = (failure: SweepFailure): string =>
        againBySeed(failure, {
          ...system,
          profile: merged.profile,
          threads: merged.threads,
          variant: merged.variant,
        });
      const missing = remainingSeeds(merged).length;
      if (flags.out !== undefined) writeOutput(flags.out, `${JSON.stringify(merged)}\n`);
      const verdict = missing > 0 && verdictOf(merged) === 'valid' ? 'unknown' : verdictOf(merged);
      if (flags.json === true) {
        process.stdout.write(
          `${JSON.stringify({ ...(sweepJson(merged, again) as object), verdict, missing })}\n`,
        );
      } else {
        if (flags.coverage === true) process.stdout.write(`${describeCoverage(merged)}\n\n`);
        process.stdout.write(`${describeSweep(merged, again)}\n`);
        if (missing > 0)
          process.stdout.write(`missing: ${missing} seeds of the sweep are in none of the reports\n`);
      }
      process.exitCode = SIM_EXIT_CODES[verdict];
      return undefined;
    });
}
