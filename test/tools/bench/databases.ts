/** The cost of runs with a real Postgres, and how well they find the classic bugs. Both parts need an installed server. */

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import fc from 'fast-check';
import { defineProcesses, httpClients, postgres, program } from '../../../runtime-node/processes/index.js';
import { inOwnTask } from '../../../runtime-node/adapter/support/own-task.js';
import { loadSystem } from '../../../runtime-node/tools/systems/load-system.js';
import { shrinkRun } from '../../../sim/shrink/run.js';
import { runSystem } from '../../../sim/system/run.js';
import { BUGS, systemWith } from '../databases/bugs.js';
import { failuresIn, statementsIn, type Processes } from '../databases/runs.js';
import type { Section } from './table.js';
import { withTemplate } from '../databases/template.js';

const SEEDS = { warmUp: 5, timed: 42, ofBug: 10, ofFix: 200 };
const TICKS_PER_SECOND = 100;

/** The processor time of Node, and of the processes that its children have waited for: each server that has ended. */
function cpuSeconds(): readonly [node: number, server: number] {
  const { user, system } = process.cpuUsage();
  const children = readdirSync('/proc/self/task').flatMap((task) =>
    readFileSync(`/proc/self/task/${task}/children`, 'utf8').split(' ').filter(Boolean),
  );
  const ticks = ['self', ...children].flatMap((pid) => {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1]?.split(' ') ?? [];
    return fields.slice(pid === 'self' ? 13 : 11, 15).map(Number);
  });
  return [(user + system) / 1e6, ticks.reduce((sum, each) => sum + each, 0) / TICKS_PER_SECOND];
}

async function timed(name: string, system: Processes): Promise<readonly (string | number)[]> {
  const run = async (from: number, count: number): Promise<void> => {
    for (let seed = from; seed < from + count; seed += 1) {
      const { failure } = await inOwnTask(() => runSystem(system, system.storm(seed)));
      if (failure !== undefined) throw new Error(`seed ${seed} of ${name}: ${failure.detail}`);
    }
  };
  await run(1_000, SEEDS.warmUp);
  const before = cpuSeconds();
  await run(1, SEEDS.timed);
  const [node = 0, server = 0] = cpuSeconds().map((after, i) => (after - (before[i] ?? 0)) / SEEDS.timed);
  return [name, Math.round(1_000 * node), Math.round(1_000 * server), (1 / (node + server)).toFixed(1)];
}

/** The template, with more data beside it. */
async function largeSystem(folder: string, schema: string, never: string): Promise<Processes> {
  const env = { DATABASE_URL: 'postgres://postgres@db/postgres', HOST: '0.0.0.0' };
  const body = { account: fc.constantFrom(1, 2), amount: fc.integer({ min: 1, max: 9 }) };
  return defineProcesses({
    name: 'large',
    processes: {
      db: await postgres({
        schema,
        prepare: await program(join(folder, 'migrate.ts')),
        settings: { idle_in_transaction_session_timeout: '5s' },
        never: { wrong: never },
      }),
      server: await program(join(folder, 'server.ts'), { env }),
      clients: httpClients({
        url: 'http://server:3000',
        requests: { deposit: { method: 'POST', path: '/deposits', body }, list: { path: '/accounts' } },
      }),
    },
  });
}

export function benchDatabases(): Promise<Section> {
  const table = (number: number, rows: number): string =>
    `create table t${number} (id serial primary key, name text unique, amount int);
     insert into t${number} (name, amount) select md5(n::text), n from generate_series(1, ${rows}) n;`;
  const hundred = Array.from({ length: 100 }, (_, number) => table(number, 1_000)).join('');
  const own =
    'select * from accounts where balance <> (select coalesce(sum(amount), 0) from deposits where account = accounts.id)';
  return withTemplate(async (folder) => ({
    title: 'Seeds with a real Postgres',
    columns: ['system', 'Node ms', 'server ms', 'seeds a CPU second'],
    rows: [
      await timed('the template', (await loadSystem(join(folder, 'system.ts'))) as unknown as Processes),
      await timed('with 100 tables and 100,000 rows', await largeSystem(folder, hundred, own)),
      await timed(
        'a query scans 100,000 rows at each commit',
        await largeSystem(folder, table(0, 100_000), 'select * from t0 where amount < 0'),
      ),
    ],
    notes: [`CPU time of seeds 1 to ${SEEDS.timed}, after ${SEEDS.warmUp} others.`],
  }));
}

export async function benchDatabaseBugs(): Promise<Section> {
  const rows: (readonly (string | number)[])[] = [];
  for (const name of Object.keys(BUGS)) {
    const system = await systemWith(name, false);
    const [first, ...others] = await failuresIn(system, SEEDS.ofBug, Infinity);
    const shrunk = first && (await inOwnTask(() => shrinkRun(system, system.storm(first.seed))));
    const statements = shrunk && (await statementsIn(system, shrunk.scenario));
    const alarms = await failuresIn(await systemWith(name, true), SEEDS.ofFix, Infinity);
    const row = [
      name,
      first?.seed ?? '-',
      others.length + Number(first !== undefined),
      statements ?? '-',
      alarms.length,
    ];
    process.stderr.write(
      `${row.join(' ')} ${first?.property ?? ''} ${alarms.map(({ seed }) => seed).join()}\n`,
    );
    rows.push(row);
  }
  return {
    title: 'Classic bugs on a real Postgres',
    columns: ['bug', 'first seed', `of ${SEEDS.ofBug} seeds`, 'statements', `fixed, of ${SEEDS.ofFix}`],
    rows,
    notes: ['The statements are those of the whole shrunk run.'],
  };
}
