/** Begins the syncs and reads of a node, and draws how long they take. `disk-results.ts` ends them. */

import type { Read } from '../../core/machine/machine.js';
import { drawBetween, drawChance } from './chance.js';
import { beginSync } from './disk.js';
import { pushEvent } from './event-queue.js';
import { countEffect } from './fault-effects.js';
import { keyOf, type SimNode, type World } from './state.js';

export function startSync<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (node.disk.stuck > 0 && node.disk.syncing === 0 && node.disk.pending.length > 0) {
    countEffect(world.felt, 'StuckDisk');
    return;
  }
  if (!beginSync(node.disk)) return;
  node.syncs += 1;
  const { disk } = world.settings;
  const key = keyOf(world, node.syncs);
  const slow = !node.calm && drawChance(node.diskStream, disk.slowChance, key);
  if (slow) countEffect(world.felt, 'sync slow');
  if (node.disk.slowUs > 0) countEffect(world.felt, 'SlowDisk');
  const most = slow ? disk.slowMaxSyncUs : disk.maxSyncUs;
  const takesUs = drawBetween(node.diskStream, disk.minSyncUs, most, key, 1) + node.disk.slowUs;
  pushEvent(world.queue, world.nowUs + takesUs, { type: 'Synced', node: node.id, run: node.run });
}

/** The chance, per million, that a sync of the background lane takes as long as the slowest syncs. */
const SLOW_BACKGROUND = 250_000;

export function startBackground<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
): void {
  const { lane, stuck, slowUs } = node.disk;
  if (stuck > 0 || lane.syncing > 0 || lane.writes.length === 0) return;
  lane.syncing = lane.writes.length;
  lane.syncs += 1;
  const { minSyncUs, maxSyncUs, slowMaxSyncUs } = world.settings.disk;
  const slow = !node.calm && drawChance(node.readStream, SLOW_BACKGROUND, lane.syncs, -1);
  const most = slow ? Math.max(maxSyncUs, slowMaxSyncUs) : maxSyncUs;
  const takesUs = drawBetween(node.readStream, minSyncUs, most, lane.syncs, -2) + slowUs;
  pushEvent(world.queue, world.nowUs + takesUs, { type: 'BackgroundSynced', node: node.id, run: node.run });
}

/** The chance, per million, that a read takes as long as the slowest syncs. */
const SLOW_READS = 100_000;

/** Reads run concurrently with syncs, each with its own delay, so they overtake one another. */
export function startRead<S, M, Q, A, D>(
  world: World<S, M, Q, A, D>,
  node: SimNode<S, M, Q, A, D>,
  effect: Read,
): void {
  node.reads += 1;
  const { minSyncUs, maxSyncUs, slowMaxSyncUs } = world.settings.disk;
  // Reads are scattered over the disk, so some wait behind many others.
  const slow = !node.calm && drawChance(node.readStream, SLOW_READS, node.reads, 1);
  const most = slow ? Math.max(maxSyncUs, slowMaxSyncUs) : maxSyncUs;
  const takesUs = drawBetween(node.readStream, minSyncUs, most, node.reads) + node.disk.slowUs;
  pushEvent(world.queue, world.nowUs + takesUs, { type: 'Read', node: node.id, run: node.run, effect });
}

/** Lets a disk that was stuck go on. */
export function resumeDisk<S, M, Q, A, D>(world: World<S, M, Q, A, D>, node: SimNode<S, M, Q, A, D>): void {
  if (node.state === undefined) return;
  startSync(world, node);
  startBackground(world, node);
  for (const effect of node.stuckReads.splice(0)) startRead(world, node, effect);
}
