/**
 * The files of one host, with a page cache. It behaves like ext4:
 *
 * - Written data is in memory until `fsync` of its file, or until the kernel writes it back some seconds later. It survives the end of a
 *   process, but not a power cut. A power cut during a sync leaves some of the pages.
 * - Names go through one journal, in order. Every sync commits the journal. So a file that was renamed and not synced may come back empty.
 *
 * On the world's disk, `name:PATH` holds the number of a file or `folder`, `size:N` its length, and `page:N:I` 4 KiB of it.
 */

import { posix } from 'node:path';
import type { StorageChange, StoredRecord } from '../../../core/machine/machine.js';
import type { Alarm } from './alarms.js';
import { fileError, type ErrorCode, type KernelBasics } from './basics.js';

export interface File {
  readonly number: number;
  /** May be longer than `size`; the rest is zero. */
  bytes: Buffer;
  size: number;
  modifiedMs: number;
  /** How many names it has. */
  links: number;
  /** The pages that differ from the disk. */
  readonly dirty: Set<number>;
  /** The length that was last given to the disk, and the least length since. */
  sentSize: number;
  leastSize: number;
}

export const FOLDER = 'folder';
export type Entry = File | typeof FOLDER;
type Change = StorageChange<string>;

const PAGE = 4_096;
const WRITE_BACK_MS = { least: 1_000, most: 30_000 };
const MAX_FILE_BYTES = 2 ** 28;
/** Its record says that the disk has got the first files of the program. */
const ROOT = '/';

export class FileSystem {
  readonly entries = new Map<string, Entry>([
    [ROOT, FOLDER],
    ['/tmp', FOLDER],
  ]);
  /** The number of the last write that was given to the disk, and of the last that is durable. */
  lastWrite = 0;
  durableWrite = 0;
  /** The names that have changed since the last commit. */
  readonly #journal = new Set<string>();
  readonly #changed = new Set<File>();
  readonly #removed = new Set<File>();
  /** For each write that is not durable yet, how to make it again. */
  #pending: { readonly write: number; readonly redo: () => void }[] = [];
  #waiting: { readonly write: number; readonly done: (error?: ErrorCode) => void }[] = [];
  #files = 0;
  readonly #journalAlarm: Alarm = { at: undefined, fire: () => this.#commit() };
  readonly #dataAlarm: Alarm = {
    at: undefined,
    fire: () => [...this.#changed].forEach((file) => this.#flush(file)),
  };

  constructor(
    readonly kernel: KernelBasics,
    readonly persist: (write: number, changes: readonly Change[]) => void,
  ) {}

