/**
 * Brings changes from memory to the disk, much like ext4:
 *
 * - Written data is in memory until `fsync` of its file, or until the kernel writes it back some seconds later. It survives the end of a
 *   process, but not a power cut. Pages reach the disk in any order.
 * - Names and attributes go through one journal, in order. Every sync commits the journal. So a file that was renamed and not synced may come
 *   back empty.
 *
 * The world's disk keeps a prefix of the writes that are under way. So each page is a write of its own, and their order is drawn.
 */

import type { Unsynced } from '../../../../../sim/tester/processes/protocol.js';
import { invariant } from '../../own-fault.js';
import type { Alarm } from '../alarms.js';
import type { ErrorCode, KernelBasics } from '../basics.js';
import { PAGE, type Inode } from './inode.js';
import { droppedPages, pageRecord, sizeRecord, timeRecord, type Change } from './records.js';

/** A journal transaction, which becomes durable atomically. */
export interface Transaction {
  /** Descriptions for the story, such as "the removal of a". */
  readonly about: readonly string[];
  readonly changes: readonly Change[];
  /** The inodes whose timestamps are stored with the transaction. */
  readonly inodes: readonly Inode[];
}

export interface DiskPort {
  persist(write: number, changes: readonly Change[]): void;
  nameOf(inode: Inode): string;
}

const WRITE_BACK_MS = { least: 1_000, most: 30_000 };
export const MAX_JOURNAL = 1_024;
/** The number of latest changes that a story names. */
const MAX_NAMED = 4;

