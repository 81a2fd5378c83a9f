/**
 * The shared parts of all commands on locks, keys, sequences and holds: their options, their output, and their exit codes. They
 * run standalone or in the shell; only their `CommandIo` differs.
 */

import type { Command } from 'commander';

import type { Timestamp } from '../../../core/clock/hybrid-clock.js';
import { createClient, type WavetankClient } from '../../store/client/client.js';
import { isWavetankError, type WavetankError } from '../../service/client/error.js';
import { askStatus } from '../../store/client/status-client.js';
import { endpointsOption } from './addresses.js';
import { wholeNumber } from './arguments.js';
import { pc } from '../../adapter/support/colours.js';
import { ExitCode } from './exit-codes.js';
import type { HeldLocks } from './held-locks.js';
import { nameText } from '../../adapter/support/terminal.js';
import { connectionsOf, credentialsOf, withTlsOptions, type TlsFlags } from './tls-options.js';
import { withJsonOption } from './json-option.js';
import { UNKNOWN_OUTCOME } from '../../../core/machine/refusals.js';

export interface ServiceFlags extends TlsFlags {
  readonly endpoints: readonly string[];
  readonly timeout: number;
  readonly json?: boolean;
  readonly ephemeral?: boolean;
}

/** Where a command runs: as a process of its own, or as a line of the shell. */
export interface CommandIo {
  /** Provides a client for the duration of the operation. */
  with<T>(flags: ServiceFlags, use: (client: WavetankClient) => Promise<T>): Promise<T>;
  /** Prints text with a line break, or bytes as they are. */
  out(text: string | Uint8Array): void;
  complain(text: string): void;
  exit(code: number): void;
  /** The locks that the shell holds; absent outside the shell. */
  readonly held?: HeldLocks;
}

export const PROCESS_IO: CommandIo = {
  async with(flags, use) {
    await using client = clientFor(flags);
    const notice = setTimeout(() => void reportWhoIsAwaited(flags), NOTICE_AFTER_MS);
    try {
      return await use(client);
    } finally {
      clearTimeout(notice);
    }
  },
  out: (text) => process.stdout.write(typeof text === 'string' ? `${text}\n` : text),
  complain: (text) => process.stderr.write(`${pc.yellow(text)}\n`),
  exit: (code) => {
    process.exitCode = code;
  },
};

/** After this time without an answer, the command prints a notice. */
const NOTICE_AFTER_MS = 1_000;

/** Prints which nodes the command is waiting for. A command retries like any client, which would otherwise look like a hang. */
async function reportWhoIsAwaited({ endpoints, timeout, ...flags }: ServiceFlags): Promise<void> {
  if (!process.stderr.isTTY) return;
  const reports = await askStatus(endpoints, NOTICE_AFTER_MS, connectionsOf(flags));
  if (reports.some(({ type }) => type === 'Reached')) return;
  const nodes = endpoints.join(', ');
  process.stderr.write(
    `${pc.yellow(`no node answers at ${nodes}; trying for up to ${timeout} ms (--timeout).${HOW_TO_START}`)}\n`,
  );
}

export function clientFor({ endpoints, timeout, ...flags }: ServiceFlags): WavetankClient {
  return createClient({ endpoints, timeoutMs: timeout, ...credentialsOf(flags) });
}

/** Adds the options for the endpoints and the timeout. */
export function withConnectionOptions(command: Command): Command {
  return withTlsOptions(command.addOption(endpointsOption())).option(
    '--timeout <ms>',
    'how long to try, retries included',
    wholeNumber('--timeout', 1),
    10_000,
  );
}

/** Adds the options that every command on locks, keys, sequences and holds takes. */
export function withServiceOptions(command: Command): Command {
  return withJsonOption(withConnectionOptions(command));
}

export function withEphemeralOption(command: Command): Command {
  return command.option(
    '--ephemeral',
    "use the ephemeral name space, which is in the leader's memory and is lost when the leader changes",
  );
}

