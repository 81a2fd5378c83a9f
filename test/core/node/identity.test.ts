import { describe, expect, it } from 'vitest';
import { radixForEach } from '../../../core/collections/radix-array.js';
import { nodeId } from '../../../core/machine/units.js';
import { hostRequest, type NodeRequest } from '../../../core/messages/admin.js';
import { describeIdentity } from '../../../core/actors/identity/status.js';
import { nodeOfMember } from '../../../core/placement/member-id.js';
import { KeyValueCode } from '../../../core/operations/command.js';
import { defined } from '../../support/defined.js';
import { change, order } from './member-changes.js';
import { get, set, startCluster, type InFlight, type TestCluster } from './support.js';

const OPTIONS = { meta: true, checksIdentity: true, partitions: 2 };

function without(...nodes: readonly number[]): (one: InFlight) => boolean {
  return ({ from, to }) => !nodes.includes(from) && !nodes.includes(to);
}

/** The outcome of a request, after as much time as it may need. */
function outcome(
  cluster: TestCluster,
  at: number,
  token: number,
  request: Parameters<TestCluster['ask']>[2],
  filter?: (one: InFlight) => boolean,
): { readonly code: number | undefined; readonly reason: string } {
  cluster.ask(at, token, request);
  for (let passed = 0; passed < 12_000 && !cluster.node(at).answers.has(token); passed += 100) {
    cluster.pass(100, filter);
  }
  const answer = cluster.node(at).answers.get(token);
  return { code: answer?.code, reason: answer?.reason ?? '' };
}

function phases(cluster: TestCluster): readonly (string | undefined)[] {
  return cluster.ids.map((id) => phaseOf(cluster, id));
}

function phaseOf(cluster: TestCluster, id: number): string | undefined {
  const { options, state } = cluster.node(id);
  return describeIdentity(options, state)?.phase;
}

function reasonOf(cluster: TestCluster, id: number): string {
  const { options, state } = cluster.node(id);
  return describeIdentity(options, state)?.reason ?? '';
}

function votersOf(cluster: TestCluster, id: number): readonly (readonly number[])[] {
  const all: (readonly number[])[] = [];
  radixForEach(cluster.node(id).state.groups, ({ raft }) => all.push(raft.config.voters.map(nodeOfMember)));
  return all;
}

describe('a new cluster', () => {
  it('is created by nodes that all have empty folders', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(3_000);

    expect(phases(cluster)).toEqual(['running', 'running', 'running']);
    const ids = cluster.ids.map((id) => cluster.node(id).state.identity?.cluster);
    expect(new Set(ids).size).toBe(1);
    expect(outcome(cluster, 2, 1, set('k', 'v')).code).toBe(KeyValueCode.set);
  });

  it('is not created a second time by an emptied founder that gets the answers to its earlier run', () => {
    const cluster = startCluster(3, OPTIONS);
    const late: InFlight[] = [];
    cluster.pass(3_000, (one) => {
      const { to, message } = one;
      if (to === 1 && message.type === 'IdentityAnswer' && !message.holdsData) late.push(one);
      return true;
    });
    const id = cluster.node(2).state.identity?.cluster;

    cluster.restart(1, []);
    cluster.network.push(...late);
    cluster.pass(8_000);

    expect(new Set(late.map(({ from }) => from))).toEqual(new Set([2, 3]));
    expect(phases(cluster)).toEqual(['running', 'running', 'running']);
    expect(cluster.node(1).state.identity?.cluster).toBe(id);
  });

  it('waits for a node that does not answer, and names it', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(5_000, without(3));

    expect(phases(cluster)).toEqual(['waiting', 'waiting', 'waiting']);
    expect(reasonOf(cluster, 1)).toContain('node 3 does not answer');
    cluster.pass(3_000);
    expect(phases(cluster)).toEqual(['running', 'running', 'running']);
  });

  it('does not tell the operator to add a founder that is late', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(1_000, without(2));
    const { options, state } = cluster.node(3);
    const identity = defined(state.identity);
    // Node 1 answers as a member, but has no roster yet.
    const answers = identity.answers.map((one) => ({ ...one, answer: { ...one.answer, member: one.node } }));

    expect(describeIdentity(options, { ...state, identity: { ...identity, answers } })?.reason).toBe(
      'waiting for the cluster of node 1 to name its members',
    );
  });

  it('does not wait for a node that the operator excepts, which joins later', () => {
    const cluster = startCluster(3, { ...OPTIONS, bootstrapWithout: [3 as never] });
    cluster.pass(5_000, without(3));

    expect(outcome(cluster, 1, 1, set('k', 'v'), without(3)).code).toBe(KeyValueCode.set);
    cluster.pass(5_000);
    expect(phases(cluster)).toEqual(['running', 'running', 'running']);
    expect(outcome(cluster, 3, 2, get('k')).code).toBe(KeyValueCode.got);
  });

  it('of one node needs nobody', () => {
    const cluster = startCluster(1, OPTIONS);

    expect(phases(cluster)).toEqual(['running']);
  });
});

