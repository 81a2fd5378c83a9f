import fc from 'fast-check';
import { describe, expect, it } from 'vitest';

import { detourTo } from '../../../core/health/detours.js';
import { nextRound, probeReceived, withExcusedLinks } from '../../../core/health/measuring.js';
import type { Health, Probe } from '../../../core/health/state.js';
import { avoidedPeers, reliefOf, unwantedLeaders } from '../../../core/health/verdict.js';
import { monotonicMs, nodeId } from '../../../core/machine/units.js';
import { defined } from '../../support/defined.js';
import { runs } from '../../support/tiers.js';

const OPTIONS = { heartbeatIntervalMs: 100, electionTimeoutMs: 600, healthyAfterMs: 30_000 };
const CUT = Infinity;

/** Nodes that only probe each other, and have run well for two seconds. */
function startNodes(size = 3) {
  const ids = Array.from({ length: size }, (_, i) => nodeId(i + 1));
  const healths = new Map<number, Health>();
  let network: { at: number; from: number; to: number; probe: Probe }[] = [];
  let time = 0;
  const nodes = {
    delayMs: (_from: number, _to: number) => 0,
    syncMs: (_node: number) => 0,
    busy: [] as number[],
    /** The nodes that have ever been avoided. */
    ever: new Set<number>(),
    of: (node: number) => defined(healths.get(node)),
    forget: (node: number) => healths.delete(node),
    avoided: () => ids.filter((id) => healths.get(id)?.isAvoided),
    excuse: (node: number, peers: number[], forMs: number) =>
      healths.set(node, withExcusedLinks(nodes.of(node), peers.map(nodeId), time + forMs)),
    pass(ms: number) {
      for (const end = time + ms; time < end; time += 10) {
        const now = monotonicMs(time);
        for (const { from, to, probe } of network.filter(({ at }) => at <= time))
          if (healths.has(to))
            healths.set(to, probeReceived(nodes.of(to), OPTIONS, now, { from: nodeId(from), probe }));
        network = network.filter(({ at }) => at > time && at !== CUT);
        for (const id of ids.filter((one) => time >= (healths.get(one)?.probeAt ?? 0))) {
          const { health, probes } = nextRound(healths.get(id), OPTIONS, {
            now,
            others: ids.filter((node) => node !== id).map((node) => ({ node, isVoter: true })),
            isVoter: true,
            // Each node issues a write in every millisecond.
            lastWrite: time,
            durableWrite: time - nodes.syncMs(id),
            isBusy: nodes.busy.includes(id),
          });
          healths.set(id, health);
          if (health.isAvoided) nodes.ever.add(id);
          for (const { to, probe } of probes)
            network.push({ at: time + nodes.delayMs(id, to), from: id, to, probe });
        }
      }
    },
    /** Gives all links of node 1 this delay for a while. */
    trouble(delayMs: number, forMs: number) {
      nodes.delayMs = (from, to) => (from === 1 || to === 1 ? delayMs : 0);
      nodes.pass(forMs);
      nodes.delayMs = () => 0;
    },
  };
  nodes.pass(2_000);
  return nodes;
}

describe('a node with slow links', () => {
  it.each([3, 5])('is avoided by itself and by the others, among %i', (size) => {
    const nodes = startNodes(size);

    nodes.trouble(150, 5_000);

    expect([...nodes.ever]).toEqual([1]);
    expect(avoidedPeers(nodes.of(2))).toEqual([{ node: 1, trouble: 'slow' }]);
    expect(reliefOf(nodes.of(1))?.targets).toHaveLength(size - 1);
  });

  it('is trusted again only when it has been well for healthyAfterMs', () => {
    const nodes = startNodes();
    nodes.trouble(150, 5_000);

    nodes.pass(29_000);
    const before = unwantedLeaders(nodes.of(2));
    nodes.pass(3_000);

    expect(before).toEqual([1]);
    expect([...nodes.avoided(), ...unwantedLeaders(nodes.of(2))]).toEqual([]);
  });

  it('stays avoided through a stall of the others', () => {
    const nodes = startNodes();
    nodes.trouble(150, 10_000);

    nodes.delayMs = () => 150;
    nodes.pass(1_000);
    nodes.trouble(150, 1_000);

    expect(nodes.avoided()).toEqual([1]);
  });

  it('gets a bounded time for its handover, also after very late probes', () => {
    const nodes = startNodes();
    nodes.trouble(20_000, 1_000);
    nodes.trouble(150, 19_600);

    expect(reliefOf(nodes.of(1))?.extraMs).toBeLessThanOrEqual(3_200);
  });

  it('learns it again from its peers after a restart', () => {
    const nodes = startNodes();
    nodes.trouble(150, 5_000);

    nodes.forget(1);
    nodes.pass(4_000);

    expect(nodes.avoided()).toEqual([1]);
  });

  it('is not avoided for a delay below the heartbeat interval, or for one stall', () => {
    const nodes = startNodes();

    nodes.trouble(40, 10_000);
    nodes.trouble(500, 200);
    nodes.pass(10_000);

    expect([...nodes.ever]).toEqual([]);
  });
});

