/** A transfer must not change the sum of the balances. */

import * as fc from 'fast-check';
import { defineProcesses, httpClients, postgres, program } from 'wavetank/processes';

export const system = defineProcesses({
  name: 'gallery-half-transaction',
  processes: {
    db: await postgres({
      schema: `create table accounts (name text primary key, balance int);
        insert into accounts values ('alice', 1000), ('bob', 0);`,
      always: { 'whole transfers': 'select sum(balance) = 1000 as ok, sum(balance) as total from accounts' },
      // By default the run would end at the cause, a BEGIN inside a transaction. This lets it go on to the harm.
      allow: ['nested BEGIN'],
    }),
    server: await program(new URL('./server.ts', import.meta.url)),
    clients: httpClients({
      url: 'http://server',
      requests: {
        transfer: { method: 'POST', path: '/transfers', body: { amount: fc.integer({ min: 1, max: 9 }) } },
      },
    }),
  },
  variants: {
    'half-transaction': {
      about: 'returns a connection to the pool after a timeout',
      env: { BUG: 'half-transaction' },
    },
  },
});
