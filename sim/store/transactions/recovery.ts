/** Scenarios in which commits lose single steps, and so need their recovery. */

import { smooth } from '../../faults/generic-profiles.js';
import { sizesOf } from '../../faults/storm.js';
import { withTinyLimit } from '../limits/tiny-limits.js';
import { addMessageFaults } from '../message-faults.js';
import { ofKinds } from '../profiles/variations.js';
import type { KeyValueScenario, NodeSettings } from '../settings.js';
import { ONE_ROUND } from './one-round.js';
import { withCrashes, withReaping } from './scenarios.js';

/** The election timeout. */
const PACE_MS = 300;
const FAULTS_END_MS = 16 * PACE_MS;

/** Little is refused, and nodes do little besides the transactions. So a short run has many commits. */
const ROOMY: Partial<NodeSettings> = {
  heartbeatIntervalMs: PACE_MS / 3,
  electionTimeoutMs: PACE_MS,
  diskStallMs: 10_000,
  maxRequests: 100_000,
  maxSessions: 100_000,
  maxConcurrentSessions: 0,
  maxAppendBytes: 65_536,
  maxInflightBytes: 1_000_000,
  maxUncommittedBytes: 1_000_000,
  snapshotEveryEntries: 100,
  snapshotChunkBytes: 65_536,
};

/** A short run of transactions on a good network, with crashes and with faults of their messages. */
export function disturbCommits(storm: KeyValueScenario): KeyValueScenario {
  const pick = sizesOf(storm.seed);
  const { settings, network, disk, workload, calm, ...base } = smooth(ofKinds(storm, []));
  const node = {
    ...settings.node,
    ...ROOMY,
    ...ONE_ROUND,
    transactionOriginTags: 1,
    leaseMs: Math.min(settings.node.leaseMs, PACE_MS),
    // Coordinators and resolvers give up waiting within the length of a fault, in either order.
    forwardTimeoutMs: PACE_MS / 2,
    requestTimeoutMs: pick('patience of coordinators', [1, 2, 2]) * PACE_MS,
    intentGraceMs: pick('patience of resolvers', [0.5, 1, 1, 4]) * PACE_MS,
  };
  const keys = pick('keys of recovered transactions', [24, 48]);
  const transactions = { percent: 100, kind: 'updates', keys, insists: false } as const;
  const busy: KeyValueScenario = {
    ...base,
    nodes: 3,
    draws: 'by time',
    settings: { ...settings, partitions: 3, node, transactions, sideClients: ['claims', 'bursts'] },
    network: { ...network, maxDelayUs: Math.min(network.maxDelayUs, 8_000), inOrder: false },
    disk: { ...disk, maxSyncUs: Math.min(disk.maxSyncUs, 5_000) },
    workload: {
      ...workload,
      clients: 16,
      operationsPerClient: 16,
      thinkMs: PACE_MS,
      clientTimeoutMs: PACE_MS,
      untilCalm: true,
    },
    calm: withReaping({ ...calm, atMs: FAULTS_END_MS }),
    minimumMs: FAULTS_END_MS,
  };
  const disturbed = addMessageFaults(withCrashes(busy, 6 * PACE_MS), ['transaction'], 0.6);
  // A late message does most harm if its receiver has forgotten the transaction.
  const window = pick('short retry window', [undefined, undefined, 6, 12]);
  const forgetful = window === undefined ? disturbed : withTinyLimit(disturbed, 'retryWindow', window);
  if (!pick('little room for sharing', [false, false, true])) return forgetful;
  return withTinyLimit(withTinyLimit(forgetful, 'sharedCommitParts', 3), 'rememberedWriteBytes', 600);
}