describe('a node that fails', () => {
  it('once is not avoided, but waits a third of healthyAfterMs for leaderships', () => {
    const nodes = startNodes();
    nodes.trouble(CUT, 5_000);

    nodes.pass(9_000);
    const before = unwantedLeaders(nodes.of(2));
    nodes.pass(2_000);

    expect([...nodes.ever]).toEqual([]);
    expect([before, unwantedLeaders(nodes.of(2))]).toEqual([[1], []]);
  });

  it.each([
    [25_000, [1]],
    [35_000, []],
  ])('again after %i ms leaves %j avoided', (wellMs, avoided) => {
    const nodes = startNodes();

    nodes.trouble(CUT, 2_000);
    nodes.pass(wellMs);
    nodes.trouble(CUT, 2_000);
    nodes.pass(15_000);

    expect(nodes.avoided()).toEqual(avoided);
  });

  it('is not avoided while no other is well', () => {
    const nodes = startNodes();
    for (let i = 0; i < 2; i += 1) {
      nodes.trouble(CUT, 2_000);
      nodes.pass(4_000);
    }

    nodes.delayMs = (from, to) => (from === 3 || to === 3 ? CUT : 0);
    nodes.pass(2_000);

    expect(nodes.avoided()).toEqual([]);
    expect(avoidedPeers(nodes.of(2))).toEqual([]);
  });

  it('is not excused by being busy', () => {
    const nodes = startNodes();
    nodes.busy = [1, 2];

    for (let i = 0; i < 2; i += 1) {
      nodes.trouble(CUT, 2_000);
      nodes.pass(4_000);
    }

    expect(nodes.avoided()).toEqual([1]);
  });

  it('is excused for the silences that it announces', () => {
    const nodes = startNodes();

    for (let i = 0; i < 3; i += 1) {
      nodes.excuse(1, [2, 3], 2_000);
      for (const peer of [2, 3]) nodes.excuse(peer, [1], 2_000);
      nodes.trouble(CUT, 2_000);
      nodes.pass(4_000);
    }

    expect([...nodes.ever]).toEqual([]);
  });
});

describe('no node is avoided', () => {
  it('if all links are slow, also with jitter', () => {
    const jitters = fc.array(fc.integer({ min: 0, max: 100 }), { minLength: 31, maxLength: 31 });
    fc.assert(
      fc.property(fc.integer({ min: 30, max: 500 }), jitters, (delayMs, percents) => {
        const nodes = startNodes();
        let count = 0;
        nodes.delayMs = () => delayMs * (1 + defined(percents[(count += 1) % percents.length]) / 200);

        nodes.pass(15_000);

        expect([...nodes.ever]).toEqual([]);
      }),
      {
        numRuns: runs(200, 20),
        examples: [[450, Array.from({ length: 31 }, (_, i) => ([4, 10, 11].includes(i) ? 67 : 0))]],
      },
    );
  });

  it('if its links are only somewhat slower than the others', () => {
    const nodes = startNodes();
    nodes.delayMs = (from, to) => (from === 1 || to === 1 ? 120 : 50);

    nodes.pass(20_000);

    expect([...nodes.ever]).toEqual([]);
  });

  it('if it is slow because it is busy', () => {
    const nodes = startNodes();
    nodes.busy = [1];
    nodes.syncMs = (node) => (node === 1 ? 1_000 : 0);

    nodes.trouble(300, 20_000);

    expect([...nodes.ever]).toEqual([]);
  });

  it('if all disks are slow', () => {
    const nodes = startNodes();
    nodes.syncMs = (node) => (node === 1 ? 900 : 500);

    nodes.pass(20_000);

    expect([...nodes.ever]).toEqual([]);
  });
});

it('a node with a slow disk is avoided', () => {
  const nodes = startNodes();
  nodes.syncMs = (node) => (node === 1 ? 700 : 0);

  nodes.pass(8_000);

  expect(avoidedPeers(nodes.of(2))).toEqual([{ node: 1, trouble: 'disk' }]);
  expect(nodes.avoided()).toEqual([1]);
});

describe('one bad link', () => {
  it.each([
    ['is cut', (from: number, to: number) => (from + to === 3 ? CUT : 0)],
    ['is cut in one direction', (from: number, to: number) => (from === 1 && to === 2 ? CUT : 0)],
    ['is slow', (from: number, to: number) => (from + to === 3 ? 300 : 0)],
  ])('that %s gets a detour, and blames neither end', (_, delayMs) => {
    const nodes = startNodes();
    nodes.delayMs = delayMs;

    nodes.pass(6_000);

    expect([detourTo(nodes.of(1), nodeId(2)), detourTo(nodes.of(2), nodeId(1))]).toEqual([3, 3]);
    expect([...nodes.ever]).toEqual([]);
  });

  it('is used again when it has healed', () => {
    const nodes = startNodes();
    nodes.delayMs = (from, to) => (from + to === 3 ? CUT : 0);
    nodes.pass(3_000);

    nodes.delayMs = () => 0;
    nodes.pass(1_000);

    expect([...nodes.of(1).detours, ...nodes.of(2).detours]).toEqual([]);
  });

  it('gets no detour if no third node reaches its end', () => {
    const nodes = startNodes();

    nodes.trouble(CUT, 3_000);

    expect(nodes.of(2).detours).toEqual([]);
  });
});

it('whatever links are cut, an avoided node hands over only to nodes that are not avoided', () => {
  fc.assert(
    fc.property(fc.array(fc.boolean(), { minLength: 25, maxLength: 25 }), (cuts) => {
      const nodes = startNodes(5);
      nodes.delayMs = (from, to) => (cuts[5 * from + to - 6] === true && (from + to) % 3 > 0 ? CUT : 0);

      nodes.pass(5_000);

      const targets = nodes.avoided().flatMap((node) => defined(reliefOf(nodes.of(node))).targets);
      expect(targets.filter((target) => nodes.ever.has(target))).toEqual([]);
    }),
    { numRuns: runs(100, 15) },
  );
});
