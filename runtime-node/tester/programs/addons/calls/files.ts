/** The file system calls of a native addon. They use the simulated disk, and the same descriptors as `fs`. */

import { constants } from 'node:fs';
import { DEVICE, FOLDER, LINK, MAY_READ, MAY_WRITE, type Inode } from '../../kernel/files/inode.js';
import type { LockKind } from '../../kernel/files/locks.js';
import { makeLink, setMode, setTimes } from '../../node-internals/fs/compound-calls.js';
import { openFiles, type OpenFiles } from '../../node-internals/fs/open-files.js';
import { statNumbers } from '../../node-internals/fs/values.js';
import { cText, readBytes, readText, readWord, WORD, writeBytes } from '../native.js';
import { each, failure, handler, type Answer, type Handlers, type Space } from '../space.js';
import { threadsOf } from '../threads.js';
import { storeMappings } from './memory.js';

const { O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC } = constants;
// Linux's constants, which are the same on x86-64 and arm64.
const [AT_FDCWD, AT_SYMLINK_NOFOLLOW, AT_REMOVEDIR, AT_EMPTY_PATH] = [-100, 0x100, 0x200, 0x1000];
const [F_GETFD, F_SETFD, F_GETFL, F_GETLK, F_SETLK, F_SETLKW] = [1, 2, 3, 5, 6, 7];
const [LOCK_SH, LOCK_EX, LOCK_NB] = [1, 2, 4];
const LOCK_KINDS = ['shared', 'exclusive', undefined] as const;
const FLOCK_BYTES = 32;
/** The most that one read or write transfers. Linux, too, may transfer fewer bytes than requested. */
const MAX_CALL_BYTES = 2 ** 28;
const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';

function pathAt(folder: number, path: string): string {
  return folder === AT_FDCWD || path === '' || path.startsWith('/')
    ? path
    : `${openFiles().inode(folder).path}/${path}`;
}

function inodeAt(folder: number, path: string, flags: number): Inode {
  if (path === '' && flags & AT_EMPTY_PATH) return openFiles().inode(folder);
  return openFiles().find(pathAt(folder, path), !(flags & AT_SYMLINK_NOFOLLOW));
}

function read(fd: number, out: number, size: number, at?: number): number {
  const { kind, size: fileSize } = openFiles().inode(fd);
  const bytes = Buffer.allocUnsafe(Math.min(size, kind === DEVICE ? MAX_CALL_BYTES : fileSize));
  const count = openFiles().read(fd, bytes, at);
  writeBytes(out, bytes.subarray(0, count));
  return count;
}

function write(fd: number, bytes: Uint8Array, at?: number): number {
  const files = openFiles();
  const count = files.write(fd, bytes, at);
  const { toSync } = files;
  files.toSync = undefined;
  if (toSync !== undefined) files.process.kernel.block(toSync);
  return count;
}

const bytesAt = (address: number, size: number): Buffer => readBytes(address, Math.min(size, MAX_CALL_BYTES));

function positionFrom(fd: number, origin: number): number {
  const { inode, position } = openFiles().descriptor(fd);
  return [0, position, inode.size][origin] ?? -Infinity;
}

function allocate(fd: number, end: number): void {
  const files = openFiles();
  const inode = files.inode(fd);
  while (inode.size < end)
    files.write(fd, Buffer.alloc(Math.min(end - inode.size, MAX_CALL_BYTES)), inode.size);
}

