import { expect, it } from 'vitest';
import { withExploredStepLimit, withStepLimit } from '../../../../runtime-node/service/sweep/step-limit.js';
import { createMachine, defineSystem } from '../../../../runtime-node/wavetank.js';
import { explore } from '../../../../sim/explore/explore.js';
import { DEFAULT_SYSTEM_BOUND, systemModel } from '../../../../sim/explore/system-model.js';
import { formOf } from '../../../../sim/system/form-of.js';
import { runSystem } from '../../../../sim/system/run.js';
import type { AnySystem } from '../../../../sim/system/system.js';

function counter(loopsAt: number): AnySystem {
  const peer = {
    initial: { count: 0 },
    request(
      own: { count: number },
      _: unknown,
      token: number,
      { reply }: { reply: (token: number, answer: number) => void },
    ) {
      own.count += 1;
      while (own.count === loopsAt);
      reply(token, own.count);
    },
  };
  return defineSystem({
    name: 'counter',
    nodes: [1],
    settings: () => ({}),
    paceMs: () => 100,
    clients: { ask: () => 'add' },
    machine: ({ node, nodes }) => createMachine({ node, nodes, actors: { peer } } as never),
    properties: () => [],
  }) as unknown as AnySystem;
}

it('fails a step that does not return, also in a later run with a listener', () => {
  const system = withStepLimit(counter(3), 100);

  const { failure } = runSystem(system, system.storm(1));

  expect(failure?.property).toBe('steps terminate');
  expect(failure?.detail).toMatch(/^node 1 of "counter", step \d+ since its start \(RequestReceived/);
  expect(runSystem(system, system.storm(1), { onOperation: () => undefined }).failure).toEqual(failure);
});

it('fails such a step in an exploration, with the way to it', () => {
  const model = systemModel(withExploredStepLimit(counter(2), 100), { ...DEFAULT_SYSTEM_BOUND, nodes: 1 });

  const { breach, counterexample } = explore(model, { order: 'breadth' });

  expect(breach?.property).toBe('steps terminate');
  expect(breach?.detail).toMatch(/^node 1 of "counter", a step \(RequestReceived/);
  expect(counterexample?.map(({ type }) => type)).toEqual(['Ask', 'Ask']);
});

it('changes no run whose steps return', () => {
  const plain = counter(-1);

  expect(runSystem(withStepLimit(plain), plain.storm(1))).toEqual(runSystem(plain, plain.storm(1)));
});

it('limits each step only in the run that a pause has interrupted, and for longer if each run is interrupted', () => {
  const plain = counter(-1);
  const scenario = plain.storm(1);
  const machines = plain.machineOf(scenario);
  const system = withStepLimit({ ...plain, machineOf: () => machines }, 20);
  const limitsSteps = (isPaused: boolean) =>
    formOf(system).surround(() => {
      let calls = 0;
      const pause = () =>
        void (calls++ === 0 && Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0));
      if (isPaused) formOf(system).running.timeLimit?.(pause);
      return system.machineOf(scenario) !== machines;
    });

  expect([true, false, false].map(limitsSteps)).toEqual([true, false, false]);
  expect([true, true, false, false].map(limitsSteps)).toEqual([true, true, true, false]);
});
