/** The tests that need no server. Those with real servers are in `test/outside`. */

import { afterEach, expect, it, vi } from 'vitest';
import { readSchema } from '../../../../runtime-node/tester/databases/postgres/schema.js';
import { libraryFile } from '../../../../runtime-node/tester/databases/real/library.js';
import { defineProcesses, postgres, valkey } from '../../../../runtime-node/processes/index.js';
import { writeProject } from '../programs/projects.js';
import { runWith } from '../programs/support.js';

afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
});

it.each([
  [{ shema: 'select 1' }, /no option "shema".*schema/],
  ['postgres://me@localhost/mine', /starts a server of its own/],
  [{ settings: { data_directory: '/mine' } }, /decides the setting data_directory/],
  [{ settings: { 'Listen-Addresses': '*' } }, /decides the setting/],
  [{ settings: { 'a b': 1 } }, /no name of a setting/],
  [{ never: ['select 1'] }, /never is .* queries by name/],
  [{ prepare: Promise.resolve() }, /await program/],
  [{ faults: ['fire'] }, /network, .*session/],
  [{ lagMs: -1 }, /from 0 to 60000/],
  [{ user: 'x'.repeat(64) }, /at most 63 bytes/],
  [{ schema: './none.sql' }, /there is no schema at .*none\.sql/],
  [{ schema: 'select 1;\n\\i other.sql' }, /schema: it includes other.sql, which is missing/],
])('postgres refuses %j', async (options, message) => {
  await expect(postgres(options as never)).rejects.toThrow(message);
});

it.each([
  [{ settings: { dir: '/mine' } }, /decides the setting dir/],
  [{ settings: { save: '\ndir /mine' } }, /one line/],
  [{ schema: 'select 1' }, /no option "schema"/],
])('valkey refuses %j', async (options, message) => {
  await expect(valkey(options as never)).rejects.toThrow(message);
});

it.each([
  [postgres, 'postgres', 'apt-get install postgresql'],
  [valkey, 'redis-server', 'conda install -c conda-forge valkey-server'],
])(
  'a missing server is named at the first run, with the command that installs it',
  async (make, name, command) => {
    vi.spyOn(process, 'platform', 'get').mockReturnValue('linux');
    const db = await make({ server: writeProject({ [name]: '#!/bin/sh' }) });

    await expect(runWith({ db })).rejects.toThrow(new RegExp(`is a script.*${command}`));
  },
);

it('another system than Linux gets the command for a container', async () => {
  const db = await postgres();
  vi.spyOn(process, 'platform', 'get').mockReturnValue('darwin');

  await expect(runWith({ db })).rejects.toThrow(/needs Linux.*init --only-docker/s);
});

it('a missing compiler is named with the command that installs one', () => {
  const folder = writeProject({});
  vi.stubEnv('XDG_CACHE_HOME', folder).stubEnv('CC', 'no-cc -g');

  expect(libraryFile).toThrow(/there is no no-cc.*apt-get install gcc/s);
});

it('a folder of SQL runs in the order of its numbers, without the ways back, however it is saved', () => {
  const folder = writeProject({
    'V10__c.SQL': Buffer.from("\ufeffselect 'é\r\n'", 'utf16le'),
    'V2__b/migration.sql': '\ufeff-- migrate:up\r\nselect 2;\r\n-- migrate:down\r\ndrop table b;',
    'V1__a.sql': 'select 1',
    'V1__a.down.sql': 'drop table a',
  });

  const { scripts } = readSchema([folder, 'select 4'], { user: '', database: '' });

  expect(scripts.flatMap(({ statements }) => statements.map(({ sql }) => sql))).toEqual([
    'select 1',
    'select 2',
    "select 'é\n'",
    'select 4',
  ]);
});

it('the default seeds have every fault of a database, and a failover only where it is allowed', async () => {
  const kindsWith = async (options: Parameters<typeof postgres>[0]) => {
    const system = defineProcesses({ name: 'faults', processes: { db: await postgres(options) } });
    const faults = Array.from({ length: 30 }, (_, seed) => system.storm(seed).faults).flat();
    return new Set(
      faults.map((fault) =>
        'lostMs' in fault
          ? 'failover'
          : 'kind' in fault
            ? fault.kind
            : 'signal' in fault
              ? fault.signal
              : fault.type,
      ),
    );
  };
  const usual = [
    'late answer',
    'lost answer',
    'killed session',
    'vanished client',
    'SIGTERM',
    'SIGKILL',
    'Crash',
  ];

  expect([...(await kindsWith({}))]).toEqual(expect.arrayContaining(usual));
  expect(await kindsWith({})).not.toContain('failover');
  expect(await kindsWith({ lagMs: 100, faults: [] })).toEqual(new Set(['failover']));
});

it('the wall clock of a database never jumps back so far that its timeouts outlast the run', async () => {
  const system = defineProcesses({
    name: 'clocks',
    processes: { db: await postgres({ faults: ['clock'] }) },
  });

  const jumps = Array.from({ length: 100 }, (_, seed) => system.storm(seed).faults)
    .flat()
    .flatMap((fault) => (fault.type === 'ClockJump' ? fault.wallMs : []));

  expect(Math.min(...jumps)).toBe(-3_000);
});
