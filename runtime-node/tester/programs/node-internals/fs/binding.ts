/** Stands in for the native part of `fs`. Node's own code checks most arguments, and makes calls such as `writeFile` from these steps. */

import { constants, statfsSync } from 'node:fs';
import { DEVICE, FileFailure, FOLDER, LINK, MAY_READ, PAGE, type Inode } from '../../kernel/files/inode.js';
import { attempt } from '../../kernel/files/tree.js';
import { coded } from '../../node/arguments.js';
import { outside } from '../../node/process.js';
import {
  copyFile,
  listTree,
  makeFolders,
  makeLink,
  setMode,
  setTimes,
  TREE_CALLS,
} from './compound-calls.js';
import { validators } from '../evaluate.js';
import { openFiles, type OpenFiles } from './open-files.js';
import { callNow, FSReqCallback, kUsePromises, named, request, requestSteps } from './requests.js';
import {
  bytesOf,
  direntType,
  encoded,
  numbersAs,
  positionOf,
  STAT_FIELDS,
  statNumbers,
  textOf,
  type Encoding,
  type Path,
} from './values.js';
import { StatWatcher } from './watchers.js';

const LETTERS = 'abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789';
const EXT4 = 0xef53;
const DISK_PAGES = 2 ** 24;
const IS_AFTER_NODE_20 = parseInt(process.versions.node) > 20;
let hasFragmentSize: boolean | undefined;

function onPath(
  how: unknown,
  syscall: string,
  path: Path,
  call: (files: OpenFiles, path: string) => unknown,
): unknown {
  const text = textOf(path);
  return request(how, [syscall, text], (files) => call(files, text));
}

function onPaths(
  how: unknown,
  syscall: string,
  paths: readonly [Path, Path],
  call: (files: OpenFiles, from: string, to: string) => void,
): unknown {
  const [from, to] = [textOf(paths[0]), textOf(paths[1])];
  return request(how, [syscall, from, to], (files) => call(files, from, to));
}

function onDescriptor(
  how: unknown,
  syscall: string,
  fd: number,
  call: (files: OpenFiles) => unknown,
): unknown {
  validators().validateInt32(fd, 'fd', 0);
  return request(how, [syscall], call);
}

/** Standard output is written at once, so that a story has the log lines before a failure. Only the callback comes later. */
function onWrite(how: unknown, fd: number, write: (files: OpenFiles) => number): unknown {
  const count = fd === 1 || fd === 2 ? attempt(() => write(openFiles())) : undefined;
  return onDescriptor(how, 'write', fd, (files) => count ?? write(files));
}

/** A call such as `chown`, with `lchown` for a link and `fchown` for a descriptor. It takes `count` numbers. */
function attributeCalls(
  name: string,
  count: number,
  set: (files: OpenFiles, inode: Inode, ...values: number[]) => void,
): object {
  const syscall = name.replace(/s$/, '');
  const byPath =
    (prefix: string) =>
    (path: Path, ...rest: number[]) =>
      onPath(rest[count], prefix + syscall, path, (files, text) =>
        set(files, files.find(text, prefix === ''), ...rest),
      );
  return {
    [name]: byPath(''),
    ...(name !== 'chmod' && { [`l${name}`]: byPath('l') }),
    [`f${name}`]: (fd: number, ...rest: number[]) =>
      onDescriptor(rest[count], `f${syscall}`, fd, (files) => set(files, files.inode(fd), ...rest)),
  };
}

const statCall =
  (syscall: 'stat' | 'lstat') => (path: Path, isBig: unknown, how: unknown, throwsIfMissing?: unknown) =>
    onPath(how, syscall, path, (files, text) => {
      try {
        return numbersAs(isBig, statNumbers(files, files.find(text, syscall === 'stat')));
      } catch (error) {
        const { code } = error as FileFailure;
        if (
          throwsIfMissing === false &&
          (code === 'ENOENT' || (code === 'ENOTDIR' && syscall === 'stat' && IS_AFTER_NODE_20))
        )
          return undefined;
        throw error;
      }
    });

const syncCall = (syscall: string) => (fd: number, how: unknown) =>
  onDescriptor(how, syscall, fd, (files) => {
    if (files.inode(fd).kind !== DEVICE) files.toSync = files.inode(fd);
  });

/** Validates the mode of `access` and `copyFile`. */
function threeBits(mode: unknown): number {
  if (mode === undefined || mode === null) return 0;
  if (typeof mode !== 'number')
    throw coded(TypeError, 'ERR_INVALID_ARG_TYPE', 'mode must be int32 or null/undefined');
  if (!(mode > -1 && mode < 8))
    throw coded(RangeError, 'ERR_OUT_OF_RANGE', `mode is out of range: >= 0 && <= 7. Received ${mode}`);
  return Math.trunc(mode);
}