  /** @param first the files of a disk that was never written. */
  mount(
    records: readonly StoredRecord<string>[],
    first: Readonly<Record<string, string | Uint8Array>>,
  ): void {
    const stored = new Map(records.map(({ key, value }) => [key, value]));
    // Data may have reached the disk without a name. Its number must not be used again.
    for (const key of stored.keys())
      if (key.startsWith('size:')) this.#files = Math.max(this.#files, Number(key.slice(5)));
    if (!stored.has(`name:${ROOT}`)) return this.#format(first);
    const files = new Map<number, File>();
    for (const [key, value] of stored) {
      if (!key.startsWith('name:')) continue;
      const file =
        value === FOLDER ? undefined : (files.get(Number(value)) ?? this.#load(Number(value), stored));
      this.entries.set(key.slice(5), file ?? FOLDER);
      if (file === undefined) continue;
      file.links += 1;
      files.set(file.number, file);
      this.#files = Math.max(this.#files, file.number);
    }
  }

  /** @throws Error as Node does. */
  find(path: string, syscall: string): Entry {
    const entry = this.entries.get(path);
    if (entry !== undefined) return entry;
    throw fileError(
      typeof this.entries.get(posix.dirname(path)) === 'object' ? 'ENOTDIR' : 'ENOENT',
      syscall,
      path,
    );
  }

  /** All paths below a folder, in ascending order. */
  below(folder: string): readonly string[] {
    const prefix = folder === ROOT ? ROOT : `${folder}/`;
    return [...this.entries.keys()].filter((path) => path !== ROOT && path.startsWith(prefix)).sort();
  }

  newFile(number = (this.#files += 1)): File {
    const modifiedMs = this.kernel.now.wall;
    return {
      number,
      bytes: Buffer.alloc(0),
      size: 0,
      modifiedMs,
      links: 0,
      dirty: new Set(),
      sentSize: 0,
      leastSize: 0,
    };
  }

  /** Gives a path to an entry, or to none. */
  name(path: string, entry: Entry | undefined): void {
    const old = this.entries.get(path);
    if (typeof entry === 'object') entry.links += 1;
    if (typeof old === 'object' && (old.links -= 1) === 0) this.#removed.add(old);
    if (entry === undefined) this.entries.delete(path);
    else this.entries.set(path, entry);
    this.#journal.add(path);
    this.#later(this.#journalAlarm);
  }

  write(file: File, position: number, data: Uint8Array): void {
    if (data.length === 0) return;
    this.resize(file, Math.max(file.size, position + data.length));
    file.bytes.set(data, position);
    markPages(file, position, position + data.length);
  }

  resize(file: File, size: number): void {
    if (size > MAX_FILE_BYTES) throw fileError('ENOSPC', 'write');
    if (size > file.bytes.length)
      file.bytes = Buffer.concat([file.bytes], Math.max(size, 2 * file.bytes.length));
    if (size < file.size) file.bytes.fill(0, size, file.size);
    file.size = size;
    file.leastSize = Math.min(file.leastSize, size);
    file.modifiedMs = this.kernel.now.wall;
    this.#changed.add(file);
    this.#later(this.#dataAlarm);
  }

  /** Calls `done` when the entry and all names are durable. That may be at once. */
  sync(entry: Entry, done: (error?: ErrorCode) => void): void {
    if (entry !== FOLDER) this.#flush(entry);
    this.#commit();
    if (this.#pending.length === 0) done();
    else this.#waiting.push({ write: this.lastWrite, done });
  }

  completed(write: number): void {
    this.durableWrite = write;
    this.#pending = this.#pending.filter((each) => each.write > write);
    const due = this.#waiting.filter((each) => each.write <= write);
    this.#waiting = this.#waiting.filter((each) => each.write > write);
    for (const { done } of due) done();
  }

  /** The disk has given up all writes that are not durable. They stay in the cache, and the next sync tries again. */
  failed(error: ErrorCode): void {
    for (const { redo } of this.#pending.splice(0)) redo();
    for (const { done } of this.#waiting.splice(0)) done(error);
  }

  #format(first: Readonly<Record<string, string | Uint8Array>>): void {
    for (const [name, content] of Object.entries(first)) {
      const path = posix.resolve(ROOT, name);
      for (let folder = posix.dirname(path); !this.entries.has(folder); folder = posix.dirname(folder))
        this.name(folder, FOLDER);
      const file = this.newFile();
      this.name(path, file);
      this.write(file, 0, Buffer.from(content));
      this.#flush(file);
    }
    this.#commit();
  }

  #load(number: number, stored: ReadonlyMap<string, string>): File {
    const size = Number(stored.get(`size:${number}`) ?? 0);
    const bytes = Buffer.alloc(size);
    for (let at = 0; at < size; at += PAGE)
      bytes.write(stored.get(`page:${number}:${at / PAGE}`) ?? '', at, 'latin1');
    return { ...this.newFile(number), bytes, size, sentSize: size, leastSize: size };
  }

  /** Each page is a write of its own. */
  #flush(file: File): void {
    if (!this.#changed.delete(file) || file.links === 0) return;
    const { number, size, sentSize, leastSize } = file;
    const sized = (length: number): Change => ({ type: 'Put', key: `size:${number}`, value: String(length) });
    const pageOf = (page: number, end: number): Change => {
      const value = file.bytes.toString('latin1', page * PAGE, Math.min(end, (page + 1) * PAGE));
      return { type: 'Put', key: `page:${number}:${page}`, value };
    };
    const pages = [...file.dirty].filter((page) => page * PAGE < size).sort((a, b) => a - b);
    const redo = (): void => {
      for (const page of pages) file.dirty.add(page);
      file.sentSize = Math.max(file.sentSize, sentSize);
      file.leastSize = Math.min(file.leastSize, leastSize);
      this.#changed.add(file);
      this.#later(this.#dataAlarm);
    };
    if (leastSize < sentSize) {
      const cut: Change[] = [sized(leastSize), pageOf(Math.floor(leastSize / PAGE), leastSize)];
      for (let page = Math.floor(leastSize / PAGE) + 1; page * PAGE < sentSize; page += 1)
        cut.push({ type: 'Drop', key: `page:${number}:${page}` });
      this.#send(cut, redo);
    }
    let length = leastSize;
    for (const page of pages)
      this.#send(
        [pageOf(page, size), sized((length = Math.max(length, Math.min(size, (page + 1) * PAGE))))],
        redo,
      );
    if (length < size) this.#send([sized(size)], redo);
    file.dirty.clear();
    file.sentSize = file.leastSize = size;
  }

  #commit(): void {
    if (this.#journal.size === 0) return;
    const paths = [...this.#journal.add(ROOT)];
    const removed = [...this.#removed];
    this.#journal.clear();
    this.#removed.clear();
    const changes = paths.map((path): Change => {
      const entry = this.entries.get(path);
      const key = `name:${path}`;
      return entry === undefined
        ? { type: 'Drop', key }
        : { type: 'Put', key, value: entry === FOLDER ? FOLDER : String(entry.number) };
    });
    for (const { number, sentSize } of removed) {
      changes.push({ type: 'Drop', key: `size:${number}` });
      for (let page = 0; page * PAGE <= sentSize; page += 1)
        changes.push({ type: 'Drop', key: `page:${number}:${page}` });
    }
    this.#send(changes, () => {
      for (const path of paths) this.#journal.add(path);
      for (const file of removed) this.#removed.add(file);
      this.#later(this.#journalAlarm);
    });
  }

  #send(changes: readonly Change[], redo: () => void): void {
    this.#pending.push({ write: (this.lastWrite += 1), redo });
    this.persist(this.lastWrite, changes);
  }

  #later(alarm: Alarm): void {
    if (alarm.at !== undefined) return;
    const { least, most } = WRITE_BACK_MS;
    this.kernel.alarms.set(
      alarm,
      this.kernel.now.monotonic +
        least +
        Math.floor((most - least) * this.kernel.random() * this.kernel.random()),
    );
  }
}

function markPages(file: File, from: number, before: number): void {
  for (let page = Math.floor(from / PAGE); page * PAGE < before; page += 1) file.dirty.add(page);
}
