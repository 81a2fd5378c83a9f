#!/usr/bin/env node
/** Runs the `wavetank` command; `program.ts` says what it can do. */

import { CommanderError } from 'commander';

import { ExitCode } from './shared/exit-codes.js';
import { endOnSignalsAsFirstProcess } from './shared/first-process.js';
import { createProgram } from './program.js';
import { exitCodeOf } from './shared/refuse.js';
import { ownFaultIn } from '../adapter/support/own-fault.js';
import { guardOutput } from '../adapter/support/terminal.js';

endOnSignalsAsFirstProcess();
guardOutput();

// A reader such as `head` closes the pipe early; that is not a failure.
process.stdout.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
  process.exit();
});

try {
  const program = await createProgram(process.argv.slice(2));
  await program.parseAsync();
} catch (error) {
  const fault = ownFaultIn(error);
  if (fault !== undefined) {
    process.stderr.write(`${fault.message}\n`);
    process.exit(ExitCode.unknownOutcome);
  }
  if (!(error instanceof CommanderError)) throw error;
  process.exit(exitCodeOf(error));
}
