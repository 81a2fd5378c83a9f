import { expect, it } from 'vitest';
import type { WriteNumber } from '../../../../core/machine/units.js';
import type { WriteListener } from '../../../../runtime-node/adapter/host/host.js';
import { createWriteWait } from '../../../../runtime-node/service/machines/write-wait.js';

it('a disk has stalled when it has completed none of its writes for ten seconds', () => {
  let now = 0;
  let listener: WriteListener | undefined;
  const completed: number[] = [];
  const wait = createWriteWait(() => now);
  const storage = wait.around({
    start: (given) => (listener = given),
    write: () => undefined,
    read: () => Promise.resolve(undefined),
  });
  storage.start({ completed: (write) => completed.push(write), failed: () => undefined });
  const after = (ms: number) => ((now += ms), wait.stall());

  for (const write of [1, 2]) storage.write({ type: 'Persist', write: write as WriteNumber, changes: [] });
  expect(after(10_000)).toEqual({ silenceMs: 10_000, isStalled: true });
  listener?.completed(1 as WriteNumber);
  expect(after(9_000)).toEqual({ silenceMs: 9_000, isStalled: false });
  listener?.completed(2 as WriteNumber);
  expect(after(60_000)).toEqual({ silenceMs: 0, isStalled: false });
  expect(completed).toEqual([1, 2]);
});