/** The result of a command: its text, its JSON, and its exit code. */
export interface CommandResult {
  readonly text: string | Uint8Array;
  readonly json: Readonly<Record<string, unknown>> & { readonly outcome: string };
  readonly exitCode: number;
  /** Where the text goes: results to stdout, refusals to stderr. */
  readonly isResult: boolean;
}

export function done(
  text: string | Uint8Array,
  outcome: string,
  json: Readonly<Record<string, unknown>> = {},
): CommandResult {
  return { text, json: { outcome, ...json }, exitCode: ExitCode.ok, isResult: true };
}

/** A negative result, such as a missing key. */
export function no(
  text: string,
  outcome: string,
  json: Readonly<Record<string, unknown>> = {},
): CommandResult {
  return { text, json: { outcome, ...json }, exitCode: ExitCode.no, isResult: false };
}

/** Runs one operation and prints its outcome. */
export async function runService(
  io: CommandIo,
  flags: ServiceFlags,
  operation: (client: WavetankClient) => Promise<CommandResult>,
): Promise<void> {
  const startedAt = performance.now();
  const result = await io.with(flags, operation).catch(failure);
  if (flags.json === true) {
    const elapsedMs = Math.round(performance.now() - startedAt);
    io.out(JSON.stringify({ ...result.json, elapsedMs, exitCode: result.exitCode }));
  } else if (result.isResult) {
    io.out(result.text);
  } else {
    io.complain(String(result.text));
  }
  io.exit(result.exitCode);
}

export function failure(error: unknown): CommandResult {
  if (isWavetankError(error)) {
    const { code, reason, isOutcomeUnknown, attempts, endpoint } = error;
    const json = {
      outcome: code,
      reason,
      isOutcomeUnknown,
      attempts,
      ...(endpoint === undefined ? {} : { endpoint }),
    };
    return { text: wordsFor(error), json, exitCode: exitCodeOf(error), isResult: false };
  }
  if (!(error instanceof TypeError)) throw error;
  const reason = error.message;
  const json = { outcome: 'invalidInput', reason };
  return { text: `refused: ${reason}`, json, exitCode: ExitCode.badArguments, isResult: false };
}

const NOBODY_LISTENS = 'ECONNREFUSED';
const HOW_TO_START = ' Is it running? `npx wavetank up` starts one here.';

function wordsFor({ code, reason, operation, isOutcomeUnknown }: WavetankError): string {
  if (isOutcomeUnknown)
    return `unknown whether it took effect: ${reason.replace(UNKNOWN_OUTCOME, '')}. Read it to find out.`;
  switch (code) {
    case 'unavailable':
    case 'mustRetry':
    case 'cancelled':
      return `the cluster does not answer: ${reason}.${reason.includes(NOBODY_LISTENS) ? HOW_TO_START : ''}`;
    case 'invalidInput':
      return `refused: ${reason}`;
    default:
      return `${nameText(operation)}: ${reason}`;
  }
}

function exitCodeOf({ code, isOutcomeUnknown }: WavetankError): number {
  if (isOutcomeUnknown) return ExitCode.unknownOutcome;
  switch (code) {
    case 'invalidInput':
      return ExitCode.badArguments;
    case 'lockDoesNotExist':
    case 'invalidOwner':
    case 'alreadyExists':
    case 'notFound':
    case 'limitReached':
    case 'maxValueExceeded':
    case 'aborted':
    case 'alreadyLocked':
    case 'historyUnavailable':
    case 'unauthenticated':
    case 'permissionDenied':
      return ExitCode.no;
    case 'unavailable':
    case 'mustRetry':
    case 'admissionRefused':
    case 'cancelled':
      return ExitCode.unreachable;
    default:
      return ExitCode.unknownOutcome;
  }
}

/** A timestamp in the form of the REST API. */
export function timeJson({ node, wall, counter }: Timestamp): Readonly<Record<string, number>> {
  return { n: node, l: wall, c: counter };
}

/** The wall time of a timestamp, as readable UTC. */
export function timeText({ wall }: Timestamp): string {
  return new Date(wall).toISOString();
}
