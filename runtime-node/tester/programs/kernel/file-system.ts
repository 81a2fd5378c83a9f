/**
 * The files of one host: the system calls that change them, with the errors of Linux. Each change is reported to watchers and to
 * the story, and a kill can be injected after it. `files/write-back.ts` decides when it becomes durable.
 */

import { posix } from 'node:path';
import type { StoredRecord } from '../../../../core/machine/machine.js';
import type { HostState, Notice } from '../../../../sim/tester/processes/protocol.js';
import type { Project } from '../project.js';
import type { ErrorCode, KernelBasics } from './basics.js';
import { FileFaults } from './files/faults.js';
import { Image, type GivenFiles } from './files/image.js';
import {
  FileFailure,
  FOLDER,
  Inode,
  MAY_WRITE,
  PAGE,
  pathIn,
  REGULAR,
  type FileEvent,
  type Original,
} from './files/inode.js';
import { FileLocks } from './files/locks.js';
import { filesOf, type Outside } from './files/project-files.js';
import { nameRecord, nodeRecords, StoredFiles, type Change } from './files/records.js';
import { attempt, existing, Tree, type Place } from './files/tree.js';
import { WriteBack } from './files/write-back.js';

/** The part of the host that the file system uses. */
export interface FileHost extends KernelBasics {
  readonly project: Project;
  readonly outside: Outside;
  notify(notice: Notice): void;
  persist(write: number, changes: readonly Change[]): void;
  /** Ends the process in the middle of its call. */
  killNow(): void;
  /** How far the clock of the process is ahead of `now`. */
  readonly aheadMs?: number;
}

export const MAX_FILE_BYTES = 2 ** 28;
/** The maximum total growth of all files between two power cuts. */
const MAX_GROWTH_BYTES = 2 ** 30;
const MAX_OWN_NAMES = 4_096;
/** The maximum number of file calls that one simulation step reports to the story of a failure. */
const MAX_REPORTED = 12;
const SECRETS = /^(?!.*\/node_modules\/).*\/\.env(\.[^/]*)?$/;

export class FileSystem {
  readonly tree: Tree;
  readonly disk: WriteBack;
  readonly faults = new FileFaults();
  readonly locks: FileLocks = new FileLocks();
  readonly #stored: StoredFiles;
  /** The base names of the paths whose data may differ from the project's. A full set stands for all names. */
  readonly #ownNames: Set<string>;
  /** The paths of the project's files that the program has read. */
  readonly readPaths = new Set<string>();
  #lastNumber: number;
  #growth = 0;
  #told = 0;
  /** When an addon last got ENOSPC. */
  #lastCall = '';

