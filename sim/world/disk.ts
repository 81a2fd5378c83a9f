/**
 * The simulated disk. Writes are ordered, and a crash keeps every synced one and any prefix of the rest.
 *
 * A write is atomic unless the crash tears it. The disk only records its current faults, and the world acts on them.
 */

import {
  COLD_PREFIX,
  type Persist,
  type StorageChange,
  type StoredRecord,
} from '../../core/machine/machine.js';
import { inKeyOrder } from '../../core/machine/record-order.js';
import { deferBackground, type BackgroundLane } from './background-lane.js';

export interface Disk<Stored> {
  /** The records that certainly survive a crash. */
  readonly durable: Map<string, Stored>;
  /** Issued and not yet durable, oldest first; the first `syncing` of them are in the sync under way. */
  pending: readonly Persist<Stored>[];
  syncing: number;
  readonly lane: BackgroundLane<Stored>;
  /** The extra time that every sync takes. */
  slowUs: number;
  /** The numbers of active faults that keep syncs from finishing (`stuck`), and that make writes fail (`full`). */
  stuck: number;
  full: number;
  /** The number of active `LowDisk` faults, which leave the disk little free space. */
  low: number;
  /** The next sync fails. */
  failNext: boolean;
  /** Whether the disk is a copy of another node's. */
  isForeign: boolean;
  /** The damaged records, by key. It may have outdated entries, which `rottenRecords` removes. */
  rotten?: Map<string, Rotten<Stored>>;
}

/** A durable record whose bytes have changed. `durable` keeps what was written, for the checkers. */
export interface Rotten<Stored> {
  readonly written: Stored;
  /** The value that the machine reads; undefined if the read fails. */
  readonly read: Stored | undefined;
}

/** The damaged records of a disk, by key. A record that has been written again since its damage is no longer listed. */
export function rottenRecords<Stored>(disk: Disk<Stored>): Map<string, Rotten<Stored>> {
  const rotten = (disk.rotten ??= new Map<string, Rotten<Stored>>());
  for (const [key, { written }] of rotten) if (disk.durable.get(key) !== written) rotten.delete(key);
  return rotten;
}

/** The value that the machine reads for a key; undefined if there is no record, or the read fails. */
export function readRecord<Stored>({ durable, rotten }: Disk<Stored>, key: string): Stored | undefined {
  const [value, known] = [durable.get(key), rotten?.get(key)];
  return known !== undefined && known.written === value ? known.read : value;
}

const NOTHING: readonly never[] = [];

export function createDisk<Stored>(): Disk<Stored> {
  return {
    durable: new Map(),
    pending: NOTHING,
    syncing: 0,
    lane: { writes: NOTHING, syncing: 0, syncs: 0 },
    slowUs: 0,
    stuck: 0,
    full: 0,
    low: 0,
    failNext: false,
    isForeign: false,
  };
}

export function enqueueWrite<Stored>(disk: Disk<Stored>, write: Persist<Stored>): void {
  disk.pending = disk.pending.length === 0 ? [write] : [...disk.pending, write];
}

/** Begins a sync of everything that waits, unless one is under way or nothing waits. */
export function beginSync<Stored>(disk: Disk<Stored>): boolean {
  if (disk.syncing > 0 || disk.pending.length === 0) return false;
  disk.syncing = disk.pending.length;
  return true;
}

/**
 * Finishes the sync that is under way, so that its writes are durable. Returns those writes, oldest first, without their Puts
 * that go to the background lane.
 */
export function finishSync<Stored>(disk: Disk<Stored>): readonly Persist<Stored>[] {
  const { pending, syncing } = disk;
  const done = syncing === pending.length ? pending : pending.slice(0, syncing);
  disk.pending = syncing === pending.length ? NOTHING : pending.slice(syncing);
  disk.syncing = 0;
  return takeWrites(disk, done);
}

function takeWrites<Stored>(
  disk: Disk<Stored>,
  writes: readonly Persist<Stored>[],
): readonly Persist<Stored>[] {
  const taken = writes.map((write) => deferBackground(disk.lane, write));
  for (const { changes } of taken) applyChanges(disk.durable, changes);
  return taken;
}

/** Makes the oldest `count` writes of the background lane durable, and returns them. */
export function finishBackground<Stored>(
  { lane, durable }: Disk<Stored>,
  count: number,
): readonly Persist<Stored>[] {
  const done = lane.writes.slice(0, count);
  lane.writes = lane.writes.slice(count);
  lane.syncing = 0;
  for (const { changes } of done) applyChanges(durable, changes);
  return done;
}

/**
 * Drops the writes that are not durable, except the first `kept`, which survive. Returns those.
 *
 * @param torn whether the first half of the next write survives too, as on a disk whose writes are not atomic.
 */
export function dropUnsynced<Stored>(
  disk: Disk<Stored>,
  kept: number,
  torn = false,
): readonly Persist<Stored>[] {
  const survivors = disk.pending.slice(0, kept);
  const next = disk.pending[kept];
  if (torn && next !== undefined) {
    survivors.push({ ...next, changes: next.changes.slice(0, (next.changes.length + 1) >>> 1) });
  }
  disk.pending = NOTHING;
  disk.syncing = 0;
  return takeWrites(disk, survivors);
}

/** Makes these changes durable at once. It is for the surviving part of a write that a crash has cut off. */
export function applyWrite<Stored>(disk: Disk<Stored>, changes: readonly StorageChange<Stored>[]): void {
  applyChanges(disk.durable, changes);
}

/** Erases everything on the disk. */
export function wipeDisk<Stored>(disk: Disk<Stored>): void {
  disk.durable.clear();
  disk.pending = NOTHING;
  disk.syncing = 0;
}

function applyChanges<Stored>(records: Map<string, Stored>, changes: readonly StorageChange<Stored>[]): void {
  for (const change of changes) {
    if (change.type === 'Put') records.set(change.key, change.value);
    else if (change.type === 'Drop') records.delete(change.key);
    else {
      for (const key of records.keys()) {
        if (key >= change.from && key < change.before) records.delete(key);
      }
    }
  }
}

/** All that is durable, in ascending order of keys. */
export function readDisk<Stored>(disk: Disk<Stored>): readonly StoredRecord<Stored>[] {
  return inKeyOrder([...disk.durable].map(([key, value]) => ({ key, value })));
}

/** The records that the disk will hold once all issued writes are durable. */
export function writtenRecords<Stored>({
  durable,
  pending,
  lane,
}: Disk<Stored>): ReadonlyMap<string, Stored> {
  const after = new Map(durable);
  for (const { changes } of [...lane.writes, ...pending]) applyChanges(after, changes);
  return after;
}

/** The records that a node gets at its start. It reads the others on demand. */
export function bootRecords<Stored>(disk: Disk<Stored>): readonly StoredRecord<Stored>[] {
  return readDisk(disk).filter(({ key }) => !key.startsWith(COLD_PREFIX));
}
