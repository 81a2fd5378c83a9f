/** `keepMs` for runs that have ended under other code. */

import { expect, it } from 'vitest';
import { defineWorkflow, type Flow } from '../../../core/index.js';
import { withExpiry } from '../../../core/workflows/expiry.js';
import { started } from '../entities/run-driver.js';
import { startApplication } from './application.js';

const HOUR = 3_600_000;
const codeOf = (name: string, keepMs: number | undefined) =>
  defineWorkflow({
    name,
    ...(keepMs !== undefined && { keepMs }),
    *run({ publish, receive }: Flow<never, null>, how: string) {
      yield* publish(null);
      if (how === 'waits') yield* receive(HOUR);
      if (how === 'fails') throw new Error((yield* receive(1)) ?? 'a bug');
    },
  });

function start(keepMs: number | undefined, options = {}) {
  const app = startApplication(
    ['a', 'b', 'c'].map((name) => codeOf(name, keepMs)),
    options,
  );
  /** Only `a` and `c` get the new code. */
  function deploy(later: number | undefined): void {
    app.types.splice(
      0,
      3,
      codeOf('a', later) as never,
      codeOf('b', keepMs) as never,
      codeOf('c', later) as never,
    );
    app.restart();
  }
  const exists = (path: string) => {
    const answer = app.ask(path, { resume: true });
    return !answer?.reason?.includes('there is no run');
  };
  return { ...app, deploy, exists };
}

it.each([
  ['in memory', {}],
  ['on the disk', { maxKeyBytesInMemory: 0, snapshotEveryEntries: 20 }],
  ['one at a time', { limits: { timerSearchKeys: 1, wakeUpsPerTurn: 1 } }],
])('a later keepMs removes the runs that have ended, and only those: %s', (_, options) => {
  const app = start(undefined, options);
  const ended = Array.from({ length: 20 }, (_, i) => [`a/${i}`, `c/${i}`]).flat();
  for (const path of [...ended, 'b/0']) app.ask(path, { start: 'ends' });
  for (const how of ['waits', 'fails']) app.ask(`a/${how}`, { start: how });
  app.cluster.pass(1_000);

  app.deploy(500);
  app.cluster.pass(3_000);

  expect([...ended, 'b/0', 'a/waits', 'a/fails'].filter(app.exists)).toEqual(['b/0', 'a/waits', 'a/fails']);
});

it.each([
  [undefined, 12_000, [true, false]],
  [HOUR, 12_000, [true, false]],
  [7_000, 12_000, [true, false]],
  [7_000, undefined, [true, true]],
])('a run stays for the deployed keepMs, when that changes from %s to %s', (before, after, seen) => {
  const app = start(before);
  app.ask('a/1', { start: 'ends' });

  app.deploy(after);

  const exists = [6_000, 6_000].map((ms) => (app.cluster.pass(ms), app.state('a/1') !== null));
  expect(exists).toEqual(seen);
});

it.each([
  [400, 700],
  [5_000, 0],
])('a later keepMs counts from the end of the run: at %i ms, %i ms are left', (now, delayMs) => {
  const { record } = started(codeOf('a', undefined), 'ends', { wallMs: 100 });

  const { timers } = withExpiry({ ...record, now }, { keepMs: 1_000, lastMessageAt: now }, 0);

  expect(timers).toMatchObject([{ delayMs }]);
});