  constructor(
    readonly host: FileHost,
    records: readonly StoredRecord<string>[],
    given: GivenFiles,
  ) {
    this.#stored = new StoredFiles(records, new Image(filesOf(host.project, host.outside), given));
    this.#lastNumber = this.#stored.lastNumber;
    this.#ownNames = new Set([
      ...this.#stored.names,
      ...Object.keys(given).map((path) => posix.basename(path)),
    ]);
    this.tree = new Tree(this.#stored, host.project);
    this.disk = new WriteBack(host, {
      persist: (write, changes) => host.persist(write, changes),
      nameOf: ({ path }) => this.#shown(path),
    });
  }

  /** The content of a file that the option `files` or the program has put at an absolute path. It is valid until the next change. */
  ownData(path: string): Uint8Array | undefined {
    const names = this.#ownNames;
    if (names.size === 0 || (names.size < MAX_OWN_NAMES && !names.has(posix.basename(path))))
      return undefined;
    const file = attempt(() => this.tree.locate(path, true).inode);
    if (file?.kind !== REGULAR) return undefined;
    return file.hasOwnData || file.id !== file.path || this.#stored.image.given.has(file.id)
      ? this.read(file)
      : undefined;
  }

  /** The caller must not change the result. */
  read(file: Inode): Buffer {
    const isFirst = file.bytes === undefined && file.imageSize > 0 && !this.#stored.image.given.has(file.id);
    if (isFirst) this.readPaths.add(file.id);
    // `private-settings.ts` has found the files in the working directory and above it.
    if (
      isFirst &&
      SECRETS.test(file.id) &&
      !`${this.host.project.cwd}/`.startsWith(`${posix.dirname(file.id)}/`)
    ) {
      const name = posix.relative(this.host.project.cwd, file.id);
      const text = `the program reads the real file ${name}, whose values are hidden in traces and reports only if the option envFiles names it. To keep it from the program, write exclude: ['${name}'].`;
      this.host.notify({ type: 'Warning', rule: 'a real secret is read', text });
    }
    return (file.bytes ??= this.#stored.bytesOf(file)).subarray(0, file.size);
  }

  /** Returns the number of bytes written, which is less than requested on a full disk. */
  write(file: Inode, position: number, data: Uint8Array): number {
    if (data.length === 0) return 0;
    const name = this.#shown(file.path);
    const start = Math.max(position, file.size);
    let end = Math.min(position + data.length, start + this.faults.freeBytes, MAX_FILE_BYTES);
    if (start + this.faults.freeBytes < position + data.length) this.faults.faultEffects.push('FullDisk');
    if (end <= position) {
      this.#report(`cannot write to ${name}: the disk is full`);
      throw new FileFailure('ENOSPC');
    }
    const first = Math.floor(position / PAGE);
    // Linux checks for a fatal signal after each page, so a kill can cut a write at a page boundary.
    if (this.faults.killsAtNextChange)
      end = Math.min(
        end,
        PAGE * (first + 1 + Math.floor(this.host.random() * (Math.ceil(end / PAGE) - first))),
      );
    const count = end - position;
    this.faults.grow(Math.max(0, end - start));
    this.#resize(file, Math.max(file.size, end)).set(data.subarray(0, count), position);
    for (let page = first; page * PAGE < end; page += 1) file.dirty.add(page);
    const amount = `${count < data.length ? `only ${count} of ` : ''}${bytesText(data.length)}`;
    this.#done('write', `writes ${amount} to ${name}${position > 0 ? ` at ${position}` : ''}`);
    return count;
  }

  /** Marks bytes as dirty that a process may have changed through a shared mapping. */
  storedInMapping(file: Inode, from: number, to: number): void {
    this.#resize(file, file.size);
    for (let page = Math.floor(from / PAGE); page * PAGE < Math.min(to, file.size); page += 1)
      file.dirty.add(page);
  }

  truncate(file: Inode, size: number): void {
    if (size > MAX_FILE_BYTES) throw new FileFailure('ENOSPC');
    this.faults.grow(Math.min(0, size - file.size));
    this.#resize(file, size);
    const name = this.#shown(file.path);
    this.#done('truncate', size === 0 ? `empties ${name}` : `truncates ${name} to ${bytesText(size)}`);
  }

  create(place: Place, original: Original): Inode {
    const inode = new Inode(String(this.#lastNumber + 1), { ...original, links: 0 }, this.#wallMs());
    this.#checkFree(place, inode);
    if (inode.kind === FOLDER && this.faults.freeBytes === 0) {
      this.faults.faultEffects.push('FullDisk');
      throw new FileFailure('ENOSPC');
    }
    this.#lastNumber += 1;
    const name = `${this.#at(place)}${inode.kind === FOLDER ? '/' : ''}`;
    this.#rebind(`the creation of ${name}`, [[place, inode]]);
    this.#done('create', `creates ${name}`);
    return inode;
  }

  link(inode: Inode, place: Place): void {
    this.#checkFree(place, undefined);
    if (inode.kind === FOLDER) throw new FileFailure('EPERM');
    const names = `${this.#at(place)} to ${this.#shown(inode.path)}`;
    inode.emit('attributes');
    this.#rebind(`the link of ${names}`, [[place, inode]]);
    this.#done('create', `links ${names}`);
  }

  remove(place: Place, isFolder: boolean): void {
    const inode = existing(place);
    if (isFolder && isDots(place)) throw new FileFailure(place.name === '.' ? 'EINVAL' : 'ENOTEMPTY');
    place.folder.demand(MAY_WRITE);
    this.#checkRemovable(inode, isFolder);
    this.#lose(inode);
    this.#rebind(`the removal of ${this.#at(place)}`, [[place, undefined]]);
    this.#done('remove', `removes ${this.#at(place)}`);
  }

  rename(from: Place, to: Place): void {
    if (isDots(from) || isDots(to)) throw new FileFailure('EBUSY');
    const inode = existing({ ...from, wantsFolder: from.wantsFolder || to.wantsFolder });
    if (contains(inode, to.folder)) throw new FileFailure('EINVAL');
    if (contains(to.inode, from.folder)) throw new FileFailure('ENOTEMPTY');
    if (inode === to.inode) return;
    for (const { folder } of [from, to]) folder.demand(MAY_WRITE);
    if (to.inode !== undefined) {
      this.#checkRemovable(to.inode, inode.kind === FOLDER);
      this.#lose(to.inode);
    }
    const names = `${this.#at(from)} to ${this.#at(to)}`;
    this.#rebind(`the rename of ${names}`, [
      [from, undefined],
      [to, inode],
    ]);
    inode.emit('moved');
    this.#done('rename', `renames ${names}`);
  }

  setAttributes(
    inode: Inode,
    what: 'mode' | 'owner' | 'times',
    values: Partial<Pick<Inode, 'mode' | 'uid' | 'gid' | 'times'>>,
  ): void {
    Object.assign(inode, values).times.changed = this.#wallMs();
    const name = `${what} of ${this.#shown(inode.path)}`;
    this.disk.record({ about: [`the new ${name}`], changes: nodeRecords(inode), inodes: [inode] });
    emitWithFolder(inode, 'attributes');
    this.#done('attributes', `sets the ${name}`);
  }

  /** Calls `done` when the inode and all names are durable. That may be at once. */
  sync(inode: Inode, done: (error?: ErrorCode) => void): void {
    const name = this.#shown(inode.path);
    this.#report(`begins to sync ${name}`);
    this.disk.sync(inode, (error) => {
      if (error === undefined) this.#report(`has synced ${name}`);
      done(error);
    });
  }

  /** Called when a descriptor is closed. @param owners the owners whose locks on the file end with it. */
  release(inode: Inode, owners: readonly object[] = []): void {
    this.locks.release(inode, owners);
    if ((inode.opened -= 1) === 0 && inode.links === 0) emitEnd(inode);
  }

  finishTurn(): Pick<HostState, 'file' | 'unsynced'> | undefined {
    const [file, unsynced] = [this.#lastCall, this.disk.unsynced()];
    this.#lastCall = '';
    this.#told = 0;
    return unsynced && { file, unsynced };
  }

  #checkFree({ folder, inode, wantsFolder }: Place, made: Inode | undefined): void {
    if (inode !== undefined) throw new FileFailure('EEXIST');
    if (wantsFolder && made?.kind !== FOLDER) throw new FileFailure('ENOENT');
    folder.demand(MAY_WRITE);
  }

  #checkRemovable(inode: Inode, isFolder: boolean): void {
    if (isFolder !== (inode.kind === FOLDER)) throw new FileFailure(isFolder ? 'ENOTDIR' : 'EISDIR');
    if (isFolder && this.tree.list(inode).length > 0) throw new FileFailure('ENOTEMPTY');
  }

  /** Called before one of the inode's names is removed. */
  #lose(inode: Inode): void {
    if (inode.kind !== FOLDER) inode.emit('attributes');
    if (inode.links === 1) this.#growth -= inode.size;
    if (inode.links === 1 && inode.opened === 0) emitEnd(inode);
  }

  /** Binds names to inodes, or removes them, in one journal transaction. */
  #rebind(about: string, bindings: readonly (readonly [Place, Inode | undefined])[]): void {
    const now = this.#wallMs();
    const touched = new Set<Inode>();
    const names = bindings.map(([{ folder, name, inode: old }, inode]) => {
      if (old !== undefined) touched.add(Object.assign(old, { links: old.links - 1 }));
      if (inode !== undefined)
        touched.add(Object.assign(inode, { links: inode.links + 1, parent: folder, name }));
      if (inode === undefined && this.tree.inImage(folder, name) === undefined) folder.entries.delete(name);
      else folder.entries.set(name, inode ?? '');
      if (folder.folders !== undefined)
        folder.folders += Number(inode?.kind === FOLDER) - Number(old?.kind === FOLDER);
      folder.times.modified = folder.times.changed = now;
      folder.emit(inode === undefined ? 'unnamed' : 'named', inode ?? old, name);
      this.#own(name);
      return nameRecord(folder, name);
    });
    for (const { times } of touched) times.changed = now;
    this.disk.record({
      about: [about],
      changes: [...names, ...[...touched].flatMap(nodeRecords)],
      inodes: [...touched, ...bindings.map(([{ folder }]) => folder)],
    });
  }

  #resize(file: Inode, size: number): Buffer {
    const growth = this.#growth + (file.links > 0 ? size - file.size : 0);
    if (growth > MAX_GROWTH_BYTES) throw new FileFailure('ENOSPC');
    this.#growth = growth;
    const kept = size === 0 ? Buffer.alloc(0) : this.read(file).subarray(0, size);
    if (file.mapped !== undefined) {
      if (file.bytes === undefined || size > file.bytes.length) file.bytes = file.mapped(2 * size);
      file.bytes.fill(0, Math.min(size, file.size), Math.max(size, file.size));
    } else if (file.bytes === undefined || !file.hasOwnData || size === 0 || size > file.bytes.length) {
      file.bytes = Buffer.alloc(Math.max(size, 2 * kept.length));
      file.bytes.set(kept);
    } else if (size < file.size) file.bytes.fill(0, size, file.size);
    file.hasOwnData = true;
    file.size = size;
    file.leastSize = Math.min(file.leastSize, size);
    file.imageSize = Math.min(file.imageSize, size);
    file.times.modified = file.times.changed = this.#wallMs();
    this.#own(file.name);
    this.disk.changed(file);
    emitWithFolder(file, 'written');
    return file.bytes;
  }

  #own(name: string): void {
    if (this.#ownNames.size < MAX_OWN_NAMES) this.#ownNames.add(name);
  }

  #done(call: string, text: string): void {
    const isKilled = this.faults.killsAtNextChange;
    this.#lastCall = call;
    this.faults.countChange();
    // The last call before a kill is always reported.
    if (isKilled) this.#told = 0;
    this.#report(text);
    if (isKilled) this.host.killNow();
  }

  #report(text: string): void {
    if (this.#told <= MAX_REPORTED)
      this.host.notify({ type: 'File', text: this.#told < MAX_REPORTED ? text : 'makes further file calls' });
    this.#told += 1;
  }

  #at({ folder, name }: Place): string {
    return this.#shown(pathIn(folder.path, name));
  }

  #shown(path: string): string {
    const { cwd } = this.host.project;
    return path.startsWith(`${cwd}/`) ? path.slice(cwd.length + 1) : path;
  }

  #wallMs(): number {
    return this.host.now.wall + (this.host.aheadMs ?? 0);
  }
}

const bytesText = (count: number): string => `${count} ${count === 1 ? 'byte' : 'bytes'}`;
const isDots = ({ name }: Place): boolean => name === '.' || name === '..';

function contains(outer: Inode | undefined, inner: Inode | undefined): boolean {
  return inner !== undefined && (inner === outer || contains(outer, inner.parent));
}

function emitWithFolder(inode: Inode, event: FileEvent): void {
  inode.parent?.emit(event, inode, inode.name);
  inode.emit(event);
}

function emitEnd(inode: Inode): void {
  inode.emit('deleted');
  inode.emit('unwatched');
}
