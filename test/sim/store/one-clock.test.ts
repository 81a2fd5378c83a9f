import { expect, it } from 'vitest';
import { retellingOf } from '../../../sim/check/retelling.js';
import { keyValueSystem } from '../../../sim/index.js';
import { checkTransactions } from '../../../sim/store/transactions/judge.js';
import { OF_NODES } from '../../../sim/scenario/wording.js';
import { reportOf } from '../../../sim/story/report.js';
import { watchRun } from '../../../sim/story/watch.js';
import type { FailureMessage } from '../../../sim/system/narration.js';
import { defined } from '../../support/defined.js';
import { staleRead } from '../page/viewing.js';

it("a report has the checker's time in ms, and the detail keeps its bytes", () => {
  const run = watchRun(keyValueSystem(), staleRead());
  const failure = defined(run.timeline.trace.header.failure ?? undefined);
  const us = Number(/was answered at (\d+) with/.exec(failure.detail)?.[1]);
  const saved = JSON.parse(JSON.stringify(failure)) as typeof failure;

  expect(reportOf(run, saved).detail.join()).toContain(`was answered at ${Math.ceil(us / 1_000)} ms with`);
  expect(saved).toEqual(failure);
  expect(retellingOf({ ...failure })).toBeDefined();
  expect(retellingOf({ ...failure, detail: "a judge's own text" })).toBeUndefined();
});

it("a report has the times of the store's transactions in ms", () => {
  const attempts = [
    { type: 'append', value: 'a' },
    { type: 'list', values: [] },
  ].map((step, id) => ({
    ...{ id, client: String(id), mode: 'optimistic', ending: 'committed', sights: [] },
    ...{ did: [{ ...step, key: 'list-1' }], invokedAt: id * 10_000, answeredAt: id * 10_000 + 7_000 },
  }));
  const final = [{ key: 'list-1', value: 'a' }];
  const messages: FailureMessage[] = [];
  const listener = { line: () => 0, hear() {}, explain: (message: FailureMessage) => messages.push(message) };

  expect(() => checkTransactions(attempts as never, final, 20_000, listener)).toThrow('answered at 7000,');
  expect(messages[0]?.words?.(OF_NODES)).toContain('answered at 7,');
});