export class WriteBack {
  /** The number of the last write that was given to the disk, and of the last that is durable. */
  lastWrite = 0;
  durableWrite = 0;
  readonly #journal: Transaction[] = [];
  readonly #changed = new Set<Inode>();
  /** The writes that are not durable yet, and how to redo each. */
  #pending: {
    readonly write: number;
    readonly about: readonly string[];
    readonly redo: Transaction | (() => void);
  }[] = [];
  #waiting: { readonly write: number; readonly done: (error?: ErrorCode) => void }[] = [];
  #unsynced: Unsynced | undefined;
  readonly #journalAlarm: Alarm = { at: undefined, fire: () => this.#commit() };
  readonly #dataAlarm: Alarm = { at: undefined, fire: () => this.#flushAll(1) };
  /** Writes back some of the dirty pages ahead of the others. */
  readonly #earlyAlarm: Alarm = { at: undefined, fire: () => this.#flushAll(0.5) };

  constructor(
    readonly kernel: KernelBasics,
    readonly port: DiskPort,
  ) {}

  record(transaction: Transaction): void {
    this.#unsynced = undefined;
    for (const inode of transaction.inodes) if (inode.links === 0) this.#changed.delete(inode);
    if (this.#journal.push(transaction) >= MAX_JOURNAL) this.#commit();
    else this.#later(this.#journalAlarm);
  }

  /** Marks a file whose data or length has changed. */
  changed(file: Inode): void {
    if (file.links === 0) return;
    if (!this.#changed.has(file)) this.#unsynced = undefined;
    this.#changed.add(file);
    this.#later(this.#dataAlarm);
    this.#later(this.#earlyAlarm);
  }

  /** Calls `done` when the inode and all names are durable. That may be at once. */
  sync(inode: Inode, done: (error?: ErrorCode) => void): void {
    this.#flush(inode, 1);
    this.#commit();
    if (this.#pending.length === 0) done();
    else this.#waiting.push({ write: this.lastWrite, done });
  }

  completed(write: number): void {
    invariant(
      write >= this.durableWrite && write <= this.lastWrite,
      () =>
        `The disk has completed write ${write}, but those up to ${this.durableWrite} are durable, and the last is ${this.lastWrite}`,
    );
    this.durableWrite = write;
    this.#unsynced = undefined;
    this.#pending = this.#pending.filter((each) => each.write > write);
    const due = this.#waiting.filter((each) => each.write <= write);
    this.#waiting = this.#waiting.filter((each) => each.write > write);
    for (const { done } of due) done();
  }

  /** Called when the disk has failed all writes that are not durable. They stay in the cache, and the next sync tries again. */
  failed(error: ErrorCode): void {
    this.#unsynced = undefined;
    const transactions: Transaction[] = [];
    for (const redo of new Set(this.#pending.splice(0).map((each) => each.redo))) {
      if (typeof redo === 'function') redo();
      else transactions.push(redo);
    }
    // Merge the transactions: some may already be on the disk, and an earlier one must not be repeated without the later ones.
    if (transactions.length > 0) this.#journal.unshift(merged(transactions));
    this.#later(this.#journalAlarm);
    for (const { done } of this.#waiting.splice(0)) done(error);
  }

  /** The changes that a power cut would lose now. */
  unsynced(): Unsynced | undefined {
    if (this.#journal.length + this.#changed.size + this.#pending.length === 0) return undefined;
    return (this.#unsynced ??= {
      inMemory: [
        ...latest([...this.#changed], (file) => [this.#dataOf(file)]),
        ...latest(this.#journal, ({ about }) => about),
      ],
      underWay: latest([...new Set(this.#pending.flatMap(({ about }) => about))], (text) => [text]),
    });
  }

  #dataOf(file: Inode): string {
    return `new data of ${this.port.nameOf(file)}`;
  }

  #flushAll(share: number): void {
    for (const file of this.#shuffled([...this.#changed])) this.#flush(file, share);
  }

  #flush(file: Inode, share: number): void {
    if (!this.#changed.has(file)) return;
    const { size, sentSize, leastSize, dirty } = file;
    invariant(
      leastSize <= size && leastSize <= sentSize,
      () =>
        `A file of ${size} bytes, of which the disk has ${sentSize}, claims that it never had fewer than ${leastSize}`,
    );
    for (const page of dirty) if (page * PAGE >= size) dirty.delete(page);
    const pages = this.#shuffled([...dirty].filter(() => share === 1 || this.kernel.random() < share));
    const about = [this.#dataOf(file)];
    const redo = (): void => {
      for (const page of pages) dirty.add(page);
      file.sentSize = Math.max(file.sentSize, sentSize);
      file.leastSize = Math.min(file.leastSize, leastSize);
      this.changed(file);
    };
    let length = leastSize;
    const time = timeRecord(file);
    const send = (changes: readonly Change[]): void =>
      this.#send([...changes, sizeRecord(file, length), time], about, redo);
    if (leastSize < sentSize) {
      // Commit the journal first, so that a truncation does not overtake the rename that has put the file aside.
      this.#commit();
      const kept = Math.ceil(leastSize / PAGE);
      send([
        ...(leastSize % PAGE > 0 ? [pageRecord(file, kept - 1, leastSize)] : []),
        ...droppedPages(file.id, kept, sentSize),
      ]);
    }
    for (const page of pages) {
      length = Math.max(length, Math.min(size, (page + 1) * PAGE));
      dirty.delete(page);
      send([pageRecord(file, page, size)]);
    }
    if (dirty.size === 0 && length < size) {
      length = size;
      send([]);
    }
    if (dirty.size === 0) this.#changed.delete(file);
    this.#unsynced = undefined;
    file.sentSize = file.leastSize = length;
  }

  /** Commits the journal in two parts, because a real journal may have begun a commit between any two calls. */
  #commit(): void {
    if (this.#journal.length === 0) return;
    const first = this.#journal.splice(0, 1 + Math.floor(this.kernel.random() * (this.#journal.length - 1)));
    for (const part of [first, this.#journal.splice(0)]) {
      if (part.length === 0) continue;
      const all = merged(part);
      this.#send([...all.changes, ...all.inodes.map(timeRecord)], all.about, all);
    }
  }

  #send(changes: readonly Change[], about: readonly string[], redo: Transaction | (() => void)): void {
    this.#unsynced = undefined;
    this.#pending.push({ write: (this.lastWrite += 1), about, redo });
    this.port.persist(this.lastWrite, changes);
  }

  #shuffled<Item>(items: Item[]): Item[] {
    if (items.length < 2) return items;
    return items
      .map((item) => ({ item, rank: this.kernel.random() }))
      .sort((a, b) => a.rank - b.rank)
      .map(({ item }) => item);
  }

  #later(alarm: Alarm): void {
    if (alarm.at !== undefined) return;
    const { least, most } = WRITE_BACK_MS;
    const { kernel } = this;
    kernel.alarms.set(
      alarm,
      kernel.now.monotonic + least + Math.floor((most - least) * kernel.random() * kernel.random()),
    );
  }
}

function merged(transactions: readonly Transaction[]): Transaction {
  const changes = new Map(transactions.flatMap((each) => each.changes).map((change) => [change.key, change]));
  return {
    about: latest(transactions, ({ about }) => about),
    changes: [...changes.values()],
    inodes: [...new Set(transactions.flatMap(({ inodes }) => inodes))].filter(({ links }) => links > 0),
  };
}

function latest<Item>(items: readonly Item[], tell: (item: Item) => readonly string[]): readonly string[] {
  const more = items.length > MAX_NAMED ? [`${items.length - MAX_NAMED} earlier changes`] : [];
  return [...new Set(items.slice(-MAX_NAMED).flatMap(tell)), ...more].slice(0, MAX_NAMED + 1);
}
