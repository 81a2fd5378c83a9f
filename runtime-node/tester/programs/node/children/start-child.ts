/** Starts a child process, and loads its program into it. */

import { builtinModules } from 'node:module';
import { posix } from 'node:path';
import { compileFunction } from 'node:vm';
import { FileFailure, FOLDER } from '../../kernel/files/inode.js';
import { pathOf } from '../../loader/names.js';
import { EXEC_PATH } from '../builtins/machine.js';
import { PARENT_PID } from '../builtins/signals.js';
import type { Kernel, Process } from '../process.js';
import { Child, type ChildOptions } from './child.js';
import type { StartError } from './image.js';
import type { NodeCall } from './node-flags.js';
import { imageOf, inodeAt, type Call } from './programs.js';
import { Shell, type Launch, type Starter } from './shell.js';
import { MAX_CHILDREN, tableOf } from './table.js';

/** Sets up the standard input, the IPC channel and the `cluster` role of a child that runs Node. */
export type Connect = (child: Child) => void;

export interface ChildCall extends Call {
  readonly argv0: string;
  readonly connect: Connect;
}

const NODE_START_MS = { least: 10, most: 50 };
const MAX_COMMAND_CHARS = 120;

/** @param kernel the parent's kernel, unless the call is synchronous. */
export function startChild(
  parent: Process,
  kernel: Kernel,
  call: ChildCall,
  options: Omit<ChildOptions, 'cwd'>,
): Child | StartError {
  const folder = inodeAt(parent, call.cwd);
  if (folder?.kind !== FOLDER) return folder === undefined ? 'ENOENT' : 'ENOTDIR';
  const cwd = folder.path;
  const image = imageOf(parent, { ...call, cwd });
  if (typeof image === 'string') return image;
  const launch = { image, env: call.env, argv: [call.argv0, ...call.args] };
  return start(parent, kernel, launch, { ...options, cwd }, call.connect);
}

function start(
  parent: Process,
  kernel: Kernel,
  launch: Launch,
  options: ChildOptions,
  connect: Connect,
): Child | StartError {
  // Throw again if the parent has ended, because a loop may catch the exception of `process.exit`.
  if (parent.end !== undefined) parent.step();
  if (
    tableOf(parent)
      .all()
      .filter(({ isGone }) => !isGone).length >= MAX_CHILDREN
  ) {
    parent.notify({
      type: 'Warning',
      text: `a simulated host can run ${MAX_CHILDREN} child processes at once. Starting a further one fails with EAGAIN.`,
    });
    return 'EAGAIN';
  }
  let child: Child;
  try {
    child = new Child(parent, kernel, options);
  } catch (error) {
    if (error instanceof FileFailure) return 'EBADF';
    throw error;
  }
  load(child, launch, connect);
  return child;
}

function load(child: Child, launch: Launch, connect: Connect): void {
  const { image, env, argv } = launch;
  if (argv !== undefined) {
    child.told = argv.join(' ').replace(EXEC_PATH, 'node').replace(/\s+/g, ' ').slice(0, MAX_COMMAND_CHARS);
    child.kernel.notify({ type: 'ChildStarted', pid: child.pid, command: child.told });
  }
  switch (image.type) {
    case 'Output':
      return child.after(image.delayMs, () => {
        child.print(1, image.stdout);
        child.print(2, image.stderr);
        child.exit(image.exitCode);
      });
    case 'Shell': {
      const starter: Starter = {
        start: (parent, inner, options) => start(parent, parent.kernel, inner, options, connect),
        load: (same, inner) => load(same, inner, connect),
      };
      return child.after(0, () => new Shell(child, image, env, starter).proceed());
    }
    case 'Node': {
      const { least, most } = NODE_START_MS;
      child.runsNode = true;
      tableOf(child).noteActivity(child, 'starts');
      return child.after(least + Math.floor(child.kernel.random() * (most - least)), () =>
        runNode(child, image.call, launch, connect),
      );
    }
  }
}

function runNode(child: Child, call: NodeCall, { env, argv }: Launch, connect: Connect): void {
  const { launcher } = tableOf(child);
  const { code, rest, prints } = call;
  const text = code !== undefined && prints ? `console.log(eval(${JSON.stringify(code)}))` : code;
  const path =
    text === undefined
      ? posix.resolve(child.cwd, rest[0] ?? '')
      : posix.join(child.cwd, call.isModule || !isScript(text) ? '[eval].mjs' : '[eval].cjs');
  const fileOf = (name: string): string =>
    name.startsWith('.') ? posix.resolve(child.cwd, name) : pathOf(name);
  const { parent } = child;
  launcher.startNode(child, {
    path,
    text,
    env,
    argv: rest.slice(1),
    // A forked child inherits the preloads, as `fork` passes on the flags of Node.
    preload: [...(child.channel === undefined ? [] : launcher.preload), ...call.preload.map(fileOf)],
    envFiles: call.envFiles,
    process: {
      execArgv: [...call.execArgv],
      argv0: argv?.[0]?.endsWith('node') === true ? argv[0] : 'node',
      get ppid() {
        return parent.mainThread.end === undefined ? parent.mainThread.pid : PARENT_PID;
      },
      ...(code !== undefined && { argv: [EXEC_PATH, ...rest], _eval: code }),
    },
    prepare(require) {
      if (code !== undefined) addModulesAsGlobals(require);
      connect(child);
    },
  });
}

function isScript(text: string): boolean {
  try {
    compileFunction(text);
    return true;
  } catch {
    return false;
  }
}

/** Code on the command line can use the built-in modules without `require`. */
function addModulesAsGlobals(require: (name: string) => unknown): void {
  for (const name of builtinModules) {
    if (!/^[a-z]\w*$/.test(name) || Reflect.get(globalThis, name) !== undefined) continue;
    Object.defineProperty(globalThis, name, {
      get: () => require(name),
      set(value: unknown) {
        Object.defineProperty(globalThis, name, { value, writable: true });
      },
      configurable: true,
    });
  }
}
