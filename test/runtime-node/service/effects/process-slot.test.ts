import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { inheritedFlags } from '../../../../runtime-node/service/effects/child.js';
import {
  createProcessSlot,
  MAX_ABORTED,
  type Job,
} from '../../../../runtime-node/service/effects/process-slot.js';
import type { Batch, FromChild } from '../../../../runtime-node/service/effects/messages.js';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Attempts from this number on run alone. */
const ALONE = 10_000;

interface FakeChild {
  readonly batches: Batch[];
  readonly say: (message: FromChild) => void;
  readonly end: (reason: string) => void;
}

function fakeSlot(isPermanent = false) {
  const children: FakeChild[] = [];
  const crashes: (readonly [string, readonly number[]])[] = [];
  const done = vi.fn<Job['done']>();
  const slot = createProcessSlot({
    isPermanent,
    longestPauseMs: 1_000,
    onStray: () => undefined,
    onCrash: ({ reason }, begun) => crashes.push([reason, begun.map(({ number }) => number)]),
    start(say) {
      const batches: Batch[] = [];
      let end: FakeChild['end'] = () => undefined;
      const ended = new Promise<{ reason: string }>((resolve) => (end = (reason) => resolve({ reason })));
      children.push({ batches, say, end });
      return { ended, kill: end, send: (batch) => batches.push(batch) };
    },
  });
  const pass = (ms = 1): Promise<unknown> => vi.advanceTimersByTimeAsync(ms);
  const last = (): FakeChild => children.at(-1) as FakeChild;
  const task = { effect: 'mail', key: '', caller: '', input: new Uint8Array(0) };
  return {
    slot,
    children,
    crashes,
    done,
    pass,
    last,
    run: (...numbers: number[]) => (
      numbers.forEach((number) => slot.run({ number, task, done, atOnce: number >= ALONE ? 1 : Infinity })),
      pass()
    ),
    say: (type: 'Loaded' | 'Taken') => (last().say({ type }), pass()),
    started: () => last().batches.map(({ start }) => start.map(([number]) => number)),
    tick: (times: number) => (Array.from({ length: times }, () => slot.tick()), pass()),
  };
}

it('attempts wait in the node until the process has taken the last batch, and can be withdrawn there', async () => {
  const { slot, run, say, started } = fakeSlot();
  await run(1, 2);
  await say('Loaded');

  await run(3, 4, 5);
  slot.abort(4);
  expect(started()).toEqual([[1, 2]]);
  await say('Taken');

  expect(started()).toEqual([
    [1, 2],
    [3, 5],
  ]);
});

it('a crash concerns the attempts that began, also aborted ones, and the next process gets the others', async () => {
  const { slot, run, say, last, pass, crashes, started } = fakeSlot();
  await run(1, 2);
  await say('Loaded');
  await say('Taken');
  slot.abort(2);
  await run(3);

  last().end('has crashed');
  await pass(1_000);
  await say('Loaded');

  expect([crashes, started()]).toEqual([[['has crashed', [1, 2]]], [[3]]]);
});

it('an attempt that must run alone waits for the others, and later ones wait for it', async () => {
  const { run, say, last, pass, started } = fakeSlot();
  await run(1, ALONE, 2);
  await say('Loaded');

  for (const [i, number] of [1, ALONE].entries()) {
    await say('Taken');
    expect(started()).toHaveLength(i + 1);
    last().say({ type: 'Ended', outcomes: [[number, new Uint8Array(0)]] });
    await pass();
  }

  expect(started()).toEqual([[1], [ALONE], [2]]);
});

it('only the newest aborted attempts are kept', async () => {
  const { slot, run, say, last, done } = fakeSlot();
  const numbers = Array.from({ length: MAX_ABORTED + 1 }, (_, i) => i);
  await run(...numbers);
  await say('Loaded');
  await say('Taken');

  for (const number of numbers) slot.abort(number);
  last().say({ type: 'Ended', outcomes: [0, 1].map((number) => [number, Uint8Array.of(number)]) });

  expect(done.mock.calls).toEqual([[Uint8Array.of(1)]]);
});

it.each([
  ['crashes at once', true, 64],
  ['cannot load', false, 13],
])('a process that %s is started at a bounded rate', async (_, loads, most) => {
  const { slot, children, last, pass } = fakeSlot(true);
  void slot.warm();

  for (let ms = 0; ms < 60_000; ms += 50) {
    if (loads) last().say({ type: 'Loaded' });
    last().end('has crashed');
    await pass(50);
  }

  expect(children.length).toBeLessThanOrEqual(most);
  expect(children.length).toBeGreaterThan(most - 4);
});

it('attempts get the reason why the file does not load', async () => {
  const { run, tick, done } = fakeSlot();
  await run(1);

  await tick(61);

  expect(done.mock.calls).toEqual([
    [{ reason: 'it has not run, because its process has not loaded its file in 60 s' }],
  ]);
});

it('a process that takes no batch is killed', async () => {
  const { run, say, tick, crashes } = fakeSlot();
  await run(1);
  await say('Loaded');

  await tick(61);

  expect(crashes).toEqual([['has not answered for 60 s', []]]);
});

it('a process ends when it is idle, which is no crash', async () => {
  const { run, say, tick, last, children, crashes } = fakeSlot();
  await run(1);
  await say('Loaded');
  await say('Taken');
  await tick(100);
  last().say({ type: 'Ended', outcomes: [[1, new Uint8Array(0)]] });
  expect(children).toHaveLength(1);

  await tick(61);
  await run(2);

  expect([children.length, crashes]).toEqual([2, []]);
});

it('a process gets the flags of its node, but for the debugger and a script', () => {
  const flags = [
    '--import',
    'tsx',
    '--inspect=9229',
    '-e',
    'serve()',
    '--input-type=module',
    '--env-file=.env',
  ];

  expect(inheritedFlags(flags)).toEqual(['--import', 'tsx', '--env-file=.env']);
});
