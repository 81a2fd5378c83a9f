/** `wavetank may-stop`: whether the cluster can do without one node now. */

import { setTimeout as sleep } from 'node:timers/promises';

import { Command } from 'commander';

import { requestNode, type AdminResponse, type Judgement } from '../../store/client/admin-request.js';
import { textIn } from '../../store/client/rest-fields.js';
import type { MayStopAnswer } from '../../adapter/support/member-answers.js';
import { endpointList } from '../shared/addresses.js';
import { wholeNumber } from '../shared/arguments.js';
import { ExitCode } from '../shared/exit-codes.js';
import { refuseArguments } from '../shared/refuse.js';
import { connectionsOf, withTlsOptions, type TlsFlags } from '../shared/tls-options.js';

interface MayStopFlags extends TlsFlags {
  readonly wait: number;
  readonly timeout: number;
  readonly json?: boolean;
}

const PAUSE_MS = 500;

export function mayStopCommand(): Command {
  const command = new Command('may-stop')
    .description('check that every partition keeps its quorum if a node stops now')
    .argument('<url>', 'the base URL of that node', endpointList('the URL'));
  return withTlsOptions(command)
    .option('--wait <ms>', 'how long to ask again while the node says no', wholeNumber('--wait', 0), 0)
    .option('--timeout <ms>', 'how long to wait for one answer', wholeNumber('--timeout', 1), 15_000)
    .option('--json', 'print one JSON object')
    .addHelpText(
      'after',
      `
The answer reserves nothing, so ask and stop one node at a time.

Exit codes: 0 it may stop, 1 it may not, 2 bad arguments, 69 the node gives no answer.

Examples:
  wavetank may-stop http://127.0.0.1:2070
  wavetank may-stop http://127.0.0.1:2080 --wait 60000`,
    )
    .action(([endpoint, ...others]: readonly string[], flags: MayStopFlags) =>
      endpoint === undefined || others.length > 0
        ? refuseArguments(
            command,
            'give the URL of one node: the answer holds only while all others keep running',
          )
        : check(endpoint, flags),
    );
}

async function check(endpoint: string, flags: MayStopFlags): Promise<void> {
  const deadline = performance.now() + flags.wait;
  const target = { timeoutMs: flags.timeout, connections: connectionsOf(flags) };
  for (;;) {
    const result = await requestNode(endpoint, target, {
      method: 'GET',
      path: '/v1/cluster/may-stop',
      judge,
    });
    if (result.type !== 'Answered')
      return print(
        { mayStop: false, reason: `${endpoint} gives no answer: ${result.reason}` },
        ExitCode.unreachable,
        flags,
      );
    if (result.answer.mayStop) return print(result.answer, ExitCode.ok, flags);
    if (performance.now() >= deadline) return print(result.answer, ExitCode.no, flags);
    await sleep(PAUSE_MS);
  }
}

function judge({ status, fields = {} }: AdminResponse): Judgement<MayStopAnswer> {
  const { mayStop } = fields;
  if (typeof mayStop === 'boolean') return { answer: { mayStop, reason: textIn(fields, 'reason') } };
  return status === 404
    ? {
        reason: 'a machine of your own lacks this check; look at /readyz instead',
      }
    : {};
}

function print(answer: MayStopAnswer, exitCode: number, { json }: MayStopFlags): void {
  const text = `${answer.mayStop ? 'yes' : 'no'}: ${answer.reason}`;
  process.stdout.write(`${json === true ? JSON.stringify({ ...answer, exitCode }) : text}\n`);
  process.exitCode = exitCode;
}
