/** A snapshot that needs many election timeouts on a slow link. `test/integration` sends a large one between real processes. */

import { expect, it } from 'vitest';
import { radixGet } from '../../../core/collections/radix-array.js';
import type { NodeState } from '../../../core/node/state.js';
import { run, scenarioOf, type KeyValueScenario } from '../../../sim/index.js';
import { defined } from '../../support/defined.js';

const AWAY = 3;
const BACK_AT_MS = 8_000;
const END_MS = 16_000;
const ELECTION_TIMEOUT_MS = 300;

/** No log is kept behind a snapshot, so the follower that was down needs the snapshot. Leaders are not rebalanced. */
function withReturningFollower(seed: number): KeyValueScenario {
  const calm = scenarioOf('calm', 1);
  const node = {
    ...calm.settings.node,
    heartbeatIntervalMs: 100,
    electionTimeoutMs: ELECTION_TIMEOUT_MS,
    placementIntervalMs: 0,
    snapshotEveryEntries: 20,
    snapshotPercentOfRecords: 0,
    keepEntries: 0,
    maxKeepEntries: 0,
    snapshotChunkBytes: 100,
    maxInflightChunks: 4,
  };
  const target = { node: AWAY };
  return {
    ...calm,
    seed,
    nodes: 3,
    settings: { partitions: 1, keys: 50, readPercent: 0, specialReadPercent: 0, node },
    network: { ...calm.network, inOrder: true },
    workload: { ...calm.workload, clients: 3, operationsPerClient: 80, thinkMs: 200 },
    faults: [
      { type: 'Crash', atMs: 1_000, untilMs: BACK_AT_MS, target },
      { type: 'Throttle', atMs: BACK_AT_MS, untilMs: END_MS, target, bytesPerSecond: 2_000 },
    ],
    calm: { ...calm.calm, atMs: END_MS },
    minimumMs: END_MS,
  };
}

it.each([1, 2, 3])(
  'the leader stays and commits while a follower receives a long snapshot, under seed %i',
  (seed) => {
    const terms = new Set<number>();
    const transfer: { readonly atMs: number; readonly commit: number }[] = [];
    function look(state: NodeState, atMs: number): void {
      const raft = radixGet(state.groups, 1)?.raft;
      if (atMs < BACK_AT_MS - ELECTION_TIMEOUT_MS || raft?.role !== 'leader') return;
      terms.add(raft.term);
      if (atMs >= BACK_AT_MS && state.sending.some(({ peer }) => peer === AWAY))
        transfer.push({ atMs, commit: raft.commit });
    }

    const { verdict, failure } = run(withReturningFollower(seed), {
      observer: (nowUs) => ({
        started: () => undefined,
        stepped: (_node, _before, _turn, { state }) => look(state, nowUs() / 1_000),
        synced: () => undefined,
        crashed: () => undefined,
      }),
    });

    const [first, last] = [defined(transfer[0]), defined(transfer.at(-1))];
    expect(failure ?? verdict).toBe('valid');
    expect(last.atMs - first.atMs).toBeGreaterThan(5 * ELECTION_TIMEOUT_MS);
    expect(last.commit).toBeGreaterThan(first.commit);
    expect(terms.size).toBe(1);
  },
);
