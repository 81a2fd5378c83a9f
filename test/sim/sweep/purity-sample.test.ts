import { describe, expect, it } from 'vitest';
import { monotonicMs, nodeId, type HostEffect } from '../../../core/index.js';
import { atEnd } from '../../../sim/index.js';
import { runSampled } from '../../../sim/sweep/purity-sample.js';
import { failureOfSeed, SAME_TWICE } from '../../../sim/sweep/report.js';
import { defineSystem } from '../../../sim/system/define.js';
import { EXCEPTION, IMPURE, INVALID_EFFECT, NOT_CARRIED } from '../../../sim/system/guard.js';
import { runSystem, withoutFaults } from '../../../sim/system/run.js';

type Effect = HostEffect<unknown, never, never>;
type Mistake = (state: { count: number }) => Effect | undefined;

/** The property that a seed of a sweep breaks, where the second step of a node makes the mistake. */
function brokenBy(mistake: Mistake, seed: number, from = 1): string | undefined {
  const timer = (nowMs: number): Effect => ({ type: 'SetTimer', at: monotonicMs(nowMs + 10) });
  const system = defineSystem<null, { count: number }, unknown, never, never, never>({
    name: 'two steps',
    nodes: [1],
    settings: () => null,
    paceMs: () => 10,
    machine: () => ({
      start: ({ now }) => ({ state: { count: 0 }, effects: [timer(now.monotonic)] }),
      step: (state, { now }) =>
        state.count === 0
          ? { state: { count: 1 }, effects: [timer(now.monotonic)] }
          : { state, effects: [mistake(state) ?? []].flat() },
    }),
    properties: ({ always }) => [always('is small', ({ up }) => up.every(({ state }) => state.count < 10))],
  });
  return failureOfSeed(runSampled(system, withoutFaults(system.storm(seed)), { recheckPercent: 0, from }))
    ?.property;
}

const NOT_SAMPLED = 9;
const LATE = 21;

describe('a sweep', () => {
  it.each([
    [1, [1, 2, 3, 4, 5, 6, 7, 8, 11, 22]],
    [100, [100, 101, 102, 103, 104, 105, 106, 107, 110, 121]],
  ])('from seed %i checks purity in its first seeds and in a share of the others', (from, expected) => {
    const seeds = Array.from({ length: 24 }, (_, i) => from + i);

    expect(
      seeds.filter((seed) => brokenBy((state) => void (state.count = 2), seed, from) === IMPURE),
    ).toEqual(expected);
  });

  it('checks purity in every failure', () => {
    expect(brokenBy((state) => void (state.count = 10), NOT_SAMPLED)).toBe(IMPURE);
  });

  it('does not pass a seed that fails only in its first run', () => {
    let calls = 0;

    expect(brokenBy(() => (calls++ === 0 ? expect.unreachable() : undefined), NOT_SAMPLED)).toBe(SAME_TWICE);
  });

  it.each<[string, Mistake]>([
    [IMPURE, () => void Date.now()],
    [EXCEPTION, () => expect.unreachable()],
    [INVALID_EFFECT, () => ({ type: 'Send', to: nodeId(7), messages: [] })],
    [NOT_CARRIED, () => ({ type: 'Send', to: nodeId(1), messages: [new Map()] })],
  ])('keeps the other checks in every seed: %s', (property, mistake) => {
    expect([NOT_SAMPLED, LATE].map((seed) => brokenBy(mistake, seed))).toEqual([property, property]);
  });
});

describe('a late seed of a sweep', () => {
  const KNOWN = { type: 'Known' };

  /** Two nodes send each other the message, and keep what `keep` makes of it. */
  function sending(message: object, keep: (got: object) => unknown, more: object = {}) {
    return defineSystem<null, { kept: unknown }, object, never, never, never>({
      name: 'one message',
      nodes: [2],
      settings: () => null,
      paceMs: () => 10,
      machine: ({ node }) => ({
        start: () => ({
          state: { kept: null },
          effects: [{ type: 'Send', to: nodeId(3 - node), messages: [message] }],
        }),
        step: (state, { events: [event] }) => ({
          state: event?.type === 'MessageReceived' ? { kept: keep(event.message) } : state,
          effects: [],
        }),
      }),
      properties: ({ always }) => [
        always('is good', ({ up }) => up.every(({ state }) => state.kept !== 'bad')),
      ],
      ...more,
    });
  }
  const sampled = (system: ReturnType<typeof sending>, seed = LATE, more = {}) =>
    runSampled(system, withoutFaults(system.storm(seed)), { recheckPercent: 0, from: 1, ...more });

  it('copies no plain message, unlike the seeds of a default sweep', () => {
    const isShared = (seed: number): boolean => {
      let last: unknown;
      sampled(
        sending(KNOWN, (got) => ((last = got), 0)),
        seed,
      );
      return last === KNOWN;
    };

    expect([20, LATE].map(isShared)).toEqual([false, true]);
  });

  it.each([
    ['a plain message', { list: [1, 'a', { b: null }] }, {}],
    ['a field that is undefined', { gone: undefined }, {}],
    [
      'a codec that changes it',
      KNOWN,
      { messageCodec: { encode: () => new Uint8Array(), decode: () => ({ ok: true, value: [{ a: 1 }] }) } },
    ],
  ])('has the hash of a single run with %s', (_, message, more) => {
    const system = sending(message, Object.keys, more);

    expect(sampled(system).report.hash).toBe(runSystem(system, withoutFaults(system.storm(LATE))).hash);
  });

  it('does not fail only because a message is no copy', () => {
    expect(failureOfSeed(sampled(sending(KNOWN, (got) => (got === KNOWN ? 'bad' : 0))))).toBeUndefined();
  });

  it('counts coverage and costs only if it is asked to', () => {
    const system = sending(KNOWN, () => 0);

    expect(sampled(system).report.reached).toEqual({});
    expect(sampled(system).report.costs).toBeUndefined();
    expect(sampled(system, LATE, { countsFrom: 1 }).report).toMatchObject({
      reached: { 'gets Known': 2 },
      costs: { messages: 2 },
    });
  });

  it('counts for a goal that is a kind of step, and for a check that looks at the costs', () => {
    let messages: unknown;
    const look = (...given: unknown[]) => (({ messages } = given[2] as { messages: number }), true);
    const system = sending(KNOWN, () => 0, { properties: () => [atEnd('is cheap', look)] });

    sampled(system);

    expect(messages).toBe(2);
    expect(sampled({ ...system, sometimes: ['gets Known'] }).report.reached).toHaveProperty(['gets Known']);
  });
});
