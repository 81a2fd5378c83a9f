import { describe, expect, it } from 'vitest';
import { nodeId, type Actor } from '../../../core/index.js';
import { parseScenario, runSystem, type AnySystem, type Scenario } from '../../../sim/index.js';
import { withSpike } from '../../../sim/faults/lasting-storms.js';
import { shrinkRun } from '../../../sim/shrink/run.js';
import { failureText } from '../../../sim/story/report-text.js';
import { reportFailure } from '../../../sim/story/report.js';
import { systemsOf } from '../../../sim/system/rules.js';
import { RATE_RETURNS } from '../../../sim/system/spike.js';
import {
  ECHO,
  observing,
  PINGS,
  quiet,
  systemOf,
  type AnyActor,
  type Rest,
} from '../search/small-systems.js';

const PROMISED: Rest = { assumes: { lastingFaults: ['spike'] } };

/** Each node passes its requests to node 1, and repeats them after 30 ms. */
function relay(attempts: number): AnyActor {
  type Relay = Actor<
    { left: Record<string, number> },
    { to: 'one'; type: string; id: string },
    string,
    string,
    string
  >;
  const ask: NonNullable<Relay['timeout']> = (own, id, { sendToNode, setTimer }) => {
    const left = (own.left[id] ?? 0) - 1;
    own.left[id] = left;
    sendToNode(nodeId(1), { to: 'one', type: 'Query', id });
    if (left > 0) setTimer(id, 30);
  };
  const actor: Relay = {
    initial: { left: {} },
    request(own, _request, token, context) {
      own.left[token] = attempts;
      ask(own, `${token}`, context);
    },
    timeout: ask,
    receive(own, { type, id }, { from, sendToNode, reply, cancelTimer }) {
      if (type === 'Query') return sendToNode(from, { to: 'one', type: 'Result', id });
      if (own.left[id] === undefined) return;
      Reflect.deleteProperty(own.left, id);
      cancelTimer(id);
      reply(Number(id), 'ok');
    },
  };
  return actor as unknown as AnyActor;
}

/** Has 200 tickets, so a spike sells them all. */
const SHOP: AnyActor = {
  initial: { sold: 0 },
  request: (own, _request, token, { reply }) => reply(token, (own.sold += 1) <= 200 ? 'ok' : 'sold out'),
};
const BUYERS: Rest = { nodes: [1], clients: { ask: () => 'buy', isProgress: (answer) => answer === 'ok' } };

function idle(system: AnySystem): Scenario {
  const scenario = quiet(system);
  const { linger: _, ...rest } = scenario;
  return {
    ...rest,
    host: { turnUs: 0, restartMs: 20 },
    workload: { ...scenario.workload, clientTimeoutMs: 200, operations: [] },
    calm: { ...scenario.calm, atMs: 1_000 },
    minimumMs: 0,
  };
}

const spiked = (system: AnySystem) =>
  withSpike({ assumes: {}, underLoadPaces: undefined }, idle(system), 100) as Scenario;

function spike(actor: AnyActor, rest: Rest) {
  const system = systemOf(actor, { ...PINGS, ...rest });
  return runSystem(system, spiked(system));
}

describe('a spike', () => {
  it('passes a system that refuses nothing and repeats nothing', () => {
    const { failure, judged, effects } = spike(relay(1), PROMISED);

    expect(failure).toBeUndefined();
    expect(judged).toHaveProperty([RATE_RETURNS], 1);
    expect(effects).toHaveProperty('lasting spike', 1);
  });

  it('fails a retry storm, and the report plots its successes', () => {
    const system = systemOf(relay(6), { ...PINGS, ...PROMISED });

    const report = reportFailure(system, spiked(system));

    expect(report?.property).toBe(RATE_RETURNS);
    expect(JSON.stringify(report?.rows)).not.toContain('never arrives');
    expect(report && failureText(report)).toMatch(
      /only 0 do 4000 ms after it. \d+ events wait at node 1.*\nsuccesses +[▁-█]{4,}·{30,}\n.*a spike: 8 times.*gets Query/s,
    );
  });

  it('leaves a retry storm untested if the system has promised nothing', () => {
    const { verdict, excuse } = spike(relay(6), {});

    expect(verdict).toBe('unknown');
    expect(excuse).toMatch(/^"the earlier rate returns" does not hold.*lastingFaults: false/s);
    expect(spike(relay(6), { accept: { [RATE_RETURNS]: 'It has no budget yet.' } }).verdict).toBe('valid');
  });

  it('fails any system whose invariant breaks in it', () => {
    const properties: Rest['properties'] = ({ always }) => [
      always('few are open', ({ up }) =>
        up.every(({ state }) => Object.keys(state.actors.one.left).length < 10),
      ),
    ];

    expect(spike(relay(1), { properties }).failure).toMatchObject({
      property: 'few are open',
      lasting: { condition: { type: 'spike' } },
    });
  });

  it('fails any system whose code throws in it', () => {
    const frail: AnyActor = {
      initial: { asked: 0 },
      request(own, _request, token, { reply }) {
        if ((own.asked += 1) > 50) throw new Error('too many');
        reply(token, 'ok');
      },
    };

    expect(spike(frail, {}).failure?.detail).toContain('too many');
  });

  it('is untested if the code of the clients expects only a few, unless the author has asked for it', () => {
    const clients = { ask: (client: number) => Array(12).fill('ping')[client].trim() };

    expect(spike(relay(1), { clients })).toMatchObject({
      verdict: 'unknown',
      excuse: expect.stringMatching(/^no spike of load could be tried, because clients.ask/),
    });
    expect(spike(relay(1), { clients, ...PROMISED }).verdict).toBe('invalid');
  });

  it('counts only a growing queue, but a promise also covers an idle system that serves nobody', () => {
    expect(spike(SHOP, BUYERS).verdict).toBe('valid');
    expect(spike(SHOP, { ...BUYERS, ...PROMISED }).failure?.property).toBe(RATE_RETURNS);
  });

  it('judges no system that served too little before it', () => {
    const clients = { ask: () => 'ping', isProgress: () => false };

    const { verdict, judged = {} } = spike(ECHO, { ...PROMISED, clients });

    expect([verdict, judged[RATE_RETURNS]]).toEqual(['valid', undefined]);
  });

  it('keeps its operations from the judge of the history', () => {
    const lengths = new Set<number>();
    const judge = (history: readonly unknown[]) => {
      lengths.add(history.length);
      return { verdict: 'valid', failure: undefined } as const;
    };

    spike(ECHO, { ...PROMISED, clients: { ask: () => 'ping', judge } });

    expect([...lengths]).toEqual([9]);
  });
});

