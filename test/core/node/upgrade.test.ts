import { describe, expect, it } from 'vitest';
import { mapGet } from '../../../core/collections/ordered-map.js';
import { nodeId } from '../../../core/machine/units.js';
import type { AdminAnswer, AdminCommand } from '../../../core/messages/admin.js';
import { CLUSTER_VERSION_RECORD, hasFeature, type Feature } from '../../../core/versions/cluster-version.js';
import type { NodeMessage } from '../../../core/messages/node-message.js';
import { KeyValueCode } from '../../../core/operations/command.js';
import { SessionCode } from '../../../core/transactions/calls.js';
import { setFor } from './operations.js';
import { effectsOf, groupOf, set, startCluster, type InFlight, type TestCluster } from './support.js';

const CURRENT = { meta: true, checksIdentity: true, partitions: 1 };
const PENDING = { ...CURRENT, clusterVersion: 1 } as const;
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

describe('while the upgrade is pending', () => {
  it('nodes store nothing but terms, entries and snapshots', () => {
    const cluster = pendingCluster();
    write(cluster, 2);
    cluster.pass(3_000);

    const types = cluster.ids.flatMap((id) => cluster.node(id).stored.map(({ value }) => value.type));

    expect(new Set(types)).toEqual(new Set(['HardState', 'Segment']));
  });

  it('what needs the new formats is refused, with the command that enables them', () => {
    const cluster = pendingCluster();
    const options = {
      locking: 'pessimistic',
      timeoutMs: 0,
      admissionWaitMs: 0,
      readValidation: 'none',
      decisionDurability: 'bestEffort',
      asyncRelease: false,
      priority: 'normal',
      conflictPolicy: 'yield',
    } as const;
    const at = { node: nodeId(2), wall: 1, counter: 0 } as never;
    const yielding = { transaction: { type: 'StartTransaction', coordinatorKey: 'c', options } } as const;

    cluster.ask(1, 1_001, {
      operation: { type: 'AskEntity', key: '__kahuna:entity:a:b', message: new Uint8Array() },
    });
    cluster.ask(1, 1_002, { operation: { type: 'Exists', key: 'k' }, isInternal: true });
    cluster.ask(1, 1_003, yielding);
    cluster.ask(1, 1_004, {
      transaction: {
        type: 'OperateInTransaction',
        handle: { id: at, coordinatorKey: 'c' },
        operationId: 'o',
        operation: { type: 'Get', key: 'k', at, statement: true },
      },
    });

    const { answers, said } = cluster.node(1);
    const reasons = [answers.get(1_001), answers.get(1_002), said.get(1_003), said.get(1_004)].map(
      (one) => one?.reason,
    );
    expect(reasons).toEqual(
      ['entities', 'history holds', 'yielding transactions', 'statement snapshots'].map((feature) =>
        expect.stringMatching(`^${feature} need the new formats.*wavetank upgrade finalize`),
      ),
    );
    order(cluster, FINALIZE);
    cluster.ask(1, 1_005, yielding);
    expect(said.get(1_005)?.code).toBe(SessionCode.set);
  });

  it('refuses the conditions of a deletion, which the previous release would drop', () => {
    const cluster = startCluster(3, { ...CURRENT, clusterVersion: 8 });
    cluster.pass(3_000);
    const conditions = { flags: 8, compareValue: null, compareRevision: 0 as never };
    const operation = { type: 'Delete', key: 'k', conditions } as const;
    const handle = { id: { node: nodeId(2), wall: 1, counter: 0 } as never, coordinatorKey: 'c' };

    cluster.ask(1, 1_001, { operation });
    cluster.ask(1, 1_002, {
      transaction: { type: 'OperateInTransaction', handle, operationId: 'o', operation },
    });

    const { answers, said } = cluster.node(1);
    for (const answer of [answers.get(1_001), said.get(1_002)])
      expect(answer?.reason).toMatch(/^conditions of delete and extend need the new formats/);
  });
});

