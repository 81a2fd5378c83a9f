import { describe, expect, it } from 'vitest';
import {
  always,
  explore,
  parseScenario,
  replicatedLog,
  runSystem,
  systemModel,
  workloads,
  type AnySystem,
  type Assumptions,
  type Operation,
  type Scenario,
} from '../../../sim/index.js';
import { chooseProfile } from '../../../sim/system/choose-profile.js';
import { LEADERS_SETTLE } from '../../../sim/system/lasting-laws.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { beginRun } from '../../../sim/system/run.js';
import {
  ECHO,
  observing,
  PINGS,
  quiet,
  seeds,
  systemOf,
  type AnyActor,
  type Rest,
} from '../search/small-systems.js';
import { under } from './lasting-systems.js';

const groups = [
  [1, 2, 3],
  [4, 5, 6],
];
const countsIn = (nodes: readonly number[]): number[] =>
  groups.map((group) => group.filter((node) => nodes.includes(node)).length);

/** Nodes 1 and 4 lead. */
const LEADING: AnyActor = {
  ...ECHO,
  initial: { leads: false },
  start: (own, { node }) => void (own.leads = node % 3 === 1),
};

function shards(one: AnyActor, assumes: Assumptions = {}, rest: Rest = {}): AnySystem {
  return systemOf(one, {
    nodes: [6],
    leads: ({ actors }) => actors.one.leads,
    assumes: { groups, ...assumes },
    ...rest,
  });
}

function worldAfter(system: AnySystem, scenario: Scenario, untilUs = Infinity) {
  const run = beginRun(system, scenario);
  run.advance(untilUs);
  return run.world;
}

function crashedBy(system: AnySystem, faults: Scenario['faults']): number[] {
  const crashed: number[] = [];
  runSystem(
    system,
    quiet(system, { faults }),
    observing(() => ({ crashed: (node) => void crashed.push(node) })),
  );
  return crashed;
}

describe('the faults of a system with groups', () => {
  it('leave a bare majority of each group healed', () => {
    const system = shards(ECHO);
    const calm = { atMs: 10, heal: 'quorum', limitMs: 1_000 } as const;

    const healed = seeds(8).map((seed) =>
      worldAfter(system, quiet(system, { seed, calm }), 10_000).nodes.flatMap(({ id, calm }) =>
        calm ? [id] : [],
      ),
    );

    expect(healed.map(countsIn)).toEqual(seeds(8).map(() => [2, 2]));
  });

  it('stop as many nodes of each group as `maxDown` allows', () => {
    const faults = [1, 2, 4, 5].map(
      (node) => ({ type: 'Crash', target: { node }, atMs: node, untilMs: 50 }) as const,
    );

    expect(crashedBy(shards(ECHO, { maxDown: 'minority' }), faults)).toEqual([1, 4]);
    expect(crashedBy(shards(ECHO, { maxDown: 2 }), faults)).toEqual([1, 2, 4, 5]);
  });

  it('aim at the leader of each group', () => {
    const system = shards(LEADING);
    const crashOf = (leaderOf: number) =>
      ({ type: 'Crash', target: { leaderOf }, atMs: 10, untilMs: 50 }) as const;
    const drawn = seeds(8).flatMap((seed) => chooseProfile(system, 'partitions').storm(seed).faults);
    const parse = (leaderOf: number) =>
      parseScenario(quiet(system, { faults: [crashOf(leaderOf)] }), systemsOf(system));

    expect([1, 2].map((group) => crashedBy(system, [crashOf(group)]))).toEqual([[1], [4]]);
    expect(drawn).toContainEqual(expect.objectContaining({ target: { leaderOf: 2 } }));
    expect(parse(2)).toHaveProperty('scenario');
    expect(JSON.stringify(parse(3))).toContain('a group from 1 to 2');
  });

  it('take the disks of a minority of each group', () => {
    const system = shards(ECHO, { disks: 'empty' });
    const hit = ({ faults }: Scenario, ...types: string[]): number[] =>
      faults.flatMap((fault) => (types.includes(fault.type) && 'node' in fault ? [fault.node] : []));
    const losing = (...nodes: number[]): Scenario =>
      quiet(system, { faults: nodes.map((node) => ({ type: 'LoseDisk', atMs: 1, node })) });

    expect(hit(chooseProfile(system, 'losses').storm(1), 'LoseDisk', 'BitRot')).toEqual([6, 3]);
    expect(Math.max(...seeds(16).flatMap((seed) => countsIn(hit(system.storm(seed), 'SwapDisk'))))).toBe(1);
    expect([losing(1, 4), losing(1, 2)].map((scenario) => system.allows?.(scenario))).toEqual([true, false]);
  });

  it('cut off a minority of each group in a chain', () => {
    const system = shards(ECHO, {}, PINGS);
    const run = beginRun(system, chooseProfile(system, 'chains').storm(1));

    const cuts = seeds(12).map((i) => {
      run.advance(150_000 * i);
      return (run.world as { chain?: { cutOff: number[] } }).chain?.cutOff ?? [];
    });

    expect(new Set(cuts.map((nodes) => countsIn(nodes).join()))).toEqual(new Set(['1,1']));
    expect(new Set(cuts.flat()).size).toBeGreaterThan(2);
  });

  it('crash a node of each group in an exploration', () => {
    const isFound = (a: number, b: number): boolean => {
      const properties = () => [always('one runs', ({ up }) => up.some(({ id }) => id === a || id === b))];
      const assumes = { groups: [[1, 2], [3]], maxDown: 1, linksLose: false, linksKeepOrder: true };
      const model = systemModel(systemOf(ECHO, { assumes, properties }), {
        seed: 1,
        nodes: 3,
        disk: 'slow',
        bounds: { crashes: 2 },
        requests: 0,
      });
      return explore(model, { order: 'breadth', maxStates: 1_000, maxDepth: 10 }).breach !== undefined;
    };

    expect([isFound(1, 3), isFound(1, 2)]).toEqual([true, false]);
  });
});

