import { describe, expect, it } from 'vitest';
import { parseScenario, runSystem, type Assumptions, type Fault } from '../../../sim/index.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { pinFaults } from '../../../sim/system/pin.js';
import { drawLogarithmic, streamOf } from '../../../sim/world/chance.js';
import { ECHO, observing, PINGS, quiet, seeds, systemOf, TELLER } from './small-systems.js';

const assuming = (assumes: Assumptions, nodes = [3]) => systemOf(TELLER, { ...PINGS, assumes, nodes });
const ofAllProfiles = (system: ReturnType<typeof systemOf>, count: number) =>
  [system, ...(system.profiles ?? []).filter(({ name }) => name !== 'losses')].flatMap((one) =>
    seeds(count).map((seed) => one.storm(seed)),
  );
const typesOf = (faults: readonly Fault[]) => new Set(faults.map(({ type }) => type));

describe('the storms of a system', () => {
  it.each([[1], [2], [5]])('are scenarios that pass the schema, with %i nodes', (nodes) => {
    const system = assuming({ disks: 'empty or older', clockJumps: 'any' }, [nodes]);
    const scenarios = [
      ...ofAllProfiles(system, 8),
      ...seeds(16).map((seed) => pinFaults(system, system.storm(seed))),
    ];

    const problems = scenarios.flatMap((scenario) => {
      const parsed = parseScenario(JSON.parse(JSON.stringify(scenario)), systemsOf(system));
      return parsed.ok ? [] : parsed.problems;
    });

    expect(problems).toEqual([]);
  });

  it('last in proportion to its pace', () => {
    const lengthsAt = (paceMs: number) =>
      seeds(16).map(
        (seed) => systemOf(ECHO, { ...PINGS, paceMs: () => paceMs }).storm(seed).calm.atMs / paceMs,
      );

    const lengths = [...lengthsAt(10), ...lengthsAt(60_000)];

    expect(lengths.filter((paces) => paces < 4 || paces > 50)).toEqual([]);
  });

  it('are not shortened by clients that hardly pause', () => {
    const hasty = systemOf(ECHO, {
      clients: { ask: () => 'ping', workload: { operationsPerClient: 30, thinkMs: 1 } },
    });

    expect(hasty.storm(1).calm.atMs).toBe(systemOf(ECHO, PINGS).storm(1).calm.atMs);
  });

  it.each([
    [{}, ['all']],
    [{ majorityAnswers: true }, ['all', 'quorum']],
  ])('with %j heal %j', (assumes, heals) => {
    const system = chooseProfile(assuming(assumes), 'storm');

    expect(new Set(seeds(10).map((seed) => system.storm(seed).calm.heal))).toEqual(new Set(heals));
  });

  it('draw every doubling of a length about equally often', () => {
    const stream = streamOf(1, 'test');
    const drawn = seeds(4_000).map((counter) => drawLogarithmic(stream, 1, 1_023, counter));

    const counts = seeds(10).map((bits) => drawn.filter((value) => 32 - Math.clz32(value) === bits).length);

    expect(counts.filter((count) => count < 320 || count > 480)).toEqual([]);
  });

  it('repeat messages, but not without end where each is answered', () => {
    const system = systemOf({
      initial: {},
      start: (_own, { node, sendToNode }) => node === 1 && sendToNode(2, { to: 'one' }),
      receive: (_own, ball, { from, sendToNode }) => sendToNode(from, ball),
    });
    const scenario = quiet(system);
    const network = { ...scenario.network, minDelayUs: 1_000, maxDelayUs: 20_000, duplicateChance: 300_000 };

    const { felt, excuse } = runSystem(system, {
      ...scenario,
      network,
      budgets: { ...scenario.budgets, maxEvents: 50_000 },
    });

    expect(felt['message repeated']).toBeGreaterThan(3);
    expect(excuse).toBeUndefined();
  });

  it('go on for a system whose timers are slower than its pace says', () => {
    const system = systemOf({
      initial: {},
      start: (_own, { after }) => after(30_000, { to: 'one' }),
      receive: () => expect.unreachable(),
    });

    expect(runSystem(system, quiet(system)).failure?.atUs).toBeGreaterThan(29_000_000);
  });

  it('let timers of different nodes fire on a common tick', () => {
    const system = systemOf({
      initial: {},
      start: (_own, { node, after }) => after(10 * node, { to: 'one' }),
    });
    const scenario = quiet(system);
    const times: number[] = [];

    runSystem(
      system,
      { ...scenario, host: { ...scenario.host, timerTickMs: 40 } },
      observing((nowUs) => ({ stepped: () => times.push(nowUs()) })),
    );

    expect(times).toEqual([40_000, 40_000, 40_000]);
  });
});

describe('without assumptions', () => {
  it('clocks drift by at most 1 %, only wall clocks jump, and disks are kept', () => {
    const scenarios = ofAllProfiles(assuming({}), 40);
    const faults = scenarios.flatMap((scenario) => scenario.faults);

    expect(Math.max(...scenarios.map(({ clocks }) => clocks.maxDriftPpm))).toBe(10_000);
    expect(
      Math.max(...faults.map((fault) => (fault.type === 'ClockDrift' ? Math.abs(fault.driftPpm) : 0))),
    ).toBe(10_000);
    expect(new Set(faults.flatMap((fault) => (fault.type === 'ClockJump' ? fault.monotonicMs : [])))).toEqual(
      new Set([0]),
    );
    for (const type of ['ClockFreeze', 'SwapDisk', 'BitRot', 'LoseDisk', 'LowDisk'])
      expect(typesOf(faults)).not.toContain(type);
  });
});

