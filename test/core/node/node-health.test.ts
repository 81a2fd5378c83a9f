import { describe, expect, it } from 'vitest';

import { groupId, nodeId } from '../../../core/machine/units.js';
import { whyNotServing } from '../../../core/actors/reach.js';
import { hostRequest } from '../../../core/messages/admin.js';
import { KeyValueCode } from '../../../core/operations/command.js';
import { decodeNodeMessage, encodeNodeMessage } from '../../../core/wire/messages/node-message.js';
import { ephemeral } from './operations.js';
import { get, set, startCluster, textOf, type InFlight, type TestCluster } from './support.js';

const OPTIONS = {
  meta: true,
  electionTimeoutMs: 600,
  healthyAfterMs: 6_000,
  placementSettleMs: 500,
  placementIntervalMs: 100,
  quiesceAfterMs: 500,
};
/** The roster prefers this node for group 1, and node 1 for group 0. */
const SICK = 2;

function start(options = {}): TestCluster {
  const cluster = startCluster(3, { ...OPTIONS, ...options });
  cluster.pass(3_000);
  return cluster;
}

/** Lets time pass, while the messages of a node are late. Those that are on their way at the end arrive then. */
function passSlowly(cluster: TestCluster, node: number, ms: number, { delayMs = 150, each = () => {} } = {}) {
  let held: { readonly at: number; readonly one: InFlight }[] = [];
  const due = new Set<InFlight>();
  for (let now = 0; now < ms; now += 10) {
    for (const { one } of held.filter(({ at }) => at <= now)) {
      cluster.network.push(one);
      due.add(one);
    }
    held = held.filter(({ at }) => at > now);
    each();
    cluster.pass(10, (one) => {
      if (due.has(one) || (one.from !== node && one.to !== node)) return true;
      held.push({ at: now + delayMs, one });
      return false;
    });
  }
  cluster.network.push(...held.map(({ one }) => one));
}

describe('a slow leader', () => {
  it('hands over an idle group, and gets it back only when it has been well for a while', () => {
    const cluster = start();
    const before = cluster.leader().id;

    passSlowly(cluster, SICK, 6_000);
    cluster.pass(5_000);
    const meanwhile = cluster.leader();
    const { term, asleep } = meanwhile.group();
    cluster.pass(3_000);

    expect([before, meanwhile.id === SICK, asleep]).toEqual([SICK, false, true]);
    expect([cluster.leader().id, cluster.leader().group().term]).toEqual([SICK, term + 1]);
  });

  it('hands over in a cluster without a roster', () => {
    const cluster = start({ meta: false });
    const { id } = cluster.leader();

    passSlowly(cluster, id, 6_000);

    expect(cluster.leader().id).not.toBe(id);
  });

  it('hands over under writes, although a round trip takes longer than the election timeout', () => {
    const cluster = start();
    let token = 0;
    const each = () => void ((token += 1) % 10 === 0 && cluster.ask(SICK, token, set('k', 'v')));

    passSlowly(cluster, SICK, 600, { delayMs: 160, each });
    passSlowly(cluster, SICK, 7_000, { delayMs: 320, each });

    expect(cluster.leader().id).not.toBe(SICK);
  });

  it('keeps a group with an ephemeral key', () => {
    const cluster = start();
    cluster.ask(SICK, 1, ephemeral(set('k', 'v')));

    passSlowly(cluster, SICK, 6_000);
    cluster.ask(1, 2, ephemeral(get('k')));
    cluster.pass(100);

    expect(cluster.node(SICK).state.membership.health?.isAvoided).toBe(true);
    expect(textOf(cluster.node(1).answers.get(2))).toBe('v');
  });

  it('keeps its groups if its host reports overload', () => {
    const cluster = start();
    cluster.ask(SICK, 1, hostRequest({ type: 'ReportOverload', isOverloaded: true }));

    passSlowly(cluster, SICK, 6_000);

    expect(cluster.leader().id).toBe(SICK);
  });

  it('gets a group that an operator gives it, with a warning, and hands it back', () => {
    const cluster = start();
    passSlowly(cluster, SICK, 6_000);

    cluster.ask(1, 1, { admin: { type: 'TransferLeadership', group: groupId(1), target: nodeId(SICK) } });
    cluster.pass(300);
    const told = cluster.node(1).told.get(1);
    cluster.pass(2_000);

    expect(told).toMatchObject({ outcome: 'Done', reason: expect.stringContaining('is avoided') });
    expect(cluster.leader().id).not.toBe(SICK);
  });

  it('is passed over by a node that stops', () => {
    const cluster = start();
    passSlowly(cluster, SICK, 6_000);
    cluster.pass(1_000);
    const { id } = cluster.leader();
    const { term } = cluster.leader().group();

    cluster.ask(id, 1, { admin: { type: 'HandOver' } });
    cluster.pass(400);

    expect([cluster.leader().id, cluster.leader().group().term]).toEqual([4 - id, term + 1]);
  });
});

it('a node that cannot reach the leader stays ready and up to date, and serves requests', () => {
  const cluster = start();
  const { term } = cluster.leader().group();
  const isOpen = ({ from, to, message }: InFlight) => {
    expect(decodeNodeMessage(encodeNodeMessage(message))).toEqual({ ok: true, value: message });
    return from + to !== 3;
  };
  cluster.pass(3_000, isOpen);

  cluster.ask(1, 1, set('k', 'v'));
  cluster.pass(200, isOpen);

  const { options, state, now, answers } = cluster.node(1);
  expect(answers.get(1)?.code).toBe(KeyValueCode.set);
  expect(whyNotServing(options, state, now as never)).toBeUndefined();
  expect(cluster.node(1).group()).toMatchObject({ leader: SICK, term, keys: 1 });
});

it.each([['by default', {}, 30]])(
  'idle nodes with many partitions send few probes, %s',
  (_, options, count) => {
    const cluster = start({ partitions: 12, ...options });
    let probes = 0;

    cluster.pass(1_000, ({ message }) => {
      const inner = message.type === 'MemberMessage' ? message.message : message;
      probes += Number(inner.type === 'HealthProbe');
      return true;
    });

    expect(probes).toBe(count);
  },
);

it('a detour within a detour is malformed', () => {
  const ends = { type: 'Detour', from: nodeId(1), to: nodeId(2) } as const;
  const message = { ...ends, message: { type: 'RouteAsk', groups: [] } } as const;

  expect(decodeNodeMessage(encodeNodeMessage({ ...ends, message })).ok).toBe(false);
});
