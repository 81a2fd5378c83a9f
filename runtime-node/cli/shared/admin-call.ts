/** The shared parts of `ranges` and `placement`: their options, their client, and the exit code of a refusal. */

import type { Command } from 'commander';

import type { CallOptions } from '../../service/client/call-options.js';
import { createClient, type WavetankClient } from '../../store/client/client.js';
import { plainText } from '../../store/protocol/range-words.js';
import { adminKeyOption, type AdminKeyFlags } from './admin-key-flag.js';
import { ExitCode } from './exit-codes.js';
import { refuseArguments } from './refuse.js';
import {
  PROCESS_IO,
  runService,
  withServiceOptions,
  type CommandIo,
  type CommandResult,
  type ServiceFlags,
} from './service.js';
import { credentialsOf } from './tls-options.js';

export const EXIT_CODES = `
Exit codes: 0 done, or nothing to do; 1 refused, with the reason; 2 bad arguments; 3 unknown whether it was done; 69 the
cluster does not answer.`;

export function withAdminOptions(command: Command): Command {
  return withServiceOptions(command).addOption(adminKeyOption());
}

export function addSubcommands(parent: Command, commands: readonly Command[]): Command {
  for (const command of commands) {
    withAdminOptions(command).addHelpText('after', EXIT_CODES);
    parent.addCommand(command.showHelpAfterError('(add --help to see what is expected)').exitOverride());
  }
  // Refuses `--dry-run` with a subcommand. The parent command would consume the flag wherever it stands, and the subcommand would
  // then run for real.
  return parent.hook('preSubcommand', (_parent, subcommand) => {
    if (parent.opts()['dryRun'] === true)
      refuseArguments(
        parent,
        `${subcommand.name()} has no dry run. \`wavetank ${parent.name()} --dry-run\` shows what is planned.`,
      );
  });
}

export function runAdmin(
  command: Command,
  call: (client: WavetankClient, options: CallOptions) => Promise<CommandResult>,
): Promise<void> {
  // The parent command has options of the same names, and commander assigns the subcommand's values to the parent. So both are
  // read.
  const flags = command.optsWithGlobals<ServiceFlags & AdminKeyFlags>();
  const { endpoints, timeout: timeoutMs, adminApiKeyFile } = flags;
  const io: CommandIo = {
    ...PROCESS_IO,
    async with(_flags, use) {
      await using client = createClient({
        endpoints,
        timeoutMs,
        ...credentialsOf(flags),
        adminApiKey: adminApiKeyFile?.keys[0],
      });
      return await use(client);
    },
  };
  // Without --timeout, a call that moves keys is given longer than others.
  const isGiven = command.getOptionValueSourceWithGlobals('timeout') !== 'default';
  return runService(io, flags, (client) => call(client, isGiven ? { timeoutMs } : {}));
}

export interface Verdict {
  readonly success: boolean;
  readonly status: string;
  readonly reason: string | null;
  readonly determinate?: boolean;
  readonly leaderUrl?: string | null;
}

/** @param text the output on success. */
export function resultOf(answer: Verdict, text: string): CommandResult {
  const { success, status, determinate } = answer;
  const json = { outcome: status, ...answer };
  if (success) return { text, json, exitCode: ExitCode.ok, isResult: true };
  const failed = (exitCode: number, what: string): CommandResult => ({
    text: `${what}${status === 'Refused' ? '' : ` (${status})`}: ${plainText(answer.reason ?? '')}`,
    json,
    exitCode,
    isResult: false,
  });
  if (status === 'InvalidInput') return failed(ExitCode.badArguments, 'refused');
  if (answer.leaderUrl !== undefined || status === 'Unavailable')
    return failed(ExitCode.unreachable, 'the leader of the meta partition does not answer');
  if (determinate === false || status === 'Indeterminate' || status === 'Unknown')
    return failed(ExitCode.unknownOutcome, 'not done yet, and it may still happen');
  return failed(ExitCode.no, 'refused');
}
