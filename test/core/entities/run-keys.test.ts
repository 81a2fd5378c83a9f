/** The guessed idempotency keys, which released programs must keep. `named-keys.test.ts` has those that effects name. */

import { expect, it } from 'vitest';
import { defineEffect } from '../../../core/index.js';
import { a, started, workflow } from './run-driver.js';

const NOW = Date.UTC(2027, 0, 1);
const LATER = NOW + 100_000_123;
type Input = (signal: unknown, now: number) => unknown;

/** The keys of a run that began at the same time, and gets these signals at this time. */
function keysOf(signals: unknown[], wallMs: number, input: Input = (signal) => signal, effect = a) {
  const run = started(
    workflow(function* (flow) {
      for (;;) yield* flow.call(effect, input(yield* flow.receive(9), flow.now));
    }),
  );
  run.isCold = true;
  return signals.map((signal) => {
    const error = run.ask({ signal }, { wallMs });
    const key = run.open()[0]?.key;
    return error || run.answer('a', 0) || key;
  });
}

it('payments keep their keys in any order, and equal ones are counted', () => {
  const [ada, bob, again] = keysOf(['ada', 'bob', 'ada'], NOW);
  const after = keysOf(['eve', 'bob', 'ada', 'ada'], LATER);

  expect([after.slice(1), new Set(after).size]).toEqual([[bob, ada, again], 4]);
  expect(new Set(keysOf(Array(20).fill('ada'), NOW)).size).toBe(20);
});

it.each<(now: number) => unknown>([
  (now) => now,
  (now) => now / 1_000,
  (now) => new Date(now + 86_400_000),
  (now) => `order-${now}`,
  (now) => new Date(now).toISOString().slice(0, 10),
  (now) => new Date(now).toUTCString(),
])('the time %s counts only if a signal has brought it', (time) => {
  const input: Input = (to, now) => ({ to, at: time(now) });

  expect(keysOf(['ada'], LATER, input)).toEqual(keysOf(['ada'], NOW, input));
  expect(keysOf(['bob'], LATER, input)).not.toEqual(keysOf(['ada'], NOW, input));
  expect(keysOf([time(LATER)], LATER)).not.toEqual(keysOf([time(NOW)], NOW));
});

it('an effect can name the part of its input that counts', () => {
  const effect = defineEffect({ ...a, identity: (input) => (input as { to: unknown }).to });
  const keyOf = (signal: unknown, wallMs: number) =>
    keysOf([signal], wallMs, (to, now) => ({ to, waitedMs: now - NOW }), effect)[0];

  expect(keyOf('ada', LATER)).toBe(keyOf('ada', NOW));
  expect(keyOf('bob', NOW)).not.toBe(keyOf('ada', NOW));
  expect(keyOf(undefined, NOW)).toContain('the identity of "a" is undefined');
});

it.each([{ identity: 'to' }, { stopMs: -1 }, { stopMs: 2 }])('an effect with %o is refused', (fields) => {
  expect(() => defineEffect({ ...a, ...fields } as never)).toThrow(`${Object.keys(fields)[0]} must be`);
});

it.each<(stack: string) => unknown>([
  (stack) => stack,
  (stack) => stack.split('\n'),
  (stack) => stack.slice(0, 60),
  (stack) => JSON.stringify({ stack }),
])('the frames of %s may differ in a replay, but not its message', (form) => {
  const code = (message: string, file: string) =>
    workflow((flow) =>
      flow.all<unknown>([
        flow.call(
          a,
          form(
            `Error: ${message}\n    at JSON.parse (<anonymous>)\n    at ${file}:1:2\n    at go (${file}:3:4)`,
          ),
        ),
        flow.sleep(1),
      ]),
    ) as never;
  const run = started(code('cut', '/app/advance.js'));

  run.code = code('other', '/app/advance.js');
  expect(run.fire()).toContain('the code has changed');
  run.code = code('cut', String.raw`C:\node_modules\replay.js`);
  expect(run.fire()).toBe('');
});
