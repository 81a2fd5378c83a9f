import { describe, expect, it } from 'vitest';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { nodeId } from '../../../core/machine/units.js';
import type { AdminAnswer, AdminCommand } from '../../../core/messages/admin.js';
import { CLUSTER_VERSION_RECORD, versionInUse } from '../../../core/versions/cluster-version.js';
import { convertedVersion } from '../../../core/versions/migrations/converted-version.js';
import type { Stored } from '../../../core/messages/disk.js';
import { KeyValueCode } from '../../../core/operations/command.js';
import { groupOf, set, startCluster, type InFlight, type TestCluster } from './support.js';

const CURRENT = { meta: true, checksIdentity: true, partitions: 1 };
const PENDING = { ...CURRENT, clusterVersion: 9 } as const;
const FINALIZE = { type: 'FinalizeUpgrade' } as const;
const FINALIZED = ['finalized', 'finalized', 'finalized'];

let tokens = 0;

function pendingCluster(): TestCluster {
  const cluster = startCluster(3, PENDING);
  cluster.pass(3_000);
  return cluster;
}

function without(node: number): (one: InFlight) => boolean {
  return ({ from, to }) => from !== node && to !== node;
}

function order(cluster: TestCluster, admin: AdminCommand, filter?: (one: InFlight) => boolean): AdminAnswer {
  const token = (tokens += 1);
  cluster.ask(1, token, { admin });
  while (!cluster.node(1).told.has(token)) cluster.pass(50, filter);
  return cluster.node(1).told.get(token) as AdminAnswer;
}

function write(cluster: TestCluster, times: number): void {
  for (let i = 0; i < times; i += 1) {
    const token = (tokens += 1);
    cluster.ask(1, token, set('k', `v${token}`));
    cluster.settle();
    while (!cluster.node(1).answers.has(token)) cluster.pass(100);
    expect(cluster.node(1).answers.get(token)?.code).toBe(KeyValueCode.set);
  }
  cluster.pass(300);
}

function phases(cluster: TestCluster): readonly (string | undefined)[] {
  return cluster.ids.map((id) => cluster.node(id).state.membership.upgrade?.phase);
}

function hasRecord(cluster: TestCluster, id: number): boolean {
  return cluster.node(id).stored.some(({ key }) => key === CLUSTER_VERSION_RECORD);
}

function hotRevisionsOn(cluster: TestCluster, id: number): number | undefined {
  return mapGet(groupOf(cluster.node(id).state, 1).partition.keys, 'k')?.history.length;
}

/** Node 1 has finalized in its memory. Its write is under way, and no other node has heard of it. */
function beginToFinalize(cluster: TestCluster): void {
  cluster.ask(1, (tokens += 1), { admin: FINALIZE });
  cluster.settle();
  cluster.turn(1, { type: 'TimerFired' });
  expect(phases(cluster)).toEqual(['finalized', 'pending', 'pending']);
  expect(hasRecord(cluster, 1)).toBe(false);
}

it('a node does not run at a version before the previous one', () => {
  expect(() => startCluster(1, { ...CURRENT, clusterVersion: 8 as never })).toThrow(
    'must be 9 or 10, but is 8',
  );
});

