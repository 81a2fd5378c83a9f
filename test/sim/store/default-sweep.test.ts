import { describe, expect, it } from 'vitest';
import { parseScenario, run, scenarioOf, type KeyValueScenario } from '../../../sim/index.js';
import { profileOfSeed } from '../../../sim/store/profiles/default-sweep.js';
import { profileNames } from '../../../sim/store/profiles/services.js';
import { changesMembers, destroyed } from '../../../sim/scenario/fault.js';
import { rulesIn } from '../../../sim/scenario/timed-rules.js';
import { withThreads } from '../../../sim/store/threads/scenarios.js';

const seeds = (count: number, step = 1): readonly number[] =>
  Array.from({ length: count }, (_, i) => 1 + i * step);
const FIRST = seeds(150).map((seed) => scenarioOf('all', seed));
const pacesOf = ({ calm, settings }: KeyValueScenario): number => calm.atMs / settings.node.electionTimeoutMs;

describe('the default sweep', () => {
  it('demands no final answer of a node that has left the cluster', () => {
    const leaving = seeds(300)
      .map((seed) => scenarioOf('limits', seed))
      .filter(({ faults }) => faults.some(({ type }) => type === 'Leave'));

    expect(leaving.length).toBeGreaterThan(0);
    expect(leaving.filter(({ workload }) => workload.finalRequests !== undefined)).toEqual([]);
  });

  it('has every profile within its first 150 seeds', () => {
    expect(new Set(seeds(150).map(profileOfSeed))).toEqual(new Set(profileNames));
  });

  it.each([2, 64, 65])('has every profile in a shard of %i, too', (shards) => {
    expect(new Set(seeds(2_000, shards).map(profileOfSeed)).size).toBe(profileNames.length);
  });

  it.each<[string, (scenario: KeyValueScenario) => unknown]>([
    ['ranges', ({ settings }) => settings.ranges],
    ['threads', ({ settings }) => settings.threads],
    ['backups', ({ settings }) => settings.backups],
    ['yielding transactions', ({ settings }) => settings.transactions?.yielding],
    ['cold keys', ({ settings }) => settings.node.maxKeyBytesInMemory !== undefined],
    ['faults of one type of message', ({ faults }) => faults.some(({ type }) => type === 'MessageFault')],
    ['tiny limits', ({ settings }) => settings.tinyLimits],
    ['scans in scripts', ({ settings }) => settings.sideClients?.includes('buckets')],
    ['erasures', ({ settings }) => settings.sideClients?.includes('erasures')],
    ['entities', ({ settings }) => settings.entities],
    ['entities beside ranges', ({ settings }) => settings.entities && settings.ranges],
    ['faults at steps', ({ faults }) => rulesIn(faults).length],
  ])('has %s within its first 40 seeds', (_name, has) => {
    expect(FIRST.slice(0, 40).some(has)).toBe(true);
  });

  it.each<[string, (settings: KeyValueScenario['settings']) => unknown]>([
    ['an entity was erased', ({ sideClients }) => sideClients?.includes('diaries')],
    ['a shared commit lost its coordinator', ({ commitStrikes }) => commitStrikes],
    ['a member met the move of its range', ({ sideClients }) => sideClients?.includes('splits')],
    ['an upgrade was finalized', ({ upgrade }) => upgrade],
    ['new data refused for want of disk space', ({ fillsHeaps }) => fillsHeaps],
  ])('reaches "%s" with the seeds that aim at it', (goal, aims) => {
    const aimed = FIRST.filter(({ settings }) => aims(settings)).sort((a, b) => a.nodes - b.nodes);

    expect(aimed.some((each) => goal in run(each).reached)).toBe(true);
  });

  it.each<[string, (settings: KeyValueScenario['settings']) => unknown]>([
    ['faults in their commits', ({ commitStrikes }) => commitStrikes],
    ['splits', ({ sideClients }) => sideClients?.includes('splits')],
  ])('has bursts with %s in most seeds with transactions', (_, has) => {
    const all = FIRST.filter(({ settings }) => settings.transactions);

    expect(all.filter(({ settings }) => has(settings)).length).toBeGreaterThan(all.length / 2);
  });

  it('hosts no entities where --threads adds threads', () => {
    const hosting = FIRST.filter(
      ({ settings }) => settings.entities ?? settings.sideClients?.includes('diaries'),
    );
    const threaded = hosting.map((each) => withThreads(each, 2));
    const both = threaded.map((each) => ({ ...each, settings: { ...each.settings, entities: true } }));

    expect(new Set(threaded.map((each) => parseScenario(each).ok))).toEqual(new Set([true]));
    expect(new Set(both.map((each) => parseScenario(each).ok))).toEqual(new Set([false]));
  });

  it('overwrites a configuration within its first 150 seeds', () => {
    const planned = FIRST.filter(({ faults }) => faults[0]?.type === 'Join' && faults[5]?.type === 'Split');

    expect(planned.toReversed().some((each) => 'configuration truncated' in run(each).reached)).toBe(true);
  });

  it('gives scenarios that the schema takes', () => {
    expect(FIRST.map((scenario) => parseScenario(scenario)).filter(({ ok }) => !ok)).toEqual([]);
  });

  it('has mostly short storms, and some long ones', () => {
    const paces = FIRST.map(pacesOf);

    expect(paces.filter((each) => each < 24).length).toBeGreaterThan(FIRST.length / 2);
    expect(Math.max(...paces)).toBeGreaterThan(64);
  });

  it('keeps the destroyed disks of a profile in a short run', () => {
    for (const { seed, faults } of FIRST) {
      const whole = scenarioOf(profileOfSeed(seed), seed);

      expect(new Set(destroyed(faults))).toEqual(new Set(destroyed(whole.faults)));
    }
  });

  it('has clients that work until the calm, asks every node then, and ends without waiting', () => {
    const drawn = FIRST.find(
      ({ seed, nodes }) => profileOfSeed(seed) === 'snapshots' && nodes >= 3,
    ) as KeyValueScenario;
    // A run waits for the end of the sessions that side clients leave open.
    const scenario = { ...drawn, settings: { ...drawn.settings, sideClients: [] } };
    const askedAtMs: number[] = [];
    const askedInCalm = new Set<number>();
    const ignore = (): void => undefined;

    const { verdict, virtualMs } = run(scenario, {
      observer: (nowUs) => ({
        started: ignore,
        synced: ignore,
        crashed: ignore,
        stepped(node, _before, { events }) {
          if (!events.some(({ type }) => type === 'RequestReceived')) return;
          askedAtMs.push(nowUs() / 1_000);
          if (nowUs() / 1_000 > scenario.calm.atMs) askedInCalm.add(node);
        },
      }),
    });

    const tenths = new Set(askedAtMs.map((ms) => Math.floor((10 * ms) / scenario.calm.atMs)));
    expect(verdict).toBe('valid');
    expect([...tenths].filter((tenth) => tenth < 10)).toHaveLength(10);
    expect(askedInCalm.size).toBeGreaterThanOrEqual(scenario.calm.heal === 'all' ? scenario.nodes : 2);
    expect(virtualMs).toBeLessThan(2 * scenario.calm.atMs);
  });
});

describe.each(['rounds', 'slow-network', 'steps'])('the profile %s', (profile) => {
  const scenarios = seeds(40).map((seed) => scenarioOf(profile, seed));

  it('meets transactions, ranges and changes of members', () => {
    expect(scenarios.some(({ settings }) => settings.transactions)).toBe(true);
    expect(scenarios.some(({ settings }) => settings.ranges)).toBe(true);
    expect(scenarios.some(({ faults }) => faults.some(changesMembers))).toBe(true);
  });

  it('sets the wall clocks of a minority at most, and only by listed faults', () => {
    for (const { nodes, faults } of scenarios) {
      const set = new Set(
        faults.flatMap((fault) => (fault.type === 'ClockJump' ? [JSON.stringify(fault.target)] : [])),
      );

      expect(set.size).toBeLessThanOrEqual(Math.max(1, (nodes - 1) >>> 1));
      expect(rulesIn(faults).flatMap(({ disruptions }) => disruptions)).not.toContain('wall clock jump');
    }
  });
});
