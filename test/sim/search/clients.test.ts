import { describe, expect, it } from 'vitest';
import {
  linearizable,
  runSystem,
  type AnySystem,
  type Fault,
  type Operation,
  type Scenario,
} from '../../../sim/index.js';
import { failureOfSeed } from '../../../sim/sweep/report.js';
import { ECHO, observing, PINGS, quiet, seeds, systemOf, type AnyActor, type Rest } from './small-systems.js';

const RESTART: Fault = { type: 'Crash', atMs: 500, untilMs: 510, target: { node: 2 } };

function historyOf(
  actor: AnyActor,
  clients: NonNullable<Rest['clients']>,
  scenarioOf: (system: AnySystem) => Scenario = quiet,
) {
  let history: readonly Operation<unknown, unknown>[] = [];
  const judge = (all: typeof history) => ((history = all), { verdict: 'valid', failure: undefined } as const);
  const system = systemOf(actor, { clients: { ...clients, judge } });
  const scenario = scenarioOf(system);
  return { report: runSystem(system, scenario), history, scenario };
}

const NAMES_ITSELF: AnyActor = {
  initial: {},
  request: (_own, _request, token, { node, reply }) => reply(token, node),
};

describe('clients', () => {
  it.each([{}, { operationsPerClient: 40 }, { thinkMs: 300 }])(
    'work in each half of the storm and in the calm, with the workload %j',
    (workload) => {
      for (const seed of seeds(8)) {
        const { history, scenario } = historyOf(ECHO, { ask: () => 'ping', workload }, (system) =>
          system.storm(seed),
        );

        const halves = history.map(({ invokedAt }) =>
          Math.min(2, Math.floor(invokedAt / (500 * scenario.calm.atMs))),
        );

        expect(new Set(halves)).toEqual(new Set([0, 1, 2]));
      }
    },
  );

  it('make requests that depend on their earlier answers', () => {
    const { history } = historyOf(NAMES_ITSELF, {
      ask: () => 'lock',
      next: ({ earlier }) =>
        earlier.at(-1)?.input === 'lock' ? `unlock ${earlier.at(-1)?.output}` : undefined,
    });

    const [lock, unlock, again] = history.filter(({ client }) => client === '1.0');

    expect([lock?.input, unlock?.input, again?.input]).toEqual([
      'lock',
      `unlock ${String(lock?.output)}`,
      'lock',
    ]);
  });

  it('choose their node', () => {
    const { history, report } = historyOf(NAMES_ITSELF, { ask: () => 'ping', node: () => 3 });

    expect(new Set(history.map(({ output }) => output))).toEqual(new Set([3]));
    expect(report.verdict).toBe('valid');
  });

  it('follow a redirect within one operation', () => {
    const { history } = historyOf(NAMES_ITSELF, {
      ask: () => 'ping',
      redirect: (node) => (node === 2 ? undefined : 2),
    });

    expect(new Set(history.map(({ output }) => output))).toEqual(new Set([2]));
  });

  it('do not follow redirects in a circle for ever', () => {
    const { report } = historyOf(NAMES_ITSELF, { ask: () => 'ping', redirect: (node) => 1 + (node % 3) });

    expect(report).toMatchObject({
      verdict: 'unknown',
      answered: 0,
      excuse: expect.stringContaining('vacuous'),
    });
  });

  it('name a node that does not exist', () => {
    const { report } = historyOf(NAMES_ITSELF, { ask: () => 'ping', redirect: () => 0 });

    expect(report.failure?.detail).toBe('clients.redirect gives 0, but the nodes are numbered from 1 to 3');
  });

  it('are judged key by key', () => {
    const counters: AnyActor = {
      initial: { a: 0, b: 0 },
      request: (own, key, token, { reply }) => reply(token, (own[key] += 1)),
    };
    const clients = {
      ask: (_client: number, number: number) => 'ab'[number % 2],
      node: () => 1,
      judge: linearizable(0, (count) => [count + 1, count + 1]),
    };
    const verdictOf = (system: AnySystem) => runSystem(system, quiet(system)).verdict;

    expect(verdictOf(systemOf(counters, { clients: { ...clients, key: (key) => key } }))).toBe('valid');
    expect(verdictOf(systemOf(counters, { clients }))).toBe('invalid');
  });
});