const DATA: Handlers = {
  open: handler('sii', (_, path, flags, mode) => openFiles().open(path, flags, mode)),
  openat: handler('isii', (_, folder, path, flags, mode) =>
    openFiles().open(pathAt(folder, path), flags, mode),
  ),
  creat: handler('si', (_, path, mode) => openFiles().open(path, O_WRONLY | O_CREAT | O_TRUNC, mode)),
  ...each(
    'mkstemp mkostemp',
    handler('w', ({ process }, pattern) => {
      if (!readText(pattern).endsWith('XXXXXX')) return failure('EINVAL');
      const letter = (): string => LETTERS.charAt(process.random() * LETTERS.length);
      const path = readText(pattern).slice(0, -6) + Array.from({ length: 6 }, letter).join('');
      writeBytes(pattern, cText(path));
      return openFiles().open(path, O_RDWR | O_CREAT | O_EXCL, 0o600);
    }),
  ),
  close: handler('i', (space, fd) => {
    space.local(listings).delete(fd);
    openFiles().close(fd);
  }),
  read: handler('iww', (_, fd, out, size) => read(fd, out, size)),
  pread: handler('iwww', (_, fd, out, size, at) => (at < 0 ? failure('EINVAL') : read(fd, out, size, at))),
  write: handler('iww', (_, fd, from, size) => write(fd, bytesAt(from, size))),
  pwrite: handler('iwww', (_, fd, from, size, at) =>
    at < 0 ? failure('EINVAL') : write(fd, bytesAt(from, size), at),
  ),
  writev: handler('iwi', (_, fd, parts, count) => {
    const part = (_: unknown, i: number): Buffer =>
      bytesAt(readWord(parts + 2 * WORD * i), readWord(parts + 2 * WORD * i + WORD));
    return write(fd, Buffer.concat(Array.from({ length: count }, part)));
  }),
  lseek: handler('iwi', (_, fd, offset, origin) => {
    const position = positionFrom(fd, origin) + offset;
    return position < 0 ? failure('EINVAL') : (openFiles().descriptor(fd).position = position);
  }),
  ftruncate: handler('iw', (_, fd, size) => (size < 0 ? failure('EINVAL') : openFiles().truncate(fd, size))),
  fallocate: handler('iiww', (_, fd, mode, at, size) =>
    mode === 0 ? allocate(fd, at + size) : failure('EOPNOTSUPP'),
  ),
  ...each(
    'fsync fdatasync',
    handler('i', (space, fd) => {
      const inode = openFiles().inode(fd);
      if (inode.kind === DEVICE) return;
      storeMappings(space, inode);
      space.process.kernel.block(inode);
    }),
  ),
  ...each('posix_fadvise isatty', () => 0),
  // These calls can simply fail, because their callers have fallbacks for systems that lack them.
  ...each('statx copy_file_range sendfile splice statfs fstatfs', () => failure('ENOSYS')),
  ...each('getxattr lgetxattr fgetxattr listxattr llistxattr flistxattr setxattr', () => failure('ENOTSUP')),
};

/** The entries of each folder that is being read, by its descriptor. */
const listings = (): Map<number, ReturnType<OpenFiles['list']>> => new Map();

function remove(path: string, isFolder: boolean): void {
  openFiles().system.remove(openFiles().locate(path), isFolder);
}

function rename(from: string, to: string): void {
  openFiles().system.rename(openFiles().locate(from), openFiles().locate(to));
}

function setOwner(inode: Inode, uid: number, gid: number): void {
  openFiles().system.setAttributes(inode, 'owner', {
    ...(uid !== -1 && { uid }),
    ...(gid !== -1 && { gid }),
  });
}

/** Writes a path into the addon's buffer `out`, or into a new buffer if `out` is 0. */
function givePath(space: Space, path: string, out: number): number {
  if (out === 0) return space.keep(cText(path));
  writeBytes(out, cText(path));
  return out;
}

const NAMES: Handlers = {
  'stat numbers': handler('isiw', (_, folder, path, flags, out) =>
    writeBytes(out, Float64Array.from(statNumbers(openFiles(), inodeAt(folder, path, flags)))),
  ),
  'folder entry': handler('iww', (space, fd, index, out) => {
    const folder = openFiles().inode(fd);
    if (folder.kind !== FOLDER) return failure('ENOTDIR');
    if (index === 0)
      space.local(listings).set(fd, [['.', FOLDER], ['..', FOLDER], ...openFiles().list(folder)]);
    const [name = '', kind = 0] = space.local(listings).get(fd)?.[index] ?? [];
    writeBytes(out, cText(name));
    return kind;
  }),
  access: handler('si', (_, path, rights) => openFiles().find(path).demand(rights)),
  faccessat: handler('isi', (_, folder, path, rights) => inodeAt(folder, path, 0).demand(rights)),
  mkdir: handler('si', (_, path, mode) => void openFiles().create(openFiles().locate(path), FOLDER, mode)),
  unlink: handler('s', (_, path) => remove(path, false)),
  rmdir: handler('s', (_, path) => remove(path, true)),
  unlinkat: handler('isi', (_, folder, path, flags) =>
    remove(pathAt(folder, path), (flags & AT_REMOVEDIR) !== 0),
  ),
  remove: handler('s', (_, path) => remove(path, openFiles().find(path, false).kind === FOLDER)),
  rename: handler('ss', (_, from, to) => rename(from, to)),
  renameat: handler('isis', (_, a, from, b, to) => rename(pathAt(a, from), pathAt(b, to))),
  link: handler('ss', (_, from, to) =>
    openFiles().system.link(openFiles().find(from, false), openFiles().locate(to)),
  ),
  symlink: handler('ss', (_, target, path) => makeLink(openFiles(), target, path)),
  readlink: handler('sww', (_, path, out, size) => {
    const { kind, target } = openFiles().find(path, false);
    if (kind !== LINK) return failure('EINVAL');
    const bytes = Buffer.from(target).subarray(0, size);
    writeBytes(out, bytes);
    return bytes.length;
  }),
  'real path': handler('sw', (space, path, out) => givePath(space, openFiles().find(path).path, out)),
  'working folder': handler('ww', (space, out, size) =>
    out !== 0 && cText(space.process.cwd).length > size
      ? failure('ERANGE')
      : givePath(space, space.process.cwd, out),
  ),
  chmod: handler('si', (_, path, mode) => setMode(openFiles(), openFiles().find(path), mode)),
  fchmod: handler('ii', (_, fd, mode) => setMode(openFiles(), openFiles().inode(fd), mode)),
  chown: handler('sii', (_, path, uid, gid) => setOwner(openFiles().find(path), uid, gid)),
  fchown: handler('iii', (_, fd, uid, gid) => setOwner(openFiles().inode(fd), uid, gid)),
  utimes: handler('sw', ({ process }, path, times) => {
    const msAt = (at: number): number =>
      times === 0 ? process.clock.readWallMs() : 1_000 * readWord(at) + readWord(at + WORD) / 1_000;
    setTimes(openFiles(), openFiles().find(path), {
      accessed: msAt(times),
      modified: msAt(times + 2 * WORD),
    });
  }),
};

