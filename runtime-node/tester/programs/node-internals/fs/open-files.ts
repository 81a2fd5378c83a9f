/** The kernel's file state for one process: its descriptors, its working directory and its umask. */

import { constants } from 'node:fs';
import type { FileSystem } from '../../kernel/file-system.js';
import {
  DEVICE,
  FileFailure,
  FOLDER,
  LINK,
  MAY_READ,
  MAY_WRITE,
  REGULAR,
  type Inode,
} from '../../kernel/files/inode.js';
import { existing, type Place } from '../../kernel/files/tree.js';
import { current, type Process } from '../../node/process.js';

interface Descriptor {
  readonly inode: Inode;
  readonly flags: number;
  position: number;
}

const {
  O_RDONLY,
  O_WRONLY,
  O_RDWR,
  O_CREAT,
  O_EXCL,
  O_TRUNC,
  O_APPEND,
  O_SYNC,
  O_DSYNC,
  O_DIRECTORY,
  O_NOFOLLOW,
} = constants;
export const STANDARD: readonly string[] = ['/dev/stdin', '/dev/stdout', '/dev/stderr'];
const MAX_DESCRIPTORS = 65_536;
const MAX_PATH_BYTES = 4_095;

export class OpenFiles {
  readonly system: FileSystem;
  umask = 0o22;
  /** The inode that must be durable before the current call returns. */
  toSync: Inode | undefined;
  readonly #descriptors = new Map<number, Descriptor>();
  /** A lower bound for the next free descriptor. */
  #firstFree = STANDARD.length;

  constructor(readonly process: Process) {
    this.system = process.kernel.files;
    for (const [fd, id] of STANDARD.entries())
      this.#descriptors.set(fd, { inode: this.system.tree.stored.inode(id), flags: O_RDWR, position: 0 });
    process.cleanups.add(() =>
      this.#descriptors.forEach((each) => this.system.release(each.inode, [this, each])),
    );
  }

  locate(path: string, follows = false, creates = false): Place {
    if (path === '') throw new FileFailure('ENOENT');
    if (Buffer.byteLength(path) > MAX_PATH_BYTES) throw new FileFailure('ENAMETOOLONG');
    return this.system.tree.locate(
      path.startsWith('/') ? path : `${this.process.cwd}/${path}`,
      follows,
      creates,
    );
  }

  find(path: string, follows = true): Inode {
    return existing(this.locate(path, follows || path.endsWith('/')));
  }

  folder(path: string, rights: number): Inode {
    const inode = existing({ ...this.locate(path, true), wantsFolder: true });
    inode.demand(rights);
    return inode;
  }

  /** Names in ascending order, each with its kind. */
  list(folder: Inode): (readonly [name: string, kind: number])[] {
    const { tree } = this.system;
    return tree.list(folder).map((name) => [name, tree.child(folder, name)?.kind ?? REGULAR]);
  }

  create(place: Place, kind: number, mode: number): Inode {
    return this.system.create(place, { mode: kind | (mode & 0o7777 & ~this.umask) });
  }

