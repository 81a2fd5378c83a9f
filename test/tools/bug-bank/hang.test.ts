import { spawn, type ChildProcess } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import { expect, it, vi } from 'vitest';
import { watchForHang } from './hang.js';

it('ends an endless loop', async () => {
  const child = spawn(process.execPath, ['--eval', 'for (;;);']);
  const isHung = watchForHang(child, 100);

  await once(child, 'close');

  expect(isHung()).toBe(true);
});

it('waits for a process that gets little CPU', ({ onTestFinished }) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const child = Object.assign(new EventEmitter(), { kill: () => true }) as unknown as ChildProcess;
  let cpuMs = 100;
  const isHung = watchForHang(child, 1_000, () => cpuMs);

  vi.advanceTimersByTime(5_000);
  expect(isHung()).toBe(false);
  cpuMs = 1_000;
  vi.advanceTimersByTime(100);
  expect(isHung()).toBe(true);
});
