/**
 * The real processes of one server, and the pipes to them. Process 0 forks each new server, and cleans up when its pipe closes.
 * So nothing is left behind, however Node ends.
 */

import { spawn, spawnSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  fstatSync,
  ftruncateSync,
  openSync,
  readSync,
  rmSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { basename, join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { decode, encode, RECORD, type ServerRecord } from '../records.js';
import { DataFolder } from './data-folder.js';
import { libraryFile } from './library.js';
import { makeScratch, type Scratch } from './scratch.js';

export interface Command {
  readonly file: string;
  readonly words: readonly string[];
  /** The real time that one turn of a process may take. */
  readonly turnSeconds: number;
}

interface Pipes {
  readonly down: number;
  readonly up: number;
}

const LOG_TAIL = { bytes: 4_000, lines: 12 };
const MAX_ANSWER_BYTES = 2 ** 28;
const TOOL_LIMIT_MS = 100_000;
const buffer = Buffer.alloc(1 << 17);

export class ServerProcesses {
  readonly folder: DataFolder;
  readonly #scratch: Scratch;
  readonly #pipes = new Map<number, Pipes>();
  readonly #log: number;
  /**
   * A file descriptor of our preloaded library. The server loads the library through it, because the server's user may not have
   * access to the cache folder.
   */
  readonly #library: number;

  /** @throws Error if the library is not loaded into the server. */
  constructor(readonly command: Command) {
    const library = libraryFile();
    this.#scratch = makeScratch(command.file);
    const { path, owner, user } = this.#scratch;
    this.#library = openSync(library, 'r');
    this.#log = openSync(join(path, 'log'), 'a+');
    try {
      this.folder = new DataFolder(join(path, 'data'), owner);
      const { error } = this.#run(command.file, ['--version'], path, 'probe');
      if (!existsSync(join(path, 'up0')))
        throw this.failure(
          `does not load the simulator's library (${error?.message ?? library}). It must be linked dynamically with glibc, and the cache must allow programs: see XDG_CACHE_HOME`,
        );
      const [down, up] = [this.#bothEnds('down0'), this.#bothEnds('up0')];
      this.#pipes.set(0, { down: down.writer, up: up.reader });
      const child = spawn(command.file, command.words, {
        ...user,
        cwd: this.folder.path,
        env: { ...environment('server', 5), LOCKSTEP_SECONDS: String(command.turnSeconds) },
        stdio: ['ignore', this.#log, this.#log, down.reader, up.writer, this.#library],
        // Ctrl-C must not end the process before it has cleaned up.
        detached: true,
      });
      // Ignore a spawn error here: the next exchange with the process fails, and reports it.
      child.on('error', () => undefined).unref();
      [down.reader, up.writer].forEach(closeSync);
    } catch (error) {
      this.close();
      throw error;
    } finally {
      this.#scratch.handOver();
    }
  }

  /** Runs a program of the server, such as `initdb`, in the data folder. */
  runTool(file: string, words: readonly string[]): void {
    const { status, error } = this.#run(file, words, this.folder.path, 'alone');
    if (status !== 0)
      throw this.failure(`cannot be set up, because ${error?.message ?? `${file} has failed`}`);
  }

  /** Ends all processes but the first, and waits until they are gone. */
  stop(): void {
    for (const id of this.#pipes.keys()) if (id !== 0) this.#closePipes(id);
    this.exchange(0, encode([[RECORD.go, 0, 0]]));
    ftruncateSync(this.#log);
  }

  /** Gives one process a turn. @throws Error with the server's log. */
  exchange(id: number, input: Buffer): ServerRecord[] {
    const { down, up } = this.#pipes.get(id) as Pipes;
    const beganMs = performance.now();
    try {
      for (let at = 0; at < input.length;) at += writeSync(down, input, at);
    } catch {
      throw this.failure('has lost a process between two steps. Something else has killed it');
    }
    const output: ServerRecord[] = [];
    for (let [kept, total] = [0, 0]; output.at(-1)?.[0] !== RECORD.wait;) {
      const count = readSync(up, buffer, kept, buffer.length - kept, null);
      if (count === 0) return this.#afterDeath(id, output, performance.now() - beganMs);
      if ((total += count) > MAX_ANSWER_BYTES)
        throw this.failure(`sends more than ${MAX_ANSWER_BYTES} bytes in one step. Ask for fewer rows`);
      kept = buffer.copy(buffer, 0, decode(buffer.subarray(0, kept + count), output), kept + count);
    }
    return this.#withChildren(output);
  }

  close(): void {
    const first = this.#pipes.get(0);
    this.#pipes.delete(0);
    for (const id of this.#pipes.keys()) this.#closePipes(id);
    if (first !== undefined) {
      closeSync(first.down);
      while (readSync(first.up, buffer) > 0);
      closeSync(first.up);
    }
    [this.#log, this.#library].forEach(closeSync);
    rmSync(this.#scratch.path, { recursive: true, force: true });
  }

  failure(what: string): Error {
    const log = this.#logTail();
    return new Error(
      `${basename(this.command.file)} ${what}. ${log === '' ? 'Its log is empty' : `Its log ends with:\n${log}`}`,
    );
  }

  #afterDeath(id: number, output: ServerRecord[], tookMs: number): ServerRecord[] {
    const { turnSeconds } = this.command;
    if (id === 0) throw this.failure('does not start');
    if (tookMs >= turnSeconds * 1_000)
      throw this.failure(
        `has computed or blocked for ${turnSeconds} real seconds in one step, and was stopped. Simulated time stands still meanwhile, so no timeout ends a statement. Look for an endless query or script, or use less data`,
      );
    this.#closePipes(id);
    return this.#withChildren([...output, [RECORD.dead, id, id === 1 ? this.#logTail() : 0]]);
  }

  #withChildren(output: ServerRecord[]): ServerRecord[] {
    for (const [type, id] of output) {
      if (type !== RECORD.fork) continue;
      const [down, up] = [this.#bothEnds(`down${id}`), this.#bothEnds(`up${id}`)];
      this.#pipes.set(id, { down: down.writer, up: up.reader });
      [down.reader, up.writer].forEach(closeSync);
      for (const way of ['down', 'up']) unlinkSync(join(this.#scratch.path, `${way}${id}`));
    }
    return output;
  }

  /** Opening one end alone would block forever if the process has died. */
  #bothEnds(name: string): { readonly reader: number; readonly writer: number } {
    const path = join(this.#scratch.path, name);
    const both = openSync(path, 'r+');
    const ends = { reader: openSync(path, 'r'), writer: openSync(path, 'w') };
    closeSync(both);
    return ends;
  }

  #closePipes(id: number): void {
    Object.values({ ...this.#pipes.get(id) }).forEach(closeSync);
    this.#pipes.delete(id);
  }

  #run(file: string, words: readonly string[], cwd: string, mode: string): ReturnType<typeof spawnSync> {
    return spawnSync(file, words, {
      ...this.#scratch.user,
      cwd,
      env: environment(mode, 3),
      stdio: ['ignore', 'ignore', this.#log, this.#library],
      timeout: TOOL_LIMIT_MS,
      killSignal: 'SIGKILL',
    });
  }

  #logTail(): string {
    const start = Math.max(0, fstatSync(this.#log).size - LOG_TAIL.bytes);
    const text = buffer.toString('utf8', 0, readSync(this.#log, buffer, 0, LOG_TAIL.bytes, start));
    return text.trim().split('\n').slice(-LOG_TAIL.lines).join('\n');
  }
}

/** Nothing of the user's environment is passed on, so `PGDATA` and the like have no effect. */
function environment(mode: string, library: number): NodeJS.ProcessEnv {
  return { LD_PRELOAD: `/proc/self/fd/${library}`, LD_BIND_NOW: '1', LOCKSTEP_MODE: mode, TZ: 'UTC' };
}
