/**
 * Node 26 gives a whole `readFile`, `writeFile` or `cp` to the thread pool as one job. Its system calls are still separate steps, so other
 * calls, a kill or a power cut can come between them.
 */

import { posix } from 'node:path';
import { FOLDER, LINK, MAY_READ, REGULAR, SOCKET } from '../../kernel/files/inode.js';
import { attempt } from '../../kernel/files/tree.js';
import { copyFile, makeLink, setMode, setTimes } from './compound-calls.js';
import type { OpenFiles } from './open-files.js';
import { FSReqCallback, named, requestSteps, type CallName, type Steps } from './requests.js';
import { bytesOf, textOf, type Path } from './values.js';

/** The descriptor that a job reports after it has closed the file. */
const CLOSED = -1;

abstract class Job {
  declare ondone: (error: Error | null, ...results: unknown[]) => void;

  /** The steps return the further arguments of `ondone`. */
  protected start(name: CallName, steps: (files: OpenFiles) => Steps<unknown[]>): void {
    const request = new FSReqCallback();
    request.oncomplete = (error, results = []) => this.ondone(error, ...(results as unknown[]));
    requestSteps(request, name, steps);
  }
}

/**
 * Node 26's native `readFile`. A file that is larger than `mostBytes`, empty or not regular is left open, and Node's JavaScript
 * then reads it.
 */
class ReadFileJob extends Job {
  constructor(
    readonly path: Path,
    readonly flags: number,
    readonly mostBytes: number,
  ) {
    super();
  }

  run(): void {
    this.start(['read'], (files) => this.#read(files, textOf(this.path)));
  }

  *#read(files: OpenFiles, path: string): Steps<unknown[]> {
    const fd = named(['open', path], () => files.open(path, this.flags, 0o666));
    yield;
    const { kind, size } = files.inode(fd);
    if (kind !== REGULAR) return [undefined, fd, 0];
    if (size === 0 || size > this.mostBytes) return [undefined, fd, size];
    yield;
    try {
      const buffer = Buffer.allocUnsafeSlow(size);
      return [buffer.subarray(0, files.read(fd, buffer)), CLOSED, size];
    } finally {
      files.close(fd);
    }
  }
}

class WriteFileJob extends Job {
  constructor(
    readonly path: Path,
    readonly flags: number,
    readonly mode: number,
    readonly data: ArrayBufferView,
  ) {
    super();
  }

  run(): void {
    this.start(['write'], (files) => this.#write(files, textOf(this.path)));
  }

  *#write(files: OpenFiles, path: string): Steps<unknown[]> {
    const fd = named(['open', path], () => files.open(path, this.flags, this.mode));
    try {
      for (let rest = bytesOf(this.data); rest.length > 0; rest = rest.subarray(files.write(fd, rest))) yield;
      yield;
      return [];
    } finally {
      attempt(() => files.close(fd));
    }
  }
}

/** Node 26's native recursive `cp`. Node uses it only for a target that does not exist, and without following links. */
class CpDirJob extends Job {
  readonly #paths: readonly [from: string, to: string];
  readonly #keepsTargets: boolean;
  readonly #keepsTimes: boolean;
  readonly #flags: number;

  constructor(from: Path, to: Path, ...options: [boolean, boolean, boolean, boolean, boolean, number?]) {
    super();
    this.#paths = [textOf(from), textOf(to)];
    [, , , this.#keepsTargets, this.#keepsTimes, this.#flags = 0] = options;
  }

  run(): void {
    this.start(['cp', this.#paths[1]], (files) => this.#copy(files, ...this.#paths));
  }

  /** Returns the kind and the target of a file that cannot be copied. */
  *#copy(files: OpenFiles, from: string, to: string): Steps<unknown[]> {
    const { kind, mode, target, times } = files.find(from, false);
    if (kind === SOCKET) return ['socket', to];
    if (kind === LINK) {
      const whole = posix.resolve(files.process.cwd, posix.dirname(from), target);
      makeLink(files, this.#keepsTargets ? target : whole, to);
      return [];
    }
    if (kind === FOLDER) {
      named(['mkdir', to], () => files.create(files.locate(to), FOLDER, 0o777));
      for (const [name] of files.list(files.folder(from, MAY_READ))) {
        yield;
        const special = yield* this.#copy(files, `${from}/${name}`, `${to}/${name}`);
        if (special.length > 0) return special;
      }
      setMode(files, files.find(to), mode);
    } else yield* copyFile(files, from, to, this.#flags);
    if (this.#keepsTimes) setTimes(files, files.find(to), times);
    return [];
  }
}

export const JOBS = { 'ReadFileJob?': ReadFileJob, 'WriteFileJob?': WriteFileJob, 'CpDirJob?': CpDirJob };
