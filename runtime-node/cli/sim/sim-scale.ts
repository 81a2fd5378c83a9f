/** `wavetank sim-scale`: the placement of replicas in a modelled cluster that is too large for one computer. */

import { Command } from 'commander';
import { describeScale } from '../../../sim/store/scale/report.js';
import { runScale } from '../../../sim/store/scale/scale.js';
import { DEFAULT_SCALE_SETTINGS, scaleSettingsProblem } from '../../../sim/store/scale/settings.js';
import { wholeNumber } from '../shared/arguments.js';
import { ExitCode } from '../shared/exit-codes.js';
import { createMeter } from '../../adapter/support/progress.js';
import { refuseArguments } from '../shared/refuse.js';

interface Flags {
  readonly nodes: number;
  readonly partitions: number;
  readonly zones: number;
  readonly replicationFactor: number;
  readonly bandwidth: number;
  readonly seed: number;
  readonly json?: boolean;
}

export function simScaleCommand(): Command {
  const usual = DEFAULT_SCALE_SETTINGS;
  return new Command('sim-scale')
    .description(
      'model a rolling restart, a node loss and a doubling of a large cluster, with the real placement code',
    )
    .option('--nodes <count>', 'nodes before the doubling', wholeNumber('--nodes', 4), usual.nodes)
    .option('--partitions <count>', 'data partitions', wholeNumber('--partitions', 1), usual.partitions)
    .option('--zones <count>', 'zones of equal size', wholeNumber('--zones', 3), usual.zones)
    .option(
      '--replication-factor <count>',
      'replicas of each partition',
      wholeNumber('--replication-factor', 3),
      usual.replicationFactor,
    )
    .option(
      '--bandwidth <MiB/s>',
      'what a node can use for copies, in each direction',
      wholeNumber('--bandwidth', 10),
      usual.bandwidthMiBPerSecond,
    )
    .option(
      '--seed <number>',
      'decides sizes, loads and the first placement',
      wholeNumber('--seed', 0),
      usual.seed,
    )
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
Exit codes: 0 the load ends within 10 % of even after each event, 1 it does not, 2 bad arguments.

Examples:
  wavetank sim-scale                                    takes some minutes
  wavetank sim-scale --nodes 50 --partitions 5000 --zones 3`,
    )
    .action(({ json = false, bandwidth, ...flags }: Flags, command: Command) => {
      const settings = { ...flags, bandwidthMiBPerSecond: bandwidth };
      const problem = scaleSettingsProblem(settings);
      if (problem !== undefined) refuseArguments(command, problem);
      const meter = createMeter(json);
      const report = runScale(settings, (event) => meter.show(() => `${event} ...`));
      meter.finish();
      process.stdout.write(json ? `${JSON.stringify(report)}\n` : describeScale(report));
      if (!report.isEven) process.exitCode = ExitCode.no;
    });
}
