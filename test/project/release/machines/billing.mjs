// A replicated service of release 0.6.0, with timers, calls and three versions. Version 1 counts euros, version 2 cents, and
// version 3 only adds a field. The invariant of `system` is wrong, so that a sweep saves a trace.
import fc from 'fast-check';
import { defineEffect, defineReplicated } from 'wavetank';

/** @param isOpen until it is true, the bank does not answer, and timers are refused. */
export function versionsOf(isOpen = () => true) {
  const bank = defineEffect({
    name: 'bank',
    timeoutMs: 60_000,
    idempotencyKey: 'perCall',
    backoff: { maxMs: 200 },
    run: async () => (isOpen() ? 'paid' : Promise.reject(new Error('the bank is closed'))),
    fake: { initial: {}, receive: () => 'paid' },
  });
  const applyIn = (unit) => (state, command, { after, call }) => {
    if (command.type === 'Order') {
      after(command.ms, { type: 'Due', amount: 700 / unit });
      return call(bank, null, { type: 'Paid', amount: 300 / unit });
    }
    if (!isOpen()) throw new Error('the books are closed');
    state.cents[command.type] += unit * command.amount;
  };
  const first = defineReplicated({
    name: 'billing',
    initial: { cents: { Due: 0, Paid: 0 } },
    effects: [bank],
    apply: applyIn(100),
    reads: { state: (state) => state },
    commands: fc.record({ type: fc.constant('Order'), ms: fc.constantFrom(100, 86_400_000) }),
  });
  const second = defineReplicated({
    ...first.definition,
    version: 2,
    previous: first,
    migrateCommand: (old) => (old.type === 'Order' ? old : { ...old, amount: 100 * old.amount }),
    apply: applyIn(1),
  });
  const third = defineReplicated({
    ...second.definition,
    version: 3,
    previous: second,
    initial: { ...second.definition.initial, notes: 0 },
    migrate: (old) => ({ ...old, notes: 0 }),
  });
  return { first, second, third, alone: defineReplicated({ ...third.definition, previous: undefined }) };
}

const { first, second } = versionsOf();

export const system = defineReplicated({
  ...second.definition,
  previous: first,
  migrateCommand: (old) => (old.type === 'Order' ? old : { ...old, amount: 100 * old.amount }),
  always: { 'few bills are paid': ({ cents }, { command }) => command.type !== 'Paid' || cents.Paid < 1_500 },
});
