/** Tests the text of a failure report, on a run whose end is treated as the failure. */

import { expect, it } from 'vitest';
import { parseTrace, scenarioOf } from '../../../../sim/index.js';
import { buildTimeline } from './store-timeline.js';
import { recordRun } from './record-run.js';
import { formatTrace, type TraceLine } from '../../../../sim/trace/record.js';
import { reportAtEnd } from '../../trace/report-at-end.js';

const storm = scenarioOf('calm', 1);
const scenario = {
  ...storm,
  workload: { ...storm.workload, operationsPerClient: 3 },
  calm: { ...storm.calm, atMs: 1_500 },
  minimumMs: 1_500,
};
const { lines } = recordRun(scenario);

function timelineTo(n: number) {
  const header = { version: 'test', about: 'a test', scenario, failure: null };
  return buildTimeline(parseTrace(formatTrace(header, lines.slice(0, n))));
}

const isAnswer = (line: TraceLine): boolean =>
  'did' in line && line.did.some((effect) => /^reply \d+: set, /.test(effect));

it('has the steps and the members', () => {
  const { n } = lines.findLast(isAnswer) as TraceLine;

  const told = reportAtEnd(timelineTo(n));

  expect(told).toContain(`${n} `);
  expect(told).toMatch(/is asked set /);
  expect(told).toMatch(/up: 1, 2, 3.*; down: none/);
  expect(told).toMatch(/group 1: voters 1, 2, 3.*; led by node \d in term \d/);
});

it('tells operations and answers by their names, and values as text', () => {
  const words = lines.flatMap((line) => ('saw' in line ? [...line.saw, ...line.did] : []));

  expect(words.some((word) => /client request \d+: set \S+ to "/.test(word))).toBe(true);
  expect(words.some((word) => /reply \d+: set, revision \d+/.test(word))).toBe(true);
  expect(words.filter((word) => /: code \d/.test(word))).toEqual([]);
});
