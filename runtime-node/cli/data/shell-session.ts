/**
 * Executes the lines of a shell, from a terminal or a pipe. It runs the ordinary commands on one client. It remembers locks and
 * releases them at the end, remembers script parameters, and can wrap commands in a transaction.
 */

import { Command, CommanderError } from 'commander';

import type { WavetankClient } from '../../store/client/client.js';
import { isWavetankError } from '../../service/client/error.js';
import { ExitCode } from '../shared/exit-codes.js';
import { createHeldLocks } from '../shared/held-locks.js';
import { exitCodeOf } from '../shared/refuse.js';
import { runScript } from './run.js';
import { PROCESS_IO, runService, type CommandIo, type ServiceFlags } from '../shared/service.js';
import { SERVICE_COMMANDS } from './services.js';
import { createShellScripts, parametersOf } from './shell-scripts.js';
import { createShellTransactions } from './shell-transactions.js';
import { nameText } from '../../adapter/support/terminal.js';
import { wordsIn } from './words.js';

export interface ShellOptions {
  readonly client: WavetankClient;
  readonly out: CommandIo['out'];
  readonly complain: CommandIo['complain'];
}

export interface Shell {
  /** Runs one line. Neither bad input nor a failed command makes it throw. */
  run(line: string): Promise<'go on' | 'exit'>;
  /** The part of a line that is script source; undefined if the line is a command. */
  scriptIn(line: string): string | undefined;
  /** Whether a multi-line script is being entered. */
  isInScript(): boolean;
  /** Forgets a script that is not complete yet. */
  dropScript(): void;
  /** The completions of the last word, and that word, in the form that readline expects. */
  complete(line: string): [string[], string];
  /** The exit code of the last command. */
  exitCode(): number;
  /** Releases every lock that the shell still holds. */
  end(): Promise<void>;
}

/** The connection flags. The shell talks to one cluster, so they are given only at its start. */
const SAID_ONCE = ['--endpoints', '--ca', '--insecure', '--timeout'];
const RELEASE_TIMEOUT_MS = 5_000;
const WAYS_OUT = ['exit', 'quit'];
/** Placeholder flags. They are not used, because the shell's `CommandIo` supplies the client. */
const SCRIPT_FLAGS: ServiceFlags = { endpoints: [], timeout: 0 };

