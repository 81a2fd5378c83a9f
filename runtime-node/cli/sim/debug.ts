/** The terminal of the trace debugger: reads commands from a person or a pipe, and prints their results. */

import { createInterface } from 'node:readline';
import { command as debugCommand, complete as debugCompletion } from '../../../sim/trace/debugger.js';
import { tellPlace, type Session } from '../../../sim/trace/debugger/session.js';
import { printable, unguardOutput } from '../../adapter/support/terminal.js';

export interface DebugStreams {
  readonly input: NodeJS.ReadableStream;
  readonly output: NodeJS.WritableStream;
  /** Whether a person types. The debugger then has a prompt, history and completion, and does not echo commands. */
  readonly interactive: boolean;
}

const HISTORY = 500;

/**
 * Runs commands until the input ends or a command quits. From a pipe, empty lines and lines that begin with # are skipped, and
 * each command is printed before its answer.
 *
 * @returns how many commands were not understood.
 */
export async function debug(opened: Session, { input, output, interactive }: DebugStreams): Promise<number> {
  let session = opened;
  let misunderstood = 0;
  const print = (lines: readonly string[]): void =>
    void output.write(lines.map((line) => `${printable(line)}\n`).join(''));
  if (interactive) unguardOutput();
  const terminal = createInterface({
    input,
    output: interactive ? output : undefined,
    terminal: interactive,
    historySize: HISTORY,
    completer: (typed: string): [string[], string] => {
      const { candidates, word } = debugCompletion(session, typed);
      // Append a space to a completed word, but not after an opening parenthesis.
      const whole = candidates.map((candidate) => (candidate.endsWith('(') ? candidate : `${candidate} `));
      return [whole, word];
    },
  });
  terminal.on('SIGINT', () => terminal.close());
  const ask = (): void => {
    terminal.setPrompt(`(line ${session.at}) `);
    if (interactive) terminal.prompt();
  };
  print([...tellPlace(session), ...(interactive ? ['help lists the commands'] : [])]);
  ask();
  for await (const typed of terminal) {
    const text = typed.trim();
    if (!interactive && (text === '' || text.startsWith('#'))) continue;
    if (!interactive) print([`> ${text}`]);
    const answer = debugCommand(session, text);
    session = answer.session;
    print(answer.lines);
    if (!answer.ok) misunderstood += 1;
    if (answer.quit) break;
    ask();
  }
  terminal.close();
  return misunderstood;
}
