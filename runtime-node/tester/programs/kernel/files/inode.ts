/** A file, folder, link or device, as the kernel has it in memory. */

import type { ErrorCode } from '../basics.js';

/** The kinds, as bits of a mode. */
export const [DEVICE, FOLDER, REGULAR, LINK, SOCKET] = [0o20000, 0o40000, 0o100000, 0o120000, 0o140000];
export const [MAY_READ, MAY_WRITE, MAY_ENTER] = [4, 2, 1];
export const PAGE = 4_096;
const KIND = 0o170000;
const USER = 1_000;

/** The error of a system call. The caller adds the call's name and paths. */
export class FileFailure extends Error {
  constructor(readonly code: ErrorCode) {
    super(code);
  }
}

/** The attributes of an inode before any change. */
export interface Original {
  readonly mode: number;
  readonly size?: number;
  readonly target?: string;
  readonly links?: number;
}

/** The events of inotify. */
export type FileEvent = 'named' | 'unnamed' | 'written' | 'attributes' | 'moved' | 'deleted' | 'unwatched';
/** `name` is undefined for an event of the watched inode itself. */
export type FileListener = (event: FileEvent, subject: Inode, name: string | undefined) => void;

export class Inode {
  readonly kind: number;
  /** The target of a symbolic link. */
  readonly target: string;
  mode: number;
  uid = USER;
  gid = USER;
  /** The number of hard links. */
  links: number;
  /** The number of open descriptors. */
  opened = 0;
  times: { accessed: number; modified: number; changed: number; born: number };
  /** The folder in which this inode was last found. */
  parent: Inode | undefined;
  name = '';
  /**
   * For a folder, the entries that differ from the disk's initial contents. A string is the id of an inode that is not loaded
   * yet, and '' marks a removed name.
   */
  readonly entries = new Map<string, Inode | string>();
  /** The cached number of subfolders; undefined until they are counted. */
  folders: number | undefined;
  listeners: Set<FileListener> | undefined;

  size: number;
  /** Loaded at the first use. May be longer than `size`; the rest is zero. */
  bytes: Buffer | undefined;
  /** Set while an addon has mapped the file, whose bytes then stay at one address. It returns a view of the given length. */
  mapped: ((length: number) => Buffer) | undefined;
  /** If false, `bytes` belongs to the image, and must be copied before a change. */
  hasOwnData = false;
  /** The length of the prefix of the image's file that has never been truncated. */
  imageSize: number;
  /** The pages that differ from the disk. */
  readonly dirty = new Set<number>();
  /** The length that was last sent to the disk, and the smallest length since. */
  sentSize: number;
  leastSize: number;

  /** @param id the inode's path in the disk's initial contents, or a number if the program has created it. */
  constructor(
    readonly id: string,
    { mode, size = 0, target = '', links = 1 }: Original,
    nowMs: number,
  ) {
    this.kind = mode & KIND;
    this.mode = mode;
    this.target = target;
    this.links = links;
    this.size = this.imageSize = this.sentSize = this.leastSize = size;
    this.times = { accessed: nowMs, modified: nowMs, changed: nowMs, born: nowMs };
  }

  get isOfImage(): boolean {
    return this.id.startsWith('/');
  }

  get path(): string {
    return this.parent === undefined ? this.id : pathIn(this.parent.path, this.name);
  }

  /** Checks the permission bits. The process always has the rights of the owner. */
  demand(rights: number): void {
    if (((this.mode >> 6) & rights) !== rights) throw new FileFailure('EACCES');
  }

  emit(event: FileEvent, subject: Inode = this, name?: string): void {
    for (const listener of this.listeners ?? []) listener(event, subject, name);
  }
}

export function pathIn(folder: string, name: string): string {
  return folder === '/' ? `/${name}` : `${folder}/${name}`;
}
