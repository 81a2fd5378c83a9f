/** `wavetank shell`: the commands on locks, keys, sequences and holds, one after the other, with history, completion and help. */

import { readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { clearLine, createInterface, cursorTo, moveCursor, type Interface } from 'node:readline';

import { Command, Option } from 'commander';

import { pc } from '../../adapter/support/colours.js';
import { paint } from './shell-scripts.js';
import { createShell, type Shell } from './shell-session.js';
import { clientFor, withConnectionOptions, type ServiceFlags } from '../shared/service.js';
import { printable, printableInColour, unguardOutput } from '../../adapter/support/terminal.js';
import { textStream } from '../../adapter/support/text-file.js';
import { ExitCode } from '../shared/exit-codes.js';

interface ShellFlags extends ServiceFlags {
  /** False for `--no-history`. */
  readonly history: string | false;
}

const HISTORY_LINES = 1_000;
const PROMPT = 'wavetank> ';
const SCRIPT_PROMPT = '       .> ';

export function shellCommand(): Command {
  return withConnectionOptions(
    new Command('shell').description(
      'open an interactive shell for keys, locks, sequences, holds and scripts',
    ),
  )
    .addOption(
      new Option('--history <file>', 'the file that keeps the entered lines').default(
        join(homedir(), '.wavetank_history'),
        '~/.wavetank_history',
      ),
    )
    .option('--no-history', 'keep no history file')
    .addHelpText(
      'after',
      `
Type \`help\` for the commands, and press Tab to complete one. Locks that were acquired here need no
owner, and are released at the end. \`script\` begins a script: on the same line, or on the lines up to an empty one;
\`param name=value\` sets its @name. The commands between \`begin\` and \`commit\` are one transaction. Without a terminal the lines of stdin are run one after the other.

Exit codes: that of the last command; 2 bad arguments.

Examples:
  wavetank shell
  echo 'set greeting hello' | wavetank shell`,
    )
    .action(runShell);
}

async function runShell(flags: ShellFlags): Promise<void> {
  await using client = clientFor(flags);
  const shell = createShell({
    client,
    out: (text) => process.stdout.write(typeof text === 'string' ? `${printableInColour(text)}\n` : text),
    complain: (text) => process.stderr.write(`${pc.yellow(printable(text))}\n`),
  });
  const isTerminal = process.stdin.isTTY;
  if (isTerminal) unguardOutput();
  const lines = createInterface({
    input: isTerminal ? process.stdin : textStream(process.stdin, refuseInput),
    ...(isTerminal ? { output: process.stdout } : {}),
    terminal: isTerminal,
    prompt: PROMPT,
    history: isTerminal ? readHistory(flags.history) : [],
    historySize: HISTORY_LINES,
    removeHistoryDuplicates: true,
    completer: (line: string) => shell.complete(line),
  });
  if (isTerminal) lines.on('history', (history: string[]) => writeHistory(flags.history, history));
  if (isTerminal) process.stdout.write('`help` shows the commands; `exit` or ctrl-D leaves.\n');
  lines.on('SIGINT', () => {
    shell.dropScript();
    process.stdout.write('\n(`exit` or ctrl-D leaves)\n');
    prompt(shell, lines);
  });
  try {
    await follow(shell, lines);
  } finally {
    lines.close();
    await shell.end();
  }
  process.exitCode ||= shell.exitCode();
}

function refuseInput(reason: string): void {
  process.stderr.write(`error: the input cannot be read on: ${reason}\n`);
  process.exitCode = ExitCode.badArguments;
}

async function follow(shell: Shell, lines: Interface): Promise<void> {
  lines.prompt();
  for await (const line of lines) {
    if (process.stdin.isTTY) recolour(shell, line);
    if ((await shell.run(line)) === 'exit') return;
    prompt(shell, lines);
  }
  // The end of the input ends a script too.
  if (shell.isInScript()) await shell.run('');
}

function promptOf(shell: Shell): string {
  return shell.isInScript() ? SCRIPT_PROMPT : PROMPT;
}

function prompt(shell: Shell, lines: Interface): void {
  lines.setPrompt(promptOf(shell));
  lines.prompt();
}

/** Redraws a line of a script in colours, if it fits on one line of the terminal. */
function recolour(shell: Shell, line: string): void {
  const script = shell.scriptIn(line);
  const before = promptOf(shell) + line.slice(0, line.length - (script?.length ?? 0));
  if (script === undefined || script === '' || before.length + script.length >= process.stdout.columns)
    return;
  moveCursor(process.stdout, 0, -1);
  cursorTo(process.stdout, 0);
  clearLine(process.stdout, 0);
  process.stdout.write(`${before}${paint(script)}\n`);
}

/** Reads the shell's command history, newest first, which is the order that readline expects. */
function readHistory(file: string | false): string[] {
  if (file === false) return [];
  try {
    return readFileSync(file, 'utf8').split('\n').filter(Boolean).reverse();
  } catch {
    return [];
  }
}

/** Writes at once, so that a killed shell loses nothing. The history contains values, so only its owner may read the file. */
function writeHistory(file: string | false, history: readonly string[]): void {
  if (file === false) return;
  try {
    writeFileSync(
      file,
      history
        .toReversed()
        .map((line) => `${line}\n`)
        .join(''),
      { mode: 0o600 },
    );
  } catch {
    // The shell also works if the home folder is not writable.
  }
}
