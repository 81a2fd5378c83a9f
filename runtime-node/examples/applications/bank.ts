/** A bank: money moves between accounts, and none is lost. */

import * as fc from 'fast-check';
import type { EntitySystemOptions } from 'wavetank';
import { defineEntity, type Result } from 'wavetank/client';
import { z } from 'zod';

const cents = z.number().int().positive();
const Request = z.discriminatedUnion('type', [
  z.object({ type: z.literal('Deposit'), cents }),
  z.object({ type: z.literal('Transfer'), to: z.string().min(1).max(100), cents }),
  z.object({ type: z.literal('Close') }),
]);

interface Account {
  balance: number;
  deposited: number;
  closed: boolean;
}

type Message =
  | z.infer<typeof Request>
  | { type: 'Credit'; cents: number }
  | { type: 'Credited'; cents: number; result: Result<boolean> };

// The simulator names its entities id-0, id-1 and so on.
const someId = fc.constantFrom('id-0', 'id-1', 'id-2');
const someCents = fc.integer({ min: 1, max: 100 });

export const account = defineEntity<Account, Message, boolean>({
  name: 'account',
  initial: { balance: 0, deposited: 0, closed: false },
  // So no client can send Credit.
  schema: Request,
  receive(state, message, { reply, call }) {
    switch (message.type) {
      case 'Deposit':
      case 'Credit':
        if (state.closed) return reply(false);
        state.balance += message.cents;
        if (message.type === 'Deposit') state.deposited += message.cents;
        break;
      case 'Transfer': {
        const { to, cents } = message;
        if (state.balance < cents) return reply(false);
        state.balance -= cents;
        call(account.of(to), { type: 'Credit', cents }, { type: 'Credited', cents });
        break;
      }
      case 'Credited':
        if (!(message.result.ok && message.result.value)) state.balance += message.cents;
        break;
      case 'Close':
        state.closed = true;
    }
    reply(true);
  },
  messages: fc.oneof(
    { weight: 40, arbitrary: fc.record({ type: fc.constant('Deposit'), cents: someCents }) },
    { weight: 60, arbitrary: fc.record({ type: fc.constant('Transfer'), to: someId, cents: someCents }) },
    { weight: 1, arbitrary: fc.constant({ type: 'Close' } as const) },
  ),
  always: { 'no account is overdrawn': ({ balance }) => balance >= 0 },
});

// For the simulator, which only the file of the system loads.
export const parts = [account];
export const properties: EntitySystemOptions = {
  always: {
    'money is conserved': ({ states, isQuiet }) => {
      const gain = [...states(account).values()].reduce((sum, a) => sum + a.balance - a.deposited, 0);
      return !isQuiet || gain === 0 || `the balances differ from the deposits by ${gain} cents`;
    },
  },
};
