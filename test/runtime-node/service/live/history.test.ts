import { expect, it } from 'vitest';
import { createHistory, type History } from '../../../../runtime-node/service/live/history.js';
import type { LiveReport } from '../../../../sim/live/report.js';
import { replica, reportAt } from '../../../sim/live/reports.js';

/** One report a second. The group has no leader in the second `incident`. */
function fill(history: History, seconds: number, incident: number): History {
  for (let second = 1; second <= seconds; second += 1)
    history.add(
      reportAt(second * 1_000, second === incident ? { partitions: [replica({ leader: null })] } : {}),
    );
  return history;
}

function secondsIn(history: History, afterMs = 0): readonly number[] {
  return (JSON.parse(history.after(afterMs)) as LiveReport[]).map(({ uptimeMs }) => uptimeMs / 1_000);
}

it('keeps each change, and one report for ten quiet seconds', () => {
  const history = fill(createHistory(), 30, 14);

  expect(secondsIn(history)).toEqual([1, 11, 14, 15, 25]);
  expect(secondsIn(history, 14_000)).toEqual([15, 25]);
});

it('forgets what is older than half an hour', () => {
  expect(secondsIn(fill(createHistory(), 2_001, 0))[0]).toBe(201);
});

it('drops quiet reports first when it is full, and still covers the whole time', () => {
  const maxBytes = 10_000;

  const history = fill(createHistory(maxBytes), 1_005, 504);

  expect(history.after(0).length).toBeLessThan(maxBytes + 100);
  expect(secondsIn(history)).toEqual(expect.arrayContaining([1, 504, 505, 1_005]));
});

it('keeps no report that is larger than its limit', () => {
  expect(secondsIn(fill(createHistory(10), 20, 0))).toEqual([]);
});
