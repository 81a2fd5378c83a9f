/** Reads the real files of a project. Only names, contents and the executable bit are visible, so every checkout gives the same run. */

import { lstatSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { present } from '../../../../../core/machine/assert.js';
import type { RealRead } from '../../../../../sim/tester/processes/protocol.js';
import type { Project } from '../../project.js';
import { FileFailure, FOLDER, LINK, REGULAR, type Original } from './inode.js';

/** Runs a call with the real globals and without guards. */
export type Outside = <Result>(call: () => Result) => Result;

const MAX_CACHED_BYTES = 2 ** 26;
const ENTRY_BYTES = 512;

export class ProjectFiles {
  cachedBytes = 0;
  /** The oldest entry is evicted first. */
  readonly #cache = new Map<string, { readonly value: unknown; readonly bytes: number }>();
  /** A new iterator would have to skip the slots of all evicted entries. */
  readonly #oldest = this.#cache.entries();

  constructor(
    readonly project: Project,
    readonly outside: Outside,
    readonly maxCachedBytes = MAX_CACHED_BYTES,
  ) {}

  /** A link within the project stays a link. Any other link appears as its target. Sockets, pipes and devices are left out. */
  find(path: string): Original | undefined {
    return this.#cached('find', path, (real) => {
      const stats = statSync(real);
      const inside = lstatSync(real).isSymbolicLink() ? this.project.inRoot(realpathSync(real)) : undefined;
      if (inside !== undefined && inside !== path)
        return { mode: LINK | 0o777, target: posix.relative(posix.dirname(path), inside) || '.' };
      if (stats.isDirectory()) return { mode: FOLDER | 0o755 };
      return stats.isFile()
        ? { mode: REGULAR | (stats.mode & 0o100 ? 0o755 : 0o644), size: stats.size }
        : undefined;
    });
  }

  list(path: string): readonly string[] {
    const isSeen = (name: string): boolean => this.find(`${path}/${name}`) !== undefined;
    return this.#cached('list', path, (real) => readdirSync(real).filter(isSeen)) ?? [];
  }

  /** The caller must not change the result. */
  read(path: string): Buffer {
    const bytes = this.#cached('read', path, (real) => readFileSync(real));
    if (bytes === undefined) throw new FileFailure('EIO');
    return bytes;
  }

  #cached<Value>(question: RealRead[0], path: string, ask: (real: string) => Value): Value | undefined {
    const key = question + path;
    const known = this.#cache.get(key);
    if (known !== undefined) return known.value as Value | undefined;
    const real = this.project.realPath(path);
    if (real === undefined) return undefined;
    this.project.reads?.push([question, real]);
    const value = this.outside(() => unlessMissing(() => ask(real)));
    const bytes =
      ENTRY_BYTES * (1 + (Array.isArray(value) ? value.length : 0)) +
      (Buffer.isBuffer(value) ? value.length : 0);
    if (bytes > this.maxCachedBytes) return value;
    this.#cache.set(key, { value, bytes });
    this.cachedBytes += bytes;
    while (this.cachedBytes > this.maxCachedBytes) {
      const [oldest, entry] = present(this.#oldest.next().value, () => 'the cache has bytes, but no entry');
      this.#cache.delete(oldest);
      this.cachedBytes -= entry.bytes;
    }
    return value;
  }
}

function unlessMissing<Value>(read: () => Value): Value | undefined {
  try {
    return read();
  } catch (error) {
    if (
      /^(ENOENT|ENOTDIR|ELOOP|EACCES|EPERM|ENAMETOOLONG)$/.test((error as NodeJS.ErrnoException).code ?? '')
    )
      return undefined;
    throw error;
  }
}

const readers = new WeakMap<Project, ProjectFiles>();

export function filesOf(project: Project, outside: Outside): ProjectFiles {
  const files = readers.get(project) ?? new ProjectFiles(project, outside);
  readers.set(project, files);
  return files;
}