function withFile<Result>(
  syscall: string,
  file: Path | number,
  [flags, mode]: readonly [number, number],
  use: (files: OpenFiles, fd: number) => Result,
): Result {
  return callNow([syscall], (files) => {
    if (typeof file === 'number') return use(files, file);
    const fd = named(['open', textOf(file)], () => files.open(textOf(file), flags, mode));
    try {
      return use(files, fd);
    } finally {
      files.close(fd);
    }
  });
}

export function readWhole(file: Path | number, flags = constants.O_RDONLY): Buffer {
  return withFile('read', file, [flags, 0o666], (files, fd) => {
    const parts: Buffer[] = [];
    for (;;) {
      const part = Buffer.allocUnsafe(files.inode(fd).size + PAGE);
      const count = files.read(fd, part);
      parts.push(part.subarray(0, count));
      if (count < part.length) return Buffer.concat(parts);
    }
  });
}

const close = (fd: number, how: unknown): unknown =>
  onDescriptor(how, 'close', fd, (files) => files.close(fd));

class FileHandle {
  constructor(readonly fd: number) {}

  close(): unknown {
    return close(this.fd, kUsePromises);
  }

  getAsyncId(): number {
    return this.fd;
  }
}

function temporaryName({ process }: OpenFiles, prefix: Path): string {
  const letter = (): string => LETTERS.charAt(process.random() * LETTERS.length);
  return textOf(prefix) + Array.from({ length: 6 }, letter).join('');
}

