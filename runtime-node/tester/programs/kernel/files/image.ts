/** The immutable initial contents of a disk: a few folders and devices, the option `files`, and beneath those the project. */

import { posix } from 'node:path';
import { DEVICE, FOLDER, pathIn, REGULAR, type Original } from './inode.js';
import type { ProjectFiles } from './project-files.js';

export type GivenFiles = Readonly<Record<string, string | Uint8Array>>;

const DEVICES = ['null', 'zero', 'full', 'random', 'urandom', 'stdin', 'stdout', 'stderr'];

export class Image {
  /** The contents of `files`, by id. */
  readonly given = new Map<string, string | Uint8Array>();
  readonly #originals = new Map<string, Original>();
  /** For each folder, the ids of its entries by name. */
  readonly #folders = new Map<string, Map<string, string>>();
  readonly #real: ProjectFiles;

  constructor(real: ProjectFiles, files: GivenFiles) {
    const { project } = real;
    this.#real = real;
    for (const folder of ['/tmp', '/linked', project.cwd]) this.#folder(folder);
    for (const name of DEVICES) this.#add(`/dev/${name}`, { mode: DEVICE | 0o666 });
    const places = Object.entries(files).map(([key, content]) => {
      const inProject = project.inRoot(key);
      const path = inProject ?? posix.resolve(project.cwd, key);
      this.given.set(path, content);
      this.#add(path, { mode: REGULAR | 0o644, size: Buffer.byteLength(content) });
      return {
        path,
        second: posix.join(key === path ? project.cwd : '/', key),
        isPlain: inProject === undefined,
      };
    });
    // Hard-link each given file so that both "a" and "/a" reach it, for programs that assume the working directory "/".
    for (const { path, second, isPlain } of places) {
      if (!isPlain || second.startsWith(`${project.cwd}/app/`) || !this.#isFree(second)) continue;
      this.#folder(posix.dirname(second)).set(posix.basename(second), path);
      this.#originals.set(path, { ...(this.#originals.get(path) as Original), links: 2 });
    }
  }

  find(id: string): Original | undefined {
    return this.#originals.get(id) ?? this.#real.find(id);
  }

  /** The id of an entry. */
  child(folder: string, name: string): string | undefined {
    const path = pathIn(folder, name);
    return (
      this.#folders.get(folder)?.get(name) ??
      (showsProject(folder) && this.#real.find(path) ? path : undefined)
    );
  }

  list(folder: string): readonly string[] {
    return [
      ...(this.#folders.get(folder)?.keys() ?? []),
      ...(showsProject(folder) ? this.#real.list(folder) : []),
    ];
  }

  /** The caller must not change the result. */
  read(id: string): Buffer {
    const content = this.given.get(id);
    return content === undefined ? this.#real.read(id) : Buffer.from(content);
  }

  #isFree(path: string): boolean {
    if (this.#originals.has(path)) return false;
    for (let above = path; above !== '/'; above = posix.dirname(above))
      if (this.given.has(above)) return false;
    return true;
  }

  #add(path: string, original: Original): void {
    this.#originals.set(path, original);
    if (path !== '/') this.#folder(posix.dirname(path)).set(posix.basename(path), path);
  }

  #folder(path: string): Map<string, string> {
    let entries = this.#folders.get(path);
    if (entries === undefined) {
      this.#folders.set(path, (entries = new Map<string, string>()));
      this.#add(path, { mode: FOLDER | 0o755 });
    }
    return entries;
  }
}

/** Whether the project's files show through this folder. `/` and `/tmp` are excluded, because the real project may be inside them. */
function showsProject(folder: string): boolean {
  return folder !== '/' && folder !== '/tmp';
}
