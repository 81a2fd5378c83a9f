/** What the operator does on the computers. A node that it has stopped is `idle`, so no fault starts it again. */

import type { NodeId } from '../../../core/machine/units.js';
import type { Stored } from '../../../core/messages/disk.js';
import { endFaults } from '../../faults/calm.js';
import { readClocks } from '../../world/clock.js';
import { crashNode, swapDisk } from '../../world/crashes.js';
import { nodeOf } from '../../world/state.js';
import { startSpare } from '../../world/turns.js';
import type { NodeWorld } from '../replicas.js';
import { versionWith } from './flags.js';

export type Folder = ReadonlyMap<string, Stored>;

export const EMPTY_FOLDER: Folder = new Map();

export function stop(world: NodeWorld, node: NodeId): void {
  crashNode(world, node);
  nodeOf(world, node).idle = true;
}

interface Start {
  /** The nodes of `--peers`, or none for `--join`. Absent for the flags of the last start. */
  readonly peers?: readonly NodeId[];
  /** Absent for the folder that the node has. */
  readonly folder?: Folder;
}

/** Stops the node if it runs, and starts it. */
export function start(world: NodeWorld, id: NodeId, { peers, folder }: Start): void {
  const node = nodeOf(world, id);
  stop(world, id);
  if (folder !== undefined) swapDisk(world, id, folder);
  if (peers !== undefined) {
    node.version = versionWith(peers);
    node.machine = world.machineOf(id, node.version);
  }
  startSpare(world, id);
  // The calm has healed only the nodes that were in use.
  const { calm } = world.settings;
  if (world.calm && calm !== undefined) endFaults(world, calm);
}

export function runningNodes({ nodes }: NodeWorld): readonly NodeId[] {
  return nodes.filter(({ idle }) => !idle).map(({ id }) => id);
}

/** The readings of the slowest and the fastest wall clock. */
export function wallClocks({ nodes, nowUs }: NodeWorld): {
  readonly leastMs: number;
  readonly mostMs: number;
} {
  const all = nodes.map(({ clock }) => readClocks(clock, nowUs).wall);
  return { leastMs: Math.min(...all), mostMs: Math.max(...all) };
}
