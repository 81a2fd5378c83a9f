/** The idempotency keys that effects name. */

import { expect, it } from 'vitest';
import { defineEffect, defineEntity, type Flow } from '../../../core/index.js';
import { MAX_NAMED_KEY } from '../../../core/machine/named-key.js';
import { a, runOf, started, workflow, type TestRun } from './run-driver.js';

const naming = (from: (input: unknown) => unknown) =>
  defineEffect({ ...a, idempotencyKey: { from } } as never);
const pay = naming((invoice) => `pay-${String(invoice)}`);
const keysOf = (run: TestRun) => run.open().map(({ key }) => key);
const paying = (effect: typeof pay) => workflow((flow, invoice) => flow.call(effect, invoice));
const till = (effect: typeof pay) =>
  defineEntity<object, unknown>({
    name: 'till',
    initial: {},
    receive(_state, invoice, { send, call }) {
      send(effect, invoice);
      call(effect.within(5), invoice, {} as never);
    },
  });

it('a call has exactly the named key, whatever its run has done before', () => {
  const run = started(
    workflow(function* (flow) {
      yield* flow.call(pay, yield* flow.receive(9));
      yield* flow.continueAsNew(0);
    }),
  );

  const keys = ['A-18', 'A-17', 2041000017, 'A-17'].flatMap((signal) => {
    run.ask({ signal });
    const open = keysOf(run);
    run.answer('a', 0);
    run.fire();
    return open;
  });

  expect(keys).toEqual(['pay-A-18', 'pay-A-17', 'pay-2041000017', 'pay-A-17']);
});

it('the calls of an entity have it too', () => {
  const entity = runOf(till(pay));

  entity.ask(7);

  expect(keysOf(entity)).toEqual(['pay-7', 'pay-7']);
});

it.each([
  ['gains a key', a, pay],
  ['loses its key', pay, a],
  ['gets another key', pay, naming(() => 'other')],
])('a step that begins again keeps its key if the effect %s', (_, before, after) => {
  const code = (effect: typeof pay, isFixed: boolean) =>
    workflow(function* (flow) {
      function* other({ sleep }: Flow<unknown, unknown>) {
        yield* sleep(1);
        if (!isFixed) throw new Error('a bug');
      }
      yield* flow.all<unknown>([flow.call(effect, 7), other(flow)]);
    });
  const run = started(code(before, false));
  const keys = keysOf(run);
  run.fire();
  run.giveUp(run.open()[0] as never);
  run.code = code(after, true) as never;

  expect(run.ask({ resume: true })).toBe('');

  expect([keys.length, keysOf(run)]).toEqual([1, keys]);
});

it.each([undefined, 7, '', '\ud800', 'x'.repeat(MAX_NAMED_KEY + 1)])('the key %j is refused', (key) => {
  const effect = naming(() => key);

  for (const error of [started(paying(effect)).error, runOf(till(effect)).ask(0)])
    expect(error).toContain('idempotencyKey of "a" must return');
});

it.each([
  [{ idempotencyKey: undefined }, /is missing.*from: .*'perCall'/],
  [{ idempotencyKey: 'X-Request-Id' }, /from: .*'perCall'/],
  [{ idempotencyKey: String }, /from: .*'perCall'/],
  [{ idempotencyKey: null }, /from: .*'perCall'/],
  [{ idempotencyKey: {} }, '"idempotencyKey.from" is missing'],
  [{ idempotencyKey: { form: String } }, 'Did you mean "from"?'],
  [{ idempotencyKey: { from: String }, identity: String }, 'Remove identity'],
])('an effect with %o is refused, and the error has the line to write', (fields, remedy) => {
  expect(() => defineEffect({ ...a, ...fields } as never)).toThrow(remedy);
});
