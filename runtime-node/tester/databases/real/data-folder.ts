/** A real data folder that can be reset to a snapshot of its files. Only the changed files are read or written. */

import {
  chownSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';

/** The content of each file by its path, which begins with "/"; null for a folder. A folder comes before its files. */
export type Image = ReadonlyMap<string, Uint8Array | null>;

/** The files that only a running Postgres needs. */
const RUNTIME_FILES = /^\/(postmaster\.(pid|opts)$|pg_dynshmem\/)/;

export class DataFolder {
  /** The known contents of the files. An entry is valid while the file has the same inode and its modification time is still 0. */
  readonly #known = new Map<string, { readonly bytes: Uint8Array; readonly inode: number }>();

  /** @param owner the id of the user and group that own the files, if it differs from ours. */
  constructor(
    readonly path: string,
    readonly owner: number | undefined,
  ) {
    this.#makeFolder(path);
  }

  /** Reads the folder as an image. No server may be running. Afterwards the folder has only the files of the image. */
  read(): Image {
    const image = new Map<string, Uint8Array | null>();
    this.#walk('', (name, isFolder) => {
      if (RUNTIME_FILES.test(name)) return false;
      const bytes = isFolder
        ? null
        : (this.#unchanged(name) ?? this.#mark(name, readFileSync(this.path + name)));
      image.set(name, bytes);
      return true;
    });
    return image;
  }

  write(image: Image): void {
    const right = new Set<string>();
    this.#walk('', (name, isFolder) => {
      const wanted = image.get(name);
      if (wanted === undefined || wanted !== (isFolder ? null : this.#unchanged(name))) return false;
      right.add(name);
      return true;
    });
    for (const [name, bytes] of image) {
      if (right.has(name)) continue;
      if (bytes === null) this.#makeFolder(this.path + name);
      else {
        writeFileSync(this.path + name, bytes, { mode: 0o600 });
        this.#give(this.path + name);
        this.#mark(name, bytes);
      }
    }
    for (const name of this.#known.keys()) if (!image.has(name)) this.#known.delete(name);
  }

  /** @param keeps returns false to remove the entry. */
  #walk(below: string, keeps: (name: string, isFolder: boolean) => boolean): void {
    for (const entry of readdirSync(this.path + below, { withFileTypes: true })) {
      const name = `${below}/${entry.name}`;
      if (!keeps(name, entry.isDirectory())) rmSync(this.path + name, { recursive: true });
      else if (entry.isDirectory()) this.#walk(name, keeps);
    }
  }

  #unchanged(name: string): Uint8Array | undefined {
    const known = this.#known.get(name);
    if (known === undefined) return undefined;
    const { mtimeMs, ino } = lstatSync(this.path + name);
    return mtimeMs === 0 && ino === known.inode ? known.bytes : undefined;
  }

  #mark(name: string, bytes: Uint8Array): Uint8Array {
    utimesSync(this.path + name, 0, 0);
    this.#known.set(name, { bytes, inode: lstatSync(this.path + name).ino });
    return bytes;
  }

  #makeFolder(path: string): void {
    mkdirSync(path, 0o700);
    this.#give(path);
  }

  #give(path: string): void {
    if (this.owner !== undefined) chownSync(path, this.owner, this.owner);
  }
}