describe('finalizing', () => {
  it('is on every disk when it is answered, and gives the folders their ids', () => {
    const cluster = pendingCluster();

    expect(order(cluster, FINALIZE).outcome).toBe('Done');

    expect(cluster.ids.map((id) => hasRecord(cluster, id))).toEqual([true, true, true]);
    cluster.pass(3_000);
    const storages = cluster.ids.map((id) => cluster.node(id).state.identity?.storage);
    expect(cluster.node(2).state.membership.roster?.members.map(({ storage }) => storage)).toEqual(storages);
    for (const id of cluster.ids) cluster.restart(id);
    cluster.pass(4_000);
    expect(cluster.ids.map((id) => cluster.node(id).state.identity?.storage)).toEqual(storages);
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
});

describe('a cluster that began at the second version', () => {
  const SECOND = { ...CURRENT, clusterVersion: 2 } as const;
  const enabled = (cluster: TestCluster, feature: Feature): readonly boolean[] =>
    cluster.ids.map((id) => hasFeature(cluster.node(id).state.membership, feature));

  function secondCluster(): TestCluster {
    const cluster = startCluster(3, SECOND);
    cluster.pass(3_000);
    return cluster;
  }

  it('has no ticks and no times to live beyond 32 bits until it is finalized', () => {
    const cluster = secondCluster();
    const setLong = (expiresMs: number) => {
      const token = (tokens += 1);
      cluster.ask(1, token, setFor(expiresMs, 'k'));
      cluster.pass(2_500);
      return [
        cluster.node(1).answers.get(token)?.code,
        groupOf(cluster.node(1).state, 1).partition.clock !== undefined,
      ];
    };

    const before = [setLong(2 ** 31 - 1), setLong(2 ** 31)];
    order(cluster, FINALIZE);

    expect(before).toEqual([
      [KeyValueCode.set, false],
      [KeyValueCode.invalidInput, false],
    ]);
    expect(setLong(2 ** 31)).toEqual([KeyValueCode.set, true]);
  });

  it('has the features of that version, and gets the new ones by finalizing, also after restarts', () => {
    const cluster = secondCluster();
    write(cluster, 25);
    expect(enabled(cluster, 'entities')).toEqual([true, true, true]);
    expect(enabled(cluster, 'retentionPolicies')).toEqual([false, false, false]);

    expect(order(cluster, FINALIZE).outcome).toBe('Done');
    for (const id of cluster.ids) cluster.restart(id);
    cluster.pass(4_000);

    expect(enabled(cluster, 'retentionPolicies')).toEqual([true, true, true]);
    expect(cluster.ids.map((id) => hotRevisionsOn(cluster, id))).toEqual([8, 8, 8]);
  });

  it('is completed when a node crashes after its write, before any message', () => {
    const cluster = secondCluster();
    beginToFinalize(cluster);
    cluster.complete(1);
    cluster.network = [];

    cluster.restart(1);
    cluster.pass(4_000);

    expect(phases(cluster)).toEqual(FINALIZED);
  });

  it('is not finalized by a node with the folder of another cluster', () => {
    const cluster = secondCluster();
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
      message: { type: 'MemberMessage', from, to, message: ask, clusterVersion: 3 },
    });

    expect(phases(cluster)).toEqual(['pending', 'pending', 'pending']);
  });
});

describe('after the upgrade', () => {
  it('entries of before are still applied as the release does, and later ones by the settings', () => {
    const cluster = pendingCluster();
    write(cluster, 25);
    order(cluster, FINALIZE);

    cluster.restart(2);
    cluster.pass(4_000);
    expect([hotRevisionsOn(cluster, 1), hotRevisionsOn(cluster, 2)]).toEqual([24, 24]);
    write(cluster, 1);

    expect(cluster.ids.map((id) => hotRevisionsOn(cluster, id))).toEqual([1, 1, 1]);
  });

  it('a node that has lost its disk learns of it, and applies the old entries in the same way', () => {
    const cluster = pendingCluster();
    write(cluster, 25);
    order(cluster, FINALIZE);
    cluster.pass(3_000);
    const fresh = startCluster(3, CURRENT);
    for (const id of [1, 2]) fresh.restart(id, cluster.node(id).stored);
    fresh.restart(3, []);

    fresh.pass(10_000);

    expect(phases(fresh)).toEqual(FINALIZED);
    expect(hasRecord(fresh, 3)).toBe(true);
    expect(hotRevisionsOn(fresh, 3)).toBe(24);
  });

  it('a copy of a folder from before stops its node at the first message, and is not changed', () => {
    const cluster = pendingCluster();
    const { stored } = cluster.node(3);
    order(cluster, FINALIZE);
    cluster.pass(3_000);
    cluster.restart(3, stored);

    const [ask] = effectsOf(cluster.ask(1, (tokens += 1), { admin: { type: 'ListMembers' } }), 'Send').filter(
      ({ to }) => to === 3,
    );
    const effects = cluster
      .node(3)
      .turn({ type: 'MessageReceived', from: nodeId(1), message: ask?.messages[0] as NodeMessage });

    expect(effects).toEqual([
      { type: 'Halt', reason: expect.stringContaining('a copy from before the upgrade') },
    ]);
  });

  it('a node of another cluster takes no note of it', () => {
    const other = startCluster(3, CURRENT);
    other.pass(3_000);
    const ask = { type: 'SurveyAsk', survey: 's' } as const;

    other.turn(2, {
      type: 'MessageReceived',
      from: nodeId(1),
      message: { type: 'MemberMessage', from: nodeId(1), to: nodeId(2), message: ask, upgrade: 'finalized' },
    });

    expect(phases(other)).toEqual([undefined, undefined, undefined]);
  });
});
