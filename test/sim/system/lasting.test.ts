import { assert, describe, expect, it } from 'vitest';
import {
  eventually,
  parseScenario,
  runSystem,
  workloads,
  type AnySystem,
  type Cluster,
  type Operation,
  type Scenario,
} from '../../../sim/index.js';
import { withoutLasting, type LastingCondition } from '../../../sim/scenario/lasting.js';
import {
  breachOfNoWorse,
  LEADERS_SETTLE,
  NO_WORSE,
  Readiness,
  READY,
} from '../../../sim/system/lasting-laws.js';
import { shrinkRun } from '../../../sim/shrink/run.js';
import { formOf } from '../../../sim/system/form-of.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { ECHO, PINGS, quiet, systemOf, TELLER, type AnyActor, type Rest } from '../search/small-systems.js';
import { deputies, FLAPPING, STRICT, under } from './lasting-systems.js';

type Seen = Cluster<{ actors: { one: Record<'waiting' | 'told', number> } }, unknown>;

const SLOW: LastingCondition = { type: 'slow', delayMs: 60 };
const ALL: LastingCondition[] = [
  ...(['load', 'down', 'deaf', 'mute', 'stuck disk', 'cut link'] as const).map((type) => ({ type })),
  SLOW,
  { type: 'slow disk', delayMs: 60 },
  { type: 'lossy link', lossChance: 500_000 },
  ...(['cut', 'crash', 'pause'] as const).map((by) => ({ ...FLAPPING, by })),
];

function run(habits: Parameters<typeof deputies>[0], rest: Rest, condition: LastingCondition) {
  const system = deputies(habits, rest);
  return runSystem(system, under(system, condition));
}

describe('the laws', () => {
  // Node 1 calls itself the leader after each start.
  it.each(ALL.filter((each) => !('by' in each && each.by === 'crash')))(
    'hold in a correct system under %j',
    (condition) => {
      const report = run({}, { assumes: STRICT }, condition);

      expect(report.failure).toBeUndefined();
      expect(report.effects).toHaveProperty(`lasting ${condition.type}`, 1);
    },
  );

  const breaches = [
    [
      LEADERS_SETTLE,
      { forgives: true },
      FLAPPING,
      /cut off for 120 ms of every 240 ms, the cluster got a new leader \d times/,
    ],
    [
      NO_WORSE,
      { patienceMs: 200 },
      SLOW,
      /take 60 ms longer, \d+ operations succeeded|operations took more than/,
    ],
    [
      NO_WORSE,
      { patienceMs: 200 },
      { type: 'slow disk', delayMs: 30 },
      /of \d+ operations took more than 45 ms/,
    ],
    [
      READY,
      { patienceMs: Infinity },
      { type: 'deaf' },
      /^while node 1 \(the leader\) is deaf, clients still wait/,
    ],
    [READY, { patienceMs: Infinity }, { type: 'mute' }, /no final answer from node 2, 3/],
    [READY, { patienceMs: Infinity }, { type: 'stuck disk' }, /the disk of node 1 \(the leader\) is stuck/],
  ] as const;

  it.each(breaches)('"%s" fails a system that has promised it: %j', (law, habits, condition, words) => {
    const { failure } = run(habits, { assumes: STRICT }, condition);

    expect(failure?.property).toBe(law);
    expect(failure?.detail).toMatch(words);
  });

  it.each(breaches)('"%s" leaves any other system untested: %j', (law, habits, condition) => {
    const { verdict, excuse } = run(habits, {}, condition);

    expect(verdict).toBe('unknown');
    expect(excuse).toMatch(new RegExp(`"${law}" does not hold: while.*lastingFaults: false`, 's'));
  });

  it('may be accepted, and are not measured in a system without a leader', () => {
    const accept = { [LEADERS_SETTLE]: 'known', [NO_WORSE]: 'known' };

    expect(run({ forgives: true }, { accept }, FLAPPING)).toMatchObject({
      verdict: 'valid',
      accepted: { [LEADERS_SETTLE]: 1 },
    });
    expect(run({ patienceMs: 200 }, { leads: undefined } as never, SLOW).verdict).toBe('valid');
  });

  it('hold `majorityAnswers` to its promise, unless a cut link leaves no healthy majority', () => {
    const rest = { assumes: { majorityAnswers: true } };
    const everyone: AnyActor = {
      initial: {},
      request(own, _request, token, { nodes, sendToNode }) {
        own[token] = 0;
        // Each node needs the link between the two others.
        for (const to of nodes) sendToNode(to, { to: 'one', type: 'Pass', token, hops: 2, via: [] });
      },
      receive(own, { token, hops, via }, { node, nodes, from, sendToNode, reply }) {
        const way = [...via, from];
        const next = hops === 1 ? way[0] : nodes.find((each) => each !== node && !way.includes(each));
        if (hops === 0) return (own[token] += 1) === 2 ? reply(token, 'done') : undefined;
        if (from !== node) sendToNode(next, { to: 'one', type: 'Pass', token, hops: hops - 1, via: way });
      },
    };
    const system = systemOf(everyone, { ...PINGS, ...rest });

    expect(run({ patienceMs: Infinity }, rest, { type: 'deaf' }).failure?.property).toBe(READY);
    expect(runSystem(system, under(system, { type: 'deaf' })).failure?.property).toBe(READY);
    expect(runSystem(system, under(system, { type: 'cut link' })).verdict).toBe('valid');
  });

  it('let a slow leader answer, if only a leader does', () => {
    const boss: AnyActor = {
      initial: {},
      start: (own, { node }) => void (own.leads = node === 1),
      request: (own, _request, token, { reply }) => (own.leads ? reply(token, 'done') : undefined),
    };
    const system = systemOf(boss, { ...PINGS, assumes: STRICT, leads: ({ actors }) => actors.one.leads });

    expect(runSystem(system, under(system, SLOW)).failure).toBeUndefined();
  });

  it('do not compare with a node that may not be down', () => {
    expect(run({ patienceMs: 200 }, { assumes: { ...STRICT, maxDown: 0 } }, SLOW).failure).toBeUndefined();
  });

  it('take uniform slowness, quick refusals and a twin that does not work for no breach', () => {
    const service = (ms: number, successes = 40) => ({ waitsMs: Array(40).fill(ms), successes });

    expect(breachOfNoWorse(service(300), 50, () => service(5))).toMatch(
      /40 of 40 operations took more than 60 ms/,
    );
    expect(breachOfNoWorse(service(5, 5), 50, () => service(5))).toMatch(
      /5 operations succeeded in time, but 40/,
    );
    expect(breachOfNoWorse(service(300), 50, () => service(200))).toBeUndefined();
    expect(breachOfNoWorse(service(300), 50, () => service(5, 20))).toBeUndefined();
    expect(breachOfNoWorse(service(300, 0), 50, () => service(5, 3))).toBeUndefined();
    expect(breachOfNoWorse(service(5), 50, () => expect.unreachable())).toBeUndefined();
  });

  it('let one end of a cut link be unready, but not both of three nodes, and no other node', () => {
    const breach = (size: number, ...unready: number[]) => {
      const readiness = new Readiness();
      readiness.see([1, 2, 3] as never, (node) => (unready.includes(node) ? 'no leader' : undefined));
      return readiness.breach(size, [1, 2]);
    };

    expect([breach(3, 1), breach(5, 1, 2)]).toEqual([undefined, undefined]);
    expect(breach(3, 1, 2)).toBe('node 1 is not ready: no leader; node 2 is not ready: no leader');
    expect(breach(3, 3)).toBe('node 3 is not ready: no leader');
  });
});

