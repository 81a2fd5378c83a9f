import { describe, expect, it } from 'vitest';
import { monotonicMs, type HostEffect, type Machine } from '../../../core/index.js';
import { defineSystem, runSystem, type Report, type System } from '../../../sim/index.js';
import { beginSweep, createTally } from '../../../sim/sweep/report.js';
import { verdictOf } from '../../../sim/sweep/verdict.js';

interface State {
  readonly leads: boolean;
}
type Answering = Machine<State, never, string, string, never>;

/** It never sets a timer, so nothing happens after its start. */
const still: Answering = {
  start: () => ({ state: { leads: false }, effects: [] }),
  step: (state) => ({ state, effects: [] }),
};

/** Answers everything that node 1 is asked, if it may. */
const answering = (answers: boolean): Answering => ({
  start: ({ now }) => ({
    state: { leads: true },
    effects: [{ type: 'SetTimer', at: monotonicMs(now.monotonic + 100) }],
  }),
  step: (state, { now, events }) => ({
    state,
    effects: [
      { type: 'SetTimer', at: monotonicMs(now.monotonic + 100) },
      ...events.flatMap((event): HostEffect<never, string, never>[] =>
        answers && event.type === 'RequestReceived'
          ? [{ type: 'Reply', token: event.token, answer: 'yes' }]
          : [],
      ),
    ],
  }),
});

function systemOf(
  machine: Answering,
  asked = false,
  leads = false,
): System<object, State, never, string, string, never> {
  return defineSystem<object, State, never, string, string, never>({
    name: 'tried',
    nodes: [3],
    settings: () => ({}),
    paceMs: () => 100,
    machine: () => machine,
    ...(asked ? { clients: { ask: () => 'well?' } } : {}),
    properties: ({ eventually }) => [
      eventually('as it should be', ({ up }) => up.every((member) => member.state.leads === leads)),
    ],
  });
}

describe('a run in which no event is left', () => {
  it.each([1, 2, 3, 4, 5])('is invalid when what must hold in the end does not: seed %i', (seed) => {
    const system = systemOf(still, false, true);

    const { verdict, failure } = runSystem(system, system.storm(seed));

    expect(verdict).toBe('invalid');
    expect(failure?.property).toBe('as it should be');
    expect(failure?.detail).toMatch(/^"as it should be" does not hold at \d+ ms, when no event is left/);
  });

  it('is valid when all is as it should be: sleep is no fault', () => {
    const system = systemOf(still, false, false);

    expect(runSystem(system, system.storm(1)).verdict).toBe('valid');
  });
});

describe('a run in which no client got an answer', () => {
  const run = (machine: Answering, faults: boolean): Report => {
    const system = systemOf(machine, true, true);
    const storm = system.storm(1);
    const targets = [1, 2, 3].map((node) => ({ node }));
    // Every node is paused for as long as clients ask.
    const pauses = targets.map((target) => ({ type: 'Pause', atMs: 0, untilMs: 41_999, target }) as const);
    return runSystem(system, {
      ...storm,
      faults: faults ? pauses : [],
      workload: {
        clients: 3,
        operationsPerClient: 10,
        thinkMs: 100,
        clientTimeoutMs: 1_000,
        giveUpChance: 0,
        skip: [],
      },
      calm: { ...storm.calm, atMs: 42_000 },
    });
  };

  it('is unknown when clients get none without faults either', () => {
    const report = run(answering(false), true);

    expect(report.verdict).toBe('unknown');
    expect(report.excuse).toBe(
      'vacuous: none of 30 operations was answered, and none is without faults either',
    );
  });

  it('is valid, and says so, when the faults were to blame', () => {
    const report = run(answering(true), true);

    expect(report.verdict).toBe('valid');
    expect(report.excuse).toMatch(/^vacuous: none of 30 operations was answered, because of the faults/);
  });

  it('is not the one in which some did', () => {
    const report = run(answering(true), false);

    expect(report).toMatchObject({ verdict: 'valid', excuse: undefined });
    expect(report.answered).toBeGreaterThan(0);
  });

  it('is counted by a sweep', () => {
    const plan = {
      version: '0',
      system: 'tried',
      profile: 'storm',
      from: 1,
      count: 2,
      shard: { index: 1, of: 1 },
      sometimes: [],
    };
    const tally = createTally(beginSweep(plan));

    const excused = tally.add({
      report: run(answering(true), true),
      rechecked: false,
      divergence: undefined,
    });
    const failure = tally.add({
      report: run(answering(false), true),
      rechecked: false,
      divergence: undefined,
    });

    expect(excused).toBeUndefined();
    expect(failure).toMatchObject({ verdict: 'unknown', property: 'vacuous' });
    expect(tally.report(0).vacuous).toBe(1);
    expect(verdictOf(tally.report(0))).toBe('unknown');
  });
});
