/** The clients send each order once, so it must be paid at most once. */

import { defineProcesses, httpClients, postgres, program } from 'wavetank/processes';

export const system = defineProcesses({
  name: 'gallery-retried-commit',
  processes: {
    db: await postgres({
      schema: 'create table payments (order_id text, idempotency_key text unique)',
      always: {
        'one payment for an order':
          'select count(*) = 1 as ok, order_id, count(*) from payments group by order_id',
      },
    }),
    server: await program(new URL('./server.ts', import.meta.url)),
    clients: httpClients({
      url: 'http://server',
      requests: { pay: ({ unique }) => ({ method: 'POST', path: '/payments', body: { order: unique } }) },
    }),
  },
  variants: {
    'retried-commit': {
      about: 'retries a transaction without an idempotency key',
      env: { BUG: 'retried-commit' },
    },
  },
});
