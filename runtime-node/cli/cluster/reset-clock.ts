/** `wavetank reset-clock`: takes the time of a replicated service back to that of its nodes. */

import { Command } from 'commander';

import { askCluster } from '../../store/client/cluster-client.js';
import { askOf, EXIT_CODES, tell, withAskOptions, type AskFlags } from './members.js';

export function resetClockCommand(): Command {
  const command = new Command('reset-clock')
    .description('take the time of a replicated service back after its clocks were ahead')
    .addHelpText(
      'after',
      `
Correct the clocks first. \`now\` then goes back once. Dates that your code has stored stay as they are.
${EXIT_CODES}

Example:
  wavetank reset-clock --endpoints http://127.0.0.1:2070`,
    );
  return withAskOptions(command).action(async (flags: AskFlags) =>
    tell(
      await askCluster(askOf(flags), { method: 'POST', path: '/v1/cluster/reset-clock', body: {} }),
      flags.json === true,
    ),
  );
}
