/** `--json`, for the commands that print one result. */

import type { Command } from 'commander';

export interface JsonFlag {
  readonly json?: boolean;
}

export function withJsonOption(command: Command): Command {
  return command.option('--json', 'print one JSON object');
}

export function printResult({ json }: JsonFlag, result: object, text: string): void {
  process.stdout.write(`${json === true ? JSON.stringify(result) : text}\n`);
}
