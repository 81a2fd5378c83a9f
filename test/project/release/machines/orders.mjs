// A replicated service of release 0.6.0. Each order sets two timers and calls an effect, whose first attempt in a process fails.
import { defineEffect, defineReplicated } from 'wavetank';

const tried = new Set();
const hook = defineEffect({
  name: 'hook',
  timeoutMs: 60_000,
  idempotencyKey: 'perCall',
  backoff: { firstMs: 500, maxMs: 500 },
  run: async (_, { key }) => (tried.has(key) ? 'sent' : Promise.reject(new Error(`${tried.add(key).size} have failed`))),
  fake: { initial: {}, receive: () => 'sent' },
});

export const system = defineReplicated({
  name: 'orders',
  initial: { counts: new Map() },
  effects: [hook],
  apply({ counts }, { type }, { now, after, at, call }) {
    counts.set(type, (counts.get(type) ?? 0) + 1);
    if (type !== 'Order') return;
    after(1_000, { type: 'After' });
    at(now + 1_000, { type: 'At' });
    call(hook, null, { type: 'Sent' });
  },
  reads: { counts: ({ counts }) => ['Order', 'After', 'At', 'Sent'].map((type) => counts.get(type) ?? 0) },
});