describe('a lasting condition', () => {
  it('hits the leader of a drawn group, and no node that a small group needs', () => {
    const system = shards(LEADING, { groups: [...groups, [7]] }, { nodes: [7] });

    const hit = seeds(12).map(
      (seed) =>
        (
          worldAfter(system, { ...under(system, { type: 'cut link' }), seed }) as {
            lasting?: { nodes: number[] };
          }
        ).lasting?.nodes ?? [],
    );

    expect(new Set(hit.map((nodes) => `${nodes[0]}: ${countsIn(nodes).join()}`))).toEqual(
      new Set(['1: 2,0', '4: 0,2']),
    );
  });

  it('needs a group of three nodes', () => {
    const system = systemOf(ECHO, {
      nodes: [4],
      assumes: {
        groups: [
          [1, 2],
          [3, 4],
        ],
      },
    });

    expect(chooseProfile(system, 'lasting').storm(1).calm.lasting).toBeUndefined();
  });

  it('counts the new leaders of each group', () => {
    const restless: AnyActor = {
      initial: { leads: false },
      start: (_own, { node, after }) => void (node === 5 && after(100, { to: 'one' })),
      receive(own, message, { after }) {
        own.leads = !own.leads;
        after(100, message);
      },
    };
    const system = shards(restless, { lastingFaults: true });

    expect(runSystem(system, under(system, { type: 'slow', delayMs: 1 })).failure).toMatchObject({
      property: LEADERS_SETTLE,
      detail: expect.stringContaining('group 2 got a new leader'),
    });
  });
});

