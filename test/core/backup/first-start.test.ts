/** The counters of clusters that are restored from the same backups. No restore has a note of an earlier one. */

import { describe, expect, it } from 'vitest';

import { TOKENS_PER_RESERVATION } from '../../../core/actors/ephemeral-tokens.js';
import { foundingIdentity } from '../../../core/backup/founding.js';
import type { BackupRecord } from '../../../core/backup/records.js';
import { planRestore, type RestoreChoices } from '../../../core/backup/restore-plan.js';
import { restoreChain } from '../../../core/backup/restore.js';
import { KeyValueCode, LockCode, nodeId, type ClientAnswer, type Operation } from '../../../core/index.js';
import { groupMessagesOf } from '../../../core/messages/group-messages.js';
import { NOTHING_REMOVED } from '../../../core/partition/dead/removed.js';
import type { SequenceRecord } from '../../../core/operations/sequence-command.js';
import { finishTask, memoryHost } from '../../../sim/store/backups/memory-host.js';
import { applyWrite } from '../../../sim/world/disk.js';
import { defined } from '../../support/defined.js';
import { long } from '../../support/tiers.js';
import { call } from '../node/operations.js';
import { groupOf, revisionOf, startCluster, type InFlight, type TestCluster } from '../node/support.js';
import { addBackup, keyRecords, refusalOf, stamp, version } from './made-up.js';

const CREATED_MS = 1_700_000_000_000;
const [MINUTE, DAY] = [60_000, 86_400_000];
const VOTERS = [1, 2, 3].map(nodeId);

const ACQUIRE = { type: 'AcquireLock', resource: 'job', owner: Uint8Array.of(1), expiresMs: 100 } as const;
const EPHEMERAL = { ...ACQUIRE, ephemeral: true } as const;
const NEXT = { type: 'ReserveSequence', name: 'ids', count: 1 } as const;
const SET = {
  type: 'Set',
  key: 'a',
  value: null,
  flags: 0,
  compareValue: null,
  compareRevision: 0,
} as Operation;

function sequence(rest: Partial<SequenceRecord> = {}): BackupRecord {
  const createdAt = stamp(CREATED_MS);
  const numbers = { currentValue: 1_000, initialValue: 0, increment: 1, revision: 1, incarnation: 0 };
  const record = {
    name: 'ids',
    ...numbers,
    maxValue: null,
    blockSize: null,
    createdAt,
    updatedAt: createdAt,
    ...rest,
  };
  return { type: 'Sequence', entry: { record, keyed: [] } };
}

interface Restore extends Pick<RestoreChoices, 'skip' | 'lockWaitMs'> {
  readonly backupMs?: number;
  readonly startMs: number;
  readonly records?: readonly BackupRecord[];
  /** The floors of a backup of a restored cluster. */
  readonly floor?: number;
}

/** Each node's folder is written apart, and each node has another clock. */
function restored({
  backupMs = CREATED_MS,
  startMs,
  records = [sequence()],
  floor,
  skip,
  lockWaitMs = 0,
}: Restore): TestCluster {
  const files = new Map<string, Uint8Array>();
  const removed =
    floor === undefined ? undefined : { ...NOTHING_REMOVED, leastToken: floor, leastRevision: floor };
  const chain = [
    addBackup(files, backupMs, null, [...keyRecords('a', [version(0, 50)]), ...records], {}, removed),
  ] as const;
  const cluster = startCluster(3, { meta: true, checksIdentity: true });
  cluster.network = [];
  for (const node of VOTERS) {
    const choices = { chain, timeMs: backupMs, voters: VOTERS, token: 't', lockWaitMs, skip };
    const { plan, seed } = planRestore(choices, { sequences: new Map(), longestLeaseMs: 0 }, []);
    const host = memoryHost(files);
    finishTask(host, restoreChain(plan));
    applyWrite(host.disk, [foundingIdentity(seed, VOTERS, node)]);
    const stored = [...host.disk.durable].map(([key, value]) => ({ key, value }));
    cluster.restart(node, stored, startMs + 7 * node);
  }
  cluster.pass(200);
  return cluster;
}

