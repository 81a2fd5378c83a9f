/**
 * The memory mappings of an addon. While a file has a shared mapping, its bytes live at one real address. So all processes of the
 * host, `read` and `write` see the same bytes, as on Linux. SQLite keeps the index of its write-ahead log there.
 */

import { MAX_FILE_BYTES } from '../../kernel/file-system.js';
import { MAY_READ, MAY_WRITE, REGULAR, type Inode } from '../../kernel/files/inode.js';
import { openFiles } from '../../node-internals/fs/open-files.js';
import { EXECUTE, native, READ, viewOf, WRITE, writeBytes } from '../native.js';
import { each, failure, handler, type Answer, type Handlers, type Space } from '../space.js';

const [MAP_SHARED, MAP_FIXED, MAP_ANONYMOUS] = [1, 0x10, 0x20];
const [MADV_DONTNEED, MS_SYNC] = [4, 4];

interface Range {
  readonly from: number;
  readonly to: number;
}

interface FileMapping extends Range {
  readonly inode: Inode;
  readonly offset: number;
  readonly isWritable: boolean;
}

interface Mappings {
  own: readonly Range[];
  readonly ofFiles: FileMapping[];
}

const mappedFiles = new WeakMap<Inode, { readonly address: number; users: number }>();

function mappings(space: Space): Mappings {
  const all: Mappings = { own: [], ofFiles: [] };
  space.cleanups.push(() => {
    for (const { from, to } of all.own) native('munmap', from, to - from);
    for (const mapping of all.ofFiles) unmapFile(space, mapping);
  });
  return all;
}

function rangeOf(from: number, size: number): Range {
  const page = native('page_size');
  return { from, to: from + Math.ceil(size / page) * page };
}

const contains = (outer: Range, inner: Range): boolean => outer.from <= inner.from && inner.to <= outer.to;
const isOwn = (space: Space, range: Range): boolean =>
  space.local(mappings).own.some((own) => contains(own, range));

function mapOwn(space: Space, size: number, access: number): number {
  const from = native('map_memory', 0, size, access, 0);
  const all = space.local(mappings);
  if (from !== -1) all.own = [...all.own, rangeOf(from, size)];
  return from;
}

function mapFile(space: Space, inode: Inode, offset: number, size: number, isWritable: boolean): Answer {
  if (offset + size > MAX_FILE_BYTES) return failure('ENOMEM');
  let file = mappedFiles.get(inode);
  if (file === undefined) {
    const bytes = space.process.kernel.files.read(inode);
    const address =
      bytes.length > MAX_FILE_BYTES ? -1 : native('map_memory', 0, MAX_FILE_BYTES, READ | WRITE, 0);
    if (address === -1) return failure('ENOMEM');
    mappedFiles.set(inode, (file = { address, users: 0 }));
    writeBytes(address, bytes);
    inode.mapped = (length) => Buffer.from(viewOf(address, Math.min(length, MAX_FILE_BYTES)));
    inode.bytes = inode.mapped(inode.size);
  }
  file.users += 1;
  space.local(mappings).ofFiles.push({ ...rangeOf(file.address + offset, size), inode, offset, isWritable });
  return file.address + offset;
}

function store({ process }: Space, { inode, offset, from, to, isWritable }: FileMapping): void {
  if (isWritable) process.kernel.files.storedInMapping(inode, offset, offset + to - from);
}

/** Tells the disk that the addon may have changed the file through its mappings. */
export function storeMappings(space: Space, inode: Inode): void {
  for (const mapping of space.local(mappings).ofFiles) if (mapping.inode === inode) store(space, mapping);
}

function unmapFile(space: Space, mapping: FileMapping): void {
  const { inode } = mapping;
  const file = mappedFiles.get(inode);
  store(space, mapping);
  if (file === undefined || (file.users -= 1) > 0) return;
  inode.bytes = Buffer.from(space.process.kernel.files.read(inode));
  inode.mapped = undefined;
  mappedFiles.delete(inode);
  native('munmap', file.address, MAX_FILE_BYTES);
}

export const MEMORY_CALLS: Handlers = {
  mmap: handler('wwiiiw', (space, place, size, access, flags, fd, offset) => {
    if (access & EXECUTE) space.refuse('mmap for code that it makes while it runs');
    if (size <= 0 || offset < 0) return failure('EINVAL');
    if (flags & MAP_FIXED)
      return flags & MAP_ANONYMOUS && isOwn(space, rangeOf(place, size))
        ? native('map_memory', place, size, access, MAP_FIXED)
        : space.refuse('mmap with MAP_FIXED');
    const inode = flags & MAP_ANONYMOUS ? undefined : openFiles().descriptor(fd, MAY_READ).inode;
    if (inode !== undefined && inode.kind !== REGULAR) return failure('ENODEV');
    if (inode !== undefined && flags & MAP_SHARED) {
      if (access & WRITE) openFiles().descriptor(fd, MAY_WRITE);
      return mapFile(space, inode, offset, size, (access & WRITE) !== 0);
    }
    const from = mapOwn(space, size, inode === undefined ? access : READ | WRITE);
    if (from === -1) return failure('ENOMEM');
    if (inode !== undefined)
      writeBytes(
        from,
        openFiles()
          .system.read(inode)
          .subarray(offset, offset + size),
      );
    return from;
  }),
  munmap: handler('ww', (space, place, size) => {
    const all = space.local(mappings);
    const range = rangeOf(place, size);
    const index = all.ofFiles.findIndex((mapping) => contains(range, mapping));
    for (const mapping of index < 0 ? [] : all.ofFiles.splice(index, 1)) unmapFile(space, mapping);
    all.own = all.own.flatMap((own) => {
      const [from, to] = [Math.max(own.from, range.from), Math.min(own.to, range.to)];
      if (from >= to) return [own];
      native('munmap', from, to - from);
      return [
        { from: own.from, to: from },
        { from: to, to: own.to },
      ].filter((part) => part.from < part.to);
    });
  }),
  mprotect: handler('wwi', (space, place, size, access) => {
    if (access & EXECUTE) space.refuse('mprotect for code that it makes while it runs');
    if (isOwn(space, rangeOf(place, size)))
      return (native('mprotect', place, size, access) | 0) === 0 ? 0 : failure('EINVAL');
    const isOfFile = space.local(mappings).ofFiles.some((mapping) => contains(mapping, rangeOf(place, size)));
    return isOfFile && access & WRITE ? space.refuse('mprotect to write to a mapped file') : 0;
  }),
  madvise: handler('wwi', (space, place, size, advice) => {
    if (advice === MADV_DONTNEED && isOwn(space, rangeOf(place, size)))
      native('madvise', place, size, advice);
  }),
  msync: handler('wwi', (space, place, size, flags) => {
    const mapping = space.local(mappings).ofFiles.find((each) => contains(each, rangeOf(place, size)));
    if (mapping === undefined) return;
    store(space, mapping);
    if (flags & MS_SYNC) space.process.kernel.block(mapping.inode);
  }),
  // Callers of `mremap` fall back to a new mapping when it fails.
  mremap: () => failure('ENOMEM'),
  ...each('mlock munlock malloc_trim mallopt', () => 0),
};
