/** At least one doctor must be on call. */

import * as fc from 'fast-check';
import { defineProcesses, httpClients, postgres, program } from 'wavetank/processes';

const body = { doctor: fc.constantFrom('alice', 'bob') };

export const system = defineProcesses({
  name: 'gallery-write-skew',
  processes: {
    db: await postgres({
      schema: `create table doctors (name text primary key, on_call bool);
        insert into doctors values ('alice', true), ('bob', true);`,
      // This bug needs no fault.
      faults: [],
      always: {
        'somebody on call': 'select bool_or(on_call) over () as ok, * from doctors',
      },
    }),
    server: await program(new URL('./server.ts', import.meta.url), { faults: [] }),
    clients: httpClients({
      url: 'http://server',
      // The service leaves it to its clients to repeat a transaction that Postgres has aborted.
      serverErrors: 'allow',
      requests: {
        leave: { method: 'POST', path: '/leave', body },
        join: { method: 'POST', path: '/join', body },
      },
    }),
  },
  variants: { 'write-skew': { about: 'checks the rule in a snapshot', env: { BUG: 'write-skew' } } },
});
