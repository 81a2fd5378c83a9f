/** The balance must be the sum of the deposits. */

import * as fc from 'fast-check';
import { defineProcesses, httpClients, postgres, program } from 'wavetank/processes';

export const system = defineProcesses({
  name: 'gallery-lost-update',
  processes: {
    db: await postgres({
      schema: `create table account (balance int); insert into account values (0);
        create table deposits (amount int);`,
      always: {
        'every deposit counts': `select balance = deposited as ok, *
          from account, (select coalesce(sum(amount), 0) as deposited from deposits) as total`,
      },
    }),
    server: await program(new URL('./server.ts', import.meta.url)),
    clients: httpClients({
      url: 'http://server',
      requests: {
        deposit: { method: 'POST', path: '/deposits', body: { amount: fc.integer({ min: 1, max: 9 }) } },
      },
    }),
  },
  variants: { 'lost-update': { about: 'reads the balance without a lock', env: { BUG: 'lost-update' } } },
});
