// A replicated service that every release since 0.5.0 runs. Version 1 counts euros, and version 2 cents. Each order books 700 cents,
// and so do its two timers and its call. A note only fills the log. Files beside the program's folder are its switches:
//
//   second    the node has version 2
//   effects   orders set timers and call the bank, which release 0.5.0 cannot do
//   open      the bank answers, and the timers of `after` end
//   halts     the process stands still in `migrate`, and writes `halted`
import { appendFileSync, existsSync } from 'node:fs';
import { defineEffect, defineReplicated } from 'wavetank';

const fileOf = (name) => new URL(`../${name}`, import.meta.url);
const isOn = (name) => existsSync(fileOf(name));
const HOUR_MS = 3_600_000;

const bank =
  isOn('effects') &&
  defineEffect({
    name: 'bank',
    timeoutMs: 60_000,
    idempotencyKey: 'perCall',
    backoff: { firstMs: 500, maxMs: 500 },
    async run(number, { key }) {
      appendFileSync(fileOf('attempts'), `${number} ${key}\n`);
      if (!isOn('open')) throw new Error('the bank is closed');
      return 'paid';
    },
    fake: { initial: {}, receive: () => 'paid' },
  });

const applyIn = (unit) => (state, command, context) => {
  const { type, number, amount } = command;
  if (type === 'Note') return (state.note = command.text).length;
  if (type === 'After' && !isOn('open')) return context.after(500, command);
  state.cents.set(`${type} ${number}`, (state.cents.get(`${type} ${number}`) ?? 0) + unit * amount);
  if (type === 'Order' && command.waits) {
    context.after(500, { type: 'After', number, amount });
    context.at(context.now + HOUR_MS, { type: 'At', number, amount });
    context.call(bank, number, { type: 'Paid', number, amount });
  }
  return (state.bookings += 1);
};

const first = {
  name: 'bookings',
  initial: { bookings: 0, note: '', cents: new Map() },
  ...(bank && { effects: [bank] }),
  apply: applyIn(100),
  reads: { cents: ({ cents }) => Object.fromEntries(cents), migrations: ({ migrations = 0 }) => migrations },
};

const second = {
  ...first,
  version: 2,
  previous: defineReplicated(first),
  initial: { ...first.initial, migrations: 0 },
  migrate(old) {
    if (isOn('halts')) {
      appendFileSync(fileOf('halted'), '');
      process.kill(process.pid, 'SIGSTOP');
    }
    return { ...old, migrations: (old.migrations ?? 0) + 1 };
  },
  migrateCommand: (old) => ({ ...old, amount: 100 * old.amount }),
  apply: applyIn(1),
};

export const system = defineReplicated(isOn('second') ? second : first);
