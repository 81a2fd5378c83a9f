/** The native handles of `fs.watch`, which has the events of inotify, and of `fs.watchFile`, which polls. */

import { posix } from 'node:path';
import type { Alarm } from '../../kernel/alarms.js';
import { fileError } from '../../kernel/basics.js';
import {
  FileFailure,
  FOLDER,
  type FileEvent,
  type FileListener,
  type Inode,
} from '../../kernel/files/inode.js';
import type { Handle } from '../../node/process.js';
import { openFiles } from './open-files.js';
import { encoded, numbersAs, STAT_FIELDS, statNumbers, textOf, type Encoding, type Path } from './values.js';

/** The limit of inotify's queue; Linux drops further events. */
const MAX_QUEUED = 16_384;
/** The indexes of the link count and of the access time, which a poll ignores. */
const UNWATCHED_FIELDS = [2, 10, 11];

class Watcher implements Handle {
  onchange: ((status: number, ...details: unknown[]) => void) | undefined;
  initialized = false;
  readonly #files = openFiles();
  #hasRef = true;
  #stop: (() => void) | undefined;

  hasRef(): boolean {
    return this.#hasRef;
  }

  ref(): void {
    this.#hasRef = true;
  }

  unref(): void {
    this.#hasRef = false;
  }

  getAsyncId(): number {
    return 0;
  }

  readonly close = (): void => {
    this.initialized = false;
    this.#files.process.handles.delete(this);
    this.#files.process.cleanups.delete(this.close);
    this.#stop?.();
  };

  protected begin(stop: () => void): void {
    this.initialized = true;
    this.#stop = stop;
    this.#files.process.handles.add(this);
    this.#files.process.cleanups.add(this.close);
  }
}

/** The inode, or the number of the error. */
function lookUp(path: Path): Inode | number {
  try {
    return openFiles().find(textOf(path));
  } catch (error) {
    if (!(error instanceof FileFailure)) throw error;
    return fileError(error.code, 'watch').errno ?? 0;
  }
}

export class FSEvent extends Watcher {
  start(path: Path, isPersistent: boolean, _isRecursive: boolean, encoding: Encoding): number {
    const { process } = openFiles();
    const inode = lookUp(path);
    if (typeof inode === 'number') return inode;
    const queue: { readonly event: FileEvent; readonly type: string; readonly name: string }[] = [];
    const deliver = process.bind(() => {
      const next = queue.shift();
      if (next !== undefined && this.initialized) this.onchange?.(0, next.type, encoded(next.name, encoding));
    });
    const listener: FileListener = (event, subject, name = posix.basename(textOf(path))) => {
      const last = queue.at(-1);
      if ((last?.event === event && last.name === name) || queue.length >= MAX_QUEUED) return;
      const isChange = (event === 'written' || event === 'attributes') && subject.kind !== FOLDER;
      queue.push({ event, type: isChange ? 'change' : 'rename', name });
      process.post(deliver);
    };
    (inode.listeners ??= new Set()).add(listener);
    if (!isPersistent) this.unref();
    this.begin(() => inode.listeners?.delete(listener));
    return 0;
  }
}

export class StatWatcher extends Watcher {
  constructor(readonly isBig: unknown) {
    super();
  }

  start(path: Path, intervalMs: number): number {
    const files = openFiles();
    const { process } = files;
    const nothing = Array<number>(STAT_FIELDS).fill(0);
    let known = nothing;
    let knownStatus: number | undefined;
    const poll = (): void => {
      if (!this.initialized) return;
      process.timers.set(timer, process.kernel.now.monotonic + Math.max(1, intervalMs));
      const inode = lookUp(path);
      const [status, stats] = typeof inode === 'number' ? [inode, nothing] : [0, statNumbers(files, inode)];
      const hasChanged =
        status !== (knownStatus ?? 0) ||
        (knownStatus === 0 && stats.some((value, i) => value !== known[i] && !UNWATCHED_FIELDS.includes(i)));
      const both = [...stats, ...known];
      knownStatus = status;
      if (status === 0) known = stats;
      if (hasChanged) this.onchange?.(status, numbersAs(this.isBig, both));
    };
    const timer: Alarm & Handle = { at: undefined, fire: process.bind(poll), hasRef: () => false };
    this.begin(() => process.timers.clear(timer));
    process.post(timer.fire);
    return 0;
  }
}
