/** Ends a command because of an outside problem, for which its help would be of no use. */

import { CommanderError, type Command } from 'commander';

import { ownFaultIn } from '../../adapter/support/own-fault.js';
import { reasonOf } from '../../adapter/support/reason.js';
import { ExitCode } from './exit-codes.js';

const CODE = 'wavetank.refused';

/** @throws always; the command ends with the exit code "no". */
export function refuse(message: string): never {
  process.stderr.write(`error: ${message}\n`);
  throw new CommanderError(ExitCode.no, CODE, message);
}

/** @throws always, for arguments or files that make no sense; the command ends with the exit code "bad arguments". */
export function refuseArguments(command: Command, message: string): never {
  return command.error(`error: ${message}`, { exitCode: ExitCode.badArguments });
}

/** Like `refuseArguments`, for a caught error. A bug in Wavetank is thrown on, and so is a refusal that is already printed. */
export function refuseCaught(command: Command, error: unknown, prefix = ''): never {
  if (error instanceof CommanderError || ownFaultIn(error) !== undefined) throw error;
  return refuseArguments(command, prefix + reasonOf(error));
}

/** The exit code for a commander error. Commander uses 1 for every mistake, but here 1 means a negative result. */
export function exitCodeOf(error: CommanderError): number {
  const isOurs = error.code === CODE || error.code === 'commander.error';
  return isOurs || error.exitCode === 0 ? error.exitCode : ExitCode.badArguments;
}