  open(path: string, flags: number, mode = 0o666): number {
    while (this.#descriptors.has(this.#firstFree)) this.#firstFree += 1;
    if (this.#firstFree >= MAX_DESCRIPTORS) throw new FileFailure('EMFILE');
    const creates = (flags & O_CREAT) !== 0;
    const isExclusive = creates && (flags & O_EXCL) !== 0;

    const place = this.locate(path, !isExclusive && !(flags & O_NOFOLLOW), creates);
    const isNew = isExclusive || (creates && place.inode === undefined);
    const inode = isNew ? this.create(place, REGULAR, mode) : this.#reopen(existing(place), flags);
    inode.opened += 1;
    this.#descriptors.set(this.#firstFree, { inode, flags, position: 0 });
    return this.#firstFree;
  }

  close(fd: number): void {
    this.system.release(this.inode(fd), [this, this.descriptor(fd)]);
    this.#descriptors.delete(fd);
    if (fd >= STANDARD.length) this.#firstFree = Math.min(this.#firstFree, fd);
  }

  /** Shares an open file with a child, under the descriptor `as`. Both have the same file position. */
  lend(fd: number, child: OpenFiles, as: number): void {
    const descriptor = this.descriptor(fd);
    descriptor.inode.opened += 1;
    child.#descriptors.set(as, descriptor);
  }

  inode(fd: number): Inode {
    return this.descriptor(fd).inode;
  }

  /** @param at undefined for the position of the descriptor. */
  read(fd: number, into: Uint8Array, at?: number): number {
    const descriptor = this.descriptor(fd, MAY_READ);
    const { inode } = descriptor;
    if (inode.kind === FOLDER) throw new FileFailure('EISDIR');
    if (inode.kind === DEVICE) return this.#readDevice(inode.id, into);
    const count = this.system
      .read(inode)
      .subarray(at ?? descriptor.position)
      .copy(into);
    if (at === undefined) descriptor.position += count;
    return count;
  }

  write(fd: number, data: Uint8Array, at?: number): number {
    const descriptor = this.descriptor(fd, MAY_WRITE);
    const { inode, flags } = descriptor;
    if (inode.kind === DEVICE) return this.#writeDevice(inode.id, data);
    const position = flags & O_APPEND ? inode.size : (at ?? descriptor.position);
    const count = this.system.write(inode, position, data);
    if (at === undefined) descriptor.position = position + count;
    if (flags & (O_SYNC | O_DSYNC)) this.toSync = inode;
    return count;
  }

  writeAll(fd: number, data: Uint8Array): void {
    for (let done = 0; done < data.length;) done += this.write(fd, data.subarray(done));
  }

  truncate(fd: number, size: number): void {
    const { inode, flags } = this.descriptor(fd);
    if (inode.kind !== REGULAR || !(rightsOf(flags) & MAY_WRITE)) throw new FileFailure('EINVAL');
    this.system.truncate(inode, size);
  }

  #reopen(inode: Inode, flags: number): Inode {
    const rights = rightsOf(flags) | (flags & O_TRUNC ? MAY_WRITE : 0);
    if (flags & O_DIRECTORY && inode.kind !== FOLDER) throw new FileFailure('ENOTDIR');
    if (inode.kind === LINK) throw new FileFailure('ELOOP');
    if (inode.kind === FOLDER && (rights & MAY_WRITE || flags & O_CREAT)) throw new FileFailure('EISDIR');
    inode.demand(rights);
    if (inode.kind === REGULAR && flags & O_TRUNC) this.system.truncate(inode, 0);
    return inode;
  }

  descriptor(fd: number, rights = 0): Descriptor {
    const descriptor = this.#descriptors.get(fd);
    if (descriptor === undefined || (rightsOf(descriptor.flags) & rights) !== rights)
      throw new FileFailure('EBADF');
    return descriptor;
  }

  #readDevice(id: string, into: Uint8Array): number {
    if (id === STANDARD[0]) return this.process.read(into);
    if (id === '/dev/null' || STANDARD.includes(id)) return 0;
    const isRandom = id.endsWith('random');
    for (let i = 0; i < into.length; i += 1) {
      // These devices never end, so reading them counts towards the step limit that detects endless loops.
      this.process.step();
      into[i] = isRandom ? this.process.random() * 256 : 0;
    }
    return into.length;
  }

  #writeDevice(id: string, data: Uint8Array): number {
    if (id === '/dev/full') throw new FileFailure('ENOSPC');
    if (STANDARD.includes(id)) this.process.write(STANDARD.indexOf(id), data);
    return data.length;
  }
}

function rightsOf(flags: number): number {
  const access = flags & (O_WRONLY | O_RDWR);
  return (access === O_WRONLY ? 0 : MAY_READ) | (access === O_RDONLY ? 0 : MAY_WRITE);
}

const makeOpenFiles = (process: Process): OpenFiles => new OpenFiles(process);

export function openFilesOf(process: Process): OpenFiles {
  return process.local(makeOpenFiles);
}

/** The open files of the running process. */
export function openFiles(): OpenFiles {
  const process = current();
  // Throw again if the process has ended, because a program may catch the exception of `process.exit`.
  if (process.end !== undefined) process.step();
  return process.local(makeOpenFiles);
}
