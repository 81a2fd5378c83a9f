import { describe, expect, it } from 'vitest';
import { describeIdentity } from '../../../core/actors/identity/status.js';
import { nodeId } from '../../../core/machine/units.js';
import { hostRequest } from '../../../core/messages/admin.js';
import { KeyValueCode } from '../../../core/operations/command.js';
import { checkNodeOptions } from '../../../core/settings/options.js';
import { PREVIOUS_VERSION } from '../../../core/versions/cluster-version.js';
import { change, order, without } from './member-changes.js';
import { get, set, startCluster, startNode, textOf, type InFlight, type TestCluster } from './support.js';

const OPTIONS = { meta: true, checksIdentity: true, partitions: 1 };
const JOINS = { voters: [] };

function started(size: number, joiners: readonly number[] = [], options = {}): TestCluster {
  const cluster = startCluster(size, { ...OPTIONS, ...options }, joiners);
  cluster.pass(2_500);
  return cluster;
}

function typeOf({ message }: InFlight): string {
  return (message.type === 'MemberMessage' ? message.message : message).type;
}

describe.each([
  ['at the current version', {}],
  ['during an upgrade', { clusterVersion: PREVIOUS_VERSION }],
] as const)('a cluster of one node on the address of a member, %s,', (_, options) => {
  function withForeignNode(): TestCluster {
    const cluster = started(3, [], options);
    cluster.ask(2, 1, set('k', 'v'));
    cluster.pass(200);
    cluster.restart(1, [], undefined, { voters: [nodeId(1)] });
    return cluster;
  }

  it('exchanges only identities with the others, which go on without it', () => {
    const cluster = withForeignNode();
    for (const id of [2, 3]) cluster.ask(id, 9, hostRequest({ type: 'ReportProcess', node: nodeId(1) }));
    cluster.network = [];
    const exchanged = new Set<string>();

    cluster.pass(4_000, (one) => {
      if (one.from === 1 || one.to === 1) exchanged.add(typeOf(one));
      return true;
    });
    cluster.ask(2, 2, get('k'));
    cluster.pass(200);

    expect(exchanged).toEqual(new Set(['IdentityAsk', 'IdentityAnswer']));
    expect(textOf(cluster.node(2).answers.get(2))).toBe('v');
    expect(cluster.node(2).state.identity?.strangers).toMatchObject([{ node: 1, why: 'other cluster' }]);
  });

  it('does not count towards a quorum, although the others take it for the member', () => {
    const cluster = withForeignNode();
    const isHidden = (one: InFlight): boolean => without(3)(one) && !typeOf(one).startsWith('Identity');
    const sent = new Set<string>();

    cluster.pass(3_000, (one) => {
      if (one.from === 1) sent.add(typeOf(one));
      return isHidden(one);
    });

    expect(sent).toEqual(new Set(['IdentityAsk']));
    expect(cluster.node(1).group().role).toBe('leader');
    expect(cluster.node(2).group().leader).toBe(0);
  });

  it('does not make the member look like an older copy', () => {
    const cluster = withForeignNode();
    cluster.pass(500);

    const message = { type: 'ProgressNote', member: nodeId(1), progress: 1_000_000 } as const;
    cluster.turn(2, { type: 'MessageReceived', from: nodeId(1), message });

    expect(cluster.node(2).state.identity?.heard).not.toContainEqual({ member: 1, progress: 1_000_000 });
  });
});

describe('a cluster does not outgrow the flags of a member', () => {
  it.each([
    ['gets a second node', change([2])],
    ['is replaced', change([2], [1])],
  ])('a single node that %s must first restart as one that joins', (_, wanted) => {
    const cluster = started(1, [2]);

    expect(order(cluster, 1, wanted)).toMatchObject({ refusal: 'CouldFoundAgain', nodes: [1] });

    cluster.restart(1, undefined, undefined, JOINS);
    cluster.pass(2_500);
    expect(order(cluster, 1, wanted).outcome).toBe('Done');
  });

  it('three founders may grow to five, and are named when they would be half', () => {
    const cluster = started(3, [4, 5, 6]);

    expect(order(cluster, 1, change([4, 5, 6]))).toMatchObject({
      refusal: 'CouldFoundAgain',
      nodes: [1, 2, 3],
    });
    expect(order(cluster, 1, change([4, 5])).outcome).toBe('Done');
  });

  it('the nodes that bootstrapWithout excepts do not count', () => {
    const cluster = started(3, [4], { bootstrapWithout: [nodeId(3)] });

    expect(order(cluster, 1, change([4]))).toMatchObject({ refusal: 'CouldFoundAgain', nodes: [1, 2] });
  });
});

describe('no cluster is created', () => {
  it('by a minority of the named nodes', () => {
    const { options } = startNode({ voters: [1, 2, 3], options: OPTIONS });

    const problems = checkNodeOptions({ ...options, bootstrapWithout: [nodeId(2), nodeId(3)] });

    expect(problems).toEqual([expect.stringContaining('must leave a majority of the 3 nodes')]);
  });

  it('with a node that is to join', () => {
    const cluster = startCluster(2, OPTIONS);
    cluster.restart(2, [], undefined, JOINS);

    cluster.pass(1_000);

    const { options, state } = cluster.node(1);
    expect(describeIdentity(options, state)).toMatchObject({ phase: 'waiting', cluster: '' });
  });

  it('by emptied founders that were replaced, when the last founder loses its folder', () => {
    const cluster = started(3, [4, 5]);
    order(cluster, 1, change([4, 5], [2, 3]));
    cluster.pass(3_000);
    const id = cluster.node(4).state.identity?.cluster;
    for (const node of [2, 3]) cluster.restart(node, []);
    cluster.pass(500);

    cluster.restart(1, []);
    cluster.pass(1_000, without(4, 5));
    expect(cluster.node(1).state.identity?.phase).toBe('seeking');

    cluster.pass(5_000);
    cluster.ask(1, 1, set('k', 'v'));
    cluster.pass(200);
    expect(cluster.node(1).state.identity?.cluster).toBe(id);
    expect(cluster.node(1).answers.get(1)?.code).toBe(KeyValueCode.set);
  });
});
