/** The synchronous functions of `fs`, by their names without `Sync`. The working directory is the root, and all files may be read and written. */

import { constants, readFileSync, statSync } from 'node:fs';
import { posix } from 'node:path';
import { fileURLToPath } from 'node:url';
import { fileError } from '../kernel/basics.js';
import { FOLDER, type Entry, type File, type FileSystem } from '../kernel/file-system.js';
import { current } from './process.js';

type Path = string | URL | Buffer;
type Data = string | NodeJS.ArrayBufferView;
type Position = number | bigint | null | undefined;

interface Options {
  readonly encoding?: BufferEncoding | null;
  readonly flag?: string | number;
  readonly flush?: boolean;
  readonly recursive?: boolean;
  readonly force?: boolean;
  readonly withFileTypes?: boolean;
  readonly throwIfNoEntry?: boolean;
}

interface Range {
  readonly offset?: number;
  readonly length?: number;
  readonly position?: Position;
}

interface Descriptor {
  readonly entry: Entry;
  readonly flags: number;
  position: number;
}

const { O_RDONLY, O_WRONLY, O_RDWR, O_CREAT, O_EXCL, O_TRUNC, O_APPEND, O_SYNC, O_DSYNC } = constants;
const FIRST_DESCRIPTOR = 3;

/** What the calls of one process share. */
export const openFiles = (): { readonly descriptors: Map<number, Descriptor>; readonly toSync: Entry[] } => ({
  descriptors: new Map(),
  toSync: [],
});

function disk(): FileSystem {
  const process = current();
  // A program may catch what `process.exit` throws.
  if (process.end !== undefined) process.step();
  return process.kernel.files;
}

function pathOf(path: Path): string {
  return posix.resolve('/', path instanceof URL ? fileURLToPath(path) : path.toString());
}

function optionsOf(options: Options | BufferEncoding | null | undefined): Options {
  return typeof options === 'string' ? { encoding: options } : (options ?? {});
}

function flagsOf(flags: string | number): number {
  if (typeof flags === 'number') return flags;
  const has = (letter: string, flag: number): number => (flags.includes(letter) ? flag : 0);
  const access = flags.includes('+') ? O_RDWR : flags.includes('r') ? O_RDONLY : O_WRONLY;
  return (
    access | has('w', O_CREAT | O_TRUNC) | has('a', O_CREAT | O_APPEND) | has('x', O_EXCL) | has('s', O_SYNC)
  );
}

function bytesOf(data: Data, encoding?: BufferEncoding | null): Uint8Array {
  if (typeof data === 'string') return Buffer.from(data, encoding ?? 'utf8');
  if (ArrayBuffer.isView(data)) return new Uint8Array(data.buffer, data.byteOffset, data.byteLength);
  const message =
    'The "data" argument must be of type string or an instance of Buffer, TypedArray, or DataView';
  throw Object.assign(new TypeError(message), { code: 'ERR_INVALID_ARG_TYPE' });
}

function descriptorOf(fd: number, syscall: string): Descriptor {
  const descriptor = current().local(openFiles).descriptors.get(fd);
  if (descriptor === undefined) throw fileError('EBADF', syscall);
  return descriptor;
}

function fileOf({ entry, flags }: Descriptor, syscall: 'read' | 'write'): File {
  if ((flags & (O_WRONLY | O_RDWR)) === (syscall === 'read' ? O_WRONLY : O_RDONLY))
    throw fileError('EBADF', syscall);
  if (entry === FOLDER) throw fileError('EISDIR', syscall);
  return entry;
}

/** Packages read files of their own, such as Lua scripts. Only those come from the real disk. */
function packageFile(path: string): File | undefined {
  if (disk().entries.has(path) || !path.includes('/node_modules/')) return undefined;
  if (statSync(path, { throwIfNoEntry: false })?.isFile() !== true) return undefined;
  const bytes = readFileSync(path);
  return { ...disk().newFile(0), bytes, size: bytes.length };
}

function findToRead(path: string, syscall: string): Entry {
  return packageFile(path) ?? disk().find(path, syscall);
}