describe('an eventually', () => {
  /** Is calm when it has had no request for 200 ms. With `restarts: false`, a request does not postpone that. */
  const archive = (restarts: boolean): AnyActor => ({
    initial: { waiting: 0, newest: 0 },
    request(own, _request, token, { after, reply }) {
      own.waiting += 1;
      if (restarts || own.waiting === 1) after(200, { to: 'one', type: 'Pass', number: (own.newest += 1) });
      reply(token, 'done');
    },
    receive: (own, { number }) => void (number === own.newest && (own.waiting = 0)),
  });
  const isFresh = ({ up }: Seen) => up.every(({ state }) => state.actors.one.waiting < 20);
  const load = (restarts: boolean, underLoad: boolean) => {
    const system = systemOf(archive(restarts), {
      clients: { ask: () => 'write', node: () => 1, workload: { clients: 2 } },
      properties: ({ eventually }) => [eventually('is fresh', isFresh, { underLoad })],
    });
    return { system, report: runSystem(system, under(system, { type: 'load' })) };
  };

  it('must hold under load only if it is marked', () => {
    expect(load(true, true).report.failure).toMatchObject({
      property: 'is fresh',
      detail: expect.stringMatching(/under load/),
    });
    expect(load(true, false).report.verdict).toBe('valid');
    expect(load(false, true).report.verdict).toBe('valid');
  });

  it('that is marked says so if no run had load', () => {
    const { system, report } = load(false, true);
    const doubt = ({ doubts = {} }) =>
      Object.entries(doubts).find(([text]) => text.includes('under load'))?.[1];

    expect([doubt(report), doubt(runSystem(system, quiet(system)))]).toEqual([1, 0]);
  });

  it('refuses a mark that is no boolean', () => {
    expect(() => eventually('x', () => true, { underLoad: 1 as never })).toThrow('{ underLoad: true }');
  });

  it('must hold again while a fault lasts', () => {
    const properties: Rest['properties'] = ({ eventually }) => [
      eventually(
        'all follow',
        ({ up, healed }) => healed.length === 3 || up.every(({ state }) => state.actors.one.follows),
      ),
    ];

    expect(run({}, { properties, assumes: STRICT }, { type: 'deaf' }).failure?.property).toBe('all follow');
    expect(run({}, { properties }, { type: 'deaf' }).failure).toMatchObject({
      property: 'all follow',
      detail: expect.stringMatching(/3000 ms after the load ended.*lastingFaults: false/s),
    });
  });

  /** A run in which the check holds at these times after the beginning of the fault. */
  const holding = (holds: (sinceMs: number) => boolean) =>
    run(
      {},
      {
        properties: ({ eventually }) => [
          eventually(
            'p',
            ({ faults: [fault], nowMs }) => fault === undefined || holds(nowMs - fault.sinceMs),
          ),
        ],
      },
      { type: 'deaf' },
    );

  it('gets the whole time limit for that', () => {
    expect(holding((sinceMs) => sinceMs > 3_600).verdict).toBe('valid');
  });

  it('must then stay true', () => {
    expect(holding((sinceMs) => sinceMs % 400 < 300).failure?.property).toBe('p');
  });
});