let tokens = 1;

function answer(cluster: TestCluster, operation: Operation): ClientAnswer {
  const token = (tokens += 1);
  cluster.ask(1, token, call(operation));
  cluster.settle();
  for (let rounds = 0; rounds < 1_000 && !cluster.node(1).answers.has(token); rounds += 1) cluster.pass(10);
  return defined(cluster.node(1).answers.get(token));
}

function tokenOf(cluster: TestCluster, operation: Operation): number {
  const given = answer(cluster, operation);
  if (given.family !== 'lock' || given.code !== LockCode.locked)
    throw new Error(given.reason ?? `code ${given.code}`);
  return given.fencingToken;
}

function nextOf(cluster: TestCluster): number {
  const given = answer(cluster, NEXT);
  return defined(given.family === 'sequence' ? given.allocation?.start : undefined);
}

/** The first request is sent before the cluster has a leader. */
function countersOf(cluster: TestCluster): Record<'revision' | 'token' | 'ephemeral' | 'value', number> {
  const written = answer(cluster, SET);
  return {
    revision: defined(written.family === undefined ? written.revision : undefined),
    token: tokenOf(cluster, ACQUIRE),
    ephemeral: tokenOf(cluster, EPHEMERAL),
    value: nextOf(cluster),
  };
}

function expectAbove(later: Record<string, number>, earlier: Record<string, number>): void {
  for (const [name, value] of Object.entries(later))
    expect(value, name).toBeGreaterThan(defined(earlier[name]));
}

function changeLeader(cluster: TestCluster): void {
  cluster.restart(cluster.leader().id);
  cluster.pass(5_000);
}

describe('a later restore has higher counters', () => {
  const startMs = CREATED_MS + DAY;

  it('than one whose leaders have changed', () => {
    const first = restored({ startMs });
    countersOf(first);
    for (let changes = 0; changes < 3; changes += 1) changeLeader(first);

    expectAbove(countersOf(restored({ startMs: startMs + MINUTE })), countersOf(first));
  });

  it('than one of an older backup', () => {
    const newer = {
      backupMs: startMs - MINUTE,
      records: [sequence({ updatedAt: stamp(startMs - MINUTE) })],
    };

    expectAbove(
      countersOf(restored({ ...newer, startMs: startMs + MINUTE })),
      countersOf(restored({ startMs })),
    );
  });

  it('than the restore of a restored cluster', () => {
    const { token } = countersOf(restored({ startMs }));
    const records = [{ type: 'Lock', name: 'job', fencingToken: token } as const, sequence()];
    const second = restored({
      backupMs: startMs + MINUTE,
      startMs: startMs + 2 * MINUTE,
      records,
      floor: token,
    });

    expectAbove(countersOf(restored({ startMs: startMs + 3 * MINUTE })), countersOf(second));
  });

  it('than one that release 0.8.0 made, and that has had a thousand leaders', () => {
    const { ephemeral } = countersOf(restored({ startMs }));

    expect(ephemeral).toBeGreaterThan(startMs * 1_000 + 1_000 * 2 ** 32);
  });
});

it('tokens and revisions begin above those of the backup, even if all clocks are behind', () => {
  const floor = 3e15;

  const { revision, token, ephemeral } = countersOf(restored({ startMs: CREATED_MS, floor }));

  expect(Math.min(revision, token, ephemeral)).toBeGreaterThan(floor + 1e6);
});

it('a partition takes the start time of the meta partition, and keeps it through a restart', () => {
  const cluster = restored({ startMs: CREATED_MS + DAY });
  const { revision } = countersOf(cluster);
  changeLeader(cluster);

  const times = VOTERS.flatMap((node) =>
    [0, 1].map((group) => groupOf(cluster.node(node).state, group).partition.parameters?.startedMs),
  );
  expect(new Set(times).size).toBe(1);
  expect(countersOf(cluster).revision).toBe(revision + 1);
});