function checkFolderOf(path: string, syscall: string): void {
  const folder = disk().entries.get(posix.dirname(path));
  if (folder !== FOLDER) throw fileError(folder === undefined ? 'ENOENT' : 'ENOTDIR', syscall, path);
}

function create(path: string, entry: Entry, syscall: string): void {
  if (disk().entries.has(path)) throw fileError('EEXIST', syscall, path);
  checkFolderOf(path, syscall);
  disk().name(path, entry);
}

function open(name: Path, given: string | number | null = 'r'): number {
  const path = pathOf(name);
  const flags = flagsOf(given ?? 'r');
  if (flags & O_CREAT && (flags & O_EXCL || !disk().entries.has(path)))
    create(path, disk().newFile(), 'open');
  const entry = flags === O_RDONLY ? findToRead(path, 'open') : disk().find(path, 'open');
  if (entry === FOLDER && flags & (O_WRONLY | O_RDWR)) throw fileError('EISDIR', 'open', path);
  if (entry !== FOLDER && flags & O_TRUNC) disk().resize(entry, 0);
  const { descriptors } = current().local(openFiles);
  let fd = FIRST_DESCRIPTOR;
  while (descriptors.has(fd)) fd += 1;
  descriptors.set(fd, { entry, flags, position: 0 });
  return fd;
}

function close(fd: number): void {
  if (fd >= FIRST_DESCRIPTOR && !current().local(openFiles).descriptors.delete(fd))
    throw fileError('EBADF', 'close');
}

function withFile<Result>(file: Path | number, flags: string | number, use: (fd: number) => Result): Result {
  if (typeof file === 'number') return use(file);
  const fd = open(file, flags);
  try {
    return use(fd);
  } finally {
    close(fd);
  }
}

function rangeOf(
  bytes: Uint8Array,
  rest: readonly unknown[],
): { readonly part: Uint8Array; readonly at: number | undefined } {
  const isObject = typeof rest[0] === 'object' && rest[0] !== null;
  const { offset, length, position } = (
    isObject ? rest[0] : { offset: rest[0], length: rest[1], position: rest[2] }
  ) as Range;
  const start = offset ?? 0;
  const at = Number(position ?? -1);
  return { part: bytes.subarray(start, start + (length ?? bytes.length)), at: at < 0 ? undefined : at };
}

function read(fd: number, buffer: NodeJS.ArrayBufferView, ...rest: unknown[]): number {
  const descriptor = descriptorOf(fd, 'read');
  const { bytes, size } = fileOf(descriptor, 'read');
  const { part, at } = rangeOf(bytesOf(buffer), rest);
  const from = Math.min(size, at ?? descriptor.position);
  const count = bytes.copy(part, 0, from, size);
  if (at === undefined) descriptor.position += count;
  return count;
}

function write(fd: number, data: Data, ...rest: unknown[]): number {
  const { part, at } =
    typeof data === 'string'
      ? rangeOf(bytesOf(data, rest[1] as BufferEncoding), [
          0,
          undefined,
          typeof rest[0] === 'number' ? rest[0] : null,
        ])
      : rangeOf(bytesOf(data), rest);
  if (fd === 1 || fd === 2) {
    current().log(Buffer.from(part).toString());
    return part.length;
  }
  const descriptor = descriptorOf(fd, 'write');
  const file = fileOf(descriptor, 'write');
  const position = descriptor.flags & O_APPEND ? file.size : (at ?? descriptor.position);
  disk().write(file, position, part);
  if (at === undefined) descriptor.position = position + part.length;
  if (descriptor.flags & (O_SYNC | O_DSYNC)) fsync(fd);
  return part.length;
}

/** The caller waits for the sync: see `fs.ts`. */
function fsync(fd: number): void {
  if (fd >= FIRST_DESCRIPTOR) current().local(openFiles).toSync.push(descriptorOf(fd, 'fsync').entry);
}

function writeFile(file: Path | number, data: Data, given?: Options | BufferEncoding, flags = 'w'): void {
  const { flag = flags, encoding, flush } = optionsOf(given);
  const bytes = bytesOf(data, encoding);
  withFile(file, flag, (fd) => {
    write(fd, bytes);
    if (flush === true) fsync(fd);
  });
}

