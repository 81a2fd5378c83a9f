/** The system's SQLite as the library of a small addon, on the simulated disk. */

import { describe, expect, it } from 'vitest';
import type { Fault } from '../../sim/scenario/fault.js';
import { runWith } from '../runtime-node/tester/programs/support.js';
import { addonProgram, outcomeOf, type AddonProject } from './addons.js';

/** `run(sql)` gives the last value of the last row, with 1 for "ok". It throws the error of SQLite. */
const SQLITE = {
  flags: ['-l:libsqlite3.so.0'],
  code: `static any db; static long last; char *sqlite3_errmsg(any);
    int row(any data, int count, char **values) { char *value = values[count - 1] ?: ""; last = strcmp(value, "ok") ? atol(value) : 1; return 0; }
    long run() {
      if (db == NULL) sqlite3_open("data.db", &db);
      if (sqlite3_exec(db, text, row, NULL, NULL) != 0) napi_throw_error(env, NULL, sqlite3_errmsg(db));
      return last;
    }`,
} satisfies AddonProject;

const target = { node: 1 };

/** Says the number of its rows at each start, and after each commit. */
const WRITER = `run('pragma journal_mode = ' + process.argv[2] + '; pragma synchronous = ' + process.argv[3]);
  run('create table if not exists t (n primary key, data)');
  if (run('pragma integrity_check') !== 1) throw new Error('database disk image is malformed');
  let count = run('select count(*) from t');
  say('has', count);
  const timer = setInterval(() => { run('insert into t values (random(), randomblob(3000))'); say('confirms', ++count); }, 300);
  setTimeout(() => clearInterval(timer), count > 0 ? 3000 : Number(process.argv[4] ?? 3000));`;

/** The failures that some seeds have. */
async function harmOf(
  argv: readonly string[],
  fault: (seed: number) => Fault,
  mayThrow = false,
): Promise<readonly string[]> {
  const a = await addonProgram({ ...SQLITE, main: WRITER, options: { argv, mayThrow } });
  const harm = new Set<string>();
  for (let seed = 1; seed <= 6; seed += 1) {
    const { values, failure } = await runWith({ a }, [fault(seed)], seed);
    const counts = values.map((value) => Number(String(value).split(' ')[1]));
    if (failure !== undefined)
      harm.add(/malformed|not a database/.test(failure.detail) ? 'damage' : failure.detail);
    else if (String(values.at(-1)).startsWith('has') && mayThrow) harm.add('no commit');
    else if (counts.some((count, i) => count < (counts[i - 1] ?? 0))) harm.add('loss');
    else if (values.filter((value) => String(value).startsWith('has')).length < 2) harm.add('no restart');
  }
  return [...harm];
}

const powerCut = (seed: number): Fault => ({
  type: 'Crash',
  target,
  atMs: 1_000 + 301 * seed,
  untilMs: 4_000,
});
const killAtChange = (seed: number): Fault => ({
  type: 'KillAtFileChange',
  target,
  atMs: 1_000,
  untilMs: 2_000,
  nth: 2 * seed,
});

describe('SQLite', () => {
  it.each([
    ['delete', 'extra'],
    ['truncate', 'full'],
    ['wal', 'full'],
  ])('keeps every commit through a power cut with the journal %s and synchronous = %s', async (...argv) => {
    expect(await harmOf(argv, powerCut)).toEqual([]);
  });

  it('may lose a commit with its defaults, which do not sync the removal of the journal, but is not damaged', async () => {
    expect(await harmOf(['delete', 'full'], powerCut)).toEqual(['loss']);
  });

  it.each(['delete', 'wal'])(
    'loses commits in a power cut with the journal %s and synchronous = off',
    async (journal) => {
      expect(await harmOf([journal, 'off'], powerCut)).toContain('loss');
    },
  );

  it('is damaged with synchronous = off when the power fails after some of its pages have reached the disk', async () => {
    const lateCut = (seed: number): Fault => ({
      type: 'Crash',
      target,
      atMs: 16_000 + 417 * seed,
      untilMs: 19_000,
    });

    expect(await harmOf(['delete', 'off', '19000'], lateCut)).toContain('damage');
  });

  it.each(['delete', 'wal'])(
    'survives a kill between two writes with the journal %s, even without syncs',
    async (journal) => {
      expect(await harmOf([journal, 'off'], killAtChange)).toEqual([]);
    },
  );

  it.each(['delete', 'wal'])(
    'starts again after its error for a full disk with the journal %s',
    async (journal) => {
      const fullDisk = (seed: number): Fault => ({
        type: 'FullDisk',
        target,
        atMs: 500,
        untilMs: 2_500,
        freeBytes: 700 * seed,
      });

      expect(await harmOf([journal, 'full'], fullDisk, true)).toEqual([]);
    },
  );

  it.each(['delete', 'wal'])(
    'waits for the lock of another thread with the journal %s, and gets it when that ends',
    async (journal) => {
      const main = `const { Worker, isMainThread, parentPort } = require('worker_threads');
      const attempt = (sql) => { try { return run(sql); } catch ({ message }) { return message; } };
      if (isMainThread) {
        run('pragma journal_mode = ${journal}; pragma busy_timeout = 50; create table t (n)');
        const worker = new Worker(__filename).on('message', async () => {
          say(attempt('select count(*) from t'), attempt('insert into t values (3)'));
          await worker.terminate();
          say(attempt('insert into t values (4); select sum(n) from t'));
        });
      } else {
        run('insert into t values (1); begin immediate; insert into t values (2)');
        parentPort.on('message', () => {}).postMessage('locked');
      }`;

      const { values, warnings } = await outcomeOf({ ...SQLITE, main });

      expect(values).toEqual(['1 database is locked', '5']);
      expect(warnings?.join()).toMatch(/waits on its main thread for a file lock/);
    },
  );
});