describe('finalizing', () => {
  it('is on every disk when it is answered', () => {
    const cluster = pendingCluster();

    expect(order(cluster, FINALIZE).outcome).toBe('Done');

    expect(cluster.ids.map((id) => hasRecord(cluster, id))).toEqual([true, true, true]);
    for (const id of cluster.ids) cluster.restart(id);
    cluster.pass(4_000);
    expect(phases(cluster)).toEqual(FINALIZED);
    expect(order(cluster, FINALIZE).outcome).toBe('Unchanged');
  });

  it('is not answered before the write of the node itself is durable', () => {
    const cluster = startCluster(1, PENDING);
    cluster.pass(3_000);
    const node = cluster.node(1);

    cluster.ask(1, 2_000, { admin: FINALIZE });
    for (let i = 0; i < 10; i += 1) {
      node.now += 100;
      cluster.turn(1, { type: 'TimerFired' });
    }

    expect(phases(cluster)).toEqual(['finalized']);
    expect(node.told.has(2_000)).toBe(false);
    cluster.pass(1_000);
    expect(node.told.get(2_000)?.outcome).toBe('Done');
  });

  it('is refused while a member is silent', () => {
    const cluster = pendingCluster();

    const answer = order(cluster, FINALIZE, without(3));

    expect(answer).toMatchObject({ outcome: 'Refused', refusal: 'NotUpgraded' });
    expect(answer.reason).toContain('no answer from node 3');
    expect(phases(cluster)).toEqual(['pending', 'pending', 'pending']);
  });

  it('changes nothing in a cluster that began at the current version', () => {
    const cluster = startCluster(3, CURRENT);
    cluster.pass(3_000);

    expect(order(cluster, FINALIZE).outcome).toBe('Unchanged');

    expect(phases(cluster)).toEqual([undefined, undefined, undefined]);
  });

  it('is completed when the node crashes after its write, before any message', () => {
    const cluster = pendingCluster();
    beginToFinalize(cluster);
    cluster.complete(1);
    cluster.network = [];

    cluster.restart(1);
    cluster.pass(4_000);

    expect(phases(cluster)).toEqual(FINALIZED);
    write(cluster, 1);
  });

  it('is completed when the node crashes after a message, before its write', () => {
    const cluster = pendingCluster();
    beginToFinalize(cluster);
    cluster.node(1).now += 100;
    cluster.turn(1, { type: 'TimerFired' });

    cluster.restart(1);
    expect(phases(cluster)).toEqual(['pending', 'pending', 'pending']);
    cluster.pass(4_000);

    expect(phases(cluster)).toEqual(FINALIZED);
    write(cluster, 1);
  });

  it('raises the version in use, also after restarts', () => {
    const cluster = pendingCluster();
    const versions = () => cluster.ids.map((id) => versionInUse(cluster.node(id).state.membership));
    expect(versions()).toEqual([9, 9, 9]);

    order(cluster, FINALIZE);
    for (const id of cluster.ids) cluster.restart(id);

    expect(versions()).toEqual([10, 10, 10]);
  });

  it('is not caused by a node with the folder of another cluster', () => {
    const cluster = pendingCluster();
    const [from, to] = [nodeId(1), nodeId(2)];
    const ask = {
      type: 'IdentityAsk',
      storage: 's',
      cluster: 'other',
      member: from,
      progress: 1,
      address: '',
    } as const;

    cluster.turn(2, {
      type: 'MessageReceived',
      from,
      message: { type: 'MemberMessage', from, to, message: ask, clusterVersion: 10 },
    });

    expect(phases(cluster)).toEqual(['pending', 'pending', 'pending']);
  });
});

describe('a cluster that began at the first version', () => {
  const OPTIONS = { ...PENDING, versionsPerBlock: 0 };

  /** It has 25 writes without `isUpgraded` in its logs. */
  function converted(): TestCluster {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(3_000);
    write(cluster, 25);
    const record = { key: CLUSTER_VERSION_RECORD, value: convertedVersion(1, undefined) as Stored };
    for (const id of cluster.ids)
      cluster.restart(id, [record, ...cluster.node(id).stored.filter(({ key }) => key !== record.key)]);
    cluster.pass(4_000);
    return cluster;
  }

  it('applies the entries of that time by their rule, and later ones by the settings', () => {
    const cluster = converted();
    expect(cluster.ids.map((id) => hotRevisionsOn(cluster, id))).toEqual([24, 24, 24]);

    order(cluster, FINALIZE);
    cluster.restart(2);
    cluster.pass(4_000);
    expect(hotRevisionsOn(cluster, 2)).toBe(24);
    write(cluster, 1);

    expect(cluster.ids.map((id) => hotRevisionsOn(cluster, id))).toEqual([1, 1, 1]);
  });

  it('tells that to a node that has lost its disk, which applies the old entries in the same way', () => {
    const cluster = converted();
    order(cluster, FINALIZE);
    cluster.pass(3_000);
    const fresh = startCluster(3, { ...CURRENT, versionsPerBlock: 0 });
    for (const id of [1, 2]) fresh.restart(id, cluster.node(id).stored);
    fresh.restart(3, []);

    fresh.pass(10_000);

    expect(phases(fresh)).toEqual(FINALIZED);
    expect(hasRecord(fresh, 3)).toBe(true);
    expect(hotRevisionsOn(fresh, 3)).toBe(24);
  });
});

describe('after the upgrade', () => {
  it('a node of another cluster takes no note of it', () => {
    const other = startCluster(3, CURRENT);
    other.pass(3_000);
    const ask = { type: 'SurveyAsk', survey: 's' } as const;

    other.turn(2, {
      type: 'MessageReceived',
      from: nodeId(1),
      message: { type: 'MemberMessage', from: nodeId(1), to: nodeId(2), message: ask, clusterVersion: 9 },
    });

    expect(phases(other)).toEqual([undefined, undefined, undefined]);
  });
});