export const fileBinding = {
  ...{ FSReqCallback, kUsePromises, StatWatcher, FileHandle, close, ...TREE_CALLS },
  kFsStatsFieldsNumber: STAT_FIELDS,
  statValues: new Float64Array(STAT_FIELDS),

  open: (path: Path, flags: number, mode: number, how: unknown) =>
    onPath(how, 'open', path, (files, text) => files.open(text, flags, mode)),
  openFileHandle: (path: Path, flags: number, mode: number, how: unknown) =>
    onPath(how, 'open', path, (files, text) => new FileHandle(files.open(text, flags, mode))),
  read: (
    fd: number,
    view: ArrayBufferView,
    offset: number,
    length: number,
    position: number | bigint,
    how: unknown,
  ) =>
    onDescriptor(how, 'read', fd, (files) =>
      files.read(fd, bytesOf(view, offset, length), positionOf(Number(position ?? -1))),
    ),
  readBuffers: (fd: number, views: readonly ArrayBufferView[], position: unknown, how: unknown) =>
    onDescriptor(how, 'read', fd, (files) => {
      const at = positionOf(position);
      return views.reduce(
        (count, view) => count + files.read(fd, bytesOf(view), at === undefined ? at : at + count),
        0,
      );
    }),
  readFileUtf8: (file: Path | number, flags: number) => readWhole(file, flags).toString(),
  writeBuffer: (
    fd: number,
    view: ArrayBufferView,
    offset: number | null,
    length: number | null,
    position: unknown,
    how: unknown,
  ) => onWrite(how, fd, (files) => files.write(fd, bytesOf(view, offset, length), positionOf(position))),
  writeBuffers(fd: number, views: readonly ArrayBufferView[], position: unknown, how: unknown) {
    const parts = views.map((view) => bytesOf(view));
    return onWrite(how, fd, (files) => files.write(fd, Buffer.concat(parts), positionOf(position)));
  },
  writeString: (fd: number, text: string, position: unknown, encoding: string, how: unknown) =>
    onWrite(how, fd, (files) =>
      files.write(
        fd,
        Buffer.from(text, Buffer.isEncoding(encoding) ? encoding : 'utf8'),
        positionOf(position),
      ),
    ),
  writeFileUtf8: (file: Path | number, text: string, flags: number, mode: number) =>
    withFile('write', file, [flags, mode], (files, fd) => files.writeAll(fd, Buffer.from(text))),
  ftruncate: (fd: number, size: number, how: unknown) =>
    onDescriptor(how, 'ftruncate', fd, (files) => files.truncate(fd, size)),
  fsync: syncCall('fsync'),
  fdatasync: syncCall('fdatasync'),

  stat: statCall('stat'),
  lstat: statCall('lstat'),
  fstat: (fd: number, isBig: unknown, how: unknown) =>
    onDescriptor(how, 'fstat', fd, (files) => numbersAs(isBig, statNumbers(files, files.inode(fd)))),
  statfs: (path: Path, isBig: unknown, how: unknown) =>
    onPath(how, 'statfs', path, (files, text) => {
      files.find(text);
      hasFragmentSize ??= outside(() => 'frsize' in statfsSync(process.execPath));
      const free = Math.min(DISK_PAGES / 2, Math.floor(files.system.faults.freeBytes / PAGE));
      return numbersAs(isBig, [
        EXT4,
        PAGE,
        ...(hasFragmentSize ? [PAGE] : []),
        DISK_PAGES,
        free,
        free,
        2 ** 20,
        2 ** 19,
      ]);
    }),
  access(path: Path, mode: unknown, how: unknown) {
    const rights = threeBits(mode);
    return onPath(how, 'access', path, (files, text) => files.find(text).demand(rights));
  },
  existsSync: (path: Path) => attempt(() => openFiles().find(textOf(path))) !== undefined,
  /** Some versions pass another argument before the path. */
  internalModuleStat: (...args: Path[]) =>
    attempt(() => Number(openFiles().find(textOf(args.at(-1) ?? '')).kind === FOLDER)) ?? -2,
  realpath: (path: Path, encoding: Encoding, how: unknown) =>
    onPath(how, 'realpath', path, (files, text) => encoded(files.find(text).path, encoding)),
  readlink: (path: Path, encoding: Encoding, how: unknown) =>
    onPath(how, 'readlink', path, (files, text) => {
      const { kind, target } = files.find(text, false);
      if (kind !== LINK) throw new FileFailure('EINVAL');
      return encoded(target, encoding);
    }),
  readdir: (path: Path, encoding: Encoding, withTypes: boolean, how: unknown) =>
    onPath(how, 'scandir', path, (files, text) => {
      const entries = files.list(files.folder(text, MAY_READ));
      const names = entries.map(([name]) => encoded(name, encoding));
      return withTypes ? [names, entries.map(([, kind]) => direntType(kind))] : names;
    }),
  'readdirRecursive?': (path: Path, encoding: Encoding, withTypes: boolean, how: unknown) =>
    requestSteps(how, ['scandir', textOf(path)], (files) =>
      listTree(files, textOf(path), encoding, withTypes),
    ),

  ...attributeCalls('chmod', 1, setMode),
  ...attributeCalls('utimes', 2, (files, inode, accessed, modified) =>
    setTimes(files, inode, { accessed: 1_000 * accessed, modified: 1_000 * modified }),
  ),
  ...attributeCalls('chown', 2, ({ system }, inode, uid, gid) =>
    system.setAttributes(inode, 'owner', {
      ...((uid | 0) !== -1 && { uid }),
      ...((gid | 0) !== -1 && { gid }),
    }),
  ),

  mkdir: (path: Path, mode: number, isRecursive: boolean, how: unknown) =>
    isRecursive
      ? requestSteps(how, ['mkdir', textOf(path)], (files) => makeFolders(files, textOf(path), mode))
      : onPath(how, 'mkdir', path, (files, text) => void files.create(files.locate(text), FOLDER, mode)),
  mkdtemp: (prefix: Path, encoding: Encoding, how: unknown) =>
    onPath(how, 'mkdtemp', `${textOf(prefix)}XXXXXX`, (files) => {
      const path = temporaryName(files, prefix);
      files.create(files.locate(path), FOLDER, 0o700);
      return encoded(path, encoding);
    }),
  'mkstemp?': (prefix: Path, encoding: Encoding, how: unknown) =>
    onPath(how, 'mkstemp', `${textOf(prefix)}XXXXXX`, (files) => {
      const path = temporaryName(files, prefix);
      const fd = files.open(path, constants.O_RDWR | constants.O_CREAT | constants.O_EXCL, 0o600);
      return [encoded(path, encoding), how === kUsePromises ? new FileHandle(fd) : fd];
    }),
  rmdir: (path: Path, how: unknown) =>
    onPath(how, 'rmdir', path, (files, text) => files.system.remove(files.locate(text), true)),
  unlink: (path: Path, how: unknown) =>
    onPath(how, 'unlink', path, (files, text) => files.system.remove(files.locate(text), false)),
  rename: (old: Path, path: Path, how: unknown) =>
    onPaths(how, 'rename', [old, path], (files, from, to) =>
      files.system.rename(files.locate(from), files.locate(to)),
    ),
  link: (old: Path, path: Path, how: unknown) =>
    onPaths(how, 'link', [old, path], (files, from, to) =>
      files.system.link(files.find(from, false), files.locate(to)),
    ),
  symlink: (target: Path, path: Path, _type: unknown, how: unknown) =>
    onPaths(how, 'symlink', [target, path], makeLink),
  copyFile(source: Path, path: Path, mode: unknown, how: unknown) {
    const [from, to, flags] = [textOf(source), textOf(path), threeBits(mode)];
    return requestSteps(how, ['copyfile', from, to], (files) => copyFile(files, from, to, flags));
  },
};

/** Opens a folder for `fs.opendir`. Its entries are listed at the first read. */
function openFolder(files: OpenFiles, path: string): object {
  const folder = files.folder(path, MAY_READ);
  let left: ReturnType<OpenFiles['list']> | undefined;
  return {
    read: (encoding: Encoding, count: number, how: unknown) =>
      request(how, ['readdir'], () => {
        const entries = (left ??= files.list(folder)).splice(0, count);
        return entries.length === 0
          ? null
          : entries.flatMap(([name, kind]) => [encoded(name, encoding), direntType(kind)]);
      }),
    close: (how: unknown) => request(how, ['closedir'], () => undefined),
  };
}

export const folderBinding = {
  opendir: (path: Path, _encoding: Encoding, how: unknown) => onPath(how, 'opendir', path, openFolder),
  opendirSync: (path: Path) => callNow(['opendir'], (files) => openFolder(files, textOf(path))),
};
