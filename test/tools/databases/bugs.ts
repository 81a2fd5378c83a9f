/** Twelve classic bugs of services on Postgres, as systems. */

import { join } from 'node:path';
import fc from 'fast-check';
import {
  defineProcesses,
  httpClients,
  postgres,
  program,
  type PostgresOptions,
  type Watcher,
} from '../../../runtime-node/processes/index.js';

interface Bug {
  /** The property that it breaks. */
  readonly breaks: RegExp;
  readonly options?: (isFixed: boolean) => PostgresOptions;
}

const NOT_LOST = 'no acknowledged payment is lost';
const NO_DEADLOCK = 'no request ends in a deadlock';
const observe = { payments: 'select key from payments' };

function never(name: string, sql: string): Bug {
  return { breaks: new RegExp(`^never ${name}$`), options: () => ({ never: { [name]: sql } }) };
}

export const BUGS: Readonly<Record<string, Bug>> = {
  'job-twice': never('a job taken twice', 'select * from jobs where runs > 1'),
  'lost-update': never(
    'a lost update',
    'select * from accounts a where balance <> (select sum(amount) from ledger where account = a.id)',
  ),
  deadlock: { breaks: new RegExp(NO_DEADLOCK) },
  'write-skew': never('nobody on call', 'select count(*) = 0 from doctors where on_call'),
  'pool-leak': { breaks: /^the service answers$/ },
  failover: { breaks: new RegExp(NOT_LOST), options: (isFixed) => ({ observe, lagMs: isFixed ? 0 : 300 }) },
  'asynchronous-commit': {
    breaks: new RegExp(NOT_LOST),
    options: (isFixed) => ({ observe, settings: { synchronous_commit: isFixed } }),
  },
  'no-listener': { breaks: /^no program throws$/ },
  'no-timeout': { breaks: /^the service answers$/ },
  'retried-commit': never('paid twice', 'select key from payments group by key having count(*) > 1'),
  'outbox-gap': never(
    'an event passed over',
    'select id from outbox, reader where not sent and pg_visible_in_snapshot(writer, saw)',
  ),
  'orphaned-lock': { breaks: /^(the service answers|no transaction stays open)$/ },
};

const schemaOf = (isFixed: boolean): string => `
  create table accounts (id int primary key, balance int); insert into accounts values (1, 0), (2, 0);
  create table ledger (account int, amount int);
  create table doctors (id int primary key, on_call bool); insert into doctors values (1, true), (2, true);
  create table payments (key text ${isFixed ? 'unique' : ''});
  create table outbox (id serial primary key, sent bool default false, writer xid8 default pg_current_xact_id());
  create table reader (last int, saw pg_snapshot); insert into reader values (0);
  create table jobs (id int primary key, runs int default 0); insert into jobs select generate_series(1, 300);`;

function watch(): Watcher<{ readonly rows: readonly { readonly key: string }[] }> {
  const acknowledged: string[] = [];
  let stored: ReadonlySet<string> | undefined;
  return {
    note: ({ rows }) => void (stored = new Set(rows.map(({ key }) => key))),
    exchanged: ({ ok, request }) => void (ok && acknowledged.push(request.path.split('/')[1] ?? '')),
    atEnd: () =>
      acknowledged.filter((key) => stored?.has(key) === false).map((key) => `${NOT_LOST}: ${key}`)[0],
  };
}

/** @param server where Postgres is; by default the one of this machine. */
export async function systemWith(
  name: string,
  isFixed: boolean,
  server?: string,
): Promise<ReturnType<typeof defineProcesses>> {
  const options = BUGS[name]?.options?.(isFixed);
  const env = { BUG: name, ...(isFixed && { FIXED: '1' }) };
  // Tests import this file from the sources, and the benchmark from the build.
  const service = await program(join(import.meta.dirname, `bugs-service${import.meta.url.slice(-3)}`), {
    env,
  });
  return defineProcesses({
    name,
    processes: {
      db: await postgres({ server, schema: schemaOf(isFixed), ...options }),
      server: service,
      clients: httpClients({
        url: 'http://server',
        // The service answers so if Postgres aborts a transaction.
        serverErrors: 'allow',
        requests: {
          work: ({ unique, draw }) => ({ method: 'POST', path: `/${unique}/${draw(fc.constantFrom(1, 2))}` }),
        },
      }),
    },
    watch:
      options?.observe === undefined
        ? () => ({ logLine: ({ text }) => (text === 'deadlock detected' ? NO_DEADLOCK : undefined) })
        : watch,
  });
}
