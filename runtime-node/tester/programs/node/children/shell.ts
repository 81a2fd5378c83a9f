/** Runs a parsed command line in a child, as `dash` does. It uses no promises, so a synchronous call can run it. */

import { constants } from 'node:fs';
import { posix } from 'node:path';
import { FileFailure, FOLDER } from '../../kernel/files/inode.js';
import { PipeEnd } from '../../kernel/pipes.js';
import { openFilesOf } from '../../node-internals/fs/open-files.js';
import { SIGNALS } from '../builtins/signals.js';
import type { Child, ChildOptions, StreamSource } from './child.js';
import { output, type Image, type StartError, type Variables } from './image.js';
import { findProgram, imageOf, inodeAt, SHELL_REMEDY } from './programs.js';
import { fieldsOf, patternIn, textOf, type SimpleCommand, type Word } from './shell-syntax.js';
import { tableOf } from './table.js';

export interface Launch {
  readonly image: Image;
  readonly env: Variables;
  /** Undefined for a shell built-in. */
  readonly argv: readonly string[] | undefined;
}

export interface Starter {
  start(parent: Child, launch: Launch, options: ChildOptions): Child | StartError;
  /** Replaces the child's program, like `exec`. */
  load(child: Child, launch: Launch): void;
}

const { O_RDONLY, O_WRONLY, O_CREAT, O_TRUNC, O_APPEND } = constants;
const OPEN_FLAGS = { '<': O_RDONLY, '>': O_WRONLY | O_CREAT | O_TRUNC, '>>': O_WRONLY | O_CREAT | O_APPEND };
/** Shell built-ins that are not simulated. Every shell has them, so answering "not found" would be wrong. */
const OTHER_BUILTINS =
  /^(\.|\[|alias|bg|break|command|continue|eval|exec|fg|getopts|hash|jobs|kill|local|printf|read|readonly|return|set|shift|source|test|times|trap|type|ulimit|umask|unalias|unset|wait)$/;

export class Shell {
  /** The exported variables. */
  readonly #env: Record<string, string>;
  readonly #locals = new Map<string, string>();
  #status = 0;
  #next = 0;

  constructor(
    readonly process: Child,
    readonly script: Extract<Image, { type: 'Shell' }>,
    env: Variables,
    readonly starter: Starter,
  ) {
    this.#env = { __proto__: null as never, ...env, PWD: process.cwd };
  }

  /** Starts the next pipeline that is to run, or exits. */
  proceed(): void {
    const { process } = this;
    for (let pipeline; (pipeline = this.script.pipelines[this.#next++]) !== undefined;) {
      const { after, commands } = pipeline;
      if (after !== ';' && (after === '&&') !== (this.#status === 0)) continue;
      const waiting = { hasRef: () => true };
      let running = commands.length;
      let input: StreamSource = 0;
      process.handles.add(waiting);
      commands.forEach((command, place) => {
        const pipe = place < commands.length - 1 ? new PipeEnd() : undefined;
        const done = (status: number): void => {
          if (pipe === undefined) this.#status = status;
          if ((running -= 1) > 0) return;
          process.handles.delete(waiting);
          this.proceed();
        };
        if (this.#run(command, [input, pipe ?? 1, 2], commands.length === 1, done) === 'replaced')
          process.handles.delete(waiting);
        input = pipe?.peer ?? 0;
      });
      return;
    }
    process.exit(this.#status);
  }

  readonly #valueOf = (name: string): string =>
    name === '?' ? String(this.#status) : (this.#env[name] ?? this.#locals.get(name) ?? '');

  /** @param isAlone the command is not part of a longer pipeline, so it can change the shell's state. */
  #run(
    command: SimpleCommand,
    given: readonly StreamSource[],
    isAlone: boolean,
    done: (status: number) => void,
  ): 'replaced' | undefined {
    const { process, starter } = this;
    const files = openFilesOf(process);
    const argv = command.words.flatMap((word) => fieldsOf(word, this.#valueOf));
    const assigned = command.assignments.map(([name, word]) => [name, this.#textOf(word)] as const);
    const env = { ...this.#env, ...Object.fromEntries(assigned) };
    const streams = [...given];
    const opened: number[] = [];
    const problem = this.#redirect(command, streams, opened);
    if (argv.length === 0 && isAlone) for (const [name, value] of assigned) this.#assign(name, value);
    const replaces = argv[0] === 'exec' && argv.length > 1 && isAlone && command.redirections.length === 0;
    const launch =
      problem === undefined
        ? this.#launchOf(replaces ? argv.slice(1) : argv, command.words, env, isAlone)
        : { image: this.#complaint(problem, 2), env, argv: undefined };
    if (replaces) return (starter.load(process, launch), 'replaced');
    // A pipe end that a redirection has replaced must be closed too.
    const ends = given.filter((stream) => stream instanceof PipeEnd).map((end) => end.retain());
    const child = starter.start(process, launch, {
      cwd: process.cwd,
      streams,
      onExit: ({ code, signal }) => done(signal === undefined ? code : 129 + SIGNALS.indexOf(signal)),
    });
    for (const end of ends) end.release();
    for (const fd of opened) files.close(fd);
    if (typeof child !== 'string') return undefined;
    process.print(2, `${this.script.name}: 1: Cannot fork\n`);
    return process.exit(2);
  }

  /** Applies the redirections. Returns the problem, if there is one. */
  #redirect({ redirections }: SimpleCommand, streams: StreamSource[], opened: number[]): string | undefined {
    for (const redirection of redirections) {
      if (redirection.type === 'Copy') {
        streams[redirection.fd] = streams[redirection.from] ?? 'null';
        continue;
      }
      const path = this.#textOf(redirection.file);
      try {
        opened.push(
          (streams[redirection.fd] = openFilesOf(this.process).open(path, OPEN_FLAGS[redirection.type])),
        );
      } catch (error) {
        if (!(error instanceof FileFailure)) throw error;
        return `cannot ${redirection.type === '<' ? 'open' : 'create'} ${path}: ${error.code}`;
      }
    }
    return undefined;
  }

  #launchOf(argv: readonly string[], words: readonly Word[], env: Variables, isAlone: boolean): Launch {
    const { process } = this;
    const [file = ':', ...args] = argv;
    const checkPatterns = (): void => words.forEach((word) => this.#checkPattern(word));
    const isReplaced = Object.hasOwn(tableOf(process).launcher.commands, file);
    const builtin = isReplaced ? undefined : this.#builtin(file, args, isAlone);
    if (builtin !== undefined) return (checkPatterns(), { image: builtin, env, argv: undefined });
    if (!isReplaced && OTHER_BUILTINS.test(file))
      process.refuse(
        `the shell's command "${file}"`,
        `Give \`program\` a stand-in for it with the option \`commands\`.`,
      );
    const image = imageOf(process, { file, args, cwd: process.cwd, env });
    if (typeof image === 'string') {
      const [problem, status] = image === 'ENOENT' ? ['not found', 127] : ['Permission denied', 126];
      return { image: this.#complaint(`${file}: ${problem}`, status), env, argv: undefined };
    }
    // Check for unsupported patterns only if the arguments matter. A stand-in with fixed output ignores them.
    if (image.type !== 'Output') checkPatterns();
    return { image, env, argv };
  }

  #builtin(name: string, args: readonly string[], isAlone: boolean): Image | undefined {
    const { process } = this;
    const [first] = args;
    switch (name) {
      case ':':
      case 'true':
        return output();
      case 'false':
        return output({ exitCode: 1 });
      case 'pwd':
        return output({ stdout: `${process.cwd}\n` });
      case 'echo':
        if (/^-[neE]+$/.test(first ?? '') && first !== '-n') this.#refuse(`echo ${first}`);
        if (args.some((each) => each.includes('\\'))) this.#refuse('echo with a backslash');
        return output({ stdout: first === '-n' ? args.slice(1).join(' ') : `${args.join(' ')}\n` });
      case 'sleep':
        if (args.length !== 1 || !/^\d*\.?\d+$/.test(first ?? '')) this.#refuse(`sleep ${args.join(' ')}`);
        return output({ delayMs: Math.ceil(1_000 * Number(first)) });
      case 'exit': {
        const exitCode = first === undefined ? this.#status : /^\d+$/.test(first) ? Number(first) & 0xff : 2;
        if (isAlone) this.#next = Infinity;
        return output({ exitCode });
      }
      case 'cd': {
        if (first?.startsWith('-') === true) this.#refuse(`cd ${first}`);
        const path = posix.resolve(process.cwd, first ?? this.#valueOf('HOME'));
        const folder = inodeAt(process, path);
        if (folder?.kind !== FOLDER) return this.#complaint(`cd: can't cd to ${first}`, 2);
        if (isAlone) this.#env['PWD'] = process.cwd = folder.path;
        return output();
      }
      case 'export':
        for (const each of args.length === 0 ? [''] : args) {
          const [, variable, value] = /^([A-Za-z_]\w*)(?:=(.*))?$/s.exec(each) ?? [];
          if (variable === undefined) this.#refuse(`export ${each}`);
          if (isAlone) this.#env[variable] = value ?? this.#valueOf(variable);
        }
        return output();
      case 'which':
        return this.#locate(args, 1);
      case 'command':
        return first === '-v' ? this.#locate(args.slice(1), 127) : undefined;
      default:
        return undefined;
    }
  }

  #locate(names: readonly string[], statusIfMissing: number): Image {
    const { process } = this;
    const found = names.map((file) => findProgram(process, { file, cwd: process.cwd, env: this.#env }));
    return output({
      stdout: found.map((each) => (typeof each === 'string' ? '' : `${each.path}\n`)).join(''),
      exitCode: found.some((each) => typeof each === 'string') ? statusIfMissing : 0,
    });
  }

  #assign(name: string, value: string): void {
    if (name === 'IFS') this.#refuse(name);
    if (name in this.#env) this.#env[name] = value;
    else this.#locals.set(name, value);
  }

  #textOf(word: Word): string {
    if (patternIn(word, this.#valueOf) === '~') this.#refuse('~');
    return textOf(word, this.#valueOf);
  }

  #checkPattern(word: Word): void {
    const pattern = patternIn(word, this.#valueOf);
    if (pattern !== undefined) this.#refuse(pattern);
  }

  #complaint(text: string, exitCode: number): Image {
    return output({ stderr: `${this.script.name}: 1: ${text}\n`, exitCode });
  }

  #refuse(syntax: string): never {
    return this.process.refuse(`"${syntax}" in a command line`, SHELL_REMEDY);
  }
}
