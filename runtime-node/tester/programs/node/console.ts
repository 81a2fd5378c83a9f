/** The global `console`. It is Node's own, on the standard output of the process. */

import { Console } from 'node:console';
import { doingNothing } from './builtins/machine.js';
import { share } from './patches.js';
import { current, type Process } from './process.js';
import { withLazy, type Module } from './refusing.js';

function writerOf({ emitter, mainThread }: Process): Console {
  const { stdout, stderr } = emitter as NodeJS.Process;
  // Ignore write errors only in a child process, because only a child's output can fail.
  return new Console({ stdout, stderr, colorMode: false, ignoreErrors: mainThread.isChild });
}

const METHODS = Object.keys(Console.prototype as object) as 'log'[];
const MEMBERS: Module = {
  ...Object.fromEntries(
    METHODS.map((name) => [
      name,
      (...args: unknown[]) =>
        current()
          .local(writerOf)
          [name](...args),
    ]),
  ),
  ...doingNothing('profile profileEnd timeStamp'),
  Console,
  context: () => consoleOf(current()),
  createTask: () => ({ run: (task: () => unknown) => task() }),
  [Symbol.toStringTag]: 'console',
};
share(MEMBERS);

export function consoleOf({ emitter }: Process): Module {
  const streams = emitter as NodeJS.Process;
  return withLazy({ ...MEMBERS }, { _stdout: () => streams.stdout, _stderr: () => streams.stderr });
}
