/**
 * The calls that Node's native code composes from several system calls: copies, recursive `mkdir`, and in newer versions
 * `cpSync`, `rmSync` and recursive `readdir`.
 */

import { constants } from 'node:fs';
import { posix } from 'node:path';
import { FileFailure, FOLDER, LINK, MAY_READ, REGULAR, type Inode } from '../../kernel/files/inode.js';
import { attempt } from '../../kernel/files/tree.js';
import { coded } from '../../node/arguments.js';
import type { OpenFiles } from './open-files.js';
import { callNow, finished, named, type Steps } from './requests.js';
import { direntType, encoded, textOf, type Encoding, type Path } from './values.js';

const { O_WRONLY, O_CREAT, O_EXCL, COPYFILE_EXCL, COPYFILE_FICLONE_FORCE } = constants;

export function setMode({ system }: OpenFiles, inode: Inode, mode: number): void {
  system.setAttributes(inode, 'mode', { mode: inode.kind | (mode & 0o7777) });
}

export function setTimes(
  { system }: OpenFiles,
  inode: Inode,
  { accessed, modified }: Pick<Inode['times'], 'accessed' | 'modified'>,
): void {
  if (Number.isNaN(accessed + modified)) throw new FileFailure('EINVAL');
  system.setAttributes(inode, 'times', { times: { ...inode.times, accessed, modified } });
}

export function makeLink(files: OpenFiles, target: string, path: string): void {
  if (target === '') throw new FileFailure('ENOENT');
  files.system.create(files.locate(path), { mode: LINK | 0o777, target });
}

/** A recursive `mkdir`. Returns the first folder that it has made. */
export function* makeFolders(files: OpenFiles, path: string, mode: number): Steps<string | undefined> {
  let first: string | undefined;
  const left = [path];
  for (let next; (next = left.pop()) !== undefined;) {
    try {
      files.create(files.locate(next), FOLDER, mode);
      first ??= next;
    } catch (error) {
      const { code } = error as FileFailure;
      if (code === 'ENOENT' && next.lastIndexOf('/') > 0)
        left.push(next, next.slice(0, next.lastIndexOf('/')));
      else if (code !== 'EEXIST' || files.find(next).kind !== FOLDER) throw error;
    }
    if (left.length > 0) yield;
  }
  return first;
}

/** Copies as libuv does: the target is emptied first, and removed if the copy fails. */
export function* copyFile(files: OpenFiles, from: string, to: string, flags: number): Steps<void> {
  const source = files.find(from);
  source.demand(MAY_READ);
  const fd = files.open(to, O_WRONLY | O_CREAT | (flags & COPYFILE_EXCL ? O_EXCL : 0), source.mode);
  const target = files.inode(fd);
  try {
    if (target === source) return;
    if (target.size > 0) files.truncate(fd, 0);
    if (target.kind === REGULAR && target.mode !== source.mode) setMode(files, target, source.mode);
    yield;
    if (flags & COPYFILE_FICLONE_FORCE) throw new FileFailure('ENOTSUP');
    if (source.kind === FOLDER) throw new FileFailure('EISDIR');
    files.writeAll(fd, files.system.read(source));
  } catch (error) {
    if (error instanceof FileFailure) attempt(() => files.system.remove(files.locate(to), false));
    throw error;
  } finally {
    attempt(() => files.close(fd));
  }
}

/** Lists breadth first, and follows links. With types, the entries are grouped by their folders. */
export function* listTree(files: OpenFiles, root: string, encoding: Encoding, withTypes: boolean): Steps {
  const folders = [''];
  const [names, types, counts]: [unknown[], unknown[], number[]] = [[], [], []];
  for (const folder of folders) {
    if (folder !== '') yield;
    const path = folder === '' ? root : `${root}/${folder}`;
    const entries = named(['scandir', path], () => files.list(files.folder(path, MAY_READ)));
    counts.push(entries.length);
    for (const [name, kind] of entries) {
      const relative = posix.join(folder, name);
      names.push(encoded(withTypes ? name : relative, encoding));
      types.push(direntType(kind));
      if (attempt(() => files.find(`${path}/${name}`))?.kind === FOLDER) folders.push(relative);
    }
  }
  return withTypes ? [names, types, counts, folders.map((folder) => encoded(folder, encoding))] : names;
}