describe('the twin with the node down', () => {
  const isDown = ({ faults }: Seen) => faults.some(({ type }) => type === 'down');
  const twin = (rest: Rest) => {
    const system = deputies({ patienceMs: 200 }, { assumes: STRICT, ...rest });
    return { system, scenario: under(system, SLOW) };
  };

  it('fails the run if an invariant breaks there, and is the scenario that is shrunk', () => {
    const { system, scenario } = twin({
      properties: ({ always }) => [always('none is down', (cluster) => !isDown(cluster))],
    });

    expect(runSystem(system, scenario).failure).toMatchObject({
      property: 'none is down',
      detail: expect.stringContaining('in the same run with node 1 down'),
    });
    expect(shrinkRun(system, scenario, { maxRuns: 3 })?.failure.detail).not.toContain('in the same run');
  });

  it('fails the run if the machine throws there', () => {
    const { system, scenario } = twin({});
    const uncheckedMachineOf = formOf(system).shrinking.uncheckedMachineOf as AnySystem['machineOf'];
    const throwing: AnySystem['machineOf'] = (each) => (node, version) => ({
      ...uncheckedMachineOf(each)(node, version),
      step: () => assert.fail('only in the twin'),
    });
    const broken = { ...system, uncheckedMachineOf: throwing };

    expect(runSystem(broken, scenario).failure).toMatchObject({
      property: 'the machine throws nothing',
      isOfTwin: true,
    });
  });

  it('fails the run if its history is wrong', () => {
    let wasDown = false;
    const wrong = { verdict: 'invalid', failure: { property: 'history', detail: '', atUs: 0 } } as const;
    const { system, scenario } = twin({
      properties: ({ always }) => [always('looks', (cluster) => ((wasDown ||= isDown(cluster)), true))],
      clients: {
        ask: () => 'serve',
        workload: { clients: 2, clientTimeoutMs: 400 },
        judge: () => (wasDown ? wrong : { verdict: 'valid', failure: undefined }),
      },
    });

    expect(runSystem(system, scenario).failure).toMatchObject({ property: 'history', isOfTwin: true });
  });

  it('need not make an `eventually` true while the node is down', () => {
    const { system, scenario } = twin({
      properties: ({ eventually }) => [eventually('none is down', (cluster) => !isDown(cluster))],
    });

    expect(runSystem(system, scenario).failure?.property).toBe(NO_WORSE);
  });
});

