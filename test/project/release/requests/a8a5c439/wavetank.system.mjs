// The service and its clients in the simulator. See node_modules/wavetank/sim/docs/two-commands.md. sha256-97f5138da4495362
import { defineProcesses, httpClients, postgres, program, recordedEnv, recordedService } from 'wavetank/processes';

const recorded = new URL('./wavetank.requests.jsonl', import.meta.url);
// `expose` lets the clients in, even if the service listens only on localhost.
const options = {
  env: { ...recordedEnv(recorded), PORT: '3000', DATABASE_URL: 'postgres://postgres@db:5432/postgres' },
  expose: [3000],
  forward: { '24790': 'db:5432' },
  maxSteps: 200_000_000,
};

export const system = defineProcesses({
  name: 'shop',
  keepGoing: true, // Reports each different failure, and not only the first.
  // accept: { 'property: place': 'why this is no bug' }, // A report prints the line to paste.
  processes: {
    server: await program(new URL('./server.js', import.meta.url), options),
    // See node_modules/wavetank/sim/docs/postgres.md.
    db: await postgres({
      database: 'postgres',
      schema: new URL('./wavetank.schema.sql', import.meta.url),
      // Copy your production settings. Without this timeout, the locks of a lost client stay for hours.
      settings: { tcp_keepalives_idle: 60 },
      // always: { 'no debt': 'select balance >= 0, * from accounts' },
    }),
    'prices-api': recordedService(recorded, 'prices-api'),
    clients: httpClients({
      url: 'http://server:3000',
      recorded,
      healthPath: '/', // It must answer again after the faults. Prefer a path that uses the database.
      // The routes that do not work as they did in the recording. Any other such route makes the verdict `unknown`.
      notReplayed: {},
      // ignore: ['audit_log', 'users.last_seen_at'], // Tables and columns that may differ.
    }),
  },
});
