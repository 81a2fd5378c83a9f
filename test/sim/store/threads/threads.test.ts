import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  parseScenario,
  parseTrace,
  replayTrace,
  scenarioOf,
  type KeyValueScenario,
} from '../../../../sim/index.js';
import { keyValueRules } from '../../../../sim/store/schema.js';
import { recordRun } from '../trace/record-run.js';
import { withThreads } from '../../../../sim/store/threads/scenarios.js';
import type { ThreadSettings } from '../../../../sim/store/threads/settings.js';
import { formatTrace } from '../../../../sim/trace/record.js';
import { smallerKeyValue } from '../../../../sim/store/smaller.js';
import { copyOf } from '../../../../sim/store/threads/copy.js';
import { readOrder } from '../../../../sim/store/threads/orders.js';
import { long, runs } from '../../../support/tiers.js';

const THREADS: ThreadSettings = {
  least: 2,
  most: 4,
  maxDelayUs: 2_000,
  directPercent: 80,
  moveChance: 40_000,
  copiesParcels: true,
  stallEveryMs: 400,
  crashEveryMs: 1_500,
  maxStallMs: 100,
};

function short(threads: unknown = THREADS): KeyValueScenario {
  const calm = scenarioOf('calm', 1);
  return {
    ...calm,
    nodes: 3,
    spares: 0,
    settings: { ...calm.settings, threads: threads as ThreadSettings },
    workload: { ...calm.workload, clients: 3, operationsPerClient: 25, thinkMs: 100 },
    calm: { ...calm.calm, atMs: 3_000 },
    minimumMs: 3_000,
  };
}

describe('a run with threads', () => {
  long.it('moves partitions, stalls and crashes threads, and replays bit for bit', () => {
    const scenario = short();
    const { report, lines } = recordRun(scenario);
    const text = formatTrace({ version: 'test', about: 'threads', scenario, failure: null }, lines);

    expect(report.failure).toBeUndefined();
    expect(Object.keys({ ...report.reached, ...report.felt })).toEqual(
      expect.arrayContaining([
        'partition moved to a worker',
        'partition moved to the main thread',
        'direct request answered',
        'main thread stalled',
        'worker thread stalled',
        'worker thread crashed its node',
      ]),
    );
    expect(replayTrace(parseTrace(text))).toMatchObject({ parted: undefined, replayed: lines.length });
  });

  it('is the scenario without them in all else, and is tried without them first when it is shrunk', () => {
    const plain = scenarioOf('storm', 9);
    const threaded = withThreads(plain, 5);

    expect(threaded.settings.threads).toMatchObject({ least: 2, most: 5 });
    expect(smallerKeyValue(threaded)[0]).toEqual(plain);
  });
});

describe('the threads of a scenario', () => {
  const parse = (threads: unknown) => parseScenario(short(threads), { 'key-value': keyValueRules });

  it.each([
    [{ least: 5 }, 'settings.threads.least'],
    [{ most: 65 }, 'settings.threads.most'],
    [{ stalls: 1 }, 'settings.threads.stalls'],
  ])('are refused with %j', (changed, path) => {
    expect(JSON.stringify(parse({ ...THREADS, ...changed }))).toContain(path);
  });

  it('are taken only with values of the right kind', () => {
    const field = fc.constantFrom(...(Object.keys(THREADS) as (keyof ThreadSettings)[]));
    fc.assert(
      fc.property(field, fc.oneof(fc.jsonValue({ maxDepth: 1 }), fc.nat(70)), (name, value) => {
        const isRightKind =
          name === 'copiesParcels' ? typeof value === 'boolean' : Number.isSafeInteger(value);

        expect(parse({ ...THREADS, [name]: value }).ok && !isRightKind).toBe(false);
      }),
      { numRuns: runs(100) },
    );
  });
});

it('reads an order of a trace as it was written, or says that it is none', () => {
  const part = fc.oneof(fc.nat(3), fc.jsonValue({ maxDepth: 0 }));
  const type = fc.constantFrom('Run', 'Post', 'Move', 'Stop');
  const written = fc.oneof(
    fc.record({ type, thread: part, posts: part, group: part }),
    fc.jsonValue({ maxDepth: 1 }),
  );
  fc.assert(
    fc.property(written, (given) => {
      let order;
      try {
        order = readOrder(given);
      } catch (error) {
        expect(String(error)).toBe('Error: it is no order to a thread');
        return;
      }
      expect(given).toMatchObject(order);
      expect(Object.values(order).filter((value) => !Number.isSafeInteger(value))).toEqual([order.type]);
    }),
    { numRuns: runs(200) },
  );
});

it('copies a parcel as a channel does', () => {
  const shared = { list: [1, undefined] };
  const copy = copyOf({ a: shared, b: shared });

  expect(copy).toStrictEqual({ a: shared, b: shared });
  expect([copy.a === copy.b, copy.a === shared, copy.a.list === shared.list]).toEqual([true, false, false]);
});