function readFile(file: Path | number, given?: Options | BufferEncoding): Buffer | string {
  const { flag = 'r', encoding } = optionsOf(given);
  return withFile(file, flag, (fd) => {
    const all = Buffer.alloc(fileOf(descriptorOf(fd, 'read'), 'read').size);
    const bytes = all.subarray(0, read(fd, all));
    return encoding ? bytes.toString(encoding) : bytes;
  });
}

function kindOf(entry: Entry): object {
  const never = Object.fromEntries(
    ['SymbolicLink', 'BlockDevice', 'CharacterDevice', 'FIFO', 'Socket'].map((kind) => [
      `is${kind}`,
      () => false,
    ]),
  );
  return { ...never, isFile: () => entry !== FOLDER, isDirectory: () => entry === FOLDER };
}

function statsOf(entry: Entry): object {
  const {
    size,
    number: ino,
    links: nlink,
    modifiedMs,
  } = entry === FOLDER ? { size: 4_096, number: 0, links: 1, modifiedMs: 0 } : entry;
  const times = ['atime', 'mtime', 'ctime', 'birthtime'].flatMap((name) => [
    [name, new Date(modifiedMs)] as const,
    [`${name}Ms`, modifiedMs] as const,
  ]);
  const mode = entry === FOLDER ? 0o40755 : 0o100644;
  return {
    ...kindOf(entry),
    ...Object.fromEntries<unknown>(times),
    size,
    ino,
    nlink,
    mode,
    dev: 1,
    uid: 1_000,
    gid: 1_000,
    blksize: 4_096,
    blocks: Math.ceil(size / 512),
  };
}

function stat(name: Path, options?: Options): object | undefined {
  if (options?.throwIfNoEntry === false && !exists(name)) return undefined;
  return statsOf(findToRead(pathOf(name), 'stat'));
}

function mkdir(name: Path, options?: Options): string | undefined {
  const path = pathOf(name);
  const isRecursive = options?.recursive === true;
  if (isRecursive && disk().entries.get(path) === FOLDER) return undefined;
  const first = isRecursive ? (mkdir(posix.dirname(path), options) ?? path) : undefined;
  create(path, FOLDER, 'mkdir');
  return first;
}

function below(path: string, syscall: string): readonly string[] {
  if (disk().find(path, syscall) !== FOLDER) throw fileError('ENOTDIR', syscall, path);
  return disk().below(path);
}

function readdir(name: Path, given?: Options | BufferEncoding): unknown[] {
  const folder = pathOf(name);
  const { recursive, withFileTypes } = optionsOf(given);
  return below(folder, 'scandir')
    .filter((path) => recursive === true || posix.dirname(path) === folder)
    .map((path) =>
      withFileTypes === true
        ? {
            ...kindOf(disk().find(path, 'scandir')),
            name: posix.basename(path),
            parentPath: posix.dirname(path),
          }
        : posix.relative(folder, path),
    );
}

/** The folder is read at once. */
function opendir(name: Path, options?: Options): object {
  const entries = readdir(name, { ...options, withFileTypes: true });
  return {
    path: name,
    readSync: () => entries.shift() ?? null,
    read: () => Promise.resolve(entries.shift() ?? null),
    closeSync: () => undefined,
    close: () => Promise.resolve(),
    async *[Symbol.asyncIterator]() {
      yield* entries.splice(0);
    },
  };
}

function rename(oldName: Path, newName: Path): void {
  const [from, to] = [pathOf(oldName), pathOf(newName)];
  const entry = disk().find(from, 'rename');
  const replaced = disk().entries.get(to);
  if (from === to) return;
  checkFolderOf(to, 'rename');
  if (replaced !== undefined && (replaced === FOLDER) !== (entry === FOLDER))
    throw fileError(replaced === FOLDER ? 'EISDIR' : 'ENOTDIR', 'rename', to);
  if (to.startsWith(`${from}/`)) throw fileError('EINVAL', 'rename', to);
  if (replaced === FOLDER && disk().below(to).length > 0) throw fileError('ENOTEMPTY', 'rename', to);
  for (const path of [from, ...(entry === FOLDER ? disk().below(from) : [])]) {
    disk().name(to + path.slice(from.length), disk().find(path, 'rename'));
    disk().name(path, undefined);
  }
}

