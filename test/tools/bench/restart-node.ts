/** A node on LevelDB without a network, for the bench of restarts. */

import { fileKindOf, isStateKey } from '../../../core/actors/background-writer/journal.js';
import {
  createNode,
  DEFAULT_NODE_OPTIONS,
  nodeId,
  type ClientAnswer,
  type ClientCall,
} from '../../../core/index.js';
import type { NodeState } from '../../../core/node/state.js';
import { decodeStored, encodeStored } from '../../../core/wire/records/stored.js';
import { startHost } from '../../../runtime-node/adapter/host/host.js';
import { openStorage } from '../../../runtime-node/adapter/storage/open.js';
import { SILENT_LOG } from '../../../runtime-node/adapter/support/log.js';

const PARTITIONS = 4;

export interface BenchNode {
  readonly loadMs: number;
  readonly startMs: number;
  state(): NodeState;
  request(call: ClientCall): Promise<ClientAnswer>;
  close(): Promise<void>;
}

export async function openNodeOn(folder: string, maxValueBytesInMemory: number): Promise<BenchNode> {
  const voters = [nodeId(1)];
  const openedAt = performance.now();
  const storage = await openStorage({
    folder,
    identity: { cluster: 'bench', node: 1, partitions: PARTITIONS, voters },
    codec: { encode: encodeStored, decode: decodeStored },
    isState: isStateKey,
    fileKindOf,
  });
  const stored = await storage.load();
  const loadedAt = performance.now();
  const host = startHost({
    machine: createNode({
      ...DEFAULT_NODE_OPTIONS,
      electionTimeoutMs: 20,
      heartbeatIntervalMs: 10,
      leaseMs: 20,
      maxUncommittedBytes: 1 << 30,
      node: nodeId(1),
      voters,
      addresses: [''],
      partitions: PARTITIONS,
      maxValueBytesInMemory,
    }),
    stored,
    storage,
    transport: { start: () => undefined, send: () => undefined },
    log: SILENT_LOG,
    onFatal: (reason) => {
      throw new Error(reason);
    },
  });
  const startedAt = performance.now();
  return {
    loadMs: loadedAt - openedAt,
    startMs: startedAt - loadedAt,
    state: () => host.state(),
    // The request is an operation, so the answer is that of an operation.
    request: (call) => host.request(call) as Promise<ClientAnswer>,
    async close() {
      host.stop();
      await storage.close();
    },
  };
}