export function createShell({ client, out, complain }: ShellOptions): Shell {
  const held = createHeldLocks();
  const scripts = createShellScripts();
  const transactions = createShellTransactions(client);
  let exitCode: number = ExitCode.ok;
  const io: CommandIo = {
    ...PROCESS_IO,
    with: (_flags, use) => use(transactions.client()),
    out,
    complain,
    exit: (code) => {
      exitCode = code;
    },
    held,
  };

  /** Created again for each line, because commander keeps the parsed values. */
  function program(): Command {
    const root = new Command().helpOption(false).configureHelp({ commandUsage: () => '<command>' });
    root.addCommand(locksCommand());
    for (const make of transactions.commands) root.addCommand(make(io));
    root.addCommand(scriptCommand());
    root.addCommand(paramCommand());
    for (const make of SERVICE_COMMANDS) root.addCommand(make(io));
    root.addHelpText('after', '\n`exit` leaves, and gives back the locks that were taken here.');
    for (const command of commandsIn(root)) {
      command
        .exitOverride()
        .configureOutput({ writeOut: (text) => out(text.trimEnd()), writeErr: complainOf });
      for (const option of command.options) if (SAID_ONCE.includes(option.long ?? '')) option.hideHelp();
    }
    return root;
  }

  function complainOf(text: string): void {
    // Skip the empty line that Commander writes after an error.
    if (text.trim() !== '') complain(text.trimEnd());
  }

  function locksCommand(): Command {
    return new Command('locks').description('show the locks that were taken here').action(() => {
      const locks = held.all();
      const lines = locks.map(
        ({ resource, owner, ephemeral }) =>
          `${JSON.stringify(resource)} owner ${nameText(owner)}${ephemeral ? ' ephemeral' : ''}`,
      );
      out(locks.length === 0 ? 'none' : lines.join('\n'));
    });
  }

  /** Exists only for the help: script lines are consumed before they are split into words. */
  function scriptCommand(): Command {
    return new Command('script')
      .description(
        'run what follows as a script; without anything, the lines that follow, up to an empty one',
      )
      .argument('[text...]');
  }

  function paramCommand(): Command {
    return new Command('param')
      .description('show the parameters of scripts, or set some: name=value; without a value, forget it')
      .argument('[name=value...]')
      .action((given: readonly string[]) => {
        for (const one of given) {
          const [name = '', value = ''] = one.split(/=([^]*)/);
          if (value === '') scripts.parameters.delete(name.replace(/^@/, ''));
          else scripts.parameters.set(name.replace(/^@/, ''), value);
        }
        const known = [...scripts.parameters].map(([name, value]) => `@${name} = ${JSON.stringify(value)}`);
        out(known.length === 0 ? 'none' : known.join('\n'));
      });
  }

  async function runText(source: string): Promise<void> {
    exitCode = ExitCode.ok;
    await runService(io, SCRIPT_FLAGS, () =>
      runScript(client, source, parametersOf(scripts), 'normal', 'script'),
    );
  }

  async function run(line: string): Promise<'go on' | 'exit'> {
    const taken = scripts.take(line);
    if (taken?.type === 'Run' && taken.source !== '') await runText(taken.source);
    if (taken !== undefined) return 'go on';
    const read = wordsIn(line);
    if (read.type === 'Unfinished') {
      complain(read.reason);
      exitCode = ExitCode.badArguments;
      return 'go on';
    }
    const { words } = read;
    if (words[0] === undefined || words[0].startsWith('#')) return 'go on';
    if (WAYS_OUT.includes(words[0])) return 'exit';
    exitCode = ExitCode.ok;
    try {
      await program().parseAsync(words, { from: 'user' });
    } catch (error) {
      if (error instanceof CommanderError) {
        exitCode = exitCodeOf(error);
      } else {
        exitCode = ExitCode.unknownOutcome;
        complain(error instanceof Error ? error.message : String(error));
      }
    }
    return 'go on';
  }

  function complete(line: string): [string[], string] {
    const ofScript = scripts.complete(line);
    if (ofScript !== undefined) return ofScript;
    const last = /\S*$/.exec(line)?.[0] ?? '';
    const before = line
      .slice(0, line.length - last.length)
      .split(/\s+/)
      .filter(Boolean);
    const matching = candidates(before, last).filter((word) => word.startsWith(last));
    return [matching.map((word) => `${word} `), last];
  }

  function candidates(before: readonly string[], last: string): readonly string[] {
    let command = program();
    for (const word of before) command = command.commands.find((known) => known.name() === word) ?? command;
    if (last.startsWith('-')) {
      return command.options
        .filter(({ hidden }) => !hidden)
        .map(({ long }) => long ?? '')
        .concat('--help');
    }
    if (before.length === 1 && before[0] !== undefined && ['unlock', 'extend-lock'].includes(before[0])) {
      return held.all().map(({ resource }) => resource);
    }
    const names = command.commands.map((known) => known.name());
    if (before.length === 0) return [...names, 'help', ...WAYS_OUT];
    return before[0] === 'help' ? program().commands.map((known) => known.name()) : names;
  }

  async function end(): Promise<void> {
    const giveBack = held.all().map(async ({ resource, owner, ephemeral }) => {
      try {
        await client.locks.release(resource, owner, { ephemeral, timeoutMs: RELEASE_TIMEOUT_MS });
        out(`unlocked ${JSON.stringify(resource)}`);
      } catch (error) {
        const reason = isWavetankError(error) ? error.reason : String(error);
        complain(`could not unlock ${JSON.stringify(resource)}: ${reason}. It is free when its lease ends.`);
      }
    });
    // Ignore a failed rollback, because the session then times out on the node.
    const [wasOpen] = await Promise.all([transactions.end().catch(() => true), ...giveBack]);
    if (wasOpen) complain('the transaction that was not committed is rolled back');
  }

  return {
    run,
    scriptIn: (line) => scripts.partOf(line),
    isInScript: () => scripts.pending() !== undefined,
    dropScript: () => scripts.drop(),
    complete,
    exitCode: () => exitCode,
    end,
  };
}

function commandsIn(command: Command): readonly Command[] {
  return [command, ...command.commands.flatMap(commandsIn)];
}
