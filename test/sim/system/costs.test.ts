import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { COST_COLUMNS, costSeries, costsCsv, measureCosts } from '../../../sim/costs/table.js';
import { costTable } from '../../../sim/costs/text.js';
import {
  runSystem,
  shrinkRun,
  workloads,
  type AnySystem,
  type Report,
  type Scenario,
} from '../../../sim/index.js';
import { reportFailure } from '../../../sim/story/report.js';
import { beginSweep, createTally } from '../../../sim/sweep/report.js';
import { verdictOf } from '../../../sim/sweep/verdict.js';
import { warningsOf } from '../../../sim/sweep/evidence.js';
import { MAX_TYPES, MessageCounter, sizeOfData } from '../../../sim/system/costs.js';
import { defined } from '../../support/defined.js';
import {
  ECHO,
  PINGS,
  quiet,
  seeds,
  systemOf,
  TELLER,
  type AnyActor,
  type Rest,
} from '../search/small-systems.js';

const ASSUMES = { linksLose: false, linkMs: 100, maxDown: 0, maxClockErrorMs: 0 };
const FEW = { clients: 2, operationsPerClient: 3 };
const teller = (rest: Rest = {}): AnySystem =>
  systemOf(TELLER, { assumes: ASSUMES, clients: { ask: () => 'ping', workload: FEW }, ...rest });
const firstRun = (system: AnySystem): Report => runSystem(system, system.storm(1));

/** Sends each value to all others, after `waitMs`. */
function broadcast(
  waitMs: number,
  rest: Rest,
  workload: object = { clients: 3, thinkMs: 20, operationsPerClient: 30 },
): AnySystem {
  const one: AnyActor = {
    initial: { seen: [] },
    request(own: { seen: number[] }, { value }: { value?: number }, token, { reply, after }) {
      if (value !== undefined) after(waitMs, { to: 'one', type: 'Due', value });
      reply(token, value === undefined ? own.seen : []);
    },
    receive(
      own: { seen: number[] },
      { type, value }: { type: string; value: number },
      { node, nodes, sendToNode },
    ) {
      own.seen.push(value);
      for (const to of nodes)
        if (type === 'Due' && to !== node) sendToNode(to, { to: 'one', type: 'Value', value });
    },
  };
  const options = {
    requests: { broadcast: ({ value }: { value: number }) => ({ value }), read: () => ({}) },
    results: { read: (values: readonly number[]) => values },
    workload,
  };
  return systemOf(one, { assumes: ASSUMES, workload: workloads.broadcast(options), ...rest });
}

function sweep(system: AnySystem, scenarios: readonly Scenario[]) {
  const plan = { version: '', system: '', profile: '', from: 1, count: 1, sometimes: [] };
  const tally = createTally(beginSweep({ ...plan, shard: { index: 1, of: 1 } }));
  for (const each of scenarios)
    tally.add({ report: runSystem(system, each), rechecked: false, divergence: undefined });
  return { verdict: verdictOf(tally.report(0)), warnings: warningsOf(tally.report(0)).join('\n') };
}

describe('a run', () => {
  it('counts messages and bytes by type, without those of the final requests', () => {
    const system = teller();
    const { costs, operations } = runSystem(system, quiet(system));
    const bytes = 12 * JSON.stringify({ to: 'one', type: 'Note', number: 1 }).length;

    expect(operations).toBeGreaterThan(6);
    expect(costs).toMatchObject({
      operations: 6,
      unanswered: 0,
      messagesPerOperation: 2,
      bytesPerOperation: bytes / 6,
    });
    // Two ways of 5 ms, and a sync of 0.1 ms.
    expect(costs).toMatchObject({
      byType: { Note: { messages: 12, bytes } },
      answerMs: { count: 6, max: 10.1 },
    });
  });

  it('finds the time in which a value spreads from the reads, and never overstates it', () => {
    const system = broadcast(200, {});
    const { max } = defined(runSystem(system, system.profiles?.[0]?.storm(1) as Scenario).costs?.spreadMs);

    expect(max).toBeGreaterThan(280);
    expect(max).toBeLessThanOrEqual(300);
  });

  it('notes in the history which node was asked', () => {
    const one: AnyActor = {
      initial: {},
      request: (_own, _request, token, { node, reply }) => reply(token, node),
    };
    const seen = new Set<string>();
    const system = systemOf(one, {
      clients: { ask: () => 'who', redirect: (node: number) => (node === 1 ? 2 : undefined) },
      properties: ({ atEnd }) => [
        atEnd('noted', (_, history) =>
          history.every(({ node, output }) => seen.add(`${node} says ${output}`)),
        ),
      ],
    });
    runSystem(system, quiet(system));

    expect([...seen].sort()).toEqual(['2 says 2', '3 says 3']);
  });

  it('tells a bounded number of types apart', () => {
    const counter = new MessageCounter();
    for (const number of seeds(2 * MAX_TYPES)) counter.add(`type ${number}`, 1);
    const { byType, messages } = counter.costs([], []);

    expect([Object.keys(byType).length, messages]).toEqual([MAX_TYPES + 1, 2 * MAX_TYPES]);
  });

  it('measures data as JSON does', () => {
    const hasSameSize = (value: unknown): boolean => {
      const text = JSON.stringify(value);
      return text.includes('\\') || sizeOfData(value) === Buffer.byteLength(text);
    };

    fc.assert(fc.property(fc.jsonValue({ stringUnit: 'grapheme' }), hasSameSize), { seed: 1 });
  });
});

