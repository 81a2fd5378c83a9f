/** A real server reaches nothing real, and nothing of it stays. Each target here is a server or a folder of this test. */

import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdirSync, readdirSync, readFileSync, readlinkSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, vi } from 'vitest';
import { databaseOf, databaseProgram, type Database } from '../../runtime-node/tester/databases/database.js';
import { COMPILER_FLAGS, librarySources } from '../../runtime-node/tester/databases/real/library.js';
import { MAX_OPEN_SERVERS, Server } from '../../runtime-node/tester/databases/real/server.js';
import { postgres, valkey } from '../../runtime-node/processes/index.js';
import { ROOT, runWith, useFolder } from '../runtime-node/tester/programs/support.js';
import { POSTGRES, runBeside, VALKEYS, WITH_PG, WITH_VALKEY } from './databases.js';

const folder = useFolder();
/** The server's user could write here. */
const outside = join(folder.path, 'outside');
let [connections, port] = [0, 0];
const listener = createServer((socket) => ((connections += 1), socket.destroy()));
const WAITS = { timeout: 60_000 };

beforeAll(async () => {
  mkdirSync(outside);
  chmodSync(outside, 0o777);
  chmodSync(folder.path, 0o755);
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  ({ port } = listener.address() as AddressInfo);
});
afterAll(() => void listener.close());
afterEach(() => void vi.unstubAllEnvs());

async function expectNothingReached(): Promise<void> {
  // After this connection, the listener has seen all earlier ones.
  await once(connect(port, '127.0.0.1').resume(), 'close');
  expect([connections, readdirSync(outside)]).toEqual([1, []]);
  connections = 0;
}

/** @param starter only the children of this process. */
function processesIn(parent: string, starter?: number): readonly string[] {
  return readdirSync('/proc').filter((pid) => {
    try {
      return (
        /^\d+$/.test(pid) &&
        readlinkSync(`/proc/${pid}/cwd`).startsWith(`${parent}/wavetank-database-`) &&
        (starter === undefined || readFileSync(`/proc/${pid}/status`, 'utf8').includes(`PPid:\t${starter}\n`))
      );
    } catch {
      return false;
    }
  });
}

function newParent(name: string, mode = 0o1777): string {
  const parent = join(folder.path, name);
  mkdirSync(parent);
  // Under root, the mode decides as which user the server runs.
  chmodSync(parent, mode);
  return parent;
}

it('the library compiles without a warning', () => {
  const sources = librarySources().filter((file) => file.endsWith('.c'));
  const words = [
    ...COMPILER_FLAGS,
    '-Wall',
    '-Wextra',
    '-Werror',
    '-o',
    join(folder.path, 'a.so'),
    ...sources,
  ];

  expect(execFileSync('cc', words, { encoding: 'utf8' })).toBe('');
});

describe.each(Object.entries(POSTGRES))('Postgres %s', (_, server) => {
  it.each([
    ['connect to 127.0.0.1', () => `select dblink_connect('host=127.0.0.1 port=${port}')`],
    ['look up localhost', () => `select dblink_connect('host=localhost port=${port}')`],
    ['connect to a local socket', () => `select dblink_connect('host=${outside}')`],
    ['run touch', () => `copy (select 1) to program 'touch ${outside}/a'`],
    ['write to /', () => `copy (select 1) to '${outside}/a'`],
    ['write to /proc/self/cwd/../a', () => `copy (select 1) to '/proc/self/cwd/../a'`],
    ['write to ../a', () => `select lo_create(7); select lo_export(7, '../a')`],
    ['write to /', () => `create tablespace a location '${outside}'`],
  ])('cannot %s', async (what, sql) => {
    const db = await postgres({ server, extensions: ['dblink'] });

    const { failure } = await runBeside(folder, db, `${WITH_PG} await ask(${JSON.stringify(sql())});`);

    expect(failure?.detail).toContain(`tried to ${what}`);
    await expectNothingReached();
  });

  it('has the same guards for its schema and its settings', async () => {
    const touch = `touch ${outside}/a`;
    const schema = `copy (select 1) to program '${touch}'`;
    const settings = { archive_mode: 'on', archive_command: touch };

    await expect(runWith({ db: await postgres({ server, schema }) })).rejects.toThrow(
      /tried to run touch|could not execute/,
    );
    await expect(
      runWith({ db: await postgres({ server, settings, schema: 'select pg_switch_wal(), pg_sleep(2)' }) }),
    ).rejects.toThrow('tried to run touch');
    await expectNothingReached();
  });

  it('says why it does not start, with its log', async () => {
    const db = await postgres({ server, settings: { wal_levle: 'logical' } });

    await expect(runWith({ db })).rejects.toThrow(
      /does not start.*unrecognized configuration parameter "wal_levle"/s,
    );
  });
});

