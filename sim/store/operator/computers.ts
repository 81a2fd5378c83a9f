/** What the operator does on the computers. A node that it has stopped is `idle`, so no fault starts it again. */

import type { NodeId } from '../../../core/machine/units.js';
import { hostRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import { endFaults } from '../../faults/calm.js';
import { readClocks } from '../../world/clock.js';
import { crashNode, swapDisk } from '../../world/crashes.js';
import { breakConnection, linkOf } from '../../world/network.js';
import { callAt, nodeOf } from '../../world/state.js';
import { receiveRequest, startSpare } from '../../world/turns.js';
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

/** Stops the node if it runs, and starts it. No message from or to its earlier process arrives after that. */
export function start(world: NodeWorld, id: NodeId, { peers, folder }: Start): void {
  const node = nodeOf(world, id);
  stop(world, id);
  if (folder !== undefined) swapDisk(world, id, folder);
  for (const other of world.nodes) {
    breakConnection(linkOf(world.network, id, other.id));
    breakConnection(linkOf(world.network, other.id, id));
  }
  if (peers !== undefined) {
    node.version = versionWith(peers);
    node.machine = world.machineOf(id, node.version);
  }
  startSpare(world, id);
  // The calm has healed only the nodes that were in use.
  const { calm } = world.settings;
  if (world.calm && calm !== undefined) endFaults(world, calm);
}

/** Tells the other nodes of a new process under this id, as their transports do before its first message. */
export function reportProcess(world: NodeWorld, node: NodeId): void {
  callAt(world, world.nowUs, () => {
    for (const other of world.nodes)
      if (other.id !== node)
        receiveRequest(world, other, hostRequest({ type: 'ReportProcess', node }), () => undefined);
  });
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