it('a waiter gets a lock after the wait of the restore, also if the inherited lease ends before that', () => {
  const records = [{ type: 'Lock', name: 'job', fencingToken: 7, expiresMs: 600 } as const];
  const cluster = restored({ startMs: CREATED_MS + DAY, records, lockWaitMs: 3_000 });
  const waiter = { ...ACQUIRE, claim: 1, waitMs: 700 };

  expect(answer(cluster, waiter)).toMatchObject({ code: LockCode.busy });
  cluster.pass(3_000);
  expect(tokenOf(cluster, waiter)).toBeGreaterThan(7);
});

it('a script that arrives before the start time tells the revision that its write gets', () => {
  const cluster = restored({ startMs: CREATED_MS + DAY });
  const withoutMeta = ({ message }: InFlight): boolean =>
    groupMessagesOf(message).every(({ group }) => group !== 0);
  while (cluster.ids.every((id) => cluster.node(id).group(1).role !== 'leader'))
    cluster.pass(10, withoutMeta);
  const leader = cluster.leader();
  const script = new TextEncoder().encode('let old = get b set b "x" let now = get b return rev(now)');

  cluster.ask(leader.id, 1, {
    transaction: { type: 'RunScript', script, parameters: [], priority: 'normal' },
  });
  cluster.pass(5_000);

  const stored = answer(cluster, { type: 'Get', key: 'b' });
  expect(stored).toMatchObject({ code: KeyValueCode.got });
  expect(
    JSON.stringify(leader.said.get(1), (_, value: unknown) =>
      value instanceof Uint8Array ? new TextDecoder().decode(value) : value,
    ),
  ).toContain(`"${revisionOf(stored)}"`);
});

describe('a sequence', () => {
  const startMs = CREATED_MS + 365 * DAY;

  it('skips for its age only once', () => {
    const cluster = restored({ startMs });
    const first = nextOf(cluster);
    changeLeader(cluster);

    expect(first).toBeGreaterThan(365 * DAY * 1_000);
    expect(nextOf(cluster) - first).toBeLessThanOrEqual(cluster.node(1).options.sequenceBlockSize);
  });

  it.each([{ maxValue: 2 ** 31 - 1 }, { increment: 12 }])(
    'with %o needs a skip from the operator',
    (narrow) => {
      const records = [sequence(narrow)];

      expect(refusalOf(() => restored({ startMs, records }))).toMatch(
        /^NeedsSkip: the sequence "ids" has \d+ values left/,
      );
      expect(nextOf(restored({ startMs, records, skip: 0 }))).toBe(1_000 + (narrow.increment ?? 1));
    },
  );

  it('that has no values left needs no skip', () => {
    expect(() => restored({ startMs, records: [sequence({ maxValue: 1_000 })] })).not.toThrow();
  });

  it('skips exactly what the operator gives', () => {
    expect(nextOf(restored({ startMs, skip: 50 }))).toBe(1_051);
  });
});

long.it('a leader reserves more tokens for ephemeral locks, and the next leader begins above them', () => {
  const cluster = restored({ startMs: CREATED_MS + DAY });
  const first = tokenOf(cluster, EPHEMERAL);
  const release = { type: 'ReleaseLock', resource: 'job', owner: ACQUIRE.owner, ephemeral: true } as const;
  const batch = 256;

  for (let grants = 0; grants < TOKENS_PER_RESERVATION; grants += batch) {
    const requests = Array.from({ length: 2 * batch }, (_, i) => (i % 2 === 0 ? release : EPHEMERAL));
    const events = requests.map(
      (operation) => ({ type: 'RequestReceived', token: (tokens += 1), request: call(operation) }) as const,
    );
    cluster.turn(cluster.leader().id, ...events);
    cluster.settle();
  }
  const last = tokenOf(cluster, EPHEMERAL);
  changeLeader(cluster);

  expect(last).toBe(first + TOKENS_PER_RESERVATION);
  expect(tokenOf(cluster, EPHEMERAL)).toBeGreaterThan(last);
});
