/** The service, its clients and a real Postgres on simulated hosts, and what must hold of the data. */

import * as fc from 'fast-check';
import { defineProcesses, httpClients, postgres, program } from 'wavetank/processes';

const env = { DATABASE_URL: 'postgres://postgres@db/postgres', HOST: '0.0.0.0' };

export const system = defineProcesses({
  name: 'accounts',
  processes: {
    db: await postgres({
      prepare: await program(new URL('./migrate.ts', import.meta.url)),
      // Copy your production settings. Without this timeout, a client that vanishes keeps its locks for two hours.
      settings: { idle_in_transaction_session_timeout: '5s' },
      always: {
        'no update is lost': `select balance = (select coalesce(sum(amount), 0) from deposits where account = accounts.id)
          as holds, * from accounts`,
      },
    }),
    server: await program(new URL('./server.ts', import.meta.url), { env }),
    clients: httpClients({
      url: 'http://server:3000',
      requests: {
        deposit: {
          method: 'POST',
          path: '/deposits',
          body: { account: fc.constantFrom(1, 2), amount: fc.integer({ min: 1, max: 9 }) },
        },
        list: { path: '/accounts' },
      },
    }),
  },
});