describe('a check', () => {
  function seen(scenarioOf: (system: AnySystem) => Scenario) {
    const all: Seen[] = [];
    const counts: number[][] = [];
    const system = systemOf(TELLER, {
      ...PINGS,
      properties: ({ always }) => [
        always('looks', (cluster) => {
          const { sent, faults, nowMs, up } = cluster;
          const told = up.find(({ id }) => id === 1)?.state.actors.one.told ?? 0;
          counts.push([
            told,
            sent({ type: 'Note', from: 1, to: 2 }),
            sent({ from: 1 }),
            sent({ sinceMs: nowMs + 1 }),
            sent({ type: 'Other' }),
            faults.length,
          ]);
          return all.push(cluster) > 0;
        }),
      ],
    });
    expect(runSystem(system, scenarioOf(system)).verdict).toBe('valid');
    return { all, counts };
  }

  it('tells a slow node from a healthy one, until the condition ends', () => {
    const { all } = seen((system) => under(system, SLOW));
    const during = all.find(({ faults }) => faults.length > 0) as Seen;

    expect(during.faults).toEqual([
      { type: 'slow', nodes: during.slow, sinceMs: expect.any(Number), isLasting: true },
    ]);
    expect([...during.healed, ...during.slow].sort((a, b) => a - b)).toEqual([1, 2, 3]);
    expect(all.at(-1)).toMatchObject({ faults: [], slow: [], healed: [1, 2, 3] });
  });

  it('sees the faults of a storm while they are active', () => {
    const faults = [
      { type: 'Crash', atMs: 100, untilMs: 900, target: { node: 3 } },
      { type: 'SlowDisk', atMs: 1_000, untilMs: 1_800, target: { node: 2 }, syncMs: 5 },
    ];
    const { all } = seen((system) => quiet(system, { faults } as never));
    const texts = all.map((each) =>
      each.faults.map(({ type, nodes, sinceMs }) => `${type} ${nodes.join()} ${sinceMs}`).join(),
    );

    expect(
      texts.filter(
        (text, i) => text !== texts[i - 1] && (text !== '' || i > texts.lastIndexOf('slow disk 2 1000')),
      ),
    ).toEqual(['down 3 100', 'slow disk 2 1000', '']);
  });

  it('counts the messages that fit its filter', () => {
    const { counts } = seen((system) => quiet(system));
    const [told = 0] = counts.at(-1) ?? [];

    expect(told).toBeGreaterThan(5);
    expect(counts.at(-1)).toEqual([told, told, 2 * told, 0, 0, 0]);
  });

  it('is refused a filter with an unknown field', () => {
    const system = systemOf(ECHO, {
      properties: ({ always }) => [always('few', ({ sent }) => sent({ since: 3 } as never) < 9)],
    });

    expect(runSystem(system, quiet(system)).failure?.detail).toMatch(/takes only \{ type/);
  });
});

describe('the run', () => {
  it('keeps a failure that it has without the condition', () => {
    const judge = (history: readonly unknown[]) =>
      history.length < 60
        ? ({ verdict: 'invalid', failure: { property: 'early', detail: '', atUs: 0 } } as const)
        : ({ verdict: 'valid', failure: undefined } as const);
    const system = systemOf(ECHO, {
      clients: { ask: () => 1, judge, workload: { clients: 3, thinkMs: 100 } },
    });
    const scenario = under(system, SLOW);

    expect(runSystem(system, scenario).failure?.property).toBe('early');
    expect(runSystem(system, scenario)).toEqual(runSystem(system, withoutLasting(scenario)));
  });

  it('has a history with rising numbers, and only its last reads are final', () => {
    let history: readonly Operation<string | number[], unknown>[] = [];
    const system = systemOf(ECHO, {
      clients: { ask: (client, number) => [client, number], finalReads: () => ['read'] },
      properties: ({ atEnd }) => [atEnd('looks', (_, all) => (history = all).length > 0)],
    });

    runSystem(system, under(system, SLOW));
    const numbers = history.flatMap(({ input }) => (input[0] === 1 ? Number(input[1]) : []));

    expect(numbers.length).toBeGreaterThan(30);
    expect(numbers).toEqual([...new Set(numbers)].sort((a, b) => a - b));
    expect(history.filter(({ input }) => input === 'read')).toHaveLength(6);
    expect(history.filter(({ client }) => client.startsWith('final'))).toEqual(history.slice(-3));
  });

  it('judges the operations under the condition too', () => {
    const wrapping: AnyActor = {
      initial: { last: 0 },
      request: (own, _request, token, { node, reply }) => reply(token, `${node}-${(own.last += 1) % 30}`),
    };
    const workload = workloads.uniqueIds({
      requests: { generate: () => 'take' },
      results: { generate: (id) => id as string },
    });
    const system = systemOf(wrapping, { workload });
    const scenario = under(system, SLOW);

    expect(runSystem(system, withoutLasting(scenario)).verdict).toBe('valid');
    expect(runSystem(system, scenario).failure).toMatchObject({ lasting: { condition: SLOW } });
  });

  it('is refused if the condition cannot begin', () => {
    const system = deputies();
    const scenario = under(system, FLAPPING);
    const advice = (change: object) => {
      const parsed = parseScenario(JSON.parse(JSON.stringify({ ...scenario, ...change })), systemsOf(system));
      return parsed.ok ? undefined : parsed.problems[0]?.advice;
    };

    expect(advice({})).toBeUndefined();
    expect(advice({ nodes: 2 })).toMatch(/three or more/);
    expect(advice({ calm: { ...scenario.calm, heal: 'quorum' } })).toMatch(/Set calm.heal/);
  });
});