it('a node that starts after it was added is not told that another process has its id', () => {
  const cluster = startCluster(3, OPTIONS, [4]);
  cluster.pass(3_000, without(4));
  order(cluster, 1, change([4]), without(4));
  const seen = new Set<string | undefined>();

  for (const id of [1, 2, 3]) cluster.ask(id, 9, hostRequest({ type: 'ReportProcess', node: nodeId(4) }));
  cluster.pass(3_000, () => (seen.add(phaseOf(cluster, 4)), true));

  expect(seen).toContain('running');
  expect(seen).not.toContain('refused');
});

describe('a founder that listens first', () => {
  const LISTENS = { ...OPTIONS, foundingWaitMs: 2_000 };

  it.each([
    ['alone', 1, {}],
    ['without a node that the operator excepts', 3, { bootstrapWithout: [nodeId(3)] }],
  ])('creates a cluster %s when the time has passed', (_, size, options) => {
    const cluster = startCluster(size, { ...LISTENS, ...options });
    cluster.pass(1_900, without(3));
    expect(phaseOf(cluster, 1)).toBe('starting');

    cluster.pass(200, without(3));
    expect(phaseOf(cluster, 1)).toBe('running');
  });

  it('does not wait if all other founders have answered', () => {
    const cluster = startCluster(3, LISTENS);
    cluster.pass(1_000);

    expect(phases(cluster)).toEqual(['running', 'running', 'running']);
  });

  it('rejoins a running cluster, although its flags name only itself', () => {
    const cluster = startCluster(3, LISTENS);
    cluster.pass(3_000);
    outcome(cluster, 1, 1, set('k', 'v'));

    cluster.restart(1, [], undefined, { voters: [nodeId(1)] });
    cluster.pass(500, without(1));
    for (const id of [2, 3]) cluster.ask(id, 9, hostRequest({ type: 'ReportProcess', node: nodeId(1) }));
    cluster.pass(15_000);

    expect(outcome(cluster, 1, 2, get('k')).code).toBe(KeyValueCode.got);
  });

  it('creates no cluster if the node that the operator excepts answers late, and has data', () => {
    const cluster = startCluster(3, { ...LISTENS, bootstrapWithout: [nodeId(3)] });
    cluster.pass(3_000);

    for (const node of [1, 2]) cluster.restart(node, []);
    cluster.pass(1_000, without(3));
    cluster.pass(5_000);

    expect(phases(cluster).slice(0, 2)).toEqual(['rejoining', 'rejoining']);
  });
});

