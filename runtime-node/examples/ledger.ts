/** A ledger with two-step payments. A hold reserves money, and expires unless it is captured in time. */

import * as fc from 'fast-check';
import { defineEntity } from 'wavetank/client';

/** The bug: the timer refunds a hold that was captured meanwhile. */
const PLANTED_BUG: boolean = true;

interface Hold {
  readonly from: string;
  readonly to: string;
  readonly cents: bigint;
}
interface Ledger {
  readonly deposited: bigint;
  readonly balances: ReadonlyMap<string, bigint>;
  readonly holds: ReadonlyMap<number, Hold>;
  readonly next: number;
}
type Message =
  | { readonly type: 'Deposit'; readonly to: string; readonly cents: bigint }
  | ({ readonly type: 'Hold' } & Hold)
  | { readonly type: 'Capture'; readonly id: number }
  | { readonly type: 'Expire'; readonly id: number; readonly hold: Hold };

const account = fc.constantFrom('a', 'b', 'c');
const cents = fc.bigInt(1n, 100n);

export const ledger = defineEntity<Ledger, Message, number | 'done' | 'refused'>({
  name: 'ledger',
  initial: { deposited: 0n, balances: new Map(), holds: new Map(), next: 1 },

  receive(state, message, { reply, after }) {
    const { balances, holds } = state;
    const add = (name: string, amount: bigint): void =>
      void balances.set(name, (balances.get(name) ?? 0n) + amount);
    if ('cents' in message && (typeof message.cents !== 'bigint' || message.cents <= 0n)) {
      throw new Error('cents must be a positive big integer; in JSON: {"$bigint": "5"}');
    }
    switch (message.type) {
      case 'Deposit':
        state.deposited += message.cents;
        add(message.to, message.cents);
        return reply('done');
      case 'Hold': {
        const hold = { from: message.from, to: message.to, cents: message.cents };
        if ((balances.get(hold.from) ?? 0n) < hold.cents) return reply('refused');
        add(hold.from, -hold.cents);
        holds.set(state.next, hold);
        after(60_000, { type: 'Expire', id: state.next, hold });
        return reply(state.next++);
      }
      case 'Capture':
      case 'Expire': {
        const hold = PLANTED_BUG && message.type === 'Expire' ? message.hold : holds.get(message.id);
        if (hold === undefined) return reply('refused');
        add(message.type === 'Capture' ? hold.to : hold.from, hold.cents);
        holds.delete(message.id);
        return reply('done');
      }
      default:
        throw new Error('the type of a message is Deposit, Hold or Capture');
    }
  },

  messages: ({ next }) =>
    fc.oneof(
      fc.record({ type: fc.constant('Deposit'), to: account, cents }),
      fc.record({ type: fc.constant('Hold'), from: account, to: account, cents }),
      fc.record({ type: fc.constant('Capture'), id: fc.integer({ min: next - 2, max: next }) }),
    ),
  always: {
    'no balance is negative': ({ balances }) => [...balances.values()].every((balance) => balance >= 0n),
    'money is conserved': ({ deposited, balances, holds }) => {
      const amounts = [...balances.values(), ...[...holds.values()].map((hold) => hold.cents)];
      const total = amounts.reduce((sum, amount) => sum + amount, 0n);
      return total === deposited || `${deposited} cents were deposited, and ${total} are there`;
    },
  },
});
