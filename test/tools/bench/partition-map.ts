/**
 * The cost of the partition map with many partitions, each of them one range with three replicas on 1,000 nodes.
 *
 * The node is a real node machine in this process. It follows group 0, gets the map through its log, and creates the replicas
 * that the map gives it. The other nodes do not exist.
 */

import {
  createNode,
  DEFAULT_NODE_OPTIONS,
  groupId,
  logIndex,
  monotonicMs,
  nodeId,
  revision,
  term,
  wallMs,
  ZERO_TIMESTAMP,
  type NodeEvent,
  type RequestId,
} from '../../../core/index.js';
import { radixGet } from '../../../core/collections/radix-array.js';
import type { GroupState } from '../../../core/node/state.js';
import { encodeCommand } from '../../../core/wire/operations/command.js';
import type { PartitionRecord, RangeDescriptor } from '../../../core/placement/map-records.js';
import {
  changeOf,
  mapIn,
  partitionRecords,
  type MapChange,
  type PartitionMap,
} from '../../../core/placement/partition-map.js';
import { planPlacement } from '../../../core/planner/planner.js';
import { routeKey } from '../../../core/placement/routing.js';
import { encodeChunk, FIRST_CHUNK } from '../../../core/wire/records/snapshot-chunk.js';
import { heapUsed } from './group-machines.js';
import { median, type Section } from './table.js';

const SIZES = [1_000, 100_000];
const NODES = Array.from({ length: 1_000 }, (_, i) => nodeId(i + 1));
const POOL = 1;
const SPACE = 'bench';
const PARTITIONS_PER_CHANGE = 1_000;
const REPETITIONS = 3;

export function benchPartitionMap(): Section {
  const results = SIZES.map(measure);
  return {
    title: `The partition map of a cluster with ${NODES.length} nodes`,
    columns: ['', ...SIZES.map((size) => `${size} partitions`)],
    rows: Object.keys(results[0] ?? {}).map((name) => [
      name,
      ...results.map((result) => result[name]?.toFixed(1) ?? ''),
    ]),
    notes: [
      `Processor time, median of ${REPETITIONS} runs. The heap includes the node's log of group 0 and its empty replicas.`,
      'Only the leader of group 0 reads all records and plans. It does each within one step.',
    ],
  };
}

function measure(size: number): Readonly<Record<string, number>> {
  const empty = heapUsed();
  const node = startFollower();
  for (let first = 0; first < size; first += PARTITIONS_PER_CHANGE) {
    const some = Array.from({ length: PARTITIONS_PER_CHANGE }, (_, i) => first + i);
    const head = { nextPartition: POOL + 1 + first + some.length };
    node.change({ head, ranges: some.map((i) => rangeOf(i, size)), partitions: some.map(recordOf) });
  }
  const heapBytes = heapUsed() - empty;
  const map = node.map();
  const records = partitionRecords(map);
  if (records.length !== size) throw new Error(`the node has ${records.length} of ${size} partition records`);
  const spread = (i: number): number => (i * 7_919) % size;
  const keys = Array.from({ length: 20_000 }, (_, i) => `${startOf(spread(i))}-key`);
  const cluster = {
    nodes: NODES.map((id) => ({
      node: id,
      liveness: 'alive' as const,
      isLeaving: false,
      zone: '',
      priority: 0,
      diskBytes: 0,
      freeDiskBytes: 0,
    })),
    partitions: records.map(({ id, replicas, leader }) => ({
      id,
      replicas,
      leader,
      bytes: 1e8,
      load: 100,
      replicationFactor: 3,
    })),
  };
  let changeBytes = 0;
  return {
    'lookup of a key, us': timeUs(keys.length, (i) => routeKey(map, keys[i] as string)),
    'steps that apply one change, us': timeUs(200, (i) => {
      changeBytes = node.change({ partitions: [{ ...recordOf(spread(i)), generation: 2 }] });
    }),
    'log entry of one change, bytes': changeBytes,
    // No put is answered, and each later change would route all of them again.
    'step that routes a put, us': timeUs(1_000, (i) => node.put(keys[i] as string)),
    'heap, MiB': heapBytes / 2 ** 20,
    'snapshot, MiB':
      encodeChunk(node.meta().partition, FIRST_CHUNK, Number.MAX_SAFE_INTEGER).bytes.length / 2 ** 20,
    'reading all records, ms': timeUs(1, () => partitionRecords(map)) / 1_000,
    'one plan, ms': timeUs(1, () => planPlacement(cluster)) / 1_000,
  };
}