describe('a member without its storage', () => {
  it('comes back as a new member, and votes again', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(3_000);
    outcome(cluster, 1, 1, set('k', 'v'));
    const before = cluster.node(2).state.identity?.member;

    cluster.restart(2, []);
    cluster.pass(8_000);

    const { identity } = cluster.node(2).state;
    expect(identity?.phase).toBe('running');
    expect(identity?.member).not.toBe(before);
    expect(votersOf(cluster, 1)).toEqual([1, 2, 3].map(() => [1, 3, 2]));
    expect(outcome(cluster, 2, 2, get('k')).code).toBe(KeyValueCode.got);
  });

  it('does not help to elect a node that lacks what it had acknowledged', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(3_000);
    expect(outcome(cluster, 1, 1, set('k', 'v'), without(3)).code).toBe(KeyValueCode.set);

    cluster.restart(2, []);
    const alone = outcome(cluster, 3, 2, get('k'), without(1));
    cluster.pass(10_000);

    expect(alone.code).toBe(KeyValueCode.mustRetry);
    expect(outcome(cluster, 3, 3, get('k')).code).toBe(KeyValueCode.got);
    expect(phases(cluster)).toEqual(['running', 'running', 'running']);
  });

  it('comes back in the same way when its folder is an older copy', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(3_000);
    const copy = cluster.node(2).stored;
    outcome(cluster, 1, 1, set('k', 'v'));
    cluster.pass(1_000);

    cluster.restart(2, copy);
    cluster.pass(8_000);

    expect(cluster.node(2).state.identity?.member).toBeGreaterThan(1_000_000);
    expect(phases(cluster)).toEqual(['running', 'running', 'running']);
    expect(outcome(cluster, 2, 2, get('k')).code).toBe(KeyValueCode.got);
  });

  it('is not counted on when another member is to be removed', () => {
    const cluster = startCluster(3, { ...OPTIONS, partitions: 1 });
    cluster.pass(3_000);
    const { id: leader } = cluster.leader(0);
    const lost = defined(cluster.ids.find((id) => id !== leader && id !== cluster.leader(1).id));
    const leaving = defined(cluster.ids.find((id) => id !== leader && id !== lost));
    cluster.restart(lost, []);

    const admin = { type: 'ChangeMembers', add: [], promote: [], remove: [nodeId(leaving)], priorities: [] };
    cluster.ask(leader, 1, { admin } as NodeRequest);
    cluster.pass(500);

    const told = cluster.node(leader).told.get(1);
    expect(told?.refusal).toBe('WouldLoseQuorum');
    expect(told?.reason).toContain(`node ${lost} takes no part yet`);
  });

  it('waits when no majority of the old members is left, and the rest serves stale reads', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(3_000);
    outcome(cluster, 1, 1, set('k', 'v'));
    cluster.pass(1_000);

    for (const id of [1, 2]) cluster.restart(id, []);
    cluster.restart(3);
    cluster.pass(10_000);

    expect(phases(cluster)).toEqual(['rejoining', 'rejoining', 'waiting']);
    expect(reasonOf(cluster, 3)).toContain('the data of nodes 1 and 2 is gone');
    expect(outcome(cluster, 3, 2, { operation: { type: 'Get', key: 'k', mode: 'stale' } }).code).toBe(
      KeyValueCode.got,
    );
    expect(outcome(cluster, 3, 3, get('k')).code).toBe(KeyValueCode.mustRetry);
  });
});

describe('a member with its storage', () => {
  it('goes on as the member that it was', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(3_000);
    outcome(cluster, 1, 1, set('k', 'v'));

    for (const id of cluster.ids) cluster.restart(id);
    cluster.pass(5_000);

    expect(cluster.ids.map((id) => cluster.node(id).state.identity?.member)).toEqual([1, 2, 3]);
    expect(outcome(cluster, 1, 2, get('k')).code).toBe(KeyValueCode.got);
  });

  it('gets its ids when its folder is older than they are', () => {
    const cluster = startCluster(3, { meta: true, partitions: 2 });
    cluster.pass(3_000);
    outcome(cluster, 1, 1, set('k', 'v'));
    const upgraded = startCluster(3, OPTIONS);
    for (const id of cluster.ids) upgraded.restart(id, cluster.node(id).stored);

    upgraded.pass(8_000);

    expect(outcome(upgraded, 1, 2, get('k')).code).toBe(KeyValueCode.got);
    const { roster } = upgraded.node(1).state.membership;
    expect(roster?.members.map(({ storage }) => storage)).toEqual(
      upgraded.ids.map((id) => upgraded.node(id).state.identity?.storage),
    );
    expect(upgraded.node(3).state.identity?.cluster).toBe(roster?.cluster);
  });

  it('of another cluster is refused, and its folder is not touched', () => {
    const cluster = startCluster(3, OPTIONS);
    cluster.pass(3_000);
    const other = startCluster(3, OPTIONS);
    for (const id of other.ids) other.restart(id, []);
    other.pass(3_000);
    const { stored } = other.node(2);

    cluster.restart(2, stored);
    cluster.pass(5_000);

    expect(phaseOf(cluster, 2)).toBe('refused');
    expect(cluster.node(2).stored).toEqual(stored);
    expect(cluster.node(1).state.identity?.strangers).toMatchObject([{ node: 2, why: 'other cluster' }]);
  });
});

describe('folders that were written without ids', () => {
  it('get them, keep their data, and are not reported as second processes', () => {
    const old = startCluster(3, { ...OPTIONS, checksIdentity: false });
    old.pass(3_000);
    outcome(old, 1, 1, set('k', 'v'));
    const cluster = startCluster(3, OPTIONS);
    for (const id of cluster.ids) cluster.restart(id, old.node(id).stored);

    cluster.pass(5_000);

    const identities = cluster.ids.map((id) => cluster.node(id).state.identity);
    expect(outcome(cluster, 2, 2, get('k')).code).toBe(KeyValueCode.got);
    expect(identities.map((identity) => identity?.cluster)).not.toContain('');
    expect(identities.map((identity) => identity?.strangers)).toEqual([[], [], []]);
  });
});
