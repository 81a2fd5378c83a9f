/** Ends the syncs and reads of a node, or lets them fail. The observer learns what is durable before the node does. */

import type { Read } from '../../core/machine/machine.js';
import { durableInBackground } from './background-lane.js';
import { drawBelow, drawChance } from './chance.js';
import { dropBackground } from './crashes.js';
import { startBackground, startSync } from './disk-requests.js';
import { dropUnsynced, finishBackground, finishSync, readRecord } from './disk.js';
import { countEffect } from './fault-effects.js';
import { mangle } from './mangle.js';
import { sendDurable } from './sending.js';
import { arrive } from './turns.js';
import { keyOf, type SimNode, type World } from './state.js';

export function syncFinished<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  run: number,
): void {
  if (node.run !== run || node.state === undefined) return;
  const { disk } = node;
  const { failChance } = world.settings.disk;
  const drawn = !node.calm && drawChance(node.diskStream, failChance, keyOf(world, node.syncs), 3);
  if ((disk.full > 0 || disk.failNext || drawn) && world.mayStop?.(node.id) !== false) {
    failSync(world, node, disk.full > 0 ? 'FullDisk' : disk.failNext ? 'FailSync' : 'sync failed');
    return;
  }
  const done = finishSync(disk);
  world.observer.synced(node.id, done);
  startSync(world, node);
  const last = done[done.length - 1];
  if (last === undefined) return;
  node.durableWrite = last.write;
  if (world.nowUs >= node.pausedUntilUs) sendDurable(world, node);
  reportDurable(world, node);
}

function reportDurable<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  const { durableWrite: write } = node;
  const background = durableInBackground(node.disk.lane);
  if (background === undefined) return arrive(world, node, { type: 'WriteCompleted', write });
  startBackground(world, node);
  arrive(world, node, { type: 'WriteCompleted', write, background });
}

export function backgroundFinished<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  run: number,
): void {
  const { syncing } = node.disk.lane;
  if (node.run !== run || syncing === 0) return;
  world.observer.synced(node.id, finishBackground(node.disk, syncing));
  reportDurable(world, node);
}

/** Fails all writes that are not durable yet. A prefix of them may still have reached the disk. */
function failSync<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  cause: string,
): void {
  const { disk } = node;
  const first = disk.pending[0];
  if (first === undefined) return;
  countEffect(world.felt, cause);
  disk.failNext = false;
  node.mayHalt = true;
  const kept = cause === 'FullDisk' ? 0 : drawBelow(node.diskStream, disk.pending.length + 1, node.syncs, 4);
  world.observer.synced(node.id, dropUnsynced(disk, kept));
  dropBackground(world, node);
  arrive(world, node, { type: 'WriteFailed', write: first.write, reason: cause });
}

/** The disk returns the record that is durable by now. If the scenario says so, it may fail or return other data. */
export function readFinished<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  run: number,
  effect: Read,
): void {
  if (node.run !== run || node.state === undefined) return;
  if (node.disk.stuck > 0) {
    node.stuckReads.push(effect);
    return;
  }
  const { read, key } = effect;
  const value = readRecord(node.disk, key);
  if (value === undefined && node.disk.durable.get(key) !== undefined)
    return arrive(world, node, { type: 'ReadFailed', read, reason: 'its checksum does not match' });
  const { readFailChance = 0 } = world.settings.disk;
  // After the faults no read fails, not even on an unhealed node. A node that halts again and again, and is back in time to lead
  // each time, would keep the others from ever converging.
  if (world.calm || !drawChance(node.readStream, readFailChance, read, node.run)) {
    arrive(world, node, { type: 'ReadCompleted', read, value });
    return;
  }
  node.mayHalt = true;
  if (value === undefined || drawBelow(node.readStream, 2, read, node.run + 1) === 0) {
    countEffect(world.felt, 'read failed');
    arrive(world, node, { type: 'ReadFailed', read, reason: 'the disk gave nothing' });
    return;
  }
  countEffect(world.felt, 'record rotten');
  const rotten = mangle(value, node.readStream, read);
  // Damaged bytes that do not decode as a record of the same kind count as a failed read.
  if (kindOf(rotten) !== kindOf(value)) {
    arrive(world, node, { type: 'ReadFailed', read, reason: 'the record is of no kind that there is' });
  } else arrive(world, node, { type: 'ReadCompleted', read, value: rotten });
}

/** The kind of a record, if records have one. */
function kindOf(record: unknown): unknown {
  return typeof record === 'object' && record !== null && 'type' in record ? record.type : undefined;
}
