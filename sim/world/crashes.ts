/** Ends the process of a node, and decides what its disk keeps. The observer learns of each write that survives. */

import type { Persist, StorageChange } from '../../core/machine/machine.js';
import { writeNumber, type NodeId } from '../../core/machine/units.js';
import { orderOf } from '../../core/wal/write-order.js';
import type { FileDamage } from '../scenario/fault.js';
import { drawBelow } from './chance.js';
import { damageLog, tearWrite } from './disk-bytes.js';
import { applyWrite, dropUnsynced, finishBackground, readDisk, wipeDisk } from './disk.js';
import { countEffect } from './fault-effects.js';
import { mangle } from './mangle.js';
import { nodeOf, NOTHING, PropertyBroken, type SimNode, type World } from './state.js';

/**
 * Ends a node's process: it loses its memory, and of its unsynced writes all but a drawn prefix.
 *
 * @param torn the first write that is lost leaves its first half, on disks where that can be.
 */
export function crashNode<S, M, Q, A, D>(world: World<S, M, Q, A, D>, id: NodeId, torn = false): void {
  const node = nodeOf(world, id);
  if (node.state === undefined) return;
  node.state = undefined;
  node.inbox = NOTHING;
  node.needsTurn = false;
  node.heldSends.length = 0;
  node.durableWrite = writeNumber(0);
  node.readyScheduled = false;
  node.timerAt = undefined;
  node.crashAtWrite = undefined;
  node.stuckReads.length = 0;
  node.requests = 0;
  node.waiting.clear();
  const { pending } = node.disk;
  const kept = drawBelow(node.diskStream, pending.length + (torn ? 0 : 1), node.run, 2);
  if (kept < pending.length) countEffect(world.felt, torn ? 'write torn' : 'unsynced write lost');
  const { atomicWrites } = world.settings.disk;
  const next = pending[kept];
  const survivors = dropUnsynced(node.disk, kept, torn && !atomicWrites);
  world.observer.synced(id, survivors);
  dropBackground(world, node);
  if (next !== undefined && atomicWrites) world.observer.synced(id, cutOff(world, node, next, torn));
  world.observer.crashed(id);
}

/** At a crash or a failed sync: makes a random prefix of the disk's background writes durable, and loses the rest. */
export function dropBackground<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
): void {
  const { lane } = node.disk;
  if (lane.writes.length === 0) return;
  const kept = drawBelow(node.diskStream, lane.writes.length + 1, node.run, 5);
  world.observer.synced(node.id, finishBackground(node.disk, kept));
  if (lane.writes.length > 0) countEffect(world.felt, 'unsynced write lost');
  lane.writes = NOTHING;
}

/**
 * Decides which parts of a write that a crash cut off are on the disk. A write may go partly to the log and partly to the state
 * store, in stages (see `orderOf`), so only its first stages may be durable.
 */
function cutOff<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  write: Persist<D>,
  torn: boolean,
): readonly Persist<D>[] {
  const { isState } = world;
  const below = (n: number, salt: number): number => drawBelow(node.diskStream, n, node.run, 16 + salt);
  const { first, log, last } = orderOf(write.changes, isState);
  const steps = [first, log, last].filter(({ length }) => length > 0);
  if (steps.length < 2 && !torn) return NOTHING;
  const done: StorageChange<D>[] = [];
  // `begun` is the stage that the crash interrupts. The stages before it are durable, so at least the last stage never is. A torn
  // write is interrupted in its log stage.
  const isTorn = torn && log.length > 0;
  const begun = isTorn ? steps.indexOf(log) : below(steps.length, 8);
  for (const change of steps.slice(0, begun).flat()) done.push(change);
  // Once the log stage is durable, single keys of the last stage count as deleted too, because the log records them. Ranges that
  // were to be deleted may remain.
  if (log.length > 0 && done.length >= first.length + log.length)
    done.push(...last.filter(({ type }) => type === 'Drop'));
  const persist = (changes: readonly StorageChange<D>[]): Persist<D> => ({ ...write, changes });
  applyWrite(node.disk, done);
  if (!isTorn) return [persist(done)];
  const { isWhole, damage } = tearWrite(node.disk, persist(log), isState, below);
  if (damage !== undefined) {
    throw new PropertyBroken('a write that was cut off is no damage', `node ${node.id}: ${damage}`);
  }
  return [persist(isWhole ? [...done, ...log] : done)];
}

/** Everything that the node had on its disk is gone, and it will not start again. */
export function destroyDisk<S, M, Q, A, D>(world: World<S, M, Q, A, D>, id: NodeId, why: string): void {
  crashNode(world, id);
  const node = nodeOf(world, id);
  node.refuses = why;
  wipeDisk(node.disk);
}

/** Crashes the node, and replaces the contents of its disk by `records`. */
export function swapDisk<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  id: NodeId,
  records: ReadonlyMap<string, D>,
): void {
  crashNode(world, id);
  const { disk } = nodeOf(world, id);
  wipeDisk(disk);
  for (const [key, value] of records) disk.durable.set(key, value);
}

/**
 * Damages the node's stored data. With checksums that is detected, and the node will not start again. Otherwise it reads the
 * damaged data.
 *
 * @param how the kind of damage to the files of its log.
 */
export function rotDisk<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  id: NodeId,
  how: FileDamage = 'flip',
): void {
  crashNode(world, id);
  const node = nodeOf(world, id);
  const records = readDisk(node.disk);
  if (records.length === 0) return;
  countEffect(world.felt, 'BitRot');
  if (world.settings.disk.checksums) {
    countEffect(world.felt, `log damaged: ${how}`);
    const below = (n: number, salt: number): number => drawBelow(node.diskStream, n, node.run, 32 + salt);
    node.refuses = damageLog(node.disk, how, world.isState, below);
    if (node.refuses === undefined) {
      throw new PropertyBroken(
        'damage is noticed',
        `node ${id} does not notice that its log is damaged (${how})`,
      );
    }
    return;
  }
  const record = records[drawBelow(node.diskStream, records.length, node.run, 5)];
  if (record !== undefined)
    node.disk.durable.set(record.key, mangle(record.value, node.diskStream, node.run));
}
