/** The requests of callers that do not read `retryAfterMs` wait in an overloaded node. */

import { beforeEach, describe, expect, it, vi } from 'vitest';

import { DelayGate } from '../../../../runtime-node/service/http/delay-gate.js';

const CAPACITY = 4;
const LONGEST_WAIT_MS = 25_000;

beforeEach(() => void vi.useFakeTimers());

/** A node whose gate has no room, and whose work ends only when the test says so. */
function overloadedNode(maxQueueingMs = 100) {
  const gate = new DelayGate({ maxQueueingMs, maxRequestsUnderWay: CAPACITY });
  const hasRoom = vi.spyOn(gate, 'hasRoom').mockReturnValue(false);
  const node = {
    gate,
    hasRoom,
    underWay: 0,
    begun: [] as string[],
    ends: [] as (() => void)[],
    left: new Set<string>(),
    call(name: string, { bytes = 1, goesFirst = false } = {}): Promise<string> {
      const start = (): Promise<string> => {
        if (gate.refusal(node.underWay, goesFirst) !== undefined) return Promise.resolve('refused');
        node.begun.push(name);
        return new Promise((resolve) => node.ends.push(() => resolve('done')));
      };
      return gate.waiting.run({ start, isWanted: () => !node.left.has(name), bytes: () => bytes });
    },
    async endOne(): Promise<void> {
      node.ends.shift()?.();
      await vi.advanceTimersByTimeAsync(0);
    },
    refusals: () => gate.metrics()[0]?.samples.map(({ value }) => value),
  };
  return node;
}

describe('waiting requests', () => {
  it('begin once each, in their order, and take half of the capacity', async () => {
    const node = overloadedNode();
    const answers = ['a', 'b', 'c', 'd', 'e'].map((name) => node.call(name));

    await vi.advanceTimersByTimeAsync(100);
    expect(node.begun).toEqual(['a', 'b']);
    while (node.ends.length > 0) await node.endOne();

    expect(node.begun).toEqual(['a', 'b', 'c', 'd', 'e']);
    expect(await Promise.all(answers)).toEqual(answers.map(() => 'done'));
    expect(node.refusals()).toEqual([0, 0, 0]);
  });

  it('are overtaken by a renewal and by a caller that reads the hint, but not by their like', () => {
    const node = overloadedNode();
    void node.call('first');
    node.hasRoom.mockReturnValue(true);

    void node.call('second');
    void node.call('renewal', { goesFirst: true });

    expect(node.begun).toEqual(['renewal']);
    expect(node.gate.refusal(0)).toBeUndefined();
  });

  it('are refused when their time is over', async () => {
    const node = overloadedNode();
    node.underWay = CAPACITY;
    const answer = node.call('a');

    await vi.advanceTimersByTimeAsync(LONGEST_WAIT_MS + 100);

    expect([await answer, node.begun, node.refusals()]).toEqual(['refused', [], [0, 1, 0]]);
    expect(vi.getTimerCount()).toBe(0);
  });

  it('are bounded in number and in bytes', async () => {
    const [many, large] = [overloadedNode(), overloadedNode()];
    for (let i = 0; i < 2 * CAPACITY; i += 1) void many.call(`${i}`);
    void large.call('large', { bytes: 16 << 20 });

    expect([await many.call('more'), await large.call('more')]).toEqual(['refused', 'refused']);
  });

  it('are dropped when their callers leave, and the newest then go first', async () => {
    const node = overloadedNode();
    const [gone] = ['a', 'b', 'c', 'd'].map((name) => node.call(name));

    node.left.add('a');
    await vi.advanceTimersByTimeAsync(100);

    expect([await gone, node.begun, node.refusals()]).toEqual(['refused', ['d', 'c'], [0, 0, 1]]);
  });

  it('do not stay behind requests that wait for something else', async () => {
    const node = overloadedNode();
    for (const name of ['a', 'b', 'c']) void node.call(name);

    await vi.advanceTimersByTimeAsync(1_200);

    expect(node.begun).toEqual(['a', 'b', 'c']);
  });
});

it('nobody waits with maxQueueingMs=0', async () => {
  const node = overloadedNode(0);
  node.underWay = CAPACITY;

  expect(await node.call('a')).toBe('refused');
});
