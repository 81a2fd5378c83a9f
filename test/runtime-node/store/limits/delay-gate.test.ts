/** Admission by the queueing delay, against a node that is modelled in fake time. */

import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';

import { TICK_MS } from '../../../../runtime-node/adapter/support/tick.js';
import { DelayGate, type DelayGateOptions } from '../../../../runtime-node/service/http/delay-gate.js';
import { useVirtualTimers, type VirtualTimers } from '../../adapter/support/virtual-timers.js';

let timers: VirtualTimers;
beforeEach(() => void (timers = useVirtualTimers()));

/** A node with one processor, on which a request takes `costMs`. */
function nodeOf(costMs: number, options: Partial<DelayGateOptions> = {}) {
  let [freeAt, workedMs, underWay] = [0, 0, 0];
  const busyMs = () => [workedMs - Math.max(0, freeAt - performance.now())];
  const gate = new DelayGate({ maxQueueingMs: 100, maxRequestsUnderWay: 1e6, busyMs, ...options });

  /** @returns the time that the request takes; undefined if it is refused. */
  function ask(sleepMs = 0, goesFirst = false): number | undefined {
    if (gate.refusal(underWay, goesFirst) !== undefined) return undefined;
    const begunAt = gate.begin();
    freeAt = Math.max(freeAt, begunAt) + costMs;
    workedMs += costMs;
    underWay += 1;
    setTimeout(() => ((underWay -= 1), gate.end(begunAt)), freeAt - begunAt + sleepMs);
    return freeAt - begunAt;
  }

  async function offer(perTick: number, ms: number, sleepMs = 0): Promise<(number | undefined)[]> {
    const got: (number | undefined)[] = [];
    for (let at = 0; at < ms; at += 10) {
      for (let i = 0; i < perTick; i += 1) got.push(ask(sleepMs));
      await timers.advance(10);
    }
    return got;
  }
  return { gate, ask, offer };
}

const served = (got: readonly (number | undefined)[]): number[] => got.filter((ms) => ms !== undefined);

it.each([
  [0.25, 120, 200],
  [1, 30, 200],
  [20, 2, 500],
])('requests of %d ms keep the node busy, and wait only briefly', async (costMs, perTick, longestMs) => {
  const { offer } = nodeOf(costMs);
  await offer(perTick, 6_000);

  const times = served(await offer(perTick, 2_000));

  expect(times.length * costMs).toBeGreaterThan(1_800);
  expect(Math.max(...times)).toBeLessThan(longestMs);
});

it('a renewal passes an overload, and the overload is forgotten afterwards', async () => {
  const { offer, ask, gate } = nodeOf(1);
  await offer(30, 4_000);
  for (let i = 0; i < 500; i += 1) ask();

  expect(gate.refusal(0)).toEqual({
    reason: expect.stringContaining('maxQueueingMs'),
    retryAfterMs: expect.any(Number),
  });
  expect(ask(0, true)).toBeDefined();

  await offer(1, 1_500);
  expect(served(await offer(2_000, 10))).toHaveLength(2_000);
});

it('a burst is served whole, although it arrives over some time', async () => {
  expect(served(await nodeOf(4).offer(5, 900))).toHaveLength(450);
});

it('a delay that does not grow beyond three times the setting refuses nothing', async () => {
  const { offer } = nodeOf(1);
  await offer(200, 10);

  expect(served(await offer(10, 5_000))).toHaveLength(5_000);
});

it('requests that only sleep are no queue', async () => {
  expect(served(await nodeOf(0.1).offer(20, 5_000, 800))).toHaveLength(10_000);
});

it('slow answers are a queue if a peer is busy', async () => {
  expect(served(await nodeOf(0.1, { isPeerBusy: () => true }).offer(20, 5_000, 800)).length).toBeLessThan(
    5_000,
  );
});

it('requests that are stuck do not keep others out', async () => {
  const { offer } = nodeOf(1);
  await offer(100, 10, 1e6);
  await offer(100, 10, 1e6);
  await offer(30, 4_000);

  expect(served(await offer(30, 2_000)).length).toBeGreaterThan(1_900);
});

it('0 turns the limit off', async () => {
  expect(served(await nodeOf(1, { maxQueueingMs: 0 }).offer(30, 3_000))).toHaveLength(9_000);
});

it('work that goes first has a reserve beyond the fixed limit', () => {
  const { gate } = nodeOf(1, { maxRequestsUnderWay: 8 });
  const taken = (goesFirst: boolean) => [7, 8, 9, 10].filter((count) => !gate.refusal(count, goesFirst));

  expect([taken(false), taken(true)]).toEqual([[7], [7, 8, 9]]);
  expect(gate.metrics()[0]?.samples).toContainEqual({ labels: { reason: 'full' }, value: 4 });
});

it('the node is late after a pause and under overload, but not under a steady load', async () => {
  const { offer, gate } = nodeOf(1);
  const lateAfter = (act: Promise<unknown>): Promise<boolean> => act.then(() => gate.isLate());

  expect([
    await lateAfter(offer(5, 1_000)),
    await lateAfter(timers.advance(400)),
    await lateAfter(offer(5, 1_000)),
    await lateAfter(offer(30, 1_000)),
  ]).toEqual([false, true, false, true]);
});

it('an idle node is not late, so it serves a caller that does not wait for its answer', async () => {
  const { gate } = nodeOf(1);
  await timers.advance(1_000);
  const ticks: (() => void)[] = [];
  vi.stubGlobal('setInterval', (tick: () => void) => (ticks.push(tick), { unref: () => undefined }));
  onTestFinished(gate.keepTime());

  for (let ms = 0; ms < 3_000; ms += TICK_MS + 10) {
    await timers.advance(TICK_MS + 10);
    for (const tick of ticks) tick();
  }

  expect([gate.isLate(), gate.acceptsLate()]).toEqual([false, false]);
});

it('a busy node accepts connections late, unless `maxQueueingMs` is 0', async () => {
  const [usual, off] = [nodeOf(1), nodeOf(1, { maxQueueingMs: 0 })];

  await usual.offer(9, 1_000);
  expect([usual.gate.isLate(), usual.gate.acceptsLate()]).toEqual([false, true]);
  await off.offer(30, 1_000);
  expect([off.gate.isLate(), off.gate.acceptsLate()]).toEqual([false, false]);
});
