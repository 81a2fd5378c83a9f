/** The forms in which Node's JavaScript and its native code pass paths, bytes and stats. */

import { constants } from 'node:fs';
import { finish, mixText } from '../../../../../core/data/digest.js';
import { DEVICE, FOLDER, LINK, PAGE, REGULAR, SOCKET, type Inode } from '../../kernel/files/inode.js';
import type { OpenFiles } from './open-files.js';

export type Path = string | Uint8Array;
export type Encoding = BufferEncoding | 'buffer' | null | undefined;

export const STAT_FIELDS = 18;

export const textOf = (path: Path): string =>
  typeof path === 'string' ? path : Buffer.from(path).toString();

export function encoded(text: string, encoding: Encoding): string | Buffer {
  if (!encoding || encoding === 'utf8') return text;
  return encoding === 'buffer' ? Buffer.from(text) : Buffer.from(text).toString(encoding);
}

export function bytesOf(view: ArrayBufferView, offset?: number | null, length?: number | null): Uint8Array {
  const start = offset ?? 0;
  return new Uint8Array(view.buffer, view.byteOffset + start, length ?? view.byteLength - start);
}

/** The file position that Node passes to a read or write; undefined means the descriptor's current position. */
export function positionOf(position: unknown): number | undefined {
  return Number.isSafeInteger(position) && Number(position) >= 0 ? Number(position) : undefined;
}

export function direntType(kind: number): number | undefined {
  const name = { [REGULAR]: 'FILE', [FOLDER]: 'DIR', [LINK]: 'LINK', [DEVICE]: 'CHAR', [SOCKET]: 'SOCKET' }[
    kind
  ];
  return (constants as Readonly<Record<string, number>>)[`UV_DIRENT_${name}`];
}

export function numbersAs(isBig: unknown, numbers: readonly number[]): Float64Array | BigInt64Array {
  return isBig === true ? BigInt64Array.from(numbers, BigInt) : new Float64Array(numbers);
}

export function statNumbers(files: OpenFiles, inode: Inode): number[] {
  const { id, kind, mode, uid, gid, times } = inode;
  const size = kind === FOLDER ? PAGE : kind === LINK ? Buffer.byteLength(inode.target) : inode.size;
  const links = kind === FOLDER && inode.links > 0 ? 2 + files.system.tree.foldersIn(inode) : inode.links;
  const hash = (salt: number): number => finish(mixText(salt, id)) >>> 0;
  const number = inode.isOfImage ? (1 + (hash(1) >>> 16)) * 2 ** 32 + hash(2) : Number(id);
  const blocks = kind === LINK ? 0 : Math.ceil(size / PAGE) * (PAGE / 512);
  const numbers = [1, mode, links, uid, gid, 0, PAGE, number, size, blocks];
  for (const ms of [times.accessed, times.modified, times.changed, times.born]) {
    const seconds = Math.floor(ms / 1_000);
    numbers.push(seconds, 1_000 * Math.round(1_000 * (ms - 1_000 * seconds)));
  }
  return numbers;
}