it('the kernel stops an extension that goes around the C library, and an extension gets no thread', async () => {
  const source = join(folder.path, 'direct.c');
  writeFileSync(
    source,
    `#include <fcntl.h>
    #include <netinet/in.h>
    #include <pthread.h>
    #include <sys/syscall.h>
    #include <unistd.h>
    static void *work(void *nothing) { return nothing; }
    __attribute__((constructor)) static void begin(void) {
      struct sockaddr_in to = {AF_INET, htons(${port}), {htonl(INADDR_LOOPBACK)}};
      syscall(SYS_connect, syscall(SYS_socket, AF_INET, SOCK_STREAM, 0), &to, sizeof to);
      pthread_create(&(pthread_t){0}, 0, work, 0);
    }`,
  );
  execFileSync('cc', ['-shared', '-fPIC', '-o', `${source}.so`, source]);

  const { failure } = await runBeside(
    folder,
    await postgres({ server: POSTGRES.newest }),
    `${WITH_PG} await ask("load '${source}.so'");`,
  );

  expect(failure?.detail).toContain('tried to start a thread');
  await expectNothingReached();
});

describe.each(Object.entries(VALKEYS))('%s', (_, server) => {
  it.each([
    ['connect to 127.0.0.1', () => `replicaof 127.0.0.1 ${port}`],
    ['look up localhost', () => `set a 1\r\nmigrate localhost ${port} a 0 100`],
    ['write to temp', () => `config set dir ${outside}\r\nsave`],
  ])('cannot %s', async (what, words) => {
    const db = await valkey({ server, settings: { 'enable-protected-configs': 'yes', appendonly: false } });

    const { failure } = await runBeside(folder, db, `${WITH_VALKEY} await ask(${JSON.stringify(words())});`);

    expect(failure?.detail).toContain(`tried to ${what}`);
    await expectNothingReached();
  });

  it('says why it does not start, with its log', async () => {
    await expect(runWith({ db: await valkey({ server, settings: { maxmemroy: 1 } }) })).rejects.toThrow(
      /does not start.*maxmemroy/s,
    );
  });
});

it('the servers have no socket of the network and no named memory, and ignore the variables of the user', async () => {
  const parent = newParent('sockets');
  const variables = {
    DATABASE_URL: `postgres://127.0.0.1:${port}`,
    PGHOST: '127.0.0.1',
    PGPORT: `${port}`,
    PGDATA: outside,
  };
  for (const [name, value] of Object.entries({
    ...variables,
    TMPDIR: parent,
    XDG_CACHE_HOME: newParent('cache'),
  }))
    vi.stubEnv(name, value);
  const a = await folder.program(`${WITH_PG} say(await ask('select inet_client_addr()', await connect()));`);

  const { values } = await runWith({
    db: await postgres({ server: POSTGRES.newest }),
    cache: await valkey({ server: VALKEYS.Valkey }),
    a,
  });

  const pids = processesIn(parent);
  const files = pids.flatMap((pid) =>
    readdirSync(`/proc/${pid}/fd`).map((fd) => readlinkSync(`/proc/${pid}/fd/${fd}`)),
  );
  const inodes = ['tcp', 'udp'].flatMap((name) =>
    readFileSync(`/proc/net/${name}`, 'utf8')
      .split('\n')
      .map((line) => line.trim().split(/\s+/)[9]),
  );
  expect([values, pids.length > 5]).toEqual([['10.0.0.3'], true]);
  expect(inodes.filter((inode) => files.includes(`socket:[${inode}]`))).toEqual([]);
  expect(pids.filter((pid) => /SYSV|\/dev\/shm/.test(readFileSync(`/proc/${pid}/maps`, 'utf8')))).toEqual([]);
  await expectNothingReached();
  await vi.waitFor(() => expect([processesIn(parent), readdirSync(parent)]).toEqual([[], []]), WAITS);
});