describe('after the faults', () => {
  const answeringWhen = (
    isWilling: (starts: number, node: number) => boolean,
    otherwise?: string,
  ): AnyActor => ({
    initial: { starts: 0 },
    durable: true,
    start: (own) => void (own.starts += 1),
    request({ starts }, _request, token, { node, reply }) {
      if (isWilling(starts, node)) reply(token, 'ok');
      else if (otherwise !== undefined) reply(token, otherwise);
    },
  });
  const afterRestart = (actor: AnyActor, rest: Rest = PINGS) => {
    const system = systemOf(actor, rest);
    return runSystem(system, quiet(system, { faults: [RESTART] }));
  };

  it('a node that never answers again is a failure, although the others answer', () => {
    const { failure } = afterRestart(answeringWhen((starts) => starts === 1));

    expect(failure).toMatchObject({ property: 'liveness', detail: expect.stringContaining('from node 2') });
  });

  it('the failure claims answers without faults only if there are some', () => {
    const detailOf = (actor: AnyActor) => {
      const clients = { ask: () => 'ping', workload: { clientTimeoutMs: 1_000 } };
      const system = systemOf(actor, { clients });
      const scenario = quiet(system, { faults: [RESTART] });
      return runSystem(system, { ...scenario, calm: { ...scenario.calm, limitMs: 3_000 } }).failure?.detail;
    };

    expect(detailOf(answeringWhen((starts) => starts === 1))).toContain('though the system answers');
    expect(detailOf(answeringWhen(() => false))).toMatch(/no final answer from node 1, 2, 3$/);
  });

  it('the run that finds out which nodes answer makes no final reads', () => {
    let reads = 0;
    const clients = { ask: () => 'ping', finalReads: () => ((reads += 1), ['read']) };

    afterRestart(
      answeringWhen((_starts, node) => node === 2),
      { clients },
    );

    expect(reads).toBe(1);
  });

  it('a node that says "try again" for ever is a failure', () => {
    const clients = { ask: () => 'ping', settles: (answer: string) => answer === 'ok' };

    expect(
      afterRestart(
        answeringWhen((starts) => starts === 1, 'try again'),
        { clients },
      ).failure?.property,
    ).toBe('liveness');
  });

  it('one answering node is enough where only one answers without faults too', () => {
    expect(afterRestart(answeringWhen((_starts, node) => node === 2)).verdict).toBe('valid');
    expect(afterRestart(answeringWhen((starts, node) => node === 2 && starts === 1)).failure?.property).toBe(
      'liveness',
    );
  });

  it.each([
    [true, 'invalid'],
    [false, 'valid'],
  ])('with majorityAnswers: %s, a silent majority is %s', (majorityAnswers, verdict) => {
    const system = systemOf(
      answeringWhen((starts) => starts === 1),
      { ...PINGS, assumes: { majorityAnswers } },
    );
    const scenario = quiet(system, { faults: [{ type: 'Blackout', atMs: 500, untilMs: 600 }] });

    expect(runSystem(system, { ...scenario, calm: { ...scenario.calm, heal: 'quorum' } }).verdict).toBe(
      verdict,
    );
  });

  it('every healed node gets the final reads, last of all', () => {
    const { history } = historyOf(NAMES_ITSELF, { ask: () => 'write', finalReads: () => ['read'] });

    expect(history.slice(-3).map(({ client, input, output }) => [client, input, output])).toEqual(
      [1, 2, 3].map((node) => [`final ${node}`, 'read', node]),
    );
  });

  it.each([
    [true, undefined],
    [false, 'no acknowledged write is lost'],
  ])('a property sees the history and the final states (durable: %s)', (durable, broken) => {
    const keeper: AnyActor = {
      initial: [],
      durable,
      request: (own, value, token, { reply }) => (own.push(value), reply(token, 'ok')),
    };

    const { failure } = afterRestart(keeper, {
      clients: { ask: (client, number) => `${client}:${number}` },
      properties: ({ atEnd }) => [
        atEnd('no acknowledged write is lost', ({ up }, history) =>
          history.every(
            ({ input, output }) =>
              output === undefined || up.some(({ state }) => state.actors.one.includes(input)),
          ),
        ),
      ],
    });

    expect(failure?.property).toBe(broken);
  });

  it('a wrong answer goes before a stall, and names the step that gave it', () => {
    const system = systemOf(NAMES_ITSELF, {
      clients: { ask: () => 'ping', judge: linearizable(0, () => [0, 0]) },
      properties: ({ eventually }) => [eventually('never', () => false)],
    });
    const steps: { node: number; atUs: number }[] = [];

    const { failure } = runSystem(
      system,
      quiet(system),
      observing((nowUs) => ({ stepped: (node) => steps.push({ node, atUs: nowUs() }) })),
    );

    expect(failure).toMatchObject({ property: 'linearizability', answer: steps[0] });
  });
});

describe('a run says what it checked', () => {
  const reportOf = (rest: Rest) => {
    const system = systemOf(ECHO, rest);
    return runSystem(system, quiet(system));
  };

  it('by name', () => {
    const { checked } = reportOf({
      clients: {
        ask: () => 'ping',
        judge: () => ({ verdict: 'valid', failure: undefined, unchecked: 'no read' }),
      },
      properties: ({ always }) => [always('true', () => true)],
    });

    expect(checked).toEqual({ 'clients.judge': false, 'answers after the faults': true, true: true });
  });

  it('and does not pass when that is nothing', () => {
    const failure = failureOfSeed({ report: reportOf({}), rechecked: false, divergence: undefined });

    expect(failure).toMatchObject({ verdict: 'unknown', property: 'nothing was checked' });
  });
});