function unlink(name: Path): void {
  if (disk().find(pathOf(name), 'unlink') === FOLDER) throw fileError('EISDIR', 'unlink', pathOf(name));
  disk().name(pathOf(name), undefined);
}

function rm(name: Path, { force, recursive }: Options = {}): void {
  const path = pathOf(name);
  if (force === true && !disk().entries.has(path)) return;
  if (recursive !== true || disk().find(path, 'rm') !== FOLDER) return unlink(path);
  for (const each of [path, ...disk().below(path)]) if (each !== '/') disk().name(each, undefined);
}

function rmdir(name: Path): void {
  if (below(pathOf(name), 'rmdir').length > 0) throw fileError('ENOTEMPTY', 'rmdir', pathOf(name));
  rm(name, { recursive: true });
}

function link(from: Path, to: Path): void {
  const entry = disk().find(pathOf(from), 'link');
  if (entry === FOLDER) throw fileError('EPERM', 'link', pathOf(from));
  create(pathOf(to), entry, 'link');
}

/** A lock that is a folder needs its time, and would look stale for ever. */
function setModified(entry: Entry, time: Date | number | string): void {
  if (entry === FOLDER) return current().refuse('utimes of a folder', 'Use a file.');
  entry.modifiedMs = time instanceof Date ? time.getTime() : 1_000 * Number(time);
}

const ftruncate = (fd: number, size = 0): void =>
  disk().resize(fileOf(descriptorOf(fd, 'ftruncate'), 'write'), size);
const access = (name: Path): void => void findToRead(pathOf(name), 'access');
const checkOpen = (fd: number): void => void descriptorOf(fd, 'fchmod');

function vectored(
  call: typeof read,
): (fd: number, buffers: readonly NodeJS.ArrayBufferView[], position?: Position) => number {
  return (fd, buffers, position) =>
    buffers.reduce(
      (count, buffer) =>
        count + call(fd, buffer, 0, undefined, typeof position === 'number' ? position + count : null),
      0,
    );
}

export const exists = (name: Path): boolean =>
  disk().entries.has(pathOf(name)) || packageFile(pathOf(name)) !== undefined;

/** Owners, modes and access times are accepted and not kept. */
export const FILE_CALLS: Readonly<Record<string, (...args: never[]) => unknown>> = {
  ...{
    open,
    close,
    read,
    write,
    fsync,
    ftruncate,
    readFile,
    stat,
    mkdir,
    readdir,
    rename,
    unlink,
    rm,
    rmdir,
    link,
    access,
  },
  ...{ chmod: access, chown: access, fchmod: checkOpen, fchown: checkOpen, fdatasync: fsync, lstat: stat },
  opendir,
  utimes: (name: Path, _: unknown, time: Date) => setModified(disk().find(pathOf(name), 'utime'), time),
  futimes: (fd: number, _: unknown, time: Date) => setModified(descriptorOf(fd, 'futime').entry, time),
  readv: vectored(read),
  writev: vectored(write),
  writeFile: (file: Path, data: Data, options?: Options) => writeFile(file, data, options),
  appendFile: (file: Path, data: Data, options?: Options) => writeFile(file, data, options, 'a'),
  copyFile: (from: Path, to: Path, mode = 0) =>
    writeFile(to, readFile(from), {}, mode & constants.COPYFILE_EXCL ? 'wx' : 'w'),
  truncate: (file: Path, size?: number) => withFile(file, 'r+', (fd) => ftruncate(fd, size)),
  fstat: (fd: number) => statsOf(descriptorOf(fd, 'fstat').entry),
  statfs: () => ({
    type: 0xef53,
    bsize: 4_096,
    blocks: 2 ** 24,
    bfree: 2 ** 23,
    bavail: 2 ** 23,
    files: 2 ** 20,
    ffree: 2 ** 19,
  }),
  realpath: (name: Path) => (access(name), pathOf(name)),
  mkdtemp(prefix: string) {
    const path = prefix + current().random().toString(36).slice(2, 8);
    mkdir(path);
    return path;
  },
};