describe('after the faults', () => {
  /** Node `n` answers `answerOf(n)`, if that is defined. A number is a redirect. */
  function run(
    answerOf: (node: number, isLate: boolean) => unknown,
    assumes: Assumptions,
    heal: 'all' | 'quorum' = 'quorum',
  ) {
    const one: AnyActor = {
      initial: { starts: 0 },
      durable: true,
      start: (own) => void (own.starts += 1),
      request(own, _request, token, { node, reply }) {
        const answer = answerOf(node, own.starts > 1);
        if (answer !== undefined) reply(token, answer);
      },
    };
    const system = shards(one, assumes, {
      clients: {
        ask: () => 'write',
        isProgress: (answer) => answer === 'done',
        redirect: (answer) => (typeof answer === 'number' ? answer : undefined),
        workload: { clients: 1, operationsPerClient: 1, clientTimeoutMs: 100 },
      },
    });
    const faults = [{ type: 'Crash', target: { node: 4 }, atMs: 50, untilMs: 60 }] as const;
    return runSystem(
      system,
      quiet(system, {
        faults,
        calm: { atMs: 100, heal, othersStayDown: true, limitMs: 10_000 },
        minimumMs: 100,
      }),
    );
  }
  const PROGRESS = { majorityProgresses: true };

  it('each group must make progress', () => {
    expect(run(() => 'done', PROGRESS)).toMatchObject({
      verdict: 'valid',
      checked: { 'progress while a minority is down': true },
    });
    expect(run((node) => (node > 3 ? 'busy' : 'done'), PROGRESS).failure?.detail).toMatch(
      /in group 2 \(nodes 4, 5, 6\), the majority without node [456] makes no progress. The last answer is "busy"/,
    );
  });

  it('a group that redirects all requests, or never answers, owes no progress', () => {
    expect(run((node) => (node > 3 ? 1 : 'done'), PROGRESS, 'all').verdict).toBe('valid');
    expect(run((node) => (node > 3 ? undefined : 'done'), PROGRESS, 'all').verdict).toBe('valid');
  });

  it('the leader of one group does not answer for another', () => {
    const onlyLeaders = (node: number): unknown => (node % 3 === 1 ? 'done' : undefined);

    expect(run(onlyLeaders, {}, 'all').verdict).toBe('valid');
    expect(
      run((node, isLate) => (isLate ? undefined : onlyLeaders(node)), {}, 'all').failure?.detail,
    ).toContain('no final answer');
  });
});

it('each group has a replicated log of its own', () => {
  const failureWith = (leaders: readonly number[]): string | undefined => {
    const one: AnyActor = { initial: {}, start: (own, { node }) => void (own.node = node) };
    const properties = () =>
      replicatedLog<{ actors: { one: { node: number } } }, number>({
        term: () => 1,
        leads: ({ actors }) => leaders.includes(actors.one.node),
        log: ({ actors }) => [actors.one.node > 3 ? 2 : 1],
        committed: () => 1,
        commitsByMajority: true,
      });
    const system = shards(one, {}, { properties });
    return runSystem(system, quiet(system)).failure?.property;
  };

  expect([failureWith([1, 4]), failureWith([4, 5])]).toEqual([undefined, 'one leader in a term']);
});

it.each<[unknown, string]>([
  [{ a: [1, 2, 3] }, 'must list the nodes of each group'],
  [[[1, 2, 3], []], 'must list the nodes of each group'],
  [[[1, 2, 3, 4]], 'there is no node 4. For several sizes, give a function'],
  [[[1, 2, 2, 3]], 'a node twice'],
  [() => [[1, 2]], 'node 3 is in no group'],
])('the groups %j are refused', (given, message) => {
  expect(() => systemOf(ECHO, { assumes: { groups: given as never } })).toThrow(message);
});

describe('the requests of an operator', () => {
  const counter = workloads.counter<{ add?: number }, number | 'moved'>({
    requests: { add: ({ amount }) => ({ add: amount }), read: () => ({ add: 0 }) },
    results: { read: (total) => total as number },
    consistency: 'strong',
    workload: { clients: 2, operationsPerClient: 12 },
  });

  function run(addsOfMove: number) {
    let history: readonly Operation<{ type: string }, unknown>[] = [];
    const one: AnyActor = {
      initial: { total: 0 },
      request(own, { add }, token, { reply }) {
        own.total += add ?? addsOfMove;
        reply(token, add === undefined ? 'moved' : own.total);
      },
    };
    const system = systemOf(one, {
      nodes: [1],
      workload: workloads.withOperator(counter, ({ number, earlier }) =>
        number > 6 && earlier.every(({ output }) => output === 'moved') ? {} : undefined,
      ),
      properties: ({ atEnd }) => [atEnd('sees the history', (_cluster, all) => (history = all).length > 0)],
    });
    return { report: runSystem(system, quiet(system)), history };
  }

  it('are mixed into a workload until the faults end', () => {
    const { report, history } = run(0);

    expect(report.verdict).toBe('valid');
    expect(history.filter(({ input }) => input.type === 'operator')).toHaveLength(12);
  });

  it('leave the checker at work', () => {
    expect(run(1_000_000).report.verdict).toBe('invalid');
  });

  it('are no progress', () => {
    expect(
      workloads.withOperator(counter, () => ({})).isProgress?.('moved', { type: 'operator', request: {} }),
    ).toBe(false);
  });
});
