import { expect, it } from 'vitest';
import { explore, parseTrace, systemModel, withProperties } from '../../../sim/index.js';
import { DEFAULT_SYSTEM_BOUND, recordWay } from '../../../sim/explore/system-model.js';
import { buildTimeline } from '../store/trace/store-timeline.js';
import { subjectOf } from '../../../sim/system/plain-subject.js';
import { formatTrace } from '../../../sim/trace/record.js';
import { chatterSystem } from '../support/chatter.js';

const bound = { ...DEFAULT_SYSTEM_BOUND, nodes: 2 };

it('finds the shortest way to a broken property, which replays as a trace', () => {
  const system = chatterSystem(3n);
  const model = systemModel(system, bound);

  const { verdict, breach, counterexample = [] } = explore(model, { order: 'breadth' });

  expect(verdict).toBe('broken');
  expect(breach).toMatchObject({
    property: 'node 1 says little',
    detail: expect.stringContaining('{1: 6}') as string,
  });
  expect(counterexample.map((action) => model.describe(action).split(':', 1)[0])).toEqual([
    'node 1 is asked',
    'node 1 is asked',
  ]);
  const { scenario, lines } = recordWay(system, bound, counterexample);
  const trace = parseTrace(formatTrace({ version: 'test', about: 'a way', scenario, failure: null }, lines));
  expect(buildTimeline(trace, subjectOf(system))).toMatchObject({
    parted: undefined,
    moments: { length: 4 },
  });
});

it('takes no goal that lies beyond the bound for a failure', () => {
  const bounds = { ...bound.bounds, crashes: 0 };
  const reached = explore(systemModel(chatterSystem(), { ...bound, bounds }), { order: 'breadth' });
  const quiet = explore(systemModel(chatterSystem(), { ...bound, bounds, requests: 0 }), {
    order: 'breadth',
  });

  expect(reached).toMatchObject({ verdict: 'holds', reached: ['somebody is busy'] });
  expect(quiet).toMatchObject({ verdict: 'holds', reached: [] });
});

it('names a property that throws', () => {
  const broken = {
    type: 'always' as const,
    name: 'all is well',
    holds: () => {
      throw new RangeError('no such thing');
    },
  };

  const { breach } = explore(systemModel(withProperties(chatterSystem(), [broken]), bound), {
    order: 'breadth',
  });

  expect(breach).toMatchObject({
    property: 'all is well',
    detail: expect.stringContaining('RangeError: no such thing') as string,
  });
});
