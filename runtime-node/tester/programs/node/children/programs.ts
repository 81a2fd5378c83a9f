/**
 * The executables of a simulated host: Node, scripts for Node, a shell, and the stand-ins from the option `commands`. All others
 * are missing, as in a small container.
 */

import { posix } from 'node:path';
import realProcess from 'node:process';
import { FileFailure, REGULAR, type Inode } from '../../kernel/files/inode.js';
import { openFilesOf } from '../../node-internals/fs/open-files.js';
import { EXEC_PATH } from '../builtins/machine.js';
import { outside, type Process } from '../process.js';
import { output, type Image, type StartError, type Variables } from './image.js';
import { parseNodeCall } from './node-flags.js';
import { parseShell } from './shell-syntax.js';
import { tableOf, type Command } from './table.js';

export interface Call {
  readonly file: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly env: Variables;
}

type Found = { readonly path: string } & (
  | { readonly type: 'Node' | 'Shell' }
  | { readonly type: 'Script'; readonly flags: readonly string[] }
  | { readonly type: 'StandIn'; readonly command: Command }
);

const NODE = /^(\/usr(\/local)?\/bin\/)?node$/;
const SHELL = /^((\/usr)?\/bin\/)?(ba|da)?sh$/;
const SHEBANG = /^#! *(?:\S*\/env +(?:-S +)?|\S*\/)node(?: +(.*?))? *\r?$/m;
/** Linux reads only this many bytes of a shebang line. */
const SHEBANG_BYTES = 256;

export const SHELL_REMEDY =
  'The simulated shell has words, quotes, variables, redirections, "|", ";", "&&" and "||". Use execFile, or give `program` a stand-in for "sh" with the option `commands`.';

/** Finds a program, and warns if it is missing. */
export function findProgram(process: Process, { file, cwd, env }: Omit<Call, 'args'>): Found | StartError {
  const { commands } = tableOf(process).launcher;
  const name = posix.basename(file);
  const command = Object.hasOwn(commands, name) ? commands[name] : undefined;
  if (command !== undefined) return { type: 'StandIn', path: posix.resolve('/usr/bin', file), command };
  if (NODE.test(file)) return { type: 'Node', path: EXEC_PATH };
  if (SHELL.test(file)) return { type: 'Shell', path: `/bin/${name}` };
  const folders = file.includes('/') ? [''] : (env['PATH']?.split(':') ?? []);
  let isDenied = false;
  for (const path of folders.map((folder) => posix.resolve(cwd, folder, file))) {
    const inode = inodeAt(process, path);
    if (inode === undefined) continue;
    if (inode.kind !== REGULAR || (inode.mode & 0o100) === 0) {
      isDenied = true;
      continue;
    }
    const shebang = SHEBANG.exec(process.kernel.files.read(inode).toString('latin1', 0, SHEBANG_BYTES));
    if (shebang?.index === 0) return { type: 'Script', path, flags: shebang[1]?.match(/\S+/g) ?? [] };
    isDenied = false;
    break;
  }
  if (isDenied) return 'EACCES';
  process.notify({
    type: 'Warning',
    lacked: name,
    text: `a simulated host has no program "${name}", so starting it fails. If the service needs it, give a stand-in: program(FILE, { commands: { ${JSON.stringify(name)}: { stdout: 'TEXT' } } })`,
  });
  return 'ENOENT';
}

/** The image that a call starts. A command line that cannot be interpreted is refused. */
export function imageOf(process: Process, call: Call): Image | StartError {
  const found = findProgram(process, call);
  if (typeof found === 'string') return found;
  const { args, env } = call;
  switch (found.type) {
    case 'Node':
      return nodeImage(process, args, env);
    case 'Script':
      return nodeImage(process, [...found.flags, found.path, ...args], env);
    case 'Shell':
      return shellImage(process, call);
    case 'StandIn': {
      const { command } = found;
      if (typeof command !== 'string') return output(command);
      return nodeImage(process, [outside(() => process.kernel.project.simulatedPath(command)), ...args], env);
    }
  }
}

export function inodeAt(process: Process, path: string): Inode | undefined {
  try {
    return openFilesOf(process).find(path);
  } catch (error) {
    if (error instanceof FileFailure) return undefined;
    throw error;
  }
}

function nodeImage(process: Process, args: readonly string[], env: Variables): Image {
  const call = parseNodeCall(args, env['NODE_OPTIONS']);
  if (call.incomplete !== undefined)
    return output({ stderr: `${EXEC_PATH}: ${call.incomplete} requires an argument\n`, exitCode: 9 });
  if (call.tellsVersion) return output({ stdout: `${realProcess.version}\n` });
  if (call.refused !== undefined || (call.code ?? call.rest[0]) === undefined)
    process.refuse(
      `"node ${call.refused ?? 'without a file'}"`,
      'A child can run a file, or the code of -e or -p.',
    );
  for (const flag of call.ignored)
    process.notify({
      type: 'Warning',
      text: `the flag ${flag} of a child process has no effect in the simulator.`,
    });
  return { type: 'Node', call };
}

function shellImage(process: Process, { file, args }: Call): Image {
  const [flag, line] = args;
  if (flag !== '-c' || line === undefined)
    process.refuse(`"${[file, ...args.slice(0, 1)].join(' ')}"`, `Only "-c LINE" is. ${SHELL_REMEDY}`);
  const parsed = parseShell(line);
  switch (parsed.type) {
    case 'Script':
      return { type: 'Shell', name: file, pipelines: parsed.pipelines };
    case 'Wrong':
      return output({ stderr: `${file}: 1: Syntax error: ${parsed.problem}\n`, exitCode: 2 });
    case 'Unsupported':
      return process.refuse(
        `"${parsed.syntax}" in the command line ${JSON.stringify(line.slice(0, 200))}`,
        SHELL_REMEDY,
      );
  }
}
