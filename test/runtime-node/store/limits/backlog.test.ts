import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';

import { adaptBacklog, resizeBacklog } from '../../../../runtime-node/service/http/backlog.js';

it('the queue is short only while dead connections come in a row', () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const lengths: number[] = [];
  const backlog = adaptBacklog((length) => lengths.push(length));

  for (let i = 0; i < 200; i += 1) backlog.note(i % 10 !== 0);
  expect(lengths).toEqual([]);
  for (let i = 0; i < 200; i += 1) backlog.note(true);
  expect([lengths, backlog.isShort()]).toEqual([[32], true]);
  vi.runAllTimers();
  expect([lengths, backlog.isShort()]).toEqual([[32, 511], false]);
});

it('this Node can change the length of the queue', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');

  expect([resizeBacklog(server, 32), resizeBacklog(undefined, 32)]).toEqual([true, false]);
});
