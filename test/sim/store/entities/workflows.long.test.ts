/** Sweeps of workflows: rows, races, children and queues hold under all faults, and mistakes about cancellations and deadlines are found. */

import fc from 'fast-check';
import { expect, it } from 'vitest';
import { defineEffect, defineWorkflow, EffectError, type Flow } from '../../../../core/index.js';
import { entitySystem } from '../../../../sim/arbitraries/index.js';
import { runSystem } from '../../../../sim/index.js';
import { chooseProfile } from '../../../../sim/system/choose-profile.js';
import { formOf } from '../../../../sim/system/form-of.js';
import { system as rows } from './workflow-system.js';

function sweep(whole: ReturnType<typeof entitySystem>, profile: string, seeds: number) {
  const system = chooseProfile(whole, profile);
  const results = Array.from({ length: seeds }, (_, i) => runSystem(system, system.storm(i + 1)));
  const reached = Object.fromEntries(results.flatMap((result) => Object.entries(result.reached)));
  const failures = results.flatMap(({ failure }) =>
    failure ? `${failure.property}: ${failure.detail}` : [],
  );
  return { failures, reached, remarks: formOf(whole).sweeping.remarks?.(reached) ?? [] };
}

it.each([
  ['cluster', 7],
  ['no-cluster', 6],
])('long and wide runs keep the guarantees (%s)', (profile, seeds) => {
  const { failures, reached } = sweep(rows, profile, seeds);

  expect(failures).toEqual([]);
  expect(reached).toHaveProperty(['batch: a run is cancelled']);
});

/** The simulated service holds a booking until it is released. */
const hold = defineEffect({
  name: 'hold',
  timeoutMs: 1_000,
  idempotencyKey: 'perCall',
  run: async (_: { id: string; isHeld: boolean }) => true,
  fake: {
    initial: { held: new Set<string>(), released: new Set<string>() },
    receive: ({ held, released }, { id, isHeld }) => (isHeld ? held : released).add(id).size > 0,
  },
});
const messages = fc.constant({ start: 0 });
const flowOf = (
  run: (flow: Flow) => Generator,
  effects: unknown[],
  options: Parameters<typeof entitySystem>[1] = {},
) =>
  entitySystem([defineWorkflow({ name: 'w', run, messages }), ...(effects as never[])], {
    operations: 40,
    ...options,
  });

it('finds the step at which a cancellation skips the clean-up', () => {
  const eventually: NonNullable<Parameters<typeof entitySystem>[1]>['eventually'] = {
    'all is released': ({ fake }) => [...fake(hold).held].every((id) => fake(hold).released.has(id)),
  };
  function* leaky({ id, call, sleep, uncancellable }: Flow) {
    yield* call(hold, { id, isHeld: true });
    try {
      yield* sleep(1_000);
    } finally {
      yield* uncancellable(call(hold, { id, isHeld: false }));
    }
  }
  function* sound({ id, call, sleep, uncancellable }: Flow) {
    try {
      yield* call(hold, { id, isHeld: true });
      yield* sleep(1_000);
    } finally {
      yield* uncancellable(call(hold, { id, isHeld: false }));
    }
  }
  const uncancelled = sweep(flowOf(leaky, [hold], { eventually, cancels: false }), 'no-cluster', 4);

  expect(sweep(flowOf(leaky, [hold], { eventually }), 'no-cluster', 8).failures[0]).toContain(
    'all is released',
  );
  expect(sweep(flowOf(sound, [hold], { eventually }), 'no-cluster', 8).failures).toEqual([]);
  expect(uncancelled).toMatchObject({ failures: [], remarks: [expect.stringContaining('see `cancels`')] });
});

it.each([
  ['a deadline', (flow: Flow) => flow.call(hold.within(86_400_000), { id: '', isHeld: true })],
  ['a race', (flow: Flow) => flow.race([flow.call(hold, { id: '', isHeld: true }), flow.sleep(86_400_000)])],
  ['its attempts', (flow: Flow) => flow.call(withLongTimeout, { id: '', isHeld: true })],
])('an outage lasts longer than %s', (_, step) => {
  function* run(flow: Flow) {
    if ((yield* step(flow))?.ok !== true) throw new Error('the service was down');
  }

  expect(sweep(flowOf(run, [hold, withLongTimeout]), 'no-cluster', 10).failures[0]).toContain(
    'the run fails: the service was down',
  );
});
const withLongTimeout = defineEffect({ ...hold, name: 'patient', attempts: 40 });

it('names a deadline that never passed', () => {
  function* run({ call }: Flow) {
    for (const ms of [1_000, 1e15]) yield* call(hold.within(ms), { id: '', isHeld: true });
  }

  expect(sweep(flowOf(run, [hold]), 'no-cluster', 4).remarks).toContain(
    'deadlines that never passed: hold.within(1000000000000000) in w',
  );
});

it('a fake ends its call with a final error, and calls wait for their turn', () => {
  const strict = defineEffect({
    name: 'strict',
    timeoutMs: 1_000,
    idempotencyKey: 'perCall',
    concurrency: 1,
    run: async () => 0,
    fake: {
      initial: {},
      receive(): number {
        throw new EffectError('declined', { isFinal: true });
      },
    },
  });
  const errors = new Set<string>();
  function* run({ all, call }: Flow) {
    for (const result of yield* all(Array.from({ length: 30 }, () => call(strict.within(2_000), 0))))
      errors.add(result.ok ? 'none' : result.error);
  }

  expect(sweep(flowOf(run, [strict], { operations: 4 }), 'no-cluster', 1).failures).toEqual([]);
  expect([...errors]).toEqual(expect.arrayContaining(['declined', expect.stringContaining('still waiting')]));
});

it('a fake that changes a date leaves its initial state alone', () => {
  const initial = { at: new Date(0) };
  const clock = defineEffect({
    name: 'clock',
    timeoutMs: 1_000,
    idempotencyKey: 'perCall',
    run: async () => 0,
    fake: { initial, receive: ({ at }) => at.setTime(5) },
  });

  expect(
    sweep(
      flowOf(({ call }) => call(clock, 0), [clock]),
      'no-cluster',
      1,
    ).reached,
  ).toHaveProperty(['clock: an attempt is answered']);
  expect(initial.at.getTime()).toBe(0);
});
