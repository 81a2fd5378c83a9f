import { describe, expect, it } from 'vitest';
import { parseScenario, runSystem, shrinkRun, type AnySystem, type Scenario } from '../../../sim/index.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { losesMinority } from '../../../sim/faults/assumptions.js';
import { isSameFailure } from '../../../sim/shrink/shrink.js';
import { shrink } from '../store/shrink/shrink-by.js';
import { PINGS, quiet, seeds, systemOf, TELLER, type AnyActor } from './small-systems.js';

function firstFailing(system: AnySystem): Scenario {
  const seed = seeds(30).find((each) => runSystem(system, system.storm(each)).verdict === 'invalid');
  if (seed === undefined) throw new Error('no seed fails');
  return system.storm(seed);
}

/** Numbers its answers, and begins again after a restart. */
const FORGETFUL: AnyActor = {
  initial: { next: 0 },
  request: (own, _request, token, { node, reply }) => reply(token, `${node}.${(own.next += 1)}`),
};

const uniqueIds = (nodes: number[]) =>
  systemOf(FORGETFUL, {
    nodes,
    clients: {
      ask: () => 'id',
      judge(history) {
        const again = history.find(
          ({ output }, i) => output !== undefined && history.findIndex((one) => one.output === output) < i,
        );
        return again === undefined
          ? { verdict: 'valid', failure: undefined }
          : { verdict: 'invalid', failure: { property: 'unique', detail: '', atUs: again.answeredAt ?? 0 } };
      },
    },
  });

describe('a failure of the default sweep', () => {
  it.each([
    [[4], 4],
    [[5, 3], 3],
  ])('shrinks to one fault, a few operations and the smallest of the sizes %j', (sizes, smallest) => {
    const system = uniqueIds(sizes);
    const scenario = { ...firstFailing(system), nodes: Math.max(...sizes) };

    const shrunk = shrinkRun(system, scenario);

    expect(shrunk?.before.operations).toBeGreaterThan(20);
    expect(shrunk?.size).toMatchObject({ faults: 1, nodes: smallest });
    expect(shrunk?.size.operations).toBeLessThanOrEqual(4);
    expect(parseScenario(shrunk?.scenario, systemsOf(system)).ok).toBe(true);
    expect(shrunk?.scenario.calm.limitMs).toBe(scenario.calm.limitMs);
    expect(runSystem(system, shrunk?.scenario ?? scenario).failure?.property).toBe('unique');
  });

  it('that needs all of its long run is searched for again in short parts of the storm', () => {
    const drawn = systemOf(TELLER, PINGS).storm(1);
    const failure = { property: 'rare', detail: '', atUs: drawn.calm.atMs * 1_000 };
    const isWhole = ({ seed, faults, calm }: Scenario) =>
      seed === 1 && faults.length === drawn.faults.length && calm.atMs === drawn.calm.atMs;
    const fails = (candidate: Scenario) =>
      isWhole(candidate) || candidate.seed === 100 ? failure : undefined;
    const options = { paceMs: 100, operationsOf: () => ({ during: [], final: [] }) };

    const without = shrink(drawn, fails, options);
    const shrunk = shrink(drawn, fails, {
      ...options,
      drawn: { scenario: drawn, pin: (scenario) => scenario },
    });

    expect([without?.size.faults, shrunk?.size.faults]).toEqual([drawn.faults.length, 0]);
  });

  it('that is a stall may become a wrong answer, but not the other way round', () => {
    const stall = { property: 'liveness', detail: '', atUs: 0 };
    const wrong = { ...stall, property: 'linearizability', answer: { node: 1, atUs: 0 } };
    const invariant = { ...stall, property: 'an invariant' };

    expect([
      isSameFailure(stall, wrong),
      isSameFailure(wrong, stall),
      isSameFailure(stall, invariant),
    ]).toEqual([true, false, false]);
  });

  it('that only the checks of a step see still shrinks', () => {
    const system = systemOf(
      { initial: {}, request: (_own, _request, token, { reply }) => reply(token, Date.now()) },
      PINGS,
    );

    const shrunk = shrinkRun(system, firstFailing(system));

    expect(shrunk).toMatchObject({
      failure: { property: 'steps are pure' },
      size: { faults: 0, operations: 1 },
    });
  });

  it('keeps the nodes that lose their disks a minority', () => {
    const system = systemOf(
      { initial: { starts: 0 }, durable: true, start: (own) => void (own.starts += 1) },
      {
        nodes: [3, 5],
        assumes: { disks: 'empty' },
        properties: ({ always }) => [
          always(
            'at most one has begun again',
            ({ up }) =>
              up.filter(({ state }) => state.incarnation.endsWith('.2') && state.actors.one.starts === 1)
                .length < 2,
          ),
        ],
      },
    );
    const faults = [1, 2].map(
      (node) => ({ type: 'SwapDisk', atMs: 500, downMs: 1, node, disk: 'empty', ageMs: 0 }) as const,
    );

    const shrunk = shrinkRun(system, quiet(system, { nodes: 5, faults }));

    expect(shrunk?.scenario.nodes).toBe(5);
    expect(shrunk && losesMinority(shrunk.scenario)).toBe(true);
  });
});

describe('messages with a fate of their own', () => {
  it.each([
    [true, 0],
    [false, 1],
  ])('with keepOrder: %s overtake %i time(s)', (keepOrder, overtaken) => {
    const heard: number[] = [];
    const system = systemOf(
      {
        ...TELLER,
        receive: (_own, { number }, { node }) =>
          void (node === 2 && !heard.includes(number) && heard.push(number)),
      },
      PINGS,
    );
    const scenario = quiet(system);
    const operations = [1, 2].map((number) => ({ client: 1, number, atUs: 20_000 * number, node: 1 }));
    const { finalRequests: _none, ...workload } = { ...scenario.workload, operations };
    const decisions = {
      delayUs: 1_000,
      list: [{ from: 1, to: 2, kind: 'message', nth: 1, arriveUs: [90_000] }],
      keepOrder,
    };

    runSystem(system, { ...scenario, workload, network: { ...scenario.network, inOrder: true, decisions } });

    expect(heard.indexOf(1)).toBe(overtaken);
  });
});
