import { describe, expect, it } from 'vitest';
import { profileNames, profileOfSeed, scenarioOf, type ProfileName } from '../../../sim/faults/profiles.js';
import { parseScenario } from '../../../sim/faults/schema.js';
import { stormScenario } from '../../../sim/key-value/storm.js';

const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8];

function kindsOf(name: ProfileName): readonly string[] {
  const kinds = SEEDS.flatMap((seed) => scenarioOf(name, seed).faults.map(({ type }) => type));
  return [...new Set(kinds)].sort();
}

describe('a profile', () => {
  it.each(profileNames.map((name) => [name]))('%s gives scenarios that the schema takes', (name) => {
    const parsed = SEEDS.map((seed) => parseScenario(scenarioOf(name, seed)));

    expect(parsed.filter(({ ok }) => !ok)).toEqual([]);
  });

  it('that nobody knows is refused, with the nearest and all names', () => {
    expect(() => scenarioOf('partition', 1)).toThrow(
      /Did you mean "partitions"\? All: calm, storm, partitions/,
    );
  });

  it('storm is the storm of a seed', () => {
    expect(scenarioOf('storm', 7)).toEqual(stormScenario(7));
  });

  it.each<[ProfileName, readonly string[]]>([
    ['calm', []],
    ['partitions', ['Bridge', 'Deafen', 'Flap', 'Isolate', 'Lag', 'Mute', 'Partial', 'Split']],
    ['crashes', ['Blackout', 'Crash', 'CrashAtWrite', 'CrashLoop', 'TornWrite']],
    ['slow-disks', ['FailSync', 'FullDisk', 'SlowDisk', 'StuckDisk']],
    ['clocks', ['ClockDrift', 'ClockFreeze', 'ClockJump', 'Pause']],
    ['churn', ['Crash', 'CrashLoop', 'Pause', 'Upgrade']],
    ['lossy-network', ['Lag', 'SlowLink', 'Squall', 'Throttle']],
    ['blackouts', ['Blackout']],
    ['hot-locks', ['Crash', 'Deafen', 'HandOver', 'Isolate', 'Lag', 'Mute', 'Pause']],
  ])('%s draws its own kinds of fault alone', (name, kinds) => {
    expect(kindsOf(name)).toEqual(kinds);
  });

  it('does to sizes what its name says', () => {
    expect(scenarioOf('idle', 1).workload.clients).toBe(0);
    expect(scenarioOf('big', 1).workload.clients).toBe(60);
    expect(scenarioOf('hot-sequences', 1).settings).toMatchObject({
      services: 100,
      serviceKind: 'sequences',
    });
    expect(SEEDS.map((seed) => scenarioOf('five-nodes', seed).nodes)).toEqual(SEEDS.map(() => 5));
  });

  it('losses destroys the disks of a minority in every seed', () => {
    for (const seed of SEEDS) {
      const { nodes, faults } = scenarioOf('losses', seed);

      const lost = faults.filter(({ type }) => type === 'BitRot' || type === 'LoseDisk');

      expect(lost).toHaveLength((nodes - 1) >>> 1);
    }
  });
});

describe('the default sweep', () => {
  const seeds = (count: number, step = 1): readonly number[] =>
    Array.from({ length: count }, (_, i) => 1 + i * step);
  const met = (picked: readonly number[]): ReadonlySet<ProfileName> => new Set(picked.map(profileOfSeed));

  // These are added to the scenarios of others.
  const added = ['cold-keys', 'short-commits', 'yielding', 'backups', 'range-backups', 'threads'];
  const later = ['ranges', 'range-transactions', 'placement'];
  const inTurn = profileNames.filter((name) => ![...added, ...later].includes(name));

  it('gives a quarter of the later seeds to ranges and placement, but none that the bug bank has on record', () => {
    const taken = seeds(3_150).filter((seed) => later.includes(profileOfSeed(seed)));

    expect(taken.length / 3_000).toBeCloseTo(0.25, 1);
    expect(taken.filter((seed) => seed <= 150 || [963, 1_814, 1_865].includes(seed))).toEqual([]);
    expect(scenarioOf('all', taken[0] as number).settings.ranges).toBeDefined();
  });

  it('gives threads to a quarter of the later seeds, but to none that the bug bank has on record', () => {
    const taken = seeds(550).filter((seed) => scenarioOf('all', seed).settings.threads !== undefined);
    const recorded = [963, 1_814, 1_865, 6_119];

    expect(taken.length / 400).toBeCloseTo(0.25, 1);
    expect(taken[0]).toBeGreaterThan(150);
    expect(recorded.filter((seed) => scenarioOf('all', seed).settings.threads !== undefined)).toEqual([]);
  });

  it('takes turns at all profiles, each at least twice within 150 seeds', () => {
    const times = new Map<ProfileName, number>();
    for (const seed of seeds(150)) times.set(profileOfSeed(seed), (times.get(profileOfSeed(seed)) ?? 0) + 1);

    expect([...times.keys()].sort()).toEqual([...inTurn].sort());
    expect(Math.min(...times.values())).toBeGreaterThanOrEqual(2);
  });

  it('meets all of them in every shard, too', () => {
    for (const shards of [2, 64, 65])
      expect(met(seeds(2_000, shards)).size).toBe(inTurn.length + later.length);
  });

  it('gives the scenario of the profile whose turn it is, most of them at half their length', () => {
    for (let seed = 1; seed <= 150; seed += 1) {
      const name = profileOfSeed(seed);
      const [given, whole] = [scenarioOf('all', seed), scenarioOf(name, seed)];
      const isShort = !['storm', 'membership'].includes(name) && whole.calm.atMs > 20_000;

      const { shortCommits, maxKeyBytesInMemory, hotRevisions } = given.settings.node;
      expect([shortCommits === 1, maxKeyBytesInMemory !== undefined]).toEqual([
        seed % 2 === 0,
        seed % 8 === 0,
      ]);
      expect(given.settings).toEqual({
        ...whole.settings,
        node: { ...whole.settings.node, shortCommits, maxKeyBytesInMemory, hotRevisions },
      });
      expect(given.calm.atMs).toBe(isShort ? Math.floor(whole.calm.atMs / 2) : whole.calm.atMs);
      expect(parseScenario(given).ok).toBe(true);
      if (!isShort && seed % 2 === 1) expect(given).toEqual(whole);
    }
  });
});