function startOf(i: number): string {
  return `${SPACE}/${String(i).padStart(10, '0')}`;
}

function rangeOf(i: number, size: number): RangeDescriptor {
  const [start, end] = [i === 0 ? '' : startOf(i), i === size - 1 ? '' : startOf(i + 1)];
  return { keySpace: SPACE, start, end, partition: groupId(POOL + 1 + i), generation: 1 };
}

function recordOf(i: number): PartitionRecord {
  const leader = nodeId(1 + (i % NODES.length));
  const replicas = [0, 1, 2].map((n) => nodeId(1 + ((i + 333 * n) % NODES.length))).sort((a, b) => a - b);
  const reason = 'uneven number of replicas: 316 on node 17, 284 on node 903, mean 300';
  return {
    id: groupId(POOL + 1 + i),
    generation: 1,
    founders: replicas,
    foundedIn: 0,
    replicas,
    replicationFactor: 0,
    leader,
    reason,
  };
}

interface Follower {
  meta(): GroupState;
  map(): PartitionMap;
  /** Appends, stores and applies the change. @returns the size of its log entry. */
  change(change: MapChange): number;
  put(key: string): void;
}

function startFollower(): Follower {
  const machine = createNode({
    ...DEFAULT_NODE_OPTIONS,
    node: nodeId(1),
    voters: NODES,
    partitions: POOL,
    meta: true,
  });
  const now = { monotonic: monotonicMs(0), wall: wallMs(0) };
  let { state } = machine.start({ now, entropy: 1, incarnation: 'bench', stored: [] });
  let index = 0;
  let token = 0;
  const step = (event: NodeEvent): void => {
    ({ state } = machine.step(state, { now, entropy: 1, events: [event] }));
  };
  const meta = (): GroupState => radixGet(state.groups, 0) as GroupState;
  const map = (): PartitionMap => mapIn(POOL, meta().partition);
  return {
    meta,
    map,
    change(change) {
      const requestId = `change-${index}` as RequestId;
      const operation = changeOf(map(), change);
      const payload = encodeCommand({
        requestId,
        basis: logIndex(index),
        stampedAt: { ...ZERO_TIMESTAMP, wall: wallMs(1), node: nodeId(2) },
        operation,
      });
      const message = {
        type: 'Append',
        term: term(1),
        previousIndex: logIndex(index),
        previousTerm: term(Math.min(index, 1)),
        entries: [{ term: term(1), payload }],
        commit: logIndex((index += 1)),
      } as const;
      step({
        type: 'MessageReceived',
        from: nodeId(2),
        message: { type: 'Group', group: groupId(0), message },
      });
      while (state.durableWrite < state.lastWrite) step({ type: 'WriteCompleted', write: state.lastWrite });
      if (meta().partition.applied !== index)
        throw new Error(`the node has not applied entry ${index} of group 0`);
      return payload.length;
    },
    put(key) {
      const value = new Uint8Array(16);
      const operation = {
        type: 'Set',
        key,
        value,
        flags: 1,
        compareValue: null,
        compareRevision: revision(0),
      } as const;
      step({ type: 'RequestReceived', token: (token += 1), request: { operation } });
    },
  };
}

/** The processor time of one call. The first run is for the compiler. */
function timeUs(calls: number, work: (i: number) => unknown): number {
  const runs = Array.from({ length: REPETITIONS + 1 }, () => {
    const before = process.cpuUsage();
    for (let i = 0; i < calls; i += 1) work(i);
    const { user, system } = process.cpuUsage(before);
    return (user + system) / calls;
  });
  return median(runs.slice(1));
}