const lastConflict = (): { atMs: number } => ({ atMs: -Infinity });

function refuseLock(space: Space, inode: Inode, call: string, waits: boolean): Answer {
  if (waits) space.refuse(`${call} to wait for a lock on ${inode.path}`);
  space.local(lastConflict).atMs = space.process.clock.loopMs;
  return failure('EAGAIN');
}

/**
 * Call it before a sleep. If the main thread sleeps right after a file lock was refused, it is probably waiting for that lock,
 * and the user gets a warning.
 */
export function warnOfLockWait(space: Space): void {
  if (!threadsOf(space).isMain || space.process.clock.loopMs > space.local(lastConflict).atMs + 1) return;
  space.process.notify({
    type: 'Warning',
    text: `${space.settings.name} waits on its main thread for a file lock. The process that has the lock does not run meanwhile, so the wait may time out where a real one would succeed.`,
  });
}

/** `struct flock` has the kind, the origin, the start, the length and the owner. */
function recordLock(space: Space, fd: number, command: number, address: number): Answer {
  const files = openFiles();
  const { locks } = files.system;
  const inode = files.inode(fd);
  const fields = readBytes(address, FLOCK_BYTES);
  const kind: LockKind | undefined = LOCK_KINDS[fields.readInt16LE(0)];
  const start = positionFrom(fd, fields.readInt16LE(2)) + Number(fields.readBigInt64LE(8));
  const length = Number(fields.readBigInt64LE(16));
  const range = {
    from: start + Math.min(0, length),
    to: length === 0 ? Infinity : start + Math.max(0, length),
  };
  if (range.from < 0) return failure('EINVAL');
  const lock = { ...range, kind, owner: files, pid: space.process.mainThread.pid, isWhole: false };
  if (command !== F_GETLK) {
    if (kind !== undefined) files.descriptor(fd, kind === 'shared' ? MAY_READ : MAY_WRITE);
    return locks.set(inode, lock) ? 0 : refuseLock(space, inode, 'fcntl', command === F_SETLKW);
  }
  const other = locks.conflict(inode, lock);
  fields.writeInt16LE(LOCK_KINDS.indexOf(other?.kind), 0);
  if (other !== undefined) {
    fields.writeInt16LE(0, 2);
    fields.writeBigInt64LE(BigInt(other.from), 8);
    fields.writeBigInt64LE(BigInt(other.to === Infinity ? 0 : other.to - other.from), 16);
    fields.writeInt32LE(other.pid, 24);
  }
  return writeBytes(address, fields);
}

const LOCKS: Handlers = {
  fcntl: handler('iiw', (space, fd, command, argument) => {
    const { flags } = openFiles().descriptor(fd);
    if (command === F_GETFD || command === F_SETFD) return 0;
    if (command === F_GETFL) return flags;
    if ([F_GETLK, F_SETLK, F_SETLKW].includes(command)) return recordLock(space, fd, command, argument);
    return space.refuse(`fcntl(${command})`);
  }),
  flock: handler('ii', (space, fd, operation) => {
    const owner = openFiles().descriptor(fd);
    const kind = operation & LOCK_SH ? 'shared' : operation & LOCK_EX ? 'exclusive' : undefined;
    const lock = {
      from: 0,
      to: Infinity,
      kind,
      owner,
      pid: space.process.mainThread.pid,
      isWhole: true,
    } as const;
    return openFiles().system.locks.set(owner.inode, lock)
      ? 0
      : refuseLock(space, owner.inode, 'flock', !(operation & LOCK_NB));
  }),
};

export const FILE_CALLS: Handlers = { ...DATA, ...NAMES, ...LOCKS };
