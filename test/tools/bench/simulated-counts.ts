/**
 * The counts of `counts.ts` for three simulated nodes with default settings. Network, disks and turns take fixed times, so every run gives
 * the same counts.
 */

import { radixGet } from '../../../core/collections/radix-array.js';
import { nodeId, revision, type NodeId } from '../../../core/machine/units.js';
import type { NodeAnswer, NodeRequest } from '../../../core/messages/admin.js';
import type { Stored } from '../../../core/messages/disk.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import type { NodeMachine } from '../../../core/node/host.js';
import { createNode } from '../../../core/node/node.js';
import type { NodeState } from '../../../core/node/state.js';
import { KeyValueCode, SetFlag } from '../../../core/index.js';
import { DEFAULT_NODE_OPTIONS, type ThreadedNodeOptions } from '../../../core/settings/options.js';
import { type World, type WorldSettings } from '../../../sim/world/state.js';
import { callAt, createWorld, runWorld, startNode } from '../../../sim/world/world.js';
import { ask } from '../../../sim/world/client-link.js';
import { PARTITIONS, questionOf, type CountedRow } from './counted-rows.js';
import { VALUE, type Question } from './service-task.js';

export type NodeWorld = World<NodeState, NodeMessage, NodeRequest, NodeAnswer, Stored>;

const SETTINGS: WorldSettings = {
  seed: 1,
  nodes: 3,
  network: {
    minDelayUs: 150,
    maxDelayUs: 150,
    slowChance: 0,
    slowMaxDelayUs: 0,
    lossChance: 0,
    duplicateChance: 0,
    corruptChance: 0,
    checksums: true,
    inOrder: true,
    bytesPerSecond: 0,
  },
  disk: {
    minSyncUs: 500,
    maxSyncUs: 500,
    slowChance: 0,
    slowMaxSyncUs: 0,
    failChance: 0,
    checksums: true,
    atomicWrites: true,
  },
  clocks: { maxDriftPpm: 0, maxWallOffsetMs: 0 },
  host: { turnUs: 200, restartMs: 50 },
  bends: { onChance: 0, fireChance: 0, off: [] },
};

const VOTERS = [1, 2, 3].map(nodeId);

type Options = Partial<ThreadedNodeOptions>;

/** A node as a server makes it. */
export function simulatedNode(node: NodeId, options: Options): NodeMachine {
  return createNode({ ...DEFAULT_NODE_OPTIONS, checksIdentity: true, node, voters: VOTERS, ...options });
}

const ignore = (): void => undefined;

/** Three nodes whose leaders have reached their places. */
export function startSimulatedCluster(
  options: Options = {},
  optionsOf?: (node: NodeId) => Options,
): NodeWorld {
  const world: NodeWorld = createWorld(
    SETTINGS,
    (node) => simulatedNode(node, { ...options, ...optionsOf?.(node) }),
    { started: ignore, stepped: ignore, synced: ignore, crashed: ignore },
  );
  for (const node of VOTERS) startNode(world, node);
  pass(world, 2 * DEFAULT_NODE_OPTIONS.placementSettleMs);
  return world;
}

export function pass(world: NodeWorld, ms: number): void {
  let isOver = false;
  callAt(world, world.nowUs + 1_000 * ms, () => (isOver = true));
  runUntil(world, () => isOver);
}

function runUntil(world: NodeWorld, isDone: () => boolean): void {
  runWorld(world, isDone);
  if (world.failure !== undefined) throw new Error(`${world.failure.property}: ${world.failure.detail}`);
}

export function leaderOf({ nodes }: NodeWorld, group: number): NodeId | undefined {
  return nodes.find(({ state }) => state && radixGet(state.groups, group)?.raft.role === 'leader')?.id;
}

export type Counts = Record<'turns' | 'syncs' | 'frames' | 'entries', number>;

/** Runs a number of operations, and returns the work of all nodes per operation. */
export function countSimulated(world: NodeWorld, row: CountedRow, operations: number): Counts {
  let frames = 0;
  world.onStep = (_node, _before, _events, { effects }) => {
    for (const { type } of effects) if (type === 'Send') frames += 1;
    return undefined;
  };
  const before = totalsOf(world);
  let asked = 0;
  let answered = 0;
  const askNext = (worker: number): void => {
    if (asked === operations) return;
    asked += 1;
    const { question, partition } = questionOf(row.work, asked);
    const node = (row.isRouted ? leaderOf(world, partition) : undefined) ?? nodeId((worker % 3) + 1);
    ask(world, node, requestOf(question), (answer) => {
      if (!('code' in answer && SUCCESSES.includes(answer.code)))
        throw new Error(`${row.name} is answered with ${JSON.stringify(answer)}`);
      answered += 1;
      askNext(worker);
    });
  };
  for (let worker = 0; worker < row.outstanding; worker += 1) askNext(worker);
  runUntil(world, () => answered === operations);
  const after = totalsOf(world);
  const each = (count: keyof typeof after): number => (after[count] - before[count]) / operations;
  return {
    turns: each('turns'),
    syncs: each('syncs'),
    frames: frames / operations,
    entries: each('entries'),
  };
}

const SUCCESSES: readonly unknown[] = [KeyValueCode.set, KeyValueCode.got, KeyValueCode.doesNotExist];

function totalsOf({ nodes }: NodeWorld): Omit<Counts, 'frames'> {
  const totals = { turns: 0, syncs: 0, entries: 0 };
  for (const { turns, syncs } of nodes) {
    totals.turns += turns;
    totals.syncs += syncs;
  }
  for (let group = 0; group <= PARTITIONS; group += 1) {
    const ends = nodes.map(({ state }) => (state && radixGet(state.groups, group)?.raft.log.lastIndex) ?? 0);
    totals.entries += Math.max(...ends);
  }
  return totals;
}

function requestOf(question: Question): NodeRequest {
  switch (question.type) {
    case 'put': {
      const conditions = { flags: SetFlag.set, compareValue: null, compareRevision: revision(0) };
      return { operation: { type: 'Set', key: question.key, value: new Uint8Array(VALUE), ...conditions } };
    }
    case 'get':
      return { operation: { type: 'Get', key: question.key } };
    case 'script': {
      const script = new TextEncoder().encode(question.script);
      const parameters = Object.entries(question.parameters ?? {}).map(([name, value]) => ({ name, value }));
      return { transaction: { type: 'RunScript', script, parameters, priority: 'normal' } };
    }
    default:
      throw new Error(`no counted row asks for "${question.type}"`);
  }
}