describe('a system that assumes', () => {
  it('more drift and any jumps gets them', () => {
    const scenarios = ofAllProfiles(assuming({ clockDriftPercent: 10, clockJumps: 'any' }), 20);

    expect(Math.max(...scenarios.map(({ clocks }) => clocks.maxDriftPpm))).toBe(100_000);
    expect(typesOf(scenarios.flatMap(({ faults }) => faults))).toContain('ClockFreeze');
  });

  it('a bound on the error of clocks never reads one that is further off', () => {
    const system = assuming({ maxClockErrorMs: 20 });
    let worstMs = 0;

    for (const seed of seeds(16)) {
      runSystem(
        system,
        system.storm(seed),
        observing((nowUs) => ({
          stepped: (_node, _before, { now }) =>
            (worstMs = Math.max(worstMs, Math.abs(now.wall - 1_750_000_000_000 - nowUs() / 1_000))),
        })),
      );
    }

    expect(worstMs).toBeGreaterThan(2);
    expect(worstMs).toBeLessThanOrEqual(20);
  });

  it.each([
    [{}, 3],
    [{ maxDown: 'minority' }, 1],
    [{ maxDown: 0 }, 0],
  ] as const)('%j has at most %i nodes down', (assumes, most) => {
    const system = assuming(assumes);
    let worst = 0;

    for (const one of [system, chooseProfile(system, 'crashes'), chooseProfile(system, 'slow-disks')]) {
      for (const seed of seeds(one === system ? 16 : 8)) {
        const down = new Set<number>();
        runSystem(
          system,
          one.storm(seed),
          observing(() => ({
            started: (node) => down.delete(node),
            crashed: (node) => (worst = Math.max(worst, down.add(node).size)),
          })),
        );
      }
    }

    expect(worst).toBe(most);
  });

  it.each([
    [false, true],
    [true, false],
  ])('linksKeepOrder: %s sees a message out of order: %s', (linksKeepOrder, isSeen) => {
    const system = assuming({ linksKeepOrder, maxDown: 0 });
    let wasSeen = false;

    for (const seed of seeds(16)) {
      const last = new Map<string, number>();
      runSystem(
        system,
        system.storm(seed),
        observing(() => ({
          stepped(node, _before, { events }) {
            for (const event of events) {
              if (event.type !== 'MessageReceived') continue;
              wasSeen ||= event.message.number <= (last.get(`${event.from}>${node}`) ?? 0);
              last.set(`${event.from}>${node}`, event.message.number);
            }
          },
        })),
      );
    }

    expect(wasSeen).toBe(isSeen);
  });

  it.each(['empty', 'older'] as const)('%s disks gets them, on one node of three', (disks) => {
    const system = assuming({ disks });
    const forgetful = seeds(8).map((seed) => {
      const [durable, nodes] = [new Map<number, number>(), new Set<number>()];
      runSystem(
        system,
        system.storm(seed),
        observing(() => ({
          synced: (node, writes) =>
            writes.forEach(
              ({ changes: [change] }) => change?.type === 'Put' && durable.set(node, change.value.told),
            ),
          started(node, { stored }) {
            if ((stored[0]?.value.told ?? 0) < (durable.get(node) ?? 0)) nodes.add(node);
          },
        })),
      );
      return nodes.size;
    });

    expect(Math.max(...forgetful)).toBe(1);
  });

  it.each([
    [{ clockDriftPercents: 1 }, 'Did you mean "clockDriftPercent"'],
    [{ clockDriftPercent: -1 }, 'a number from 0 to 90'],
    [{ maxDown: 'some' }, 'or "minority"'],
    [{ disks: 'lost' }, 'one of "kept"'],
    [{ maxClockErrorMs: 5, clockJumps: 'wall' }, 'they cannot jump'],
  ])('%j is refused', (assumes, words) => {
    expect(() => assuming(assumes as Assumptions)).toThrow(words);
  });
});

describe('a fault that cannot act on a system', () => {
  const system = systemOf(ECHO, PINGS);
  const window = { atMs: 10, untilMs: 20 };
  const idle: Fault[] = [
    { type: 'LowDisk', ...window, target: { node: 1 } },
    { type: 'Crash', ...window, target: { leaderOf: 1 } },
    { type: 'Leave', atMs: 10, node: 1, stopAfterMs: 0 },
    { type: 'HandOver', atMs: 10, node: 1, downMs: 5 },
  ];

  it.each([...idle, { type: 'Upgrade', atMs: 10, downMs: 5, node: 1, version: 1 }])(
    'is refused in a file: $type',
    (fault) => {
      expect(parseScenario({ ...quiet(system), faults: [fault] }, systemsOf(system)).ok).toBe(false);
    },
  );

  it.each(idle)('is not counted as injected: $type', (fault) => {
    const { felt } = runSystem(system, quiet(system, { faults: [fault] }));

    expect(Object.keys(felt).filter((name) => name.endsWith('struck'))).toEqual([]);
  });
});
