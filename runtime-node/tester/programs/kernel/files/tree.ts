/** Finds inodes by path, as Linux does. A folder's changed entries overlay those of the disk's initial contents. */

import type { Project } from '../../project.js';
import { FileFailure, FOLDER, LINK, MAY_ENTER, type Inode } from './inode.js';
import type { StoredFiles } from './records.js';

/** The result of resolving a path. The folder exists, but the entry need not. */
export interface Place {
  readonly folder: Inode;
  readonly name: string;
  readonly inode: Inode | undefined;
  /** The path ends with "/". */
  readonly wantsFolder: boolean;
}

const MAX_LINKS = 40;
const MAX_NAME_BYTES = 255;
const PACKAGES = /^(?!\/app\/|\/linked\/).+?\/node_modules\/(?!\.\.?(?:\/|$))[^/]+/;

export class Tree {
  /**
   * Whether a real path into the user's project is translated to its place in `/app`. It is not if the project contains `/tmp`,
   * which the translation would hide.
   */
  readonly #takesRealPaths: boolean;

  constructor(
    readonly stored: StoredFiles,
    readonly project: Project,
  ) {
    this.#takesRealPaths = project.inRoot('/tmp') === undefined;
  }

  /**
   * @param path absolute.
   * @param follows whether a link at the end of the path is followed.
   * @param creates the caller wants to make a file there.
   */
  locate(path: string, follows: boolean, creates = false): Place {
    let [folder, rest] = this.#start(path);
    let wantsFolder = path.endsWith('/');
    for (let links = 0; ;) {
      const name = rest.shift() ?? '.';
      if (folder.kind !== FOLDER) throw new FileFailure('ENOTDIR');
      folder.demand(MAY_ENTER);
      if (Buffer.byteLength(name) > MAX_NAME_BYTES) throw new FileFailure('ENAMETOOLONG');
      if (creates && wantsFolder && rest.length === 0) throw new FileFailure('EISDIR');
      const inode = this.child(folder, name);
      if (inode?.kind === LINK && (follows || rest.length > 0)) {
        if ((links += 1) > MAX_LINKS) throw new FileFailure('ELOOP');
        const { target } = inode;
        wantsFolder ||= rest.length === 0 && target.endsWith('/');
        const [from, parts] = target.startsWith('/') ? this.#start(target) : [folder, partsOf(target)];
        [folder, rest] = [from, [...parts, ...rest]];
      } else if (rest.length === 0) return { folder, name, inode, wantsFolder };
      else if (inode === undefined) throw new FileFailure('ENOENT');
      else folder = inode;
    }
  }

  child(folder: Inode, name: string): Inode | undefined {
    if (name === '.') return folder;
    if (name === '..') return folder.parent ?? this.stored.inode('/');
    const entry = folder.entries.get(name) ?? this.inImage(folder, name);
    if (entry === undefined || entry === '') return undefined;
    const inode = typeof entry === 'string' ? this.stored.inode(entry) : entry;
    inode.parent = folder;
    inode.name = name;
    return inode;
  }

  inImage(folder: Inode, name: string): string | undefined {
    return folder.isOfImage ? this.stored.image.child(folder.id, name) : undefined;
  }

  /** The names in a folder, in ascending order. */
  list({ id, isOfImage, entries }: Inode): string[] {
    const names = new Set([...(isOfImage ? this.stored.image.list(id) : []), ...entries.keys()]);
    return [...names].filter((name) => entries.get(name) !== '').sort();
  }

  /** How many entries are folders. */
  foldersIn(folder: Inode): number {
    return (folder.folders ??= this.list(folder).filter(
      (name) => this.child(folder, name)?.kind === FOLDER,
    ).length);
  }

  #start(given: string): [Inode, string[]] {
    const path =
      (this.#takesRealPaths && !given.startsWith('/app/') ? this.project.inRoot(given) : undefined) ?? given;
    const installed = PACKAGES.exec(path)?.[0];
    if (
      installed !== undefined &&
      !installed.includes('/../') &&
      this.stored.image.find(installed) !== undefined
    )
      return [this.stored.inode(installed), partsOf(path.slice(installed.length))];
    return [this.stored.inode('/'), partsOf(path)];
  }
}

function partsOf(path: string): string[] {
  return path.split('/').filter((part) => part !== '');
}

export function existing({ inode, wantsFolder }: Place): Inode {
  if (inode === undefined) throw new FileFailure('ENOENT');
  if (wantsFolder && inode.kind !== FOLDER) throw new FileFailure('ENOTDIR');
  return inode;
}

/** Returns undefined if a system call fails. */
export function attempt<Result>(call: () => Result): Result | undefined {
  try {
    return call();
  } catch (error) {
    if (error instanceof FileFailure) return undefined;
    throw error;
  }
}