function removeTree(files: OpenFiles, path: string, isRecursive: boolean): void {
  const inode = attempt(() => files.find(path, false));
  if (inode === undefined) return;
  const isFolder = inode.kind === FOLDER;
  if (isFolder && !isRecursive) throw coded(Error, 'ERR_FS_EISDIR', `Path is a directory: ${path}`);
  if (isFolder)
    for (const [name] of files.list(files.folder(path, MAY_READ))) removeTree(files, `${path}/${name}`, true);
  files.system.remove(files.locate(path), isFolder);
}

function checkCopy(files: OpenFiles, from: string, to: string, follows: boolean, isRecursive: boolean): void {
  const source = named([follows ? 'stat' : 'lstat', from], () => files.find(from, follows));
  const target = attempt(() => files.find(to, follows));
  const isFolder = source.kind === FOLDER;
  const whole = (path: string): string => `${posix.resolve(files.process.cwd, path)}/`;
  if (target === source) throw coded(Error, 'ERR_FS_CP_EINVAL', `src and dest cannot be the same ${to}`);
  if (isFolder && target !== undefined && target.kind !== FOLDER)
    throw coded(
      Error,
      'ERR_FS_CP_DIR_TO_NON_DIR',
      `Cannot overwrite non-directory ${to} with directory ${from}`,
    );
  if (!isFolder && target?.kind === FOLDER)
    throw coded(
      Error,
      'ERR_FS_CP_NON_DIR_TO_DIR',
      `Cannot overwrite directory ${to} with non-directory ${from}`,
    );
  if (isFolder && whole(to).startsWith(whole(from)))
    throw coded(Error, 'ERR_FS_CP_EINVAL', `Cannot copy ${from}/ to a subdirectory of self ${to}`);
  if (isFolder && !isRecursive)
    throw coded(Error, 'ERR_FS_EISDIR', `Recursive option not enabled, cannot copy a directory: ${from}/`);
  finished(makeFolders(files, posix.dirname(to), 0o777));
}

function copyWithTimes(files: OpenFiles, from: string, to: string, flags: number, keepsTimes: boolean): void {
  finished(copyFile(files, from, to, flags));
  if (keepsTimes) setTimes(files, files.find(to), files.find(from).times);
}

type CopyOptions = [
  overwrites: boolean,
  follows: boolean,
  failsIfPresent: boolean,
  keepsTargets: boolean,
  keepsTimes: boolean,
];

function copyTree(files: OpenFiles, source: string, target: string, options: CopyOptions): void {
  const [overwrites, follows, failsIfPresent, keepsTargets, keepsTimes] = options;
  finished(makeFolders(files, target, 0o777));
  for (const [name] of files.list(files.folder(source, MAY_READ))) {
    const [from, to] = [`${source}/${name}`, `${target}/${name}`];
    const inode = files.find(from, follows);
    const place = files.locate(to);
    if (inode.kind === FOLDER) copyTree(files, from, to, options);
    else if (inode.kind === LINK) {
      if (place.inode?.kind === LINK) files.system.remove(place, false);
      makeLink(
        files,
        keepsTargets ? inode.target : posix.resolve(files.process.cwd, source, inode.target),
        to,
      );
    } else if (place.inode === undefined || overwrites) copyWithTimes(files, from, to, 0, keepsTimes);
    else if (failsIfPresent) throw coded(Error, 'ERR_FS_CP_EEXIST', `${to} already exists`);
  }
}

export const TREE_CALLS = {
  'rmSync?': (path: Path, _retries: number, isRecursive: boolean) =>
    callNow(['rm', textOf(path)], (files) => removeTree(files, textOf(path), isRecursive)),
  'cpSyncCheckPaths?': (from: Path, to: Path, follows: boolean, isRecursive: boolean) =>
    callNow(['cp', textOf(to)], (files) => checkCopy(files, textOf(from), textOf(to), follows, isRecursive)),
  'cpSyncOverrideFile?': (from: Path, to: Path, flags: number, keepsTimes: boolean) =>
    callNow(['cp', textOf(to)], (files) => {
      files.system.remove(files.locate(textOf(to)), false);
      copyWithTimes(files, textOf(from), textOf(to), flags, keepsTimes);
    }),
  'cpSyncCopyDir?': (from: Path, to: Path, ...options: CopyOptions) =>
    callNow(['cp', textOf(to)], (files) => copyTree(files, textOf(from), textOf(to), options)),
};