describe('clients that arrive at a rate', () => {
  const arriving = (system: AnySystem, perSecond: number, eventUs: number): Scenario => {
    const scenario = idle(system);
    return {
      ...scenario,
      host: { ...scenario.host, eventUs },
      workload: { ...scenario.workload, arrivals: [{ atMs: 0, untilMs: 1_000, perSecond }] },
    };
  };
  const single = systemOf(ECHO, { ...PINGS, nodes: [1] });

  it('do not wait for a node whose events queue', () => {
    const times: number[] = [];
    const stepped = (nowUs: () => number) => ({ stepped: () => void times.push(nowUs()) });

    const below = runSystem(single, arriving(single, 50, 10_000));
    const above = runSystem(single, arriving(single, 400, 10_000), observing(stepped));

    expect(below.answered).toBe(below.operations);
    expect(above.operations).toBeGreaterThan(380);
    expect(above.answered).toBeLessThan(40);
    expect(new Set(times.slice(1, 90).map((us, i) => us - (times[i] ?? 0)))).toEqual(new Set([10_000]));
  });

  it('each have one operation at a time, and never the same number twice', () => {
    const asked: string[] = [];
    let overlaps = NaN;
    const system = systemOf(ECHO, {
      nodes: [1],
      clients: {
        ask: (client, number) => (asked.push(`${client}:${number}`), 'ping'),
        judge(history) {
          overlaps = history.filter(({ client, invokedAt }, id) =>
            history
              .slice(0, id)
              .some((other) => other.client === client && !((other.answeredAt ?? NaN) <= invokedAt)),
          ).length;
          return { verdict: 'valid', failure: undefined };
        },
      },
    });
    const scenario = arriving(system, 200, 10_000);
    const { finalRequests: _, ...workload } = scenario.workload;

    runSystem(system, { ...scenario, workload });

    expect(overlaps).toBe(0);
    expect(new Set(asked).size).toBe(asked.length);
  });

  it('are shrunk, and named in the story', () => {
    const system = systemOf(relay(1), {
      ...PINGS,
      properties: ({ always }) => [
        always('few are open', ({ up }) =>
          up.every(({ state }) => Object.keys(state.actors.one.left).length < 30),
        ),
      ],
    });
    const scenario = arriving(system, 2_000, 10_000);
    const arrivals = [{ atMs: 0, untilMs: 10, perSecond: 1 }, ...(scenario.workload.arrivals ?? [])];

    const small = shrinkRun(
      system,
      { ...scenario, workload: { ...scenario.workload, arrivals } },
      { maxRuns: 60 },
    )?.scenario;

    const [wave, ...others] = small?.workload.arrivals ?? [];
    expect(others).toEqual([]);
    expect(((wave?.untilMs ?? NaN) * (wave?.perSecond ?? NaN)) / 1_000).toBeLessThan(500);
    expect(reportFailure(system, small as Scenario)?.conditions.join()).toMatch(
      /arrivals +\d+ clients a second/,
    );
  });

  it.each([
    [{ atMs: 5, untilMs: 5, perSecond: 1 }, /arrivals\[0\].atMs/],
    [{ atMs: 1_000, untilMs: 2_000, perSecond: 1 }, /only until the faults end/],
    [{ atMs: 0, untilMs: 1_000, perSecond: 0 }, /perSecond/],
    [{ atMs: 0, untilMs: 1_000, perSecond: 200_000 }, /At most 100000 clients/],
  ])('are refused as %j', (wave, words) => {
    const scenario = idle(single);

    const parsed = parseScenario(
      { ...scenario, workload: { ...scenario.workload, arrivals: [wave] } },
      systemsOf(single),
    );

    expect(JSON.stringify(parsed)).toMatch(words);
    expect(parsed.ok).toBe(false);
  });

  it('are refused without clients, and so is a spike', () => {
    const problems = (system: AnySystem, scenario: Scenario) =>
      JSON.stringify(parseScenario(scenario, systemsOf(system)));

    for (const scenario of [arriving(single, 1, 1), spiked(single)]) {
      expect(parseScenario(scenario, systemsOf(single)).ok).toBe(true);
      expect(problems(systemOf(ECHO, { nodes: [1] }), scenario)).toContain('Only a machine with clients');
    }
  });
});
