import { beforeAll, expect, it } from 'vitest';
import { runSystem, shrinkRun, type Scenario } from '../../../sim/index.js';
import { failureText } from '../../../sim/story/report-text.js';
import { reportFailure, type FailureReport } from '../../../sim/story/report.js';
import { fileOf, view } from '../page/viewing.js';
import { deputies, STRICT, under } from '../system/lasting-systems.js';

const system = deputies({ patienceMs: Infinity }, { assumes: STRICT });
const stormy: Scenario = {
  ...under(system, { type: 'deaf' }),
  faults: [{ type: 'Crash', atMs: 20, untilMs: 90, target: { node: 3 } }],
};
let small: Scenario;

beforeAll(() => {
  small = JSON.parse(JSON.stringify(shrinkRun(system, stormy)?.scenario));
});

it('a failure under a lasting condition shrinks to that condition, and passes once the bug is fixed', () => {
  expect(small).toMatchObject({ faults: [], workload: { clients: 1, operations: [] } });
  expect(small.calm.lasting).toMatchObject({ condition: { type: 'deaf' }, adaptMs: 400, measureMs: 1_000 });
  expect(runSystem(system, small).failure?.property).toBe('a healthy majority is ready');
  expect(runSystem(deputies({}, { assumes: STRICT }), small).verdict).toBe('valid');
});

it('it keeps a majority beside the faulty node', () => {
  expect(shrinkRun(system, stormy, { sizes: [1, 2, 3] })?.scenario.nodes).toBe(3);
});

it('a failure before the condition loses it', () => {
  const early = deputies({}, { properties: ({ always }) => [always('early', ({ nowMs }) => nowMs < 50)] });

  const shrunk = shrinkRun(early, stormy, { allows: () => true, maxRuns: 5 });

  expect(shrunk?.scenario.calm).toMatchObject({ heal: 'all' });
  expect(shrunk?.scenario.calm).not.toHaveProperty('lasting');
});

it('its story names the condition, and shows each step of the loop once, with its count', () => {
  const text = failureText(reportFailure(system, small) as FailureReport);
  const pings = text.replaceAll(/\n {20,}/g, ' ').match(/node 2 .*sends Ping.*/g);

  expect(text).toMatch(/FAULT +from now on, node 1 \(the leader\) is deaf/);
  expect(pings).toEqual([expect.stringMatching(/\((1\d\d|2\d\d) times\)$/)]);
  expect(text.split('\n').length).toBeLessThan(35);
});

it('the report of a broken invariant names the condition too', () => {
  const strict = deputies(
    {},
    { properties: ({ always }) => [always('well', ({ faults }) => !faults.some((each) => each.isLasting))] },
  );

  expect(failureText(reportFailure(strict, small) as FailureReport)).toContain('a lasting condition (deaf)');
});

it('the viewer has the same story, and shows the condition from its start', () => {
  const { at } = view(fileOf(JSON.stringify(small)), system);
  const end = at({});
  const sinceUs = 1_000 * Number(reportFailure(system, small)?.rows.find(({ who }) => who === 'FAULT')?.atMs);

  expect(end.run.report?.rows.map(({ parts }) => parts[0])).toContain(
    'from now on, node 1 (the leader) is deaf',
  );
  expect(at({ atUs: sinceUs + 1 })).toMatchObject({
    cluster: {
      cuts: [
        { from: 1, to: 2 },
        { from: 1, to: 3 },
      ],
    },
    run: { controls: { faults: [{ text: 'node 1 (the leader) is deaf' }] } },
  });
  expect(at({ atUs: sinceUs - 1 })).toMatchObject({
    cluster: { cuts: [] },
    run: { controls: { faults: [] } },
  });
});
