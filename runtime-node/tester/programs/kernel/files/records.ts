/**
 * How files are stored as records on the simulated disk. Only differences from the image (the disk's initial contents) are
 * stored.
 *
 * - `name:FOLDER//NAME` holds the id of an entry, or nothing for a removed entry of the image.
 * - `node:ID` holds mode, owner, number of links and target; `time:ID` the times.
 * - `size:ID` holds the length, and how much of the image's file is left; `page:ID:N` 4 KiB.
 */

import type { StorageChange, StoredRecord } from '../../../../../core/machine/machine.js';
import type { Image } from './image.js';
import { Inode, PAGE, REGULAR } from './inode.js';

export type Change = Extract<StorageChange<string>, { readonly key: string }>;
type Attributes = Pick<Inode, 'mode' | 'uid' | 'gid' | 'links' | 'target'>;

/** The timestamp of all files that a disk has initially. It is before the start of every run. */
const IMAGE_MS = Date.UTC(2020, 0, 1);

const put = (key: string, value: string): Change => ({ type: 'Put', key, value });
const drop = (key: string): Change => ({ type: 'Drop', key });

export function nameRecord(folder: Inode, name: string): Change {
  const entry = folder.entries.get(name);
  const key = `name:${folder.id}//${name}`;
  return entry === undefined ? drop(key) : put(key, typeof entry === 'string' ? entry : entry.id);
}

export function nodeRecords({ id, mode, uid, gid, links, target, sentSize }: Inode): Change[] {
  if (links > 0) return [put(`node:${id}`, JSON.stringify({ mode, uid, gid, links, target }))];
  return [...['node', 'time', 'size'].map((kind) => drop(`${kind}:${id}`)), ...droppedPages(id, 0, sentSize)];
}

export const timeRecord = ({ id, times }: Inode): Change => put(`time:${id}`, JSON.stringify(times));

export const sizeRecord = ({ id, imageSize }: Inode, size: number): Change =>
  put(`size:${id}`, `${size} ${imageSize}`);

export function pageRecord({ id, bytes }: Inode, page: number, size: number): Change {
  return put(
    `page:${id}:${page}`,
    bytes?.toString('latin1', page * PAGE, Math.min(size, (page + 1) * PAGE)) ?? '',
  );
}

export function droppedPages(id: string, first: number, size: number): Change[] {
  return Array.from({ length: Math.ceil(size / PAGE) - first }, (_, i) => drop(`page:${id}:${first + i}`));
}

/** The disk as it was when the host started. */
export class StoredFiles {
  /**
   * The highest inode number on the disk. It includes files whose data reached the disk but whose name did not, so that their
   * numbers are not reused.
   */
  readonly lastNumber: number = 0;
  /** The base names of all paths that the program has changed. */
  readonly names: string[] = [];
  readonly #records: ReadonlyMap<string, string>;
  readonly #entries = new Map<string, Map<string, string>>();
  readonly #loaded = new Map<string, Inode>();

  constructor(
    records: readonly StoredRecord<string>[],
    readonly image: Image,
  ) {
    this.#records = new Map(records.map(({ key, value }) => [key, value]));
    for (const { key, value } of records) {
      if (key.startsWith('page:')) continue;
      const [id, slash] = [key.slice(5), key.lastIndexOf('/')];
      this.lastNumber = Math.max(this.lastNumber, parseInt(id) || 0);
      if (slash >= 0) this.names.push(key.slice(slash + 1));
      if (!key.startsWith('name:')) continue;
      const folder = key.slice(5, slash - 1);
      this.#entries.set(
        folder,
        (this.#entries.get(folder) ?? new Map<string, string>()).set(key.slice(slash + 1), value),
      );
    }
  }

  inode(id: string): Inode {
    const inode = this.#loaded.get(id) ?? this.#load(id);
    this.#loaded.set(id, inode);
    return inode;
  }

  bytesOf({ id, size, imageSize, hasOwnData }: Inode): Buffer {
    const original = imageSize > 0 ? this.image.read(id).subarray(0, imageSize) : Buffer.alloc(0);
    if (!hasOwnData && original.length === size) return original;
    const bytes = Buffer.alloc(size);
    original.copy(bytes);
    for (let at = 0; at < size; at += PAGE)
      bytes.write(this.#records.get(`page:${id}:${at / PAGE}`) ?? '', at, 'latin1');
    return bytes;
  }

  #load(id: string): Inode {
    const parsed = (kind: string): unknown => JSON.parse(this.#records.get(`${kind}:${id}`) ?? '{}');
    const attributes = parsed('node') as Partial<Attributes>;
    const original = id.startsWith('/') ? this.image.find(id) : undefined;
    const inode = Object.assign(
      new Inode(id, { mode: REGULAR, ...original, ...attributes }, IMAGE_MS),
      attributes,
    );
    Object.assign(inode.times, parsed('time'));
    for (const [name, child] of this.#entries.get(id) ?? []) inode.entries.set(name, child);
    const [size, imageSize] = this.#records.get(`size:${id}`)?.split(' ').map(Number) ?? [];
    if (size !== undefined)
      Object.assign(inode, { size, imageSize, sentSize: size, leastSize: size, hasOwnData: true });
    return inode;
  }
}