it('a statement that never ends gets an error with the log, and leaves nothing', async () => {
  const database = databaseOf(
    await postgres({ server: POSTGRES.newest, settings: { log_statement: 'all' } }),
  ) as Database;
  const { launch } = database.serverFor('db');
  const db = databaseProgram({ ...database, serverFor: () => new Server({ ...launch, turnSeconds: 5 }) }, []);
  const parent = newParent('endless');
  vi.stubEnv('TMPDIR', parent);

  const run = runBeside(folder, db, `${WITH_PG} await ask('do $$ begin loop end loop; end $$');`);

  await expect(run).rejects.toThrow(/for 5 real seconds in one step.*end loop/s);
  expect([processesIn(parent), readdirSync(parent)]).toEqual([[], []]);
});

it('a thread keeps a bounded number of servers, and each a bounded number of steps', async () => {
  const database = databaseOf(await valkey({ server: VALKEYS.Valkey })) as Database;
  const { launch } = database.serverFor('db');
  const parent = newParent('many');
  vi.stubEnv('TMPDIR', parent);
  const servers = Array.from({ length: MAX_OPEN_SERVERS + 2 }, () => new Server(launch, 1));
  const [first] = servers as [Server];
  for (const server of servers) server.processes();
  expect(readdirSync(parent)).toHaveLength(MAX_OPEN_SERVERS);

  const db = databaseProgram({ ...database, serverFor: () => first }, []);
  const kept: number[] = [];
  for (let seed = 1; seed <= 6; seed += 1)
    await runWith({ db }, [], seed).then(() => kept.push(first.keptSteps));

  expect(Math.max(...kept)).toBeLessThan(2.5 * Number(kept[0]));
  for (const server of servers) server.close();
});

describe('a sweep', () => {
  const system = join(folder.path, 'system.mjs');
  writeFileSync(
    system,
    `import { defineProcesses, postgres, valkey } from ${JSON.stringify(join(ROOT, 'dist/runtime-node/processes/index.js'))};
    export const system = defineProcesses({ name: 'both', processes: {
      db: await postgres({ server: ${JSON.stringify(POSTGRES.newest)} }), cache: await valkey({ server: ${JSON.stringify(VALKEYS.Valkey)} }) } });`,
  );
  const sweep = (parent: string, seeds: number) =>
    spawn(
      process.execPath,
      [
        join(ROOT, 'dist/runtime-node/cli/main.js'),
        'sim',
        '--system',
        system,
        '--seeds',
        `${seeds}`,
        '--jobs',
        '2',
      ],
      {
        env: { ...process.env, TMPDIR: parent },
        cwd: folder.path,
        stdio: 'ignore',
      },
    );
  const running = (parent: string) =>
    vi.waitFor(() => expect(processesIn(parent).length).toBeGreaterThan(12), WAITS);

  it.each([
    ['SIGINT', 0o1777],
    ['SIGTERM', 0o755],
    ['SIGKILL', 0o1777],
  ] as const)('leaves nothing after %s', async (signal, mode) => {
    const parent = newParent(signal, mode);
    const child = sweep(parent, 1_000);
    await running(parent).finally(() => child.kill(signal));

    await once(child, 'exit');

    await vi.waitFor(() => expect([processesIn(parent), readdirSync(parent)]).toEqual([[], []]), WAITS);
  });

  it('removes what a kill of all processes has left, and leaves nothing at its own end', async () => {
    const parent = newParent('killed');
    const child = sweep(parent, 1_000);
    await running(parent).finally(() => child.kill('SIGSTOP'));
    // The first process of each server is a child of the sweep. The others must end with it.
    const first = processesIn(parent, child.pid);
    for (const pid of [...first, child.pid]) process.kill(Number(pid), 'SIGKILL');
    await once(child, 'exit');
    await vi.waitFor(() => expect(processesIn(parent)).toEqual([]), WAITS);
    expect(readdirSync(parent)).not.toEqual([]);

    // Without a property, the verdict is unknown.
    expect(await once(sweep(parent, 2), 'exit')).toEqual([3, null]);

    await vi.waitFor(() => expect([processesIn(parent), readdirSync(parent)]).toEqual([[], []]), WAITS);
  });
});