describe('a limit', () => {
  it.each([
    [
      'messagesPerOperation',
      2,
      1.9,
      'sent 12 messages for 6 operations. That is 2 for each, but the limit is 1.9',
    ],
    ['bytesPerOperation', 74, 73, 'That is 74 for each'],
    ['answerMs', 0.4, 0.2, 'answered "ping" after 0.3 ms'],
  ])('on %s passes at %d and fails at %d, with the counts by type', (name, enough, tooLittle, words) => {
    const { failure } = firstRun(teller({ atMost: { [name]: tooLittle } }));

    expect(firstRun(teller({ atMost: { [name]: enough } }))).toMatchObject({
      verdict: 'valid',
      checked: { [`atMost.${name}`]: true },
    });
    expect(failure?.property).toBe(`atMost.${name}`);
    expect(failure?.detail).toContain(words);
    expect(failure?.detail).toMatch(/12 +444 +Note/);
  });

  it('on the spread names the node and the value that was late', () => {
    expect(firstRun(broadcast(0, { atMost: { spreadMs: 101 } }))).toMatchObject({
      verdict: 'valid',
      checked: { 'atMost.spreadMs': true },
    });
    expect(firstRun(broadcast(200, { atMost: { spreadMs: 200 } })).failure?.detail).toMatch(
      /the value \d+ at .* Node \d still lacked it after 2\d\d/,
    );
  });

  it('on answers is broken by an operation without one', () => {
    const one: AnyActor = {
      initial: {},
      request: (_own, request, token, { reply }) => (request === 1 ? undefined : reply(token, 'ok')),
    };
    const clients = { ask: (_: number, number: number) => number, workload: FEW };

    expect(firstRun(systemOf(one, { clients, atMost: { answerMs: 500 } })).failure?.detail).toContain(
      'no final answer to 1',
    );
  });

  it('makes a sweep unknown if no run could measure it', () => {
    const faulty = teller({ atMost: { messagesPerOperation: 1 } });
    const unread = broadcast(
      200,
      { atMost: { spreadMs: 310 } },
      { clients: 1, operationsPerClient: 2, thinkMs: 200_000 },
    );
    const sparse = unread.storm(1);

    expect(sweep(faulty, [faulty.storm(2)])).toEqual({
      verdict: 'unknown',
      warnings: expect.stringContaining('only in runs without faults') as string,
    });
    expect(sweep(unread, [{ ...sparse, calm: { ...sparse.calm, atMs: 900_000 } }])).toEqual({
      verdict: 'unknown',
      warnings: expect.stringContaining('no read came soon after') as string,
    });
  });

  it('leaves three seeds of four to the storms', () => {
    const system = systemOf(ECHO, { ...PINGS, atMost: { answerMs: 1 } });

    expect(seeds(12).filter((seed) => system.storm(seed).faults.length === 0)).toEqual([1, 5, 9]);
  });

  it.each<[string, Rest]>([
    ['atMost', { atMost: { messagesPerOperation: 1 } }],
    [
      'atEnd',
      { properties: ({ atEnd }) => [atEnd('thrift', (_cluster, _history, costs) => costs.messages < 2)] },
    ],
  ])('of %s is not shrunk, and its report has the counts', (_, rest) => {
    const system = teller(rest);
    const scenario = quiet(system);

    expect(shrinkRun(system, scenario)).toMatchObject({ scenario, runs: 1 });
    expect(reportFailure(system, scenario)?.detail.join('\n')).toMatch(/12 +444 +Note/);
  });

  it.each<[object, string]>([
    [{ ...PINGS, atMost: { messagesPerOp: 1 } }, 'messagesPerOperation'],
    [{ ...PINGS, atMost: { answerMs: NaN } }, 'must be a number above 0'],
    [{ ...PINGS, atMost: 30 }, 'must be an object'],
    [{ ...PINGS, atMost: { spreadMs: 1 } }, 'workloads.broadcast'],
    [{ atMost: { answerMs: 1 } }, 'needs `clients`'],
  ])('%j is refused', (rest, words) => {
    expect(() => systemOf(ECHO, rest)).toThrow(words);
  });
});

describe('the table', () => {
  const rowsOf = (system: AnySystem) =>
    [2, 5].flatMap((nodes) => seeds(2).map((seed) => measureCosts(system, { nodes, seed })));

  it('has a column for each size, also for those that the system does not list', () => {
    const lines = costTable(rowsOf(teller())).map((line) => line.trim().replaceAll(/ +/g, ' '));

    expect(lines).toEqual(expect.arrayContaining(['nodes 2 5', 'Note 6 24', 'messages per operation 1 4']));
  });

  it('counts a run that exceeds a limit, but none that broke off', () => {
    const runsOf = (rest: Rest) =>
      costSeries(rowsOf(teller(rest)), defined(COST_COLUMNS[0])).map(({ nodes, runs }) => [nodes, runs]);

    expect(runsOf({ atMost: { messagesPerOperation: 2 } })).toEqual([
      [2, 2],
      [5, 2],
    ]);
    expect(runsOf({ properties: ({ always }) => [always('small', ({ size }) => size < 5)] })).toEqual([
      [2, 2],
    ]);
  });

  it('as CSV quotes the names of types, and leaves empty what was not measured', () => {
    const [head, first] = costsCsv(rowsOf(teller({ describe: { messageType: () => 'a,"b"\n' } }))).split(
      '\n',
    );

    expect(head).toMatch(/^nodes,seed,verdict,.*,spread_max_ms,"messages:a,""b"" ","bytes:a,""b"" "$/);
    expect(first).toBe('2,1,valid,6,0,6,222,1,37,0.3,0.3,,,6,222');
  });
});
